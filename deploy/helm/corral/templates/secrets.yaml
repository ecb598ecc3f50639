{{- /*
Generated passwords and certificates are made once. Like the volumes, they outlive the release, so that clients can still
log in after a restore or a new installation. Helm deletes a hook before it writes it again, so a Secret is rendered only
if it is missing or must change.
*/}}
{{- $name := include "corral.fullname" . }}
{{- $auth := .Values.auth }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (printf "%s-auth" $name) }}
{{- $kept := $existing.data | default dict }}
{{- $data := dict }}
{{- if not $auth.super.existingSecret }}
{{- $_ := set $data "super-password" (coalesce $auth.super.password (get $kept "super-password" | b64dec) (randAlphaNum 32)) }}
{{- end }}
{{- if and $auth.quorum.enabled (not $auth.quorum.existingSecret) }}
{{- $_ := set $data "quorum-learner-password" (coalesce $auth.quorum.learnerPassword (get $kept "quorum-learner-password" | b64dec) (randAlphaNum 32)) }}
{{- end }}
{{- if and $auth.client.enabled (not $auth.client.existingSecret) }}
{{- /* A password stays with its user, also when the list changes around it. */}}
{{- $before := dict }}
{{- $keptPasswords := get $kept "server-password" | b64dec | splitList "," }}
{{- range $at, $user := get $kept "server-users" | b64dec | splitList "," }}
{{- $_ := set $before $user (index $keptPasswords $at) }}
{{- end }}
{{- $passwords := list }}
{{- range splitList "," $auth.client.serverUsers }}
{{- $passwords = append $passwords (get $before . | default (randAlphaNum 32)) }}
{{- end }}
{{- $_ := set $data "server-users" $auth.client.serverUsers }}
{{- $_ = set $data "server-password" ($auth.client.serverPasswords | default (join "," $passwords)) }}
{{- end }}
{{- /* The keys of what is turned off stay, because a rollback may turn it on again. */}}
{{- $all := deepCopy $kept }}
{{- range $key, $value := $data }}
{{- $_ := set $all $key (b64enc $value) }}
{{- end }}
{{- /* A rollback restores the values, from which the next upgrade would write a replaced password back. */}}
{{- $retired := get $kept "retired" | b64dec | splitList "\n" | compact }}
{{- $old := include "corral.logins" $kept | fromJson }}
{{- $new := include "corral.logins" $all | fromJson }}
{{- range $hash, $value := $new }}
{{- if and (has $hash $retired) (not (hasKey $old $hash)) }}
{{- fail (printf "%s is a password that was replaced, perhaps from before a rollback: set the current one or a new one. To reuse it, remove the key retired from the Secret %s-auth" $value $name) }}
{{- end }}
{{- end }}
{{- range $hash, $_ := $old }}
{{- if not (hasKey $new $hash) }}
{{- $retired = append $retired $hash }}
{{- $_ := set $all "retired" (join "\n" $retired | b64enc) }}
{{- end }}
{{- end }}
{{- if and $data (not (and (deepEqual $all $kept) (include "corral.isKept" $existing))) }}
apiVersion: v1
kind: Secret
metadata: {{- include "corral.metadata" (list $ "-auth") | nindent 2 }}
  annotations: {{- include "corral.secretAnnotations" $ | nindent 4 }}
data: {{- toYaml $all | nindent 2 }}
{{- end }}

{{- range $kind, $tls := .Values.tls }}
{{- if and $tls.enabled (not $tls.existingSecret) }}
{{- $suffix := printf "-%s-crt" $kind }}
{{- $domain := include "corral.domain" $ }}
{{- $found := lookup "v1" "Secret" $.Release.Namespace (print $name $suffix) }}
{{- $data := $found.data }}
{{- if or (not $data) (ne $domain (dig "metadata" "annotations" "corral/domain" $domain $found)) }}
{{- /* Members verify a joining pod against the name of the headless service, which resolves to its address. */}}
{{- $hosts := list $domain (print "*." $domain) }}
{{- if eq $kind "client" }}
{{- $service := printf "%s.%s" $name $.Release.Namespace }}
{{- $hosts = concat $hosts (list $name $service (print $service ".svc") (print $service ".svc." $.Values.clusterDomain) "localhost") }}
{{- end }}
{{- $authority := genCA (printf "%s %s authority" $name $kind) 3650 }}
{{- $own := genSignedCert $name nil $hosts 3650 $authority }}
{{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key) }}
{{- end }}
{{- if not (and (deepEqual $data $found.data) (include "corral.isKept" $found)) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "corral.metadata" (list $ $suffix) | nindent 2 }}
  annotations: {{- include "corral.secretAnnotations" $ | nindent 4 }}
    corral/domain: {{ quote $domain }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
