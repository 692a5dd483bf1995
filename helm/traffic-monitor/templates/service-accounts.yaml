{{- include "tm.prepareValues" . }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tm.serviceAccount" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
# The pod template of the operator asks for the token.
automountServiceAccountToken: false
---
# The account of the Jobs that apply and wait for the groups, and of the test.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tm.groupsAccount" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  {{- with .Values.hooks.serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tm.uninstallAccount" . | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
  annotations:
    {{- $hook := include "tm.uninstallHook" . | fromYaml }}
    {{- include "tm.merged" (list .Values.hooks.serviceAccountAnnotations $hook) | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
