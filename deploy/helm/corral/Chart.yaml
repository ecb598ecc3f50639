apiVersion: v2
name: corral
description: A coordination service that speaks ZooKeeper's protocols
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: '>=1.25.0-0'
keywords: [zookeeper, coordination]
