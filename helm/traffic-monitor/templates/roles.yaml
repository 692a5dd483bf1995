{{- /* Keep only Roles and RoleBindings here: docs/get-started/install-with-helm.md renders this file for an administrator. */}}
{{- include "tm.prepareValues" . }}
{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "tm.operator" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
{{- $role := .Files.Get "files/operator-rules.yaml" | fromYaml }}
{{- range $role.rules }}
{{- if has "secrets" .resources }}
{{- $_ := set . "resourceNames" (include "tm.readableSecrets" $ | fromJsonArray) }}
{{- end }}
{{- end }}
{{ toYaml $role }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "tm.operator" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "tm.operator" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "tm.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "tm.fullname" . }}-groups
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
rules:
  - apiGroups: [trafficcontrol.cdn]
    resources: [trafficmonitorgroups]
    verbs: [get, list, create, patch, delete]
  # The policy in pod-fields-policy.yaml requires it for groups with one of its fields.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "tm.fullname" . }}-groups
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "tm.fullname" . }}-groups
subjects:
  - kind: ServiceAccount
    name: {{ include "tm.groupsAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "tm.fullname" . }}-uninstall
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  annotations:
    {{- include "tm.uninstallHook" . | nindent 4 }}
rules:
  - apiGroups: [trafficcontrol.cdn]
    resources: [trafficmonitorgroups]
    verbs: [list, patch, delete]
  # The Job deletes nothing while the operator's Deployment exists.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "tm.fullname" . }}-uninstall
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  annotations:
    {{- include "tm.uninstallHook" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "tm.fullname" . }}-uninstall
subjects:
  - kind: ServiceAccount
    name: {{ include "tm.uninstallAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
