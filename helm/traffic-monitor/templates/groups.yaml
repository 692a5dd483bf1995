{{- include "tm.prepareValues" . }}
# The groups are not objects of the release: Helm must know every kind before it creates the first object, and the
# CRD is one of those objects. A Job applies them after each install, upgrade and rollback.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tm.fullname" . }}-groups
  labels:
    {{- include "tm.labels" . | nindent 4 }}
data:
  groups.json: |
    {{- include "tm.groups" . | nindent 4 }}
{{- /* Merges groupDefaults into each group. The Job in hooks.yaml (operator/release/) applies the result. */}}
{{- define "tm.groups" -}}
{{- $groups := list -}}
{{- range $name, $spec := .Values.groups -}}
{{- $merged := mergeOverwrite (deepCopy $.Values.groupDefaults) (deepCopy ($spec | default dict)) -}}
{{- if not (or (include "tm.hasDefaultUrl" $) ($merged.trafficOps).url) -}}
{{- fail (printf "groups.%s has no URL of Traffic Ops: set trafficOps.url, or trafficOps.url of this group" $name) -}}
{{- end -}}
{{- if not (or $merged.location (eq "buckets" ($merged.strategy | default "closest"))) -}}
{{- fail (printf "groups.%s has no location: set it to the cachegroup in Traffic Ops that is nearest to the group" $name) -}}
{{- end -}}
{{- $groups = append $groups (dict "name" $name "spec" $merged) -}}
{{- end -}}
{{- $groups | toPrettyJson -}}
{{- end -}}
