{{/* The same rules as `journald observe rights` prints. */}}
{{- define "journald.observerRules" -}}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [configmaps, endpoints], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get{{ if .causes }}, list, watch{{ end }}]}
{{- if .causes }}
- {apiGroups: [apps], resources: [replicasets, deployments, statefulsets, daemonsets], verbs: [get]}
- {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get]}
{{- if not .namespace }}
- {apiGroups: [""], resources: [nodes], verbs: [get]}
{{- end }}
{{- end }}
{{- end }}

{{/* A name as journald puts it into that of an object. */}}
{{- define "journald.sanitize" -}}
{{- regexReplaceAll "[^A-Za-z0-9.-]" (toString .) "-" | lower -}}
{{- end }}

{{/* For Services that follow a leader. */}}
{{- define "journald.serviceRules" -}}
- {apiGroups: [""], resources: [services, pods], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch, create, update, delete]}
{{- /* OpenShift admits the address of a pod only with this right. */}}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices/restricted], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [create]}
{{- end }}

{{/* The rules for .target in the .group with .policy, under the settings .cleanup. */}}
{{- define "journald.targetRules" -}}
{{- $t := .target -}}
{{- $resource := dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") -}}
{{- if or (eq $t.kind "k8s/configmap") (eq (toString $t.layout) "configmap") -}}
  {{- $resource = dict "apiGroups" (list "") "resources" (list "configmaps") -}}
{{- end -}}

{{- $owned := not (or $t.observe $t.guarded) -}}
{{- $reelects := and $t.guarded (contains "\"reelect\"" (toJson .policy.onErase)) -}}
{{- $hasLock := eq $t.kind "k8s/election" -}}
{{- $verbs := list "get" "list" "watch" -}}
{{- if or $owned $reelects (and $hasLock (eq (toString .policy.handover) "lock")) -}}
  {{- $verbs = append $verbs "update" -}}
{{- end -}}
{{- $perComponent := or (eq $t.kind "k8s/lease") (contains "{component}" (toString $t.object)) -}}
{{- if and $owned $perComponent (not (regexMatch "^0[smhd]?$" (toString (.cleanup).after))) -}}
  {{- $verbs = append $verbs "delete" -}}
{{- end -}}
{{- $rule := merge (dict "verbs" $verbs) $resource -}}

{{- /* Without a list of components, the names of their objects are unknown. */ -}}
{{- $object := $t.object | default (print (include "journald.sanitize" .group) "-{component}") -}}
{{- $names := list $object -}}
{{- if contains "{component}" $object -}}
  {{- $names = list -}}
  {{- range $t.components -}}
    {{- $component := include "journald.sanitize" . -}}
    {{- $names = append $names (replace "{component}" $component $object) -}}
  {{- end -}}
{{- end -}}
{{- if $names }}{{ $_ := set $rule "resourceNames" $names }}{{ end -}}

- {{ toJson $rule }}
{{- if $owned }}{{/* RBAC can't limit create to a name. */}}
- {{ merge (dict "verbs" (list "create")) $resource | toJson }}
{{- end }}
{{- end }}

{{/* A role with .rules and its binding: in .namespace, or else in the cluster. */}}
{{- define "journald.role" -}}
{{- include "journald.requireNamespace" . -}}
{{- $name := printf "%s:%s:%s" .root.Release.Namespace (include "journald.name" .root) .purpose -}}
{{- $role := ternary "ClusterRole" "Role" (empty .namespace) -}}
{{- range $kind := list $role (print $role "Binding") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  {{- with $.namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "journald.allLabels" (dict "root" $.root) | nindent 4 }}
{{- if eq $kind $role }}
rules:
  {{- $.rules | trim | nindent 2 }}
{{- else }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $role }}
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "journald.account" $.root }}
    namespace: {{ $.root.Release.Namespace | quote }}
{{- end }}
{{- end }}
{{- end }}
