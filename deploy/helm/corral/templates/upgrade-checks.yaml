{{- /* Refuses an upgrade before anything changes. `helm template` and `helm rollback` skip this. It renders nothing. */}}
{{- $name := include "corral.fullname" . }}
{{- /* The first pod with other settings could not join, and each of the rest would fail at its next restart. */}}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
{{- $installed := get . "zoo.cfg" }}
{{- range $value, $line := dict "tls.quorum.enabled" "\nsslQuorum=true" "auth.quorum.enabled" "\nquorum.auth.serverRequireSasl=true" }}
{{- if ne (contains $line $installed) (contains $line (include "corral.settings" $)) }}
{{- fail (printf "%s cannot change while the members run: uninstall the release, which keeps volumes and Secrets, and install it again" $value) }}
{{- end }}
{{- end }}
{{- $first := get . "members" | splitList "\n" | first }}
{{- if and $first (ne $first (include "corral.members" (list $ 1))) }}
{{- fail (printf "minServerId and clusterDomain cannot change: the first member is %s" $first) }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /* Kubernetes would reject these changes too, but only after Helm has updated the other objects. */}}
{{- $new := $.Values.persistence }}
{{- $claim := .spec.volumeClaimTemplates | default list | first }}
{{- $same := dict
  "nameOverride" (deepEqual .spec.selector.matchLabels (include "corral.servers" $ | fromYaml))
  "persistence.enabled" (eq (empty $new.enabled) (empty $claim)) }}
{{- if and $claim $new.enabled }}
{{- $_ := set $same "persistence.size" (eq (include "corral.bytes" $new.size) (include "corral.bytes" $claim.spec.resources.requests.storage)) }}
{{- $_ = set $same "persistence.accessModes" (deepEqual $new.accessModes $claim.spec.accessModes) }}
{{- /* An admission webhook may have added a class or annotations, so only those in the values are compared. */}}
{{- with $new.storageClass }}
{{- $_ = set $same "persistence.storageClass" (deepEqual (ternary "" . (eq . "-")) $claim.spec.storageClassName) }}
{{- end }}
{{- range $key, $value := $new.annotations }}
{{- $_ = set $same (print "persistence.annotations." $key) (eq $value (dig "metadata" "annotations" $key "" $claim)) }}
{{- end }}
{{- end }}
{{- range $value, $isSame := $same }}
{{- if not $isSame }}
{{- fail (printf "%s cannot change, because it is immutable in the StatefulSet %s. Keep the installed value; to enlarge a volume, edit its claim" $value $name) }}
{{- end }}
{{- end }}

{{- /* The controller replaces pods from the highest ordinal down, and ignores those below the current one. */}}
{{- $isUpdate := ne (dig "metadata" "annotations" "checksum/template" "" .) (include "corral.server" $ | sha256sum) }}
{{- $count := int .spec.replicas }}
{{- if and $isUpdate (ge $count 3) (not ($.Values.rollout).repair) }}
{{- $ready := 0 }}
{{- $down := list }}
{{- $ignored := list }}
{{- range $ordinal := until $count }}
{{- $podName := printf "%s-%d" $name $ordinal }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list $pod }}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp)) }}
{{- end }}
{{- if $isReady }}
{{- $ready = add1 $ready }}
{{- $ignored = ternary $down $ignored (lt $ordinal (int $.Values.replicaCount)) }}
{{- else }}
{{- $down = append $down $podName }}
{{- end }}
{{- end }}
{{- $quorum := add1 (div $count 2) }}
{{- if and (ge $ready $quorum) (le (sub $count (len $ignored)) $quorum) }}
{{- fail (printf "this upgrade restarts pods that the quorum (%d of %d) needs. Not ready: %s. Repair that first, or set rollout.repair=true if this upgrade is the repair" $quorum $count (join ", " $down)) }}
{{- end }}
{{- end }}
{{- end }}
