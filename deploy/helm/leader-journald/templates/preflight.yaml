{{- if include "journald.hasPreflight" . }}
{{- include "journald.refuseFewerReplicas" . }}
{{- $service := printf "%s.%s:8086" (include "journald.name" .) .Release.Namespace }}
{{- /* kubectl applies a hook like any object, and can't change a Job. So each change gets a new one. */}}
{{- $hash := list .Values .Chart.Version .Chart.AppVersion | toJson | sha256sum | trunc 8 }}
{{- $job := printf "%s-preflight-%s" (include "journald.name" . | trunc 44 | trimSuffix "-") $hash -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "journald.name" . }}-preflight
  {{- include "journald.scope" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  config.yaml: |
    {{- include "journald.config" . | nindent 4 }}
---
{{- /* Argo CD also runs this hook before the first installation, so it must need no other object of the release. */}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job }}
  {{- include "journald.scope" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- /* The sidecar of a service mesh would keep the Job from ending. */}}
      {{- $labels := merge (include "journald.preflightLabels" . | fromYaml) (dict "sidecar.istio.io/inject" "false") }}
      labels:
        {{- merge $labels (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations: {linkerd.io/inject: disabled}
    spec:
      restartPolicy: Never
      {{- if not .Values.serviceAccount.create }}{{/* It may have the secret that pulls the image. */}}
      serviceAccountName: {{ include "journald.account" . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "journald.podSecurityContext" . }}
      securityContext:
        {{- . | nindent 8 }}
      {{- end }}
      {{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
        {{- with get $.Values $key }}{{ dict $key . | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: preflight
          image: {{ include "journald.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- /* The change may turn TLS on or off, so both schemes are asked. */}}
          args: [config, validate, /etc/leader-journald/config/config.yaml, --instance, $(POD_NAME),
            --server, "https://{{ $service }},http://{{ $service }}", --timeout, 10s]
          env:
            - {name: POD_NAME, value: {{ include "journald.name" . }}-0}
            {{- range .Values.extraEnv | default list | deepCopy }}
            {{- include "journald.makeOptional" .valueFrom }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- range deepCopy . }}
            {{- include "journald.makeOptional" . }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "journald.resources" ((.Values.preflight).resources | default .Values.resources) | nindent 12 }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/leader-journald/config, readOnly: true}
      volumes:
        - {name: config, configMap: {name: {{ include "journald.name" . }}-preflight}}
{{- end }}
