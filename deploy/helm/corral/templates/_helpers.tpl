{{/* At most 45 characters: the name of a CronJob may have 52. */}}
{{- define "corral.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- $full := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) }}
{{- default $full .Values.fullnameOverride | replace "." "-" | trunc 45 | trimSuffix "-" }}
{{- end }}

{{/* The headless service. Its name resolves to all pods, and each pod's name is a subdomain of it. */}}
{{- define "corral.domain" -}}
{{ include "corral.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Selects the servers and the jobs. */}}
{{- define "corral.release" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "corral.servers" -}}
{{ include "corral.release" . }}
app.kubernetes.io/component: server
{{- end }}

{{/* Takes the root, a suffix for the name, and optionally more labels. */}}
{{- define "corral.metadata" -}}
{{- $root := first . -}}
{{- $own := include "corral.release" $root | fromYaml -}}
{{- $_ := set $own "app.kubernetes.io/managed-by" $root.Release.Service -}}
name: {{ include "corral.fullname" $root }}{{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{- merge $own (slice . 2 | first | default dict) $root.Values.commonLabels | toYaml | nindent 2 }}
{{- end }}

{{/* Empty under Argo CD and `helm template`, where a lookup finds nothing, not even an empty list. */}}
{{- define "corral.seesCluster" -}}
{{ if lookup "v1" "Secret" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* Takes the root and a number of pods. */}}
{{- define "corral.members" -}}
{{- $root := first . }}
{{- $lines := list }}
{{- range until (int (last .)) }}
{{- $host := printf "%s-%d.%s" (include "corral.fullname" $root) . (include "corral.domain" $root) }}
{{- $lines = append $lines (printf "server.%d=%s:2888:3888;2181" (add $root.Values.minServerId .) $host) }}
{{- end }}
{{- join "\n" $lines }}
{{- end }}

{{- define "corral.settings" -}}
{{- with .Values -}}
clientPort=2181
tickTime={{ int64 .tickTime }}
initLimit={{ int64 .initLimit }}
syncLimit={{ int64 .syncLimit }}
maxClientCnxns={{ int64 .maxClientCnxns }}
maxSessionTimeout={{ int64 .maxSessionTimeout }}
4lw.commands.whitelist={{ .fourlwCommandsWhitelist }}
{{- /* An explicit count overrides the disk budget, and an explicit interval purges Apache's files too. */}}
{{- $snapshots := .autopurge.snapRetainCount | default 10 | int64 }}
{{- $isHourly := eq (toString .autopurge.purgeInterval) "1" }}
{{- $hasCount := or .autopurge.snapRetainCount (not $isHourly) }}
{{- if $hasCount }}
autopurge.snapRetainCount={{ $snapshots }}
{{- end }}
{{- if or $hasCount (contains "autopurge." (default "" .extraConfiguration)) }}
autopurge.purgeInterval={{ kindIs "string" .autopurge.purgeInterval | ternary .autopurge.purgeInterval (int64 .autopurge.purgeInterval) }}
{{- if and (eq $snapshots 10) $isHourly }}
history.retainHours=24
{{- end }}
{{- end }}
quorumListenOnAllIPs=true
{{- if .tls.quorum.enabled }}
sslQuorum=true
admin.portUnification=true
{{- end }}
{{- if .auth.quorum.enabled }}
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
{{- end }}
{{- if .tls.client.enabled }}
secureClientPort=3181
ssl.clientAuth={{ .tls.client.auth }}
{{- end }}
{{- if .auth.client.enabled }}
sessionRequireClientSASLAuth=true
{{- else if eq .tls.client.auth "need" }}
enforce.auth.enabled=true
enforce.auth.schemes=x509
{{- end }}
{{- if .metrics.enabled }}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpPort={{ int64 .metrics.containerPort }}
{{- end }}
{{- with .extraConfiguration }}
{{ trim . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The key of `tls` whose certificate the admin port presents. */}}
{{- define "corral.adminTls" -}}
{{ regexMatch `(?m)^\s*admin\.certificates[\s=:]+clients\s*$` (default "" .Values.extraConfiguration) | ternary "client" "quorum" }}
{{- end }}

{{/* Takes the root, the values that may name an existing Secret, and the suffix of the chart's own. */}}
{{- define "corral.secret" -}}
{{ (index . 1).existingSecret | default (printf "%s-%s" (include "corral.fullname" (first .)) (last .)) | quote }}
{{- end }}

{{/*
The annotations of a generated Secret. As a hook it is in no revision's manifest, so no rollback changes it. It is written
after the shrink job, which needs the old password. The owner's annotations let an older chart adopt it.
*/}}
{{- define "corral.secretAnnotations" -}}
helm.sh/resource-policy: keep
{{- if include "corral.seesCluster" . }}
helm.sh/hook: pre-install,pre-upgrade
helm.sh/hook-weight: "1"
meta.helm.sh/release-name: {{ quote .Release.Name }}
meta.helm.sh/release-namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- end }}

{{/* Takes a Secret. Without this annotation, Helm deletes one that the manifest of the previous revision has. */}}
{{- define "corral.isKept" -}}
{{ if eq (dig "metadata" "annotations" "helm.sh/resource-policy" "" .) "keep" }}true{{ end }}
{{- end }}

{{/* Takes the data of the Secret with the passwords. A hash of each login, by the value that can set it. */}}
{{- define "corral.logins" -}}
{{- $logins := dict }}
{{- range $key, $value := dict "super-password" "auth.super.password" "quorum-learner-password" "auth.quorum.learnerPassword" }}
{{- with get $ $key }}
{{- $_ := set $logins (print $key ":" . | sha256sum) $value }}
{{- end }}
{{- end }}
{{- $passwords := get . "server-password" | b64dec | splitList "," }}
{{- range $at, $user := get . "server-users" | b64dec | splitList "," | compact }}
{{- if lt $at (len $passwords) }}
{{- $_ := set $logins (print $user ":" (index $passwords $at) | sha256sum) (print "auth.client.serverPasswords of " $user) }}
{{- end }}
{{- end }}
{{- toJson $logins }}
{{- end }}

{{/*
The volume for /etc/corral. Takes the root, and whether it is for a server. A hook mounts fewer files, and must be able to
start before an upgrade has made the new Secrets.
*/}}
{{- define "corral.configVolume" -}}
{{- $root := first . -}}
{{- $isServer := last . -}}
{{- $auth := $root.Values.auth -}}
{{- $tls := $root.Values.tls -}}
name: config
projected:
  sources:
    - configMap:
        name: {{ include "corral.fullname" $root }}
        optional: {{ not $isServer }}
    {{- if and $isServer $root.Values.persistence.enabled }}
    - configMap:
        name: {{ include "corral.fullname" $root }}-volumes
        optional: true
    {{- end }}
    - secret:
        name: {{ include "corral.secret" (list $root $auth.super "auth") }}
        optional: {{ not $isServer }}
        items: [{ key: super-password, path: super-password }]
    {{- if and $isServer $auth.client.enabled }}
    - secret:
        name: {{ include "corral.secret" (list $root $auth.client "auth") }}
        items:
          - { key: server-password, path: client-passwords }
          {{- if not $auth.client.existingSecret }}
          {{- /* Overrides the ConfigMap's list, which a rollback would put out of step with the passwords. */}}
          - { key: server-users, path: client-users }
          {{- end }}
    {{- end }}
    {{- if and $isServer $auth.quorum.enabled }}
    - secret:
        name: {{ include "corral.secret" (list $root $auth.quorum "auth") }}
        items: [{ key: quorum-learner-password, path: member-password }]
    {{- end }}
    {{- range $kind, $folder := dict "client" "clients-tls" "quorum" "members-tls" }}
    {{- if and (get $tls $kind).enabled (or $isServer (eq $kind "client")) }}
    - secret:
        name: {{ include "corral.secret" (list $root (get $tls $kind) (printf "%s-crt" $kind)) }}
        optional: {{ not $isServer }}
        items:
          {{- range list "tls.crt" "tls.key" "ca.crt" }}
          - { key: {{ . }}, path: {{ $folder }}/{{ . }} }
          {{- end }}
    {{- end }}
    {{- end }}
{{- end }}

{{/* The part of a pod that servers and jobs share. */}}
{{- define "corral.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- if .Values.podSecurityContext.enabled }}
securityContext: {{- omit .Values.podSecurityContext "enabled" | toYaml | nindent 2 }}
{{- end }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{/* The part of a container that servers and jobs share. */}}
{{- define "corral.container" -}}
{{- with .Values.image -}}
{{- $tag := ternary .tag (int64 .tag) (kindIs "string" .tag) | toString | default $.Chart.AppVersion -}}
{{- $version := ternary (print "@" .digest) (print ":" $tag) (not (empty .digest)) -}}
image: {{ print (list .registry .repository | compact | join "/") $version | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
command: [corral]
terminationMessagePolicy: FallbackToLogsOnError
{{- if .Values.containerSecurityContext.enabled }}
securityContext: {{- omit .Values.containerSecurityContext "enabled" | toYaml | nindent 2 }}
{{- end }}
{{- end }}

{{/* Takes the root and the component, which keeps the pod out of the services and the disruption budget. */}}
{{- define "corral.jobMetadata" -}}
{{- $root := first . -}}
{{- $own := set (include "corral.release" $root | fromYaml) "app.kubernetes.io/component" (last .) -}}
labels: {{- merge $own $root.Values.commonLabels | toYaml | nindent 2 }}
{{- with $root.Values.jobs.podAnnotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* A quantity as a number, because the API server rewrites 1.5Gi as 1536Mi. */}}
{{- define "corral.bytes" -}}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]*$" .)) | printf "%.0f" }}
{{- end }}
