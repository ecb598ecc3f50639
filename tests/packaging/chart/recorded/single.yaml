ConfigMap/corral > data:
  members > removed:
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
  founders > removed:
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
ConfigMap/corral-volumes: (gone)
Job/corral-grow > spec > template > spec > containers > scale > args > removed:
  - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-shrink > spec > template > spec > containers > scale > args > removed:
  - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
PodDisruptionBudget/corral: (gone)
StatefulSet/corral > spec:
  replicas: 1
  template > spec:
    affinity: (gone)
    volumes:
      config > projected > sources > removed: [ { configMap: { name: corral-volumes, optional: true } } ]
      data: { name: data, emptyDir: {} }
  volumeClaimTemplates: (gone)
