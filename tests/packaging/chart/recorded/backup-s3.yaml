ConfigMap/corral > data:
  zoo.cfg > removed: [ sslQuorum=true, admin.portUnification=true ]
  members > removed:
    - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
  founders > removed:
    - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
    - server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
ConfigMap/corral-volumes > data > volumes > removed:
  - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-grow > spec > template > spec > containers > scale > args > removed:
  - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-shrink > spec > template > spec > containers > scale > args > removed:
  - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
  - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
NetworkPolicy/corral: (gone)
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
CronJob/corral-backup:
  apiVersion: batch/v1
  kind: CronJob
  metadata:
    name: corral-backup
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  spec:
    schedule: "@hourly"
    concurrencyPolicy: Forbid
    jobTemplate:
      spec:
        backoffLimit: 2
        activeDeadlineSeconds: 7200
        template:
          metadata:
            labels:
              app.kubernetes.io/component: backup
              app.kubernetes.io/instance: corral
              app.kubernetes.io/name: corral
          spec:
            automountServiceAccountToken: false
            enableServiceLinks: false
            securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, runAsGroup: 1000, runAsUser: 1000 }
            restartPolicy: Never
            containers:
              - name: backup
                image: corral:(version)
                imagePullPolicy: IfNotPresent
                command: [ corral ]
                terminationMessagePolicy: FallbackToLogsOnError
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities: { drop: [ ALL ] }
                  readOnlyRootFilesystem: true
                  runAsNonRoot: true
                  seccompProfile: { type: RuntimeDefault }
                args:
                  - backup
                  - run
                  - s3://bucket/corral
                  - --admin=corral-0.corral-headless.apps.svc.cluster.local:8080
                  - --snapshot-every=24h
                  - --keep=30d
                env:
                  - { name: SUPER_PASSWORD, valueFrom: { secretKeyRef: { name: corral-auth, key: super-password } } }
                  - { name: CORRAL_AUTH, value: digest:super:$(SUPER_PASSWORD) }
                envFrom: [ { secretRef: { name: s3 } } ]
                resources: { limits: { memory: 512Mi }, requests: { cpu: 50m, memory: 128Mi } }
