{{/* Base URL of the web UI, without a slash at the end. Argument: root, cdn (what replaces "{cdn}"). */}}
{{- define "tm.webUiUrl" -}}
{{- .root.Values.metrics.webUiUrl | default (include "tm.forwardedUrl" .) | trimSuffix "/" | replace "{cdn}" .cdn -}}
{{- end -}}

{{/* The address at which the command of "tm.portForward" listens. The links in dashboards/ use it too. */}}
{{- define "tm.forwardedUrl" -}}
http://localhost:8080
{{- end -}}

{{/*
A template for Prometheus: the command that forwards a port to a ready monitor of the alert's CDN, or else to the
operator, which serves the runbooks too. Argument: root, namespace and cdn (expressions of that template).
*/}}
{{- define "tm.portForward" -}}
{{- $ready := printf `printf "tm_ready{namespace=%%q, cdn=%%q} == 1" %s %s | query | sortByLabel "instance"` .namespace .cdn -}}
{{- printf `{{ with %s }}kubectl port-forward --namespace {{ %s }} pod/{{ . | first | label "instance" }} 8080` $ready .namespace -}}
{{- printf `{{ else }}%s{{ end }}` (include "tm.operatorForward" .root) -}}
{{- end -}}

{{- define "tm.operatorForward" -}}
kubectl port-forward --namespace {{ .Release.Namespace }} deployment/{{ include "tm.operator" . }} 8080:8081
{{- end -}}

{{/* Adds runbook_url, web_ui_url and port_forward to the annotations of a rule. Argument: root, group (name), rule. */}}
{{- define "tm.addLinks" -}}
{{- $metrics := .root.Values.metrics -}}
{{- $annotations := .rule.annotations -}}
{{- $of := dict "root" .root "namespace" "$labels.namespace" "cdn" "$labels.cdn" -}}
{{/* Alerts about the operator have no label cdn: they link to the monitors of this release. */}}
{{- if eq .group "traffic-monitor-operator" -}}
{{- $of = dict "root" .root "namespace" (quote .root.Release.Namespace) "cdn" (quote .root.Values.cdn) -}}
{{- end -}}
{{- $webUi := include "tm.webUiUrl" (dict "root" .root "cdn" (printf "{{ %s | urlquery }}" $of.cdn)) -}}
{{- $runbooks := $metrics.prometheusRule.runbookBaseUrl | trimSuffix "/" -}}
{{- if and (not $runbooks) (eq .rule.alert "TrafficMonitorsDown") -}}
{{/* No monitor may be left to serve this runbook. */}}
{{- $runbooks = printf "%s/runbooks" (include "tm.forwardedUrl" .) -}}
{{- $_ := set $annotations "port_forward" (include "tm.operatorForward" .root) -}}
{{- else if and (not $metrics.webUiUrl) (or (not $runbooks) $annotations.web_ui) -}}
{{- $_ := set $annotations "port_forward" (include "tm.portForward" $of) -}}
{{- end -}}
{{- $_ := set $annotations "runbook_url" (printf "%s/%s.md" ($runbooks | default (printf "%s/runbooks" $webUi)) .rule.alert) -}}
{{- with $annotations.web_ui -}}
{{- $_ := set $annotations "web_ui_url" (printf "%s/%s" $webUi .) -}}
{{- $_ := unset $annotations "web_ui" -}}
{{- end -}}
{{- end -}}
