{{- include "tm.prepareValues" . }}
{{- include "tm.refuseSecondOperator" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "tm.operator" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  replicas: {{ .Values.operator.replicas }}
  revisionHistoryLimit: 3
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      {{- include "tm.operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $own := include "tm.operator.selector" . }}
        {{- include "tm.podLabels" (dict "root" . "labels" .Values.operator.podLabels "own" $own) | nindent 8 }}
      annotations:
        {{- $defaults := dict "kubectl.kubernetes.io/default-container" "operator" }}
        {{- merge dict (.Values.operator.podAnnotations | default dict) $defaults | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "tm.serviceAccount" . | quote }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        {{- include "tm.merged" (list (include "tm.podSecurity" . | fromYaml) .Values.operator.podSecurityContext) | nindent 8 }}
      {{- include "tm.imagePullSecrets" . | nindent 6 }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- $own := dict "labelSelector" (dict "matchLabels" (include "tm.operator.selector" $ | fromYaml)) }}
        {{- range . }}
        {{- list (include "tm.merged" (list $own .) | fromYaml) | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      affinity:
        {{- if .Values.operator.affinity }}
        {{- toYaml .Values.operator.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range $weight, $key := dict "100" "kubernetes.io/hostname" "50" "topology.kubernetes.io/zone" }}
            - weight: {{ $weight }}
              podAffinityTerm:
                topologyKey: {{ $key }}
                labelSelector:
                  matchLabels:
                    {{- include "tm.operator.selector" $ | nindent 20 }}
            {{- end }}
        {{- end }}
      containers:
        - name: operator
          image: {{ include "tm.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [operator/main.ts]
          env:
            - name: SETTINGS_HASH
              value: {{ include "tm.settingsHash" . | quote }}
            {{- include "tm.operator.env" . | nindent 12 }}
          ports:
            - name: metrics
              containerPort: 8081
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- include "tm.resources" .Values.operator.resources | nindent 12 }}
          securityContext:
            {{- include "tm.merged" (list (include "tm.containerSecurity" . | fromYaml) .Values.operator.securityContext) | nindent 12 }}
          {{- with .Values.operator.extraVolumeMounts }}
          volumeMounts:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with .Values.operator.extraVolumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- /* The operator writes it into the status of groups, so that a Job can tell old reports from new ones. */}}
{{- define "tm.settingsHash" -}}
{{- include "tm.operator.env" . | sha256sum | trunc 16 -}}
{{- end -}}
{{- define "tm.operator.env" -}}
- name: NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
# The service account owns the Lease of the leader, so both are deleted together.
- name: SERVICE_ACCOUNT
  valueFrom:
    fieldRef:
      fieldPath: spec.serviceAccountName
- name: CDN
  value: {{ .Values.cdn | quote }}
- name: MONITOR_IMAGE
  value: {{ include "tm.image" . }}
- name: MONITOR_IMAGE_PULL_POLICY
  value: {{ .Values.image.pullPolicy }}
- name: MONITOR_IMAGE_PULL_SECRETS
  value: {{ include "tm.pullSecretNames" . | quote }}
- name: MONITOR_RUN_AS_USER
  value: {{ ternary "none" (int64 .Values.runAsUser) (kindIs "invalid" .Values.runAsUser) | quote }}
- name: COMMON_LABELS
  value: {{ toJson .Values.commonLabels | quote }}
{{- with include "tm.cdnConfigMap" . }}
- name: CDN_CONFIG_MAP
  value: {{ . | quote }}
{{- end }}
- name: TRAFFIC_OPS_URL
  value: {{ .Values.trafficOps.url | quote }}
- name: TRAFFIC_OPS_SECRET
  value: {{ include "tm.trafficOpsSecret" . | quote }}
{{- with .Values.trafficOps.clientCertificateSecret }}
- name: TRAFFIC_OPS_CERTIFICATE_SECRET
  value: {{ . | quote }}
{{- end }}
- name: TRAFFIC_OPS_INSECURE
  value: {{ .Values.trafficOps.insecure | quote }}
- name: TRAFFIC_OPS_CA_CONFIG_MAP
  value: {{ include "tm.caConfigMap" . | quote }}
- name: TRAFFIC_OPS_SECRET_URLS
  value: {{ include "tm.secretUrls" . | quote }}
- name: SNAPSHOT_SHRINK_HOLD_SECONDS
  value: {{ .Values.trafficOps.shrinkHoldSeconds | quote }}
- name: TRAFFIC_OPS_MAX_MEBIBYTES
  value: {{ .Values.trafficOps.maxMebibytes | quote }}
{{- $service := omit .Values.routerService "enabled" "https" }}
{{- if not $service.clusterIP }}{{ $_ := unset $service "clusterIP" }}{{ end }}
- name: ROUTER_SERVICE
  value: {{ ternary $service nil .Values.routerService.enabled | toJson | quote }}
{{- with .Values.routerService.https.tlsSecret }}
{{- $https := dict "secretName" . }}
{{- with $.Values.routerService.https.nodePort }}{{ $_ := set $https "nodePort" . }}{{ end }}
- name: ROUTER_HTTPS
  value: {{ toJson $https | quote }}
{{- end }}
{{- if .Values.persistence.enabled }}
{{- $volume := dict "size" .Values.persistence.size }}
{{- with .Values.persistence.storageClass }}{{ $_ := set $volume "storageClassName" (ternary "" . (eq . "-")) }}{{ end }}
- name: MONITOR_VOLUME
  value: {{ toJson $volume | quote }}
{{- end }}
{{- if .Values.site.name }}
- name: SITE_NAME
  value: {{ .Values.site.name | quote }}
- name: SITE_TLS_SECRET
  value: {{ .Values.site.tlsSecret | quote }}
- name: SITE_FAILOVER_SECONDS
  value: {{ .Values.site.failoverSeconds | quote }}
- name: SITE_SERVICE
  value: {{ ternary (omit .Values.site.service "enabled") nil .Values.site.service.enabled | toJson | quote }}
{{- end }}
- name: NETWORK_POLICY
  value: {{ .Values.networkPolicy.enabled | quote }}
{{- with .Values.networkPolicy.monitorSources }}
- name: NETWORK_POLICY_SOURCES
  value: {{ toJson . | quote }}
{{- end }}
- name: LISTEN
  value: ":8081"
- name: LOG_LEVEL
  value: {{ .Values.operator.logLevel }}
{{- with .Values.operator.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}
