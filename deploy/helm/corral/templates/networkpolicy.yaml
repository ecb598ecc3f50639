{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "corral.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "corral.servers" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- if not .Values.service.disableBaseClientPort }}
        - port: 2181
        {{- end }}
        {{- if .Values.tls.client.enabled }}
        - port: 3181
        {{- end }}
      {{- if not .Values.networkPolicy.allowExternal }}
      from:
        - podSelector:
            matchLabels: { {{ include "corral.fullname" . }}-client: "true" }
      {{- end }}
    - ports: [{ port: 2888 }, { port: 3888 }]
      from:
        - podSelector:
            matchLabels: {{- include "corral.servers" . | nindent 14 }}
    {{- /* Servers, hooks and backups. Probes come from the node, which no policy stops. */}}
    - ports: [{ port: 2181 }, { port: 3181 }, { port: 3889 }, { port: 8080 }]
      from:
        - podSelector:
            matchLabels: {{- include "corral.release" . | nindent 14 }}
    {{- if .Values.metrics.enabled }}
    - ports: [{ port: {{ .Values.metrics.containerPort }} }]
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
