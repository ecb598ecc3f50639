{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "corral.metadata" (list . "" .Values.metrics.serviceMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "corral.release" . | nindent 6 }}
      app.kubernetes.io/component: headless
  endpoints:
    - port: http-metrics
      path: /metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      {{- /* The labels that the alerts in deploy/monitoring expect. */}}
      relabelings:
        - { action: replace, targetLabel: job, replacement: corral }
        - { action: replace, targetLabel: ensemble, replacement: "{{ .Release.Namespace }}/{{ include "corral.fullname" . }}" }
{{- end }}
