{{- if .Values.monitoring.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "journald.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "journald.allLabels" (dict "root" . "labels" .Values.monitoring.labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "journald.labels" . | nindent 6 }}
  endpoints:
    - port: http
      scheme: {{ include "journald.scheme" . }}
      {{- with .Values.monitoring.endpoint }}{{ toYaml . | nindent 6 }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "journald.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "journald.allLabels" (dict "root" . "labels" .Values.monitoring.labels) | nindent 4 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | trim | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "journald.name" . }}-dashboard
  {{- include "journald.scope" . | nindent 2 }}
    grafana_dashboard: "1"
data:
  leader-journald.json: |
    {{- .Files.Get "files/dashboard.json" | mustFromJson | toRawJson | nindent 4 }}
{{- end }}
