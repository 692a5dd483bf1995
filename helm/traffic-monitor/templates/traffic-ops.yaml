{{- include "tm.prepareValues" . }}
{{- with .Values.trafficOps }}
{{- if and .username (not .existingSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "tm.trafficOpsSecret" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" $ | nindent 4 }}
type: Opaque
stringData:
  username: {{ .username | quote }}
  password: {{ required "trafficOps.password is required with trafficOps.username" .password | quote }}
---
{{- end }}
{{- if and .ca (not .existingCaConfigMap) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tm.caConfigMap" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" $ | nindent 4 }}
data:
  ca.crt: |
    {{- .ca | nindent 4 }}
{{- end }}
{{- end }}
