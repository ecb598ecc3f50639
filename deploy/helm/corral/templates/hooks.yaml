{{- /* The pods change the members without these hooks too. With them it is faster, and Helm reports the result. */}}
{{- range $job, $events := dict "shrink" "pre-upgrade,pre-rollback" "grow" "post-install,post-upgrade,post-rollback" }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "corral.metadata" (list . (print "-" $job)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  {{- /* The command times out first, which keeps its log. This deadline ends a pod that never starts. */}}
  activeDeadlineSeconds: {{ add .Values.scaling.timeoutSeconds 50 }}
  template:
    metadata: {{- include "corral.jobMetadata" (list . "scale") | nindent 6 }}
    spec:
      {{- include "corral.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: scale
          {{- include "corral.container" . | nindent 10 }}
          args:
            - kubernetes
            - scale
            - --wait={{ .Values.scaling.timeoutSeconds }}s
            {{- if eq $job "shrink" }}
            - --down-only
            {{- end }}
            {{- include "corral.members" (list . .Values.replicaCount) | splitList "\n" | toYaml | nindent 12 }}
          env:
            - { name: POD_STATE_PORT, value: "3889" }
          {{- with .Values.jobs.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - { name: config, mountPath: /etc/corral, readOnly: true }
      volumes:
        - {{ include "corral.configVolume" (list . false) | indent 10 | trim }}
{{- end }}
{{- end }}
