{{- include "tm.prepareValues" . }}
{{- if and (include "tm.cdnConfigMap" .) (include "tm.hasDefaultUrl" .) }}
{{- fail "cdnFile and trafficOps.url exclude each other: remove one of them" }}
{{- end }}
{{- with .Values.cdnFile.content }}
{{- if $.Values.cdnFile.existingConfigMap }}
{{- fail "cdnFile.content and cdnFile.existingConfigMap exclude each other: remove one of them" }}
{{- end }}
{{- $text := ternary . (toYaml . | printf "%s\n") (kindIs "string" .) }}
{{- if gt (len $text) 1000000 }}
{{- fail (printf "cdnFile.content has %d bytes, and a ConfigMap holds 1 MB: shorten it" (len $text)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tm.cdnConfigMap" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" $ | nindent 4 }}
data:
  cdn.yaml: {{ $text | quote }}
{{- end }}
