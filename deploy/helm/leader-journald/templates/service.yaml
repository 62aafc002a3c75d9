apiVersion: v1
kind: Service
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
  {{- with (.Values.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  selector:
    {{- include "journald.labels" . | nindent 4 }}
  ports:
    - {name: http, port: 8086, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "journald.name" . }}-peers
  {{- include "journald.scope" . | nindent 2 }}
spec:
  clusterIP: None
  # Replicas become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "journald.labels" . | nindent 4 }}
  ports:
    - {name: cluster, port: 6222, targetPort: cluster}
