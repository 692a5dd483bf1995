{{- include "tm.prepareValues" . }}
{{- if .Values.tests.enabled }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "tm.fullname" . }}-test
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $own := printf "%s\napp.kubernetes.io/component: test" (include "tm.ownLabels" .) }}
    {{- include "tm.podLabels" (dict "root" . "labels" .Values.hooks.podLabels "own" $own) | nindent 4 }}
  annotations:
    {{- with .Values.hooks.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    helm.sh/hook: test
    helm.sh/hook-output-log-policy: hook-failed
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- $env := include "tm.releaseEnv" (dict "root" $ "seconds" .Values.tests.seconds) | fromJsonArray }}
  {{- $env = append $env (dict "name" "SETTINGS_HASH" "value" (include "tm.settingsHash" .)) }}
  {{- if .Values.routerService.enabled }}
  {{- $url := printf "http://%s.%s.svc/publish/CrStates" (include "tm.routerService" .) .Release.Namespace }}
  {{- $env = append $env (dict "name" "ROUTER_URL" "value" $url) }}
  {{- end }}
  {{- $pod := dict "root" $ "command" "check" "account" (include "tm.groupsAccount" .) "env" $env }}
  {{- include "tm.releasePod" $pod | nindent 2 }}
{{- end }}
