{{- /*
An empty pod begins a new ensemble only when all founders say that they are empty. A volume beyond the last pod shows
that there was an ensemble before, so its pod counts as a founder too, and never answers.
*/}}
{{- $count := int .Values.replicaCount }}
{{- $next := printf "data-%s-%d" (include "corral.fullname" .) $count }}
{{- $founders := ternary $count (add1 $count) (empty (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $next)) }}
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
