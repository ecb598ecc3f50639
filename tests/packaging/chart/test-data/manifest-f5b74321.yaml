# 3 servers that vote, one per node of the cluster. Before use: set the image, and the size and class of the
# volumes. Clients connect to corral:2181.
# The pods need the secret corral-tls, which "corral init" writes to kubernetes/secret.yaml.
apiVersion: v1
kind: ConfigMap
metadata:
  name: corral
  labels: { app: corral }
data:
  zoo.cfg: |
    dataDir=/data
    # Milliseconds. Sessions last between 2 and 20 ticks.
    tickTime=2000
    # Ticks that a follower may take to sync with the leader. Raise it for trees of many gigabytes.
    initLimit=10
    # Ticks without a packet after which leader and follower disconnect.
    syncLimit=5
    # Probes and metrics come from outside of the pod.
    admin.serverAddress=0.0.0.0
    admin.serverPort=8080
    # Members encrypt their traffic and check the certificates of each other.
    sslQuorum=true
    ssl.quorum.keyStore.location=/etc/corral-tls/members.pem
    ssl.quorum.trustStore.location=/etc/corral-tls/members-ca.pem
    ssl.quorum.crl.location=/etc/corral-tls/members-crl.pem
    server.1=corral-0.corral-peers:2888:3888:participant;0.0.0.0:2181
    server.2=corral-1.corral-peers:2888:3888:participant;0.0.0.0:2181
    server.3=corral-2.corral-peers:2888:3888:participant;0.0.0.0:2181
  prepare.sh: |
    set -eu
    id=$((${POD_NAME##*-} + 1))
    [ -f /data/myid ] || echo "$id" > /data/myid
    if [ "$(cat /data/myid)" != "$id" ]; then
      echo "the volume belongs to server $(cat /data/myid), this pod is server $id" >&2
      exit 1
    fi
  # For a pod of an older image that restarts before the rolling update reaches it.
  start.sh: |
    sh /etc/corral/prepare.sh && exec corral server /etc/corral/zoo.cfg
---
# For clients: pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: corral
  labels: { app: corral }
spec:
  selector: { app: corral }
  ports:
    - { name: client, port: 2181 }
---
# For the servers themselves: they must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: corral-peers
  labels: { app: corral }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: corral }
  ports:
    - { name: client, port: 2181 }
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
    - { name: admin, port: 8080 }
---
# Nodes are drained one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: corral
  labels: { app: corral }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: corral }
---
# Only the servers may connect to the quorum and election ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: corral
  labels: { app: corral }
spec:
  podSelector:
    matchLabels: { app: corral }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: 2181 }
        - { port: 8080 }
    - from:
        - podSelector:
            matchLabels: { app: corral }
      ports:
        - { port: 2888 }
        - { port: 3888 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: corral
  labels: { app: corral }
spec:
  serviceName: corral-peers
  replicas: 3
  # Start all pods together: the first cannot become ready without a quorum.
  podManagementPolicy: Parallel
  # Restart a pod only after the previous one has rejoined the quorum.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: { app: corral }
  template:
    metadata:
      labels: { app: corral }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: corral }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: corral }
      # The image of the server has no shell.
      initContainers:
        - name: prepare
          image: docker.io/library/busybox:1.37
          command: [sh, /etc/corral/prepare.sh]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 32Mi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/corral, readOnly: true }
      containers:
        - name: corral
          image: corral:latest
          command: [corral, server, /etc/corral/zoo.cfg]
          # Unsets the defaults of the image: all settings are in zoo.cfg.
          env:
            - { name: ZOO_CONF_DIR, value: '' }
            - { name: ZOO_DATA_DIR, value: '' }
            - { name: ZOO_DATA_LOG_DIR, value: '' }
            - { name: ZOO_LOG_DIR, value: '' }
            - { name: ZOO_TICK_TIME, value: '' }
            - { name: ZOO_INIT_LIMIT, value: '' }
            - { name: ZOO_SYNC_LIMIT, value: '' }
            - { name: ZOO_MAX_CLIENT_CNXNS, value: '' }
            - { name: ZOO_ADMIN_SERVER_ADDRESS, value: '' }
          ports:
            - { name: client, containerPort: 2181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
            - { name: admin, containerPort: 8080 }
          # Allow five minutes to load a large tree.
          startupProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # In the quorum and caught up with the leader.
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/corral, readOnly: true }
            - { name: tls, mountPath: /etc/corral-tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: corral }
        - name: tls
          secret: { secretName: corral-tls, optional: false }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
