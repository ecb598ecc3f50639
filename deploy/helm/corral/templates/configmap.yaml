{{- /*
An empty pod starts a new ensemble only when all initial members (founders) are empty. Where there may have been an
ensemble before, one more pod counts as a founder, and never answers. That is so if a volume exists beyond the last pod,
or if the cluster cannot be seen: a first installation then looks the same as the loss of all volumes.
*/}}
{{- $count := int .Values.replicaCount }}
{{- $volumes := $count }}
{{- range untilStep $count 9 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "corral.fullname" $) .) }}
{{- $volumes = add1 . }}
{{- end }}
{{- end }}
{{- $seesCluster := include "corral.seesCluster" . }}
{{- $needsData := and .Values.persistence.enabled (not .Values.newEnsemble) }}
{{- $waits := or (gt $volumes $count) .Values.requireExistingData (and $needsData (not $seesCluster)) }}
{{- $founders := ternary (add1 $count) $count (not (empty $waits)) }}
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
{{- /*
A rollback restores the founders above without looking for claims. As a hook, this list is not rolled back. Once the grow
job has seen the ensemble, the list is longer than any release, until the next installation.
*/}}
{{- $formed := include "corral.members" (list . 10) }}
{{- $present := lookup "v1" "ConfigMap" .Release.Namespace (print (include "corral.fullname" .) "-volumes") }}
{{- $hasFormed := and $needsData .Release.IsUpgrade (eq (dig "data" "volumes" "" $present | trim) $formed) }}
{{- $lists := dict "pre-install,pre-upgrade" (ternary $formed (include "corral.members" (list . $volumes)) (not (empty $hasFormed))) }}
{{- if and $needsData $seesCluster (not $hasFormed) }}
{{- $_ := set $lists "post-install,post-upgrade" $formed }}
{{- end }}
{{- range $events, $list := $lists }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "corral.metadata" (list $ "-volumes") | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: "1"
data:
  volumes: | {{- $list | nindent 4 }}
{{- end }}
{{- end }}
