ConfigMap/corral > metadata > labels > team: a
ConfigMap/corral-volumes > metadata > labels > team: a
Job/corral-grow:
  metadata > labels > team: a
  spec > template:
    metadata: { labels > team: a, annotations > sidecar.istio.io/inject: "false" }
    spec:
      securityContext: (gone)
      nodeSelector > disk: ssd
      priorityClassName: high
      tolerations: [ { key: dedicated, operator: Exists } ]
Job/corral-shrink:
  metadata > labels > team: a
  spec > template:
    metadata: { labels > team: a, annotations > sidecar.istio.io/inject: "false" }
    spec:
      securityContext: (gone)
      nodeSelector > disk: ssd
      priorityClassName: high
      tolerations: [ { key: dedicated, operator: Exists } ]
NetworkPolicy/corral > metadata > labels > team: a
PodDisruptionBudget/corral > metadata > labels > team: a
Secret/corral-auth > metadata > labels > team: a
Secret/corral-quorum-crt > metadata > labels > team: a
Service/corral > metadata > labels > team: a
Service/corral-headless > metadata > labels > team: a
StatefulSet/corral:
  metadata > labels > team: a
  spec:
    template:
      metadata: { labels: { team: a, tier: data }, annotations > note: yes }
      spec:
        securityContext: (gone)
        nodeSelector > disk: ssd
        priorityClassName: high
        tolerations: [ { key: dedicated, operator: Exists } ]
        topologySpreadConstraints: [ { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway } ]
    volumeClaimTemplates:
      removed:
        - metadata: { name: data }
          spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 8Gi } } }
      added:
        - metadata: { name: data }
          spec: { accessModes: [ ReadWriteOnce ], storageClassName: "", resources: { requests: { storage: 8Gi } } }
