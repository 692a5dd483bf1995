{{- include "tm.prepareValues" . }}
{{- $ui := .Values.webUi }}
{{- if or $ui.ingress.enabled $ui.httpRoute.enabled }}
{{- if not $ui.host }}
{{- fail "webUi.host is not set: the Ingress or HTTPRoute needs a host name, such as monitor.example.net" }}
{{- end }}
{{- $name := include "tm.shortName" (dict "root" . "ending" "-web-ui") }}
apiVersion: v1
kind: Service
{{ include "tm.webUiMetadata" (list . $name $ui.serviceAnnotations) }}
spec:
  # In a total outage no monitor is ready, and the web UI says why.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: traffic-monitor
    trafficcontrol.cdn/cdn: {{ .Values.cdn | quote }}
  ports:
    - { name: http, port: 80, targetPort: web-ui, protocol: TCP }
    # The Ingress and the HTTPRoute use this one.
    - { name: http-web-ui, port: 8480, targetPort: web-ui, protocol: TCP }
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
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ $name }}, port: { number: 8480 } } }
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
    - matches:
        - path: { type: PathPrefix, value: / }
      {{- with $ui.httpRoute.filters }}
      filters:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      backendRefs:
        - { group: "", kind: Service, name: {{ $name }}, port: 8480, weight: 1 }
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
