{{/* Not empty if changes are checked. The stored values that --reuse-values takes may lack the key. */}}
{{- define "journald.hasPreflight" -}}
{{- if ne (toString (.Values.preflight).enabled) "false" }}true{{ end -}}
{{- end }}

{{/* The Services, the budget and the anti-affinity must not take the hook's pod for a replica. */}}
{{- define "journald.preflightLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}-preflight
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Changes the source of a variable, whose Secret or ConfigMap may be created only after the hook. */}}
{{- define "journald.makeOptional" -}}
{{- range pick (. | default dict) "secretRef" "secretKeyRef" "configMapRef" "configMapKeyRef" -}}
  {{- $_ := set . "optional" true -}}
{{- end -}}
{{- end }}

{{/*
The hook counts the members only if one of them answers, so `helm upgrade` also counts the ready
pods of a cluster. The pods of a growth that has failed are not ready.
*/}}
{{- define "journald.refuseFewerReplicas" -}}
{{- $name := include "journald.name" . -}}
{{- $ready := dig "status" "readyReplicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int -}}
{{- $running := dig "data" "config.yaml" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) | fromYaml -}}
{{- if and (gt $ready (int .Values.replicas)) ($running.nats).cluster (not (.Values.config.nats).url) -}}
  {{- fail (printf "replicas can't be lowered: keep %v, or export the journal and import it into a new installation" $running.nats.replicas) -}}
{{- end -}}
{{- end }}

{{/* Helm would fail on the Role in a missing .namespace only after it has changed the other objects. */}}
{{- define "journald.requireNamespace" -}}
{{- $home := .root.Release.Namespace -}}
{{- if and .namespace (ne (toString .namespace) $home) (include "journald.hasPreflight" .root) -}}
  {{- /* Without a connection to the cluster, lookup finds nothing at all. */ -}}
  {{- if lookup "v1" "ConfigMap" $home (include "journald.name" .root) -}}
    {{- if not (lookup "v1" "Namespace" "" (toString .namespace)) -}}
      {{- fail (printf "config names the namespace %v for its %s, but there is no such namespace: remove it from config, or run `kubectl create namespace %[1]v`. If this upgrade creates it, set preflight.enabled=false" .namespace .purpose) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
