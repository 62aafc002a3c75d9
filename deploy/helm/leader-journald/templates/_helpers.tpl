{{/* A StatefulSet's name has at most 52 characters. */}}
{{- define "journald.name" -}}
{{- $name := ternary .Release.Name (printf "%s-journald" .Release.Name) (contains "journald" .Release.Name) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]*$" $name) -}}
  {{- fail "the release's name becomes that of a Service: begin it with a letter, and use no dot" -}}
{{- end -}}
{{- $name | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "journald.account" -}}
{{- with .Values.serviceAccount.name }}{{ quote . }}{{ else }}{{ include "journald.name" . }}{{ end -}}
{{- end }}

{{- define "journald.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "journald.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Takes the root and the labels of a value, which can't replace the selector's. */}}
{{- define "journald.allLabels" -}}
{{- include "journald.labels" .root }}
{{- $more := merge (dict) (.labels | default dict) (.root.Values.commonLabels | default dict) }}
{{- with omit $more "app.kubernetes.io/name" "app.kubernetes.io/instance" }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{/* OpenShift assigns the user and the group of a pod, and refuses the image's. */}}
{{- define "journald.podSecurityContext" -}}
{{- $context := dict -}}
{{- $isOpenShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- range $key, $value := .Values.podSecurityContext -}}
  {{- $isAssigned := and $isOpenShift (has $key (list "runAsUser" "runAsGroup" "fsGroup")) (eq (int $value) 65532) -}}
  {{- if not (or $isAssigned (kindIs "invalid" $value)) }}{{ $_ := set $context $key $value }}{{ end -}}
{{- end -}}
{{- with $context }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/* Takes a quantity of Kubernetes, such as 256Mi, 0.3G, 500m or 3e8, and prints its number. */}}
{{- define "journald.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 -}}
{{- $text := toString . | trim -}}
{{- $suffix := regexFind "([KMGTPE]i|[numkMGTPE])$" $text -}}
{{- mulf (trimSuffix $suffix $text) (get $factors $suffix) -}}
{{- end }}

{{/* Takes the resources of a container. Kubernetes refuses a request above its limit, and a default request may be that. */}}
{{- define "journald.resources" -}}
{{- $resources := deepCopy (. | default dict) -}}
{{- range $name, $request := $resources.requests -}}
  {{- $limit := get ($resources.limits | default dict) $name -}}
  {{- if and $limit (gt (include "journald.quantity" $request | float64) (include "journald.quantity" $limit | float64)) -}}
    {{- $_ := set $resources.requests $name $limit -}}
  {{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

{{/* Ends with the labels, so that a caller can add some. */}}
{{- define "journald.scope" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "journald.allLabels" (dict "root" .) | nindent 2 }}
{{- end }}

{{- define "journald.scheme" -}}
{{- if or .Values.tls.secretName (.Values.config.tls).cert }}https{{ else }}http{{ end -}}
{{- end }}

{{/* Not empty if clients must identify themselves, as journald decides it. */}}
{{- define "journald.hasIdentities" -}}
{{- $auth := .Values.config.auth | default dict -}}
{{- if or $auth.rules $auth.tokens ($auth.kubernetes).audience ($auth.oidc).issuer (.Values.config.tls).clientCA }}true{{ end -}}
{{- end }}

{{/* A default would either open the API to all pods, or cut the clients of an upgraded release off. */}}
{{- define "journald.requireAccess" -}}
{{- if and .Values.config.insecure (not (hasKey .Values "loopback")) -}}
  {{- fail "--reuse-values has kept the earlier chart's default config.insecure=true: upgrade with --reset-then-reuse-values instead" -}}
{{- else if .Values.loopback -}}
  {{- if or (gt (int .Values.replicas) 1) .Values.monitoring.enabled -}}
    {{- fail "with loopback=true neither other replicas nor Prometheus can reach journald: set loopback=false, and choose identities or config.insecure=true" -}}
  {{- end -}}
{{- else if not (or .Values.config.insecure (and (include "journald.hasIdentities" .) (eq (include "journald.scheme" .) "https"))) -}}
  {{- fail (join "\n" (list "choose who may reach journald's API:"
    "  clients with identities:     --set tls.secretName=SECRET -f FILE, with config.auth in FILE (see docs/operations/deploy-on-kubernetes.md)"
    "  any pod, without TLS:        --set config.insecure=true (without config.auth any pod may move any leader)"
    "  no pod, to observe only:     --set loopback=true (one replica, for a port-forward)")) -}}
{{- end -}}
{{- end }}

{{/* Takes the root and a path. The kubelet can't reach the pod's loopback. */}}
{{- define "journald.probe" -}}
{{- $scheme := include "journald.scheme" .root -}}
{{- if .root.Values.loopback -}}
exec: {command: [journald, probe, "{{ $scheme }}://127.0.0.1:8086{{ .path }}"]}
{{- else -}}
httpGet: {path: {{ .path }}, port: http, scheme: {{ upper $scheme }}}
{{- end -}}
{{- end }}

{{- define "journald.config" -}}
{{- include "journald.requireAccess" . -}}
{{- $name := include "journald.name" . -}}
{{- $fixed := dict "listen" (ternary "127.0.0.1:8086" ":8086" (not (empty .Values.loopback))) "data" "/data" -}}
{{- if .Values.tls.secretName -}}
  {{- $_ := set $fixed "tls" (dict "cert" "/etc/leader-journald/tls/tls.crt" "key" "/etc/leader-journald/tls/tls.key") -}}
{{- end -}}
{{- if and (gt (int .Values.replicas) 1) (not (.Values.config.nats).url) -}}
  {{- $routes := list -}}
  {{- range until (int .Values.replicas) -}}
    {{- $routes = append $routes (printf "nats://%s-%d.%s-peers:6222" $name . $name) -}}
  {{- end -}}
  {{- $cluster := dict "name" $name "listen" "0.0.0.0:6222" "routes" $routes -}}
  {{- if and .Values.tls.secretName (not ((.Values.config.nats).cluster).ca) -}}
    {{- $_ := set $cluster "ca" "/etc/leader-journald/tls/ca.crt" -}}
  {{- end -}}
  {{- $_ := set $fixed "nats" (dict "replicas" (int .Values.replicas) "cluster" $cluster) -}}
{{- end -}}
{{- mergeOverwrite (deepCopy .Values.config) $fixed | toYaml -}}
{{- end }}
