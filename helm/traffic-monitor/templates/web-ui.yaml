{{- include "tm.prepareValues" . }}
{{- $ui := .Values.webUi }}
{{- if or $ui.ingress.enabled $ui.httpRoute.enabled }}
{{- if not $ui.host }}
{{- fail "webUi.host is not set: the Ingress or HTTPRoute needs a host name, such as monitor.example.net" }}
{{- end }}
{{- $name := include "tm.shortName" (dict "root" . "ending" "-web-ui") }}
{{- $paths := .Files.Get "files/web-ui-paths.yaml" | fromYaml }}
apiVersion: v1
kind: Service
{{ include "tm.webUiMetadata" (list . $name $ui.serviceAnnotations) }}
spec:
  selector:
    app.kubernetes.io/name: traffic-monitor
    trafficcontrol.cdn/cdn: {{ .Values.cdn | quote }}
  ports:
    - { name: http, port: 80, targetPort: http, protocol: TCP }
{{- if $ui.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "tm.webUiMetadata" (list . $name $ui.ingress.annotations) }}
spec:
  {{- with $ui.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $ui.host }}]
      {{- with $ui.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $ui.host }}
      http:
        paths:
          {{- range $type, $list := $paths }}
          {{- range $list }}
          - path: {{ . }}
            pathType: {{ $type }}
            backend: { service: { name: {{ $name }}, port: { number: 80 } } }
          {{- end }}
          {{- end }}
{{- end }}
{{- if $ui.httpRoute.enabled }}
{{- if not $ui.httpRoute.parentRefs }}
{{- fail "webUi.httpRoute.parentRefs is empty: name the HTTPS listener of a Gateway, e.g. [{name: public, sectionName: https}]" }}
{{- end }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
{{ include "tm.webUiMetadata" (list . $name $ui.httpRoute.annotations) }}
spec:
  parentRefs:
    {{- toYaml $ui.httpRoute.parentRefs | nindent 4 }}
  hostnames: [{{ quote $ui.host }}]
  rules:
    {{- range $type, $list := $paths }}
    {{- /* Gateway API up to 1.1 allows eight matches in a rule. */}}
    {{- range chunk 8 $list }}
    - matches:
        {{- range . }}
        - path: { type: {{ replace "Prefix" "PathPrefix" $type }}, value: {{ . }} }
        {{- end }}
      {{- with $ui.httpRoute.filters }}
      filters:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      backendRefs:
        - { group: "", kind: Service, name: {{ $name }}, port: 80, weight: 1 }
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- /* Argument: root, name, annotations. */}}
{{- define "tm.webUiMetadata" -}}
metadata:
  name: {{ index . 1 }}
  namespace: {{ (first .).Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" (first .) | nindent 4 }}
  {{- with last . }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}
