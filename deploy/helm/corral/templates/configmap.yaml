{{- /*
An empty pod begins a new ensemble only when all founders say that they are empty. A volume beyond the last pod shows
that there was an ensemble before, so one more pod counts as a founder, and never answers.
*/}}
{{- $count := int .Values.replicaCount }}
{{- $founders := $count }}
{{- range untilStep $count 9 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "corral.fullname" $) .) }}
{{- $founders = add1 $count }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "corral.metadata" (list . "") | nindent 2 }}
data:
  zoo.cfg: | {{- include "corral.settings" . | nindent 4 }}
  members: | {{- include "corral.members" (list . $count) | nindent 4 }}
  founders: | {{- include "corral.members" (list . $founders) | nindent 4 }}
  {{- if .Values.auth.client.enabled }}
  client-users: {{ quote .Values.auth.client.serverUsers }}
  {{- end }}
  {{- if .Values.auth.quorum.enabled }}
  member-user: {{ quote .Values.auth.quorum.learnerUser }}
  {{- end }}
