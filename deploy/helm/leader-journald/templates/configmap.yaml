apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
data:
  config.yaml: |
    {{- include "journald.config" . | nindent 4 }}
