{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "journald.name" . }}
  {{- include "journald.scope" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "journald.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 6222}]
      from:
        - podSelector:
            matchLabels:
              {{- include "journald.labels" . | nindent 14 }}
    {{- /* The next change needs this rule, even if the present one has skipped the check. */}}
    - ports: [{port: 8086}]
      from:
        - podSelector:
            matchLabels:
              {{- include "journald.preflightLabels" . | nindent 14 }}
    {{- with .Values.networkPolicy.clients }}{{/* An empty list would admit all. */}}
    - ports: [{port: 8086}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
