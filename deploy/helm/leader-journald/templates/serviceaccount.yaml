apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
