{{- include "tm.prepareValues" . }}
{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tm.shortName" (dict "root" $ "ending" "-operator-metrics") }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" $ | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  clusterIP: None
  selector:
    {{- include "tm.operator.selector" $ | nindent 4 }}
  ports:
    - name: metrics
      port: 8081
      targetPort: metrics
      protocol: TCP
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tm.operator" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.merged" (list (include "tm.labels" $ | fromYaml) .labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "tm.operator.selector" $ | nindent 6 }}
  endpoints:
    - port: metrics
      {{- include "tm.scrapeTimes" (dict "name" "serviceMonitor" "monitor" .) | nindent 6 }}
      # The name of the pod, because its address changes with each restart. Argo CD would see a difference without
      # "action", because the API server adds this default.
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
          action: replace
        {{- with .relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .metricRelabelings }}
      metricRelabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
---
{{- end }}
{{- end }}
{{- with .Values.metrics.podMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "tm.fullname" $ }}-monitors
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.merged" (list (include "tm.labels" $ | fromYaml) .labels) | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: traffic-monitor
      trafficcontrol.cdn/cdn: {{ $.Values.cdn | quote }}
  podMetricsEndpoints:
    - port: http
      {{- include "tm.scrapeTimes" (dict "name" "podMonitor" "monitor" .) | nindent 6 }}
      # Alert rules and dashboards distinguish CDNs by "cdn". Metrics of groups have a label "group" already, hence
      # "monitor_group". "instance" is the name of the pod, because its address changes with each restart.
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_trafficcontrol_cdn_cdn]
          targetLabel: cdn
          action: replace
        - sourceLabels: [__meta_kubernetes_pod_label_trafficcontrol_cdn_group]
          targetLabel: monitor_group
          action: replace
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
          action: replace
        {{- with .relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .metricRelabelings }}
      metricRelabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
---
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tm.fullname" $ | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.merged" (list (include "tm.labels" $ | fromYaml) .labels) | nindent 4 }}
spec:
  groups:
    {{- range $path, $_ := $.Files.Glob "rules/*.yaml" }}
    {{- range $group := ($.Files.Get $path | fromYaml).groups }}
    {{- $rules := list }}
    {{- range $rule := $group.rules }}
    {{- if not (has $rule.alert ($.Values.metrics.prometheusRule.disabledAlerts | default list)) }}
    {{- $_ := mergeOverwrite $rule.labels $.Values.metrics.prometheusRule.alertLabels }}
    {{- include "tm.addLinks" (dict "root" $ "group" $group.name "rule" $rule) }}
    {{- $rules = append $rules $rule }}
    {{- end }}
    {{- end }}
    {{- list (set $group "rules" $rules) | toYaml | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
