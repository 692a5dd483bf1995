{{- include "tm.prepareValues" . }}
# By default the groups are not objects of the release: Helm must know every kind before it creates the first object,
# and the CRD is one of those objects. After each install, upgrade and rollback, a Job applies the groups in this list.
# Once they all carry its hash, the operator retires the others: operator/reconcile/release-lists.ts.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tm.fullname" . }}-groups
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
    trafficcontrol.cdn/groups-of: {{ .Values.cdn | quote }}
data:
  release: {{ .Release.Name | quote }}
  names: {{ keys .Values.groups | sortAlpha | join " " | quote }}
  hash: {{ include "tm.groupListHash" . | quote }}
  {{- if .Values.groupsAsObjects }}
  settings: {{ include "tm.settingsHash" . | quote }}
  {{- end }}
  groups.json: |
    {{- include "tm.groups" . | nindent 4 }}
{{- if .Values.groupsAsObjects }}
{{- range include "tm.groups" . | fromJsonArray }}
---
apiVersion: trafficcontrol.cdn/v1alpha1
kind: TrafficMonitorGroup
metadata:
  name: {{ .name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $own := dict "app.kubernetes.io/name" "traffic-monitor" "app.kubernetes.io/managed-by" "Helm" "app.kubernetes.io/instance" $.Release.Name }}
    {{- include "tm.merged" (list $.Values.commonLabels $own) | nindent 4 }}
  annotations:
    trafficcontrol.cdn/group-list: {{ include "tm.groupListHash" $ | quote }}
    # A deletion cannot be rolled back, so the operator deletes a group only once its successors work.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  {{- $_ := include "tm.removeUnset" .spec }}
  {{- toYaml (set .spec "cdn" $.Values.cdn) | nindent 2 }}
{{- end }}
{{- end }}
{{- define "tm.groupListHash" -}}
{{- keys .Values.groups | sortAlpha | join " " | sha256sum | trunc 16 -}}
{{- end -}}
{{- /* Removes nulls and empty parts from a map, but not from a pod spec. The Job does the same: desired-groups.ts. */}}
{{- define "tm.removeUnset" -}}
{{- $map := . -}}
{{- range $key := keys $map -}}
{{- $value := index $map $key -}}
{{- if kindIs "invalid" $value -}}
{{- $_ := unset $map $key -}}
{{- else if kindIs "map" $value -}}
{{- if ne $key "spec" -}}{{- $_ := include "tm.removeUnset" $value -}}{{- end -}}
{{- if and (empty $value) (has $key (list "annotations" "labels" "spec" "podTemplate" "metadata" "service" "monitorConfig")) -}}
{{- $_ := unset $map $key -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- /* Merges groupDefaults into each group. The Job in hooks.yaml (operator/release/) applies the result. */}}
{{- define "tm.groups" -}}
{{- $groups := list -}}
{{- range $name, $spec := .Values.groups -}}
{{- $merged := mergeOverwrite (deepCopy $.Values.groupDefaults) (deepCopy ($spec | default dict)) -}}
{{- if not (or (include "tm.hasDefaultUrl" $) (include "tm.cdnConfigMap" $) ($merged.trafficOps).url) -}}
{{- fail (printf "groups.%s has no URL of Traffic Ops: set trafficOps.url, or trafficOps.url of this group; without Traffic Ops, set cdnFile.content" $name) -}}
{{- end -}}
{{- if not (or $merged.location (eq "buckets" ($merged.strategy | default "closest"))) -}}
{{- fail (printf "groups.%s has no location: set it to the cachegroup that is nearest to the group" $name) -}}
{{- end -}}
{{- $groups = append $groups (dict "name" $name "spec" $merged) -}}
{{- end -}}
{{- $groups | toPrettyJson -}}
{{- end -}}
