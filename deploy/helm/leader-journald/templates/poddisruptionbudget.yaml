apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
spec:
  # Three replicas keep their majority, and a single one blocks no drain.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "journald.labels" . | nindent 6 }}
