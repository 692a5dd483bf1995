{{- include "tm.prepareValues" . }}
{{- if include "tm.ownsCrd" . }}
{{- $crd := .Files.Get "files/trafficmonitorgroups.yaml" | fromYaml }}
{{- $_ := unset $crd.metadata.annotations "helm.sh/resource-policy" }}
{{- $metadata := dict "labels" (include "tm.labels" . | fromYaml) }}
{{- if or .Values.crds.keep (include "tm.jobDeletesCrd" .) }}
{{- /* Argo CD ignores Helm's annotation when it prunes. */}}
{{- $_ := set $metadata "annotations" (dict
  "helm.sh/resource-policy" "keep"
  "argocd.argoproj.io/sync-options" "Prune=false"
  "argocd.argoproj.io/compare-options" "IgnoreExtraneous") }}
{{- end }}
{{- toYaml (mergeOverwrite $crd (dict "metadata" $metadata)) }}
{{- if include "tm.jobDeletesCrd" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: trafficmonitorgroups-uninstall
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  annotations:
    {{- include "tm.uninstallHook" . | nindent 4 }}
rules:
  - apiGroups: [trafficcontrol.cdn]
    resources: [trafficmonitorgroups]
    verbs: [list]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [{{ $crd.metadata.name }}]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: trafficmonitorgroups-uninstall
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  annotations:
    {{- include "tm.uninstallHook" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: trafficmonitorgroups-uninstall
subjects:
  - kind: ServiceAccount
    name: {{ include "tm.uninstallAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
{{- end }}
{{- if and .Values.crds.enabled .Values.rbac.create .Values.rbac.aggregateClusterRoles }}
{{- if not (include "tm.isOfManifest" (list "rbac.authorization.k8s.io/v1" "ClusterRole" "" "trafficmonitorgroups-view")) }}
---
# Kubernetes adds the rules to its own ClusterRoles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: trafficmonitorgroups-view
  labels:
    {{- include "tm.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [trafficcontrol.cdn]
    resources: [trafficmonitorgroups, trafficmonitorgroups/scale, trafficmonitorgroups/status]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: trafficmonitorgroups-edit
  labels:
    {{- include "tm.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [trafficcontrol.cdn]
    resources: [trafficmonitorgroups, trafficmonitorgroups/scale]
    verbs: [create, delete, deletecollection, patch, update]
{{- end }}
{{- end }}
