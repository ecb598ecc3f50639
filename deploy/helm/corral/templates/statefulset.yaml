{{- $name := include "corral.fullname" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "corral.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicaCount }}
  {{- /* The first pod could never become ready alone. Updates still go one pod at a time. */}}
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "corral.servers" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "corral.servers" . | fromYaml) .Values.podLabels .Values.commonLabels | toYaml | nindent 8 }}
      {{- /* The list of members is not in the checksum, so that scaling restarts no pod. */}}
      {{- $checksum := print (include "corral.settings" .) (toJson .Values.auth) | sha256sum }}
      annotations: {{- merge (dict "checksum/configuration" $checksum) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "corral.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "corral.servers" . | fromYaml)) }}
      {{- $presets := dict
        "soft" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $apart)))
        "hard" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $apart)) }}
      {{- $affinity := deepCopy .Values.affinity }}
      {{- if and .Values.podAntiAffinityPreset (not $affinity.podAntiAffinity) }}
      {{- $_ := set $affinity "podAntiAffinity" (get $presets .Values.podAntiAffinityPreset) }}
      {{- end }}
      {{- with $affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: corral
          {{- include "corral.container" . | nindent 10 }}
          args: [kubernetes, start, $(POD_NAME), --ip=$(POD_IP)]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: LOG_LEVEL, value: {{ lower .Values.logLevel }} }
            {{- with .Values.jvmFlags }}
            - { name: JVMFLAGS, value: {{ quote . }} }
            {{- end }}
            {{- with .Values.extraEnvVars }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: client, containerPort: 2181 }
            {{- if .Values.tls.client.enabled }}
            - { name: client-tls, containerPort: 3181 }
            {{- end }}
            - { name: follower, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
            - { name: admin, containerPort: 8080 }
            {{- if .Values.metrics.enabled }}
            - { name: metrics, containerPort: {{ .Values.metrics.containerPort }} }
            {{- end }}
          {{- /* Liveness does not ask for a majority, or the healthy pods would be restarted when the others fail. */}}
          {{- range $probe, $path := dict "startupProbe" "/livez" "livenessProbe" "/livez" "readinessProbe" "/readyz" }}
          {{ $probe }}: {{- merge (dict "httpGet" (dict "path" $path "port" "admin")) (get $.Values $probe | default dict) | toYaml | nindent 12 }}
          {{- end }}
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/corral, readOnly: true }
            - { name: keys, mountPath: /run/corral }
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {{ include "corral.configVolume" (list . true) | indent 10 | trim }}
        - { name: keys, emptyDir: { medium: Memory, sizeLimit: 4Mi } }
        {{- if not .Values.persistence.enabled }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- with .Values.persistence }}
  {{- if .enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{ toJson .accessModes }}
        {{- with .storageClass }}
        storageClassName: {{ ternary "" . (eq . "-") | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .size }} }
  {{- end }}
  {{- end }}
