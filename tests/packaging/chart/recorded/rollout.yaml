ConfigMap/corral > data > founders > added: [ server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181 ]
StatefulSet/corral > spec: { updateStrategy > rollingUpdate > partition: 0, template > spec > terminationGracePeriodSeconds: 6000000 }
