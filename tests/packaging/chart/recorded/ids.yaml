ConfigMap/corral > data:
  zoo.cfg > removed: [ sslQuorum=true, admin.portUnification=true ]
  members:
    removed:
      - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
      - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
      - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
    added: [ server.11=corral-0.corral-headless.apps.svc.k8s.example:2888:3888;2181 ]
  founders:
    removed:
      - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
      - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
      - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
      - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
    added:
      - server.11=corral-0.corral-headless.apps.svc.k8s.example:2888:3888;2181
      - server.12=corral-1.corral-headless.apps.svc.k8s.example:2888:3888;2181
ConfigMap/corral-volumes > data > volumes:
  removed:
    - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
  added: [ server.11=corral-0.corral-headless.apps.svc.k8s.example:2888:3888;2181 ]
Job/corral-grow > spec > template > spec > containers > scale > args:
  removed:
    - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
  added: [ server.11=corral-0.corral-headless.apps.svc.k8s.example:2888:3888;2181 ]
Job/corral-shrink > spec > template > spec > containers > scale > args:
  removed:
    - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
  added: [ server.11=corral-0.corral-headless.apps.svc.k8s.example:2888:3888;2181 ]
Secret/corral-quorum-crt: (gone)
StatefulSet/corral > spec:
  replicas: 1
  template > spec > volumes > config > projected > sources > removed:
    - secret:
        name: corral-quorum-crt
        optional: false
        items:
          - { key: tls.crt, path: members-tls/tls.crt }
          - { key: tls.key, path: members-tls/tls.key }
          - { key: ca.crt, path: members-tls/ca.crt }
