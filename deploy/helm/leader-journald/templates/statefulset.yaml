{{- $name := include "journald.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  # No replica is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "journald.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "journald.allLabels" (dict "root" . "labels" .Values.podLabels) | nindent 8 }}
      annotations:
        checksum/config: {{ include "journald.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "journald.account" . }}
      # The variables of a Service named journald would look like settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      {{- with include "journald.podSecurityContext" . }}
      securityContext:
        {{- . | nindent 8 }}
      {{- end }}
      {{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
        {{- with get $.Values $key }}{{ dict $key . | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      {{- if and (gt (int .Values.replicas) 1) (not .Values.affinity) }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "journald.labels" . | nindent 18 }}
      {{- end }}
      containers:
        - name: journald
          image: {{ include "journald.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --config, /etc/leader-journald/config/config.yaml, --instance, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 8086}
            - {name: cluster, containerPort: 6222}
          livenessProbe:
            {{- include "journald.probe" (dict "root" . "path" "/livez") | nindent 12 }}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- include "journald.probe" (dict "root" . "path" "/readyz") | nindent 12 }}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            {{- include "journald.resources" .Values.resources | nindent 12 }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/leader-journald/config, readOnly: true}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/leader-journald/tls, readOnly: true}
            {{- end }}
            {{- range $i, $secret := .Values.secrets }}
            - {name: secret-{{ $i }}, mountPath: /etc/leader-journald/secrets/{{ $secret }}, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ $name }}}}
        {{- with .Values.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- range $i, $secret := .Values.secrets }}
        - {name: secret-{{ $i }}, secret: {secretName: {{ quote $secret }}}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    {{- /* The API server adds apiVersion and kind, which Argo CD would show as a difference. */}}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
