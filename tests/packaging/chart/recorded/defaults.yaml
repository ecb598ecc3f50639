ConfigMap/corral:
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: corral
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  data:
    zoo.cfg: |
      clientPort=2181
      tickTime=2000
      initLimit=10
      syncLimit=5
      maxClientCnxns=60
      maxSessionTimeout=40000
      4lw.commands.whitelist=srvr, mntr, ruok
      quorumListenOnAllIPs=true
      sslQuorum=true
      admin.portUnification=true
    members: |
      server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
    founders: |
      server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.4=corral-3.corral-headless.apps.svc.cluster.local:2888:3888;2181
ConfigMap/corral-volumes:
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: corral-volumes
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations: { helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "1" }
  data:
    volumes: |
      server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
      server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
Job/corral-grow:
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: corral-grow
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations:
      helm.sh/hook: post-install,post-upgrade,post-rollback
      helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  spec:
    backoffLimit: 0
    activeDeadlineSeconds: 290
    template:
      metadata:
        labels:
          app.kubernetes.io/component: scale
          app.kubernetes.io/instance: corral
          app.kubernetes.io/name: corral
      spec:
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, runAsGroup: 1000, runAsUser: 1000 }
        restartPolicy: Never
        containers:
          - name: scale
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
              - kubernetes
              - scale
              - --wait=240s
              - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
              - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
              - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
            env: [ { name: POD_STATE_PORT, value: "3889" } ]
            resources: { limits: { memory: 512Mi }, requests: { cpu: 50m, memory: 128Mi } }
            volumeMounts: [ { name: config, mountPath: /etc/corral, readOnly: true } ]
        volumes:
          - name: config
            projected:
              sources:
                - { configMap: { name: corral, optional: true } }
                - { secret: { name: corral-auth, optional: true, items: [ { key: super-password, path: super-password } ] } }
Job/corral-shrink:
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: corral-shrink
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations:
      helm.sh/hook: pre-upgrade,pre-rollback
      helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  spec:
    backoffLimit: 0
    activeDeadlineSeconds: 290
    template:
      metadata:
        labels:
          app.kubernetes.io/component: scale
          app.kubernetes.io/instance: corral
          app.kubernetes.io/name: corral
      spec:
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, runAsGroup: 1000, runAsUser: 1000 }
        restartPolicy: Never
        containers:
          - name: scale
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
              - kubernetes
              - scale
              - --wait=240s
              - --down-only
              - server.1=corral-0.corral-headless.apps.svc.cluster.local:2888:3888;2181
              - server.2=corral-1.corral-headless.apps.svc.cluster.local:2888:3888;2181
              - server.3=corral-2.corral-headless.apps.svc.cluster.local:2888:3888;2181
            env: [ { name: POD_STATE_PORT, value: "3889" } ]
            resources: { limits: { memory: 512Mi }, requests: { cpu: 50m, memory: 128Mi } }
            volumeMounts: [ { name: config, mountPath: /etc/corral, readOnly: true } ]
        volumes:
          - name: config
            projected:
              sources:
                - { configMap: { name: corral, optional: true } }
                - { secret: { name: corral-auth, optional: true, items: [ { key: super-password, path: super-password } ] } }
NetworkPolicy/corral:
  apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: corral
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  spec:
    podSelector:
      matchLabels:
        app.kubernetes.io/name: corral
        app.kubernetes.io/instance: corral
        app.kubernetes.io/component: server
    policyTypes: [ Ingress ]
    ingress:
      - { ports: [ { port: 2181 } ] }
      - ports: [ { port: 2888 }, { port: 3888 } ]
        from:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: corral
                app.kubernetes.io/instance: corral
                app.kubernetes.io/component: server
      - ports: [ { port: 2181 }, { port: 3181 }, { port: 3889 }, { port: 8080 } ]
        from: [ { podSelector: { matchLabels: { app.kubernetes.io/name: corral, app.kubernetes.io/instance: corral } } } ]
PodDisruptionBudget/corral:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: corral
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  spec:
    maxUnavailable: 1
    selector:
      matchLabels:
        app.kubernetes.io/name: corral
        app.kubernetes.io/instance: corral
        app.kubernetes.io/component: server
Secret/corral-auth:
  apiVersion: v1
  kind: Secret
  metadata:
    name: corral-auth
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations: { helm.sh/resource-policy: keep }
  data: { super-password: (random) }
Secret/corral-quorum-crt:
  apiVersion: v1
  kind: Secret
  metadata:
    name: corral-quorum-crt
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations: { helm.sh/resource-policy: keep, corral/domain: corral-headless.apps.svc.cluster.local }
  type: kubernetes.io/tls
  data: { ca.crt: (CERTIFICATE), tls.crt: (CERTIFICATE), tls.key: (RSA PRIVATE KEY) }
Service/corral:
  apiVersion: v1
  kind: Service
  metadata:
    name: corral
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: corral
      app.kubernetes.io/instance: corral
      app.kubernetes.io/component: server
    ports: [ { name: tcp-client, port: 2181, targetPort: client } ]
Service/corral-headless:
  apiVersion: v1
  kind: Service
  metadata:
    name: corral-headless
    namespace: apps
    labels:
      app.kubernetes.io/component: headless
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: corral
      app.kubernetes.io/instance: corral
      app.kubernetes.io/component: server
    ports:
      - { name: tcp-client, port: 2181 }
      - { name: tcp-follower, port: 2888 }
      - { name: tcp-election, port: 3888 }
      - { name: tcp-admin, port: 8080 }
StatefulSet/corral:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: corral
    namespace: apps
    labels:
      app.kubernetes.io/instance: corral
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: corral
    annotations: { checksum/template: (sha256) }
  spec:
    serviceName: corral-headless
    replicas: 3
    podManagementPolicy: Parallel
    updateStrategy: { type: RollingUpdate }
    minReadySeconds: 10
    selector:
      matchLabels:
        app.kubernetes.io/name: corral
        app.kubernetes.io/instance: corral
        app.kubernetes.io/component: server
    template:
      metadata:
        labels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: corral
          app.kubernetes.io/name: corral
        annotations: { checksum/configuration: (sha256) }
      spec:
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, runAsGroup: 1000, runAsUser: 1000 }
        terminationGracePeriodSeconds: 86400
        shareProcessNamespace: true
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - podAffinityTerm:
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/component: server
                      app.kubernetes.io/instance: corral
                      app.kubernetes.io/name: corral
                  topologyKey: kubernetes.io/hostname
                weight: 100
        containers:
          - name: corral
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
            args: [ kubernetes, start, $(POD_NAME), --ip=$(POD_IP) ]
            env:
              - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
              - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
              - { name: POD_STATE_PORT, value: "3889" }
              - { name: LOG_LEVEL, value: info }
            ports:
              - { name: client, containerPort: 2181 }
              - { name: follower, containerPort: 2888 }
              - { name: election, containerPort: 3888 }
              - { name: state, containerPort: 3889 }
              - { name: admin, containerPort: 8080 }
            livenessProbe:
              failureThreshold: 6
              httpGet: { path: /livez, port: admin }
              periodSeconds: 10
              terminationGracePeriodSeconds: 60
              timeoutSeconds: 5
            readinessProbe: { failureThreshold: 2, httpGet: { path: /readyz, port: admin }, periodSeconds: 5, timeoutSeconds: 3 }
            startupProbe:
              failureThreshold: 300
              httpGet: { path: /livez, port: admin }
              periodSeconds: 2
              terminationGracePeriodSeconds: 60
              timeoutSeconds: 2
            resources: { limits: { memory: 2Gi }, requests: { cpu: 250m, memory: 512Mi } }
            volumeMounts:
              - { name: data, mountPath: /data }
              - { name: config, mountPath: /etc/corral, readOnly: true }
              - { name: keys, mountPath: /run/corral }
              - { name: corral-tmp, mountPath: /tmp }
        volumes:
          - name: config
            projected:
              sources:
                - { configMap: { name: corral, optional: false } }
                - { configMap: { name: corral-volumes, optional: true } }
                - { secret: { name: corral-auth, optional: false, items: [ { key: super-password, path: super-password } ] } }
                - secret:
                    name: corral-quorum-crt
                    optional: false
                    items:
                      - { key: tls.crt, path: members-tls/tls.crt }
                      - { key: tls.key, path: members-tls/tls.key }
                      - { key: ca.crt, path: members-tls/ca.crt }
          - { name: keys, emptyDir: { medium: Memory, sizeLimit: 4Mi } }
          - { name: corral-tmp, emptyDir: { medium: Memory } }
    volumeClaimTemplates:
      - metadata: { name: data }
        spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 8Gi } } }
