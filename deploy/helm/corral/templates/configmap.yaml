{{- /*
An empty pod starts a new ensemble only when all initial members (founders) are empty. A volume beyond the last pod shows
that there was an ensemble before, so one more pod counts as a founder, and never answers.
*/}}
{{- $count := int .Values.replicaCount }}
{{- $volumes := $count }}
{{- range untilStep $count 9 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "corral.fullname" $) .) }}
{{- $volumes = add1 . }}
{{- end }}
{{- end }}
{{- $founders := ternary (add1 $count) $count (or (gt $volumes $count) (not (empty .Values.requireExistingData))) }}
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
{{- if .Values.persistence.enabled }}
{{- /* A rollback restores the founders above without looking for claims. As a hook, this list is not rolled back. */}}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "corral.metadata" (list . "-volumes") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"
data:
  volumes: | {{- include "corral.members" (list . $volumes) | nindent 4 }}
{{- end }}
