ConfigMap/corral > data > zoo.cfg:
  removed:
    - tickTime=2000
    - initLimit=10
    - maxClientCnxns=60
    - maxSessionTimeout=40000
    - 4lw.commands.whitelist=srvr, mntr, ruok
  added:
    - tickTime=1000
    - initLimit=30
    - maxClientCnxns=0
    - maxSessionTimeout=12000000
    - 4lw.commands.whitelist=*
    - autopurge.snapRetainCount=3
    - autopurge.purgeInterval=12m
    - threads=auto
    - extendedTypesEnabled=true
StatefulSet/corral > spec > template > spec:
  containers > corral:
    env:
      LOG_LEVEL > value: error
      JVMFLAGS: { name: JVMFLAGS, value: -Djute.maxbuffer=4194304 }
      NODE_OPTIONS: { name: NODE_OPTIONS, value: --max-old-space-size=1024 }
    readinessProbe > initialDelaySeconds: 3
    volumeMounts > audit: { mountPath: /audit, name: audit }
  volumes > audit: { emptyDir: {}, name: audit }
