{{/*
`helm upgrade --reuse-values` ignores this chart's values.yaml. So every template must work without the values that release
0.1.3 lacked.
*/}}

{{/* The usual `RELEASE-raftd` for new releases would need a lookup, so a rendered manifest of an old one would lose its volumes. */}}
{{- define "raftd.name" -}}
{{- $name := .Values.fullnameOverride | default (list .Release.Name .Values.nameOverride | compact | join "-") }}
{{- /* It names a Service, and with 14 more characters a Job. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,47}[a-z0-9])?$" $name) }}
{{- fail (printf "the name %q must have up to 49 lowercase letters, digits and dashes, and begin with a letter; set fullnameOverride" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{- define "raftd.labels" -}}
{{- $standard := dict "app.kubernetes.io/name" "raftd" "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/managed-by" .Release.Service }}
{{- mergeOverwrite $standard (.Values.commonLabels | default dict) | toJson }}
{{- end }}

{{/* The name and the labels of an object. Takes the chart's context and a suffix for the name. */}}
{{- define "raftd.metadata" -}}
metadata:
  name: {{ print (include "raftd.name" (first .)) (last .) | quote }}
  labels: {{ include "raftd.labels" (first .) }}
{{- end }}

{{- define "raftd.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size | default "20Gi" }}}}
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The number that a quantity such as 4Gi or 100m stands for. */}}
{{- define "raftd.amount" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) }}
{{- end }}

{{/* Not empty if the first quantity is larger than the second. */}}
{{- define "raftd.exceeds" -}}
{{- if gt (include "raftd.amount" (first .) | float64) (include "raftd.amount" (last .) | float64) }}true{{ end }}
{{- end }}

{{/* Kubernetes accepts a StatefulSet with impossible resources, and then creates no pod. */}}
{{- define "raftd.resources" -}}
{{- range $resource, $limit := .limits }}
{{- /* Kubernetes would read null as zero. */}}
{{- if not $limit }}
{{- $_ := unset $.limits $resource }}
{{- end }}
{{- $request := get ($.requests | default dict) $resource | default 0 }}
{{- if and $limit (include "raftd.exceeds" (list $request $limit)) }}
{{- fail (printf "a request of %v %s exceeds its limit of %v; lower the request too" $request $resource $limit) }}
{{- end }}
{{- end -}}
resources: {{ toJson . }}
{{- end }}
