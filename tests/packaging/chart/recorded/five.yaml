ConfigMap/corral > data:
  members > added:
    - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.5=corral-4.corral-headless.apps.svc.cluster.local:2888:3888;2181
  founders > added: [ server.5=corral-4.corral-headless.apps.svc.cluster.local:2888:3888;2181 ]
ConfigMap/corral-volumes > data > volumes > added:
  - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.5=corral-4.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-grow > spec > template > spec > containers > scale > args > added:
  - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.5=corral-4.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-shrink > spec > template > spec > containers > scale > args > added:
  - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.5=corral-4.corral-headless.apps.svc.cluster.local:2888:3888;2181
PodDisruptionBudget/corral > spec > maxUnavailable: 2
StatefulSet/corral > spec:
  replicas: 5
  template > spec > affinity > podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution: (gone)
    requiredDuringSchedulingIgnoredDuringExecution:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: server
            app.kubernetes.io/instance: corral
            app.kubernetes.io/name: corral
        topologyKey: kubernetes.io/hostname
  volumeClaimTemplates:
    removed:
      - metadata: { name: data }
        spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 8Gi } } }
    added:
      - metadata: { name: data, annotations: { team: a } }
        spec: { accessModes: [ ReadWriteOnce ], storageClassName: fast, resources: { requests: { storage: 20Gi } } }
