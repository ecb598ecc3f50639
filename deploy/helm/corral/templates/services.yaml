apiVersion: v1
kind: Service
metadata: {{- include "corral.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "corral.servers" . | nindent 4 }}
  ports:
    {{- if not .Values.service.disableBaseClientPort }}
    - { name: tcp-client, port: {{ .Values.service.ports.client }}, targetPort: client }
    {{- end }}
    {{- if .Values.tls.client.enabled }}
    - { name: tcp-client-tls, port: {{ .Values.service.ports.tls }}, targetPort: client-tls }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "corral.metadata" (list . "-headless" (dict "app.kubernetes.io/component" "headless")) | nindent 2 }}
spec:
  clusterIP: None
  {{- /* Members must find each other before any of them is ready. */}}
  publishNotReadyAddresses: true
  selector: {{- include "corral.servers" . | nindent 4 }}
  ports:
    - { name: tcp-client, port: 2181 }
    {{- if .Values.tls.client.enabled }}
    - { name: tcp-client-tls, port: 3181 }
    {{- end }}
    - { name: tcp-follower, port: 2888 }
    - { name: tcp-election, port: 3888 }
    - { name: tcp-admin, port: 8080 }
    {{- if .Values.metrics.enabled }}
    - { name: http-metrics, port: {{ .Values.metrics.containerPort }} }
    {{- end }}
