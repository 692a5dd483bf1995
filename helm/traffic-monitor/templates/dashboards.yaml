{{- include "tm.prepareValues" . }}
{{- with .Values.metrics.dashboards }}
{{- if .enabled }}
{{- range $path, $_ := $.Files.Glob "dashboards/*.json" }}
{{- /* The dashboard of the operator has no variable cdn, but its series have the label. */}}
{{- $cdn := ternary "${__field.labels.cdn:percentencode}" "${cdn:percentencode}" (eq (base $path) "operator.json") }}
{{- $webUi := include "tm.webUiUrl" (dict "root" $ "cdn" $cdn) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tm.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.merged" (list (include "tm.labels" $ | fromYaml) $.Values.metrics.dashboards.labels) | nindent 4 }}
  {{- with $.Values.metrics.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $path }}: |
    {{- $.Files.Get $path | replace (include "tm.forwardedUrl" $) $webUi | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
