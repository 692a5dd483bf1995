{{- include "tm.prepareValues" . }}
{{- if .Values.networkPolicy.enabled }}
# Outgoing traffic is not limited, because the API server and Traffic Ops may have any address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "tm.operator" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "tm.operator.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - protocol: TCP
          port: metrics
      {{- with .Values.networkPolicy.operatorSources }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
