{{/* Every template begins with this: it gives null values their defaults, and refuses values that cannot work. */}}
{{- define "tm.prepareValues" -}}
{{- if not (hasKey .Values "isPrepared") -}}
{{- $_ := set .Values "isPrepared" true -}}
{{- if kindIs "invalid" .Values.groups -}}
{{- fail "groups is null: name the groups of the CDN, e.g. \"groups: {emea: {location: cg-london}}\", or set \"groups: {}\" if you create them without the chart" -}}
{{- end -}}
{{- range $path, $default := .Files.Get "files/default-values.json" | fromJson -}}
{{- $keys := splitList "." $path -}}
{{- $section := $.Values -}}
{{- range initial $keys -}}
{{- if kindIs "invalid" (index $section .) -}}{{- $_ := set $section . dict -}}{{- end -}}
{{- $section = index $section . -}}
{{- end -}}
{{- if kindIs "invalid" (index $section (last $keys)) -}}{{- $_ := set $section (last $keys) $default -}}{{- end -}}
{{- end -}}
{{- $formats := .Files.Get "files/value-formats.json" | fromJson -}}
{{- include "tm.checkFormats" (dict "path" "" "value" .Values "schema" $formats) -}}
{{- range $name, $_ := .Values.commonLabels -}}
{{- if regexMatch "^(app[.]kubernetes[.]io|helm[.]sh|trafficcontrol[.]cdn)/" $name -}}
{{- fail (printf "commonLabels cannot set %s, because chart and operator set the labels with this prefix: remove it" $name) -}}
{{- end -}}
{{- end -}}
{{- if not .Values.cdn -}}
{{- fail "cdn is not set: set it to the name of the CDN in Traffic Ops or in the CDN file" -}}
{{- end -}}
{{- if and .Values.trafficOps.clientCertificateSecret (hasPrefix "http:" .Values.trafficOps.url) -}}
{{- fail "trafficOps.clientCertificateSecret is set, but trafficOps.url is an http URL: a client certificate needs https" -}}
{{- end -}}
{{- if and .Values.routerService.https.nodePort (eq .Values.routerService.type "ClusterIP") -}}
{{- fail "routerService.https.nodePort is set, but routerService.type is ClusterIP: use NodePort or LoadBalancer" -}}
{{- end -}}
{{- if and .Values.site.name (not .Values.site.tlsSecret) -}}
{{- fail "site.name is set, but site.tlsSecret is not: sites talk only over mutual TLS, so name a Secret with tls.crt, tls.key and ca.crt" -}}
{{- else if and .Values.site.tlsSecret (not .Values.site.name) -}}
{{- fail "site.tlsSecret is set, but site.name is not: set it to the cachegroup where this cluster is, or remove both" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "tm.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{/* Never change the length: an upgrade would rename the objects, and the operator would not find its Secret. */}}
{{- define "tm.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else if contains (include "tm.name" .) .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "tm.name" .) | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "tm.operator" -}}
{{ include "tm.fullname" . }}-operator
{{- end -}}

{{/* Name of a Service or Job, which has at most 63 characters. Argument: root, ending. */}}
{{- define "tm.shortName" -}}
{{ include "tm.fullname" .root | trunc (sub 63 (len .ending) | int) | trimSuffix "-" }}{{ .ending }}
{{- end -}}

{{/* Selects the operator's pods. It must never change. */}}
{{- define "tm.operator.selector" -}}
app.kubernetes.io/name: traffic-monitor-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: operator
{{- end -}}

{{/* Labels of all objects of the release. */}}
{{- define "tm.labels" -}}
{{- include "tm.merged" (list .Values.commonLabels (include "tm.ownLabels" . | fromYaml)) -}}
{{- end -}}

{{/* Labels of a pod. Argument: root, labels (from the values), own (YAML). */}}
{{- define "tm.podLabels" -}}
{{- include "tm.merged" (list .root.Values.commonLabels .labels (fromYaml .own)) -}}
{{- end -}}

{{- define "tm.ownLabels" -}}
app.kubernetes.io/name: traffic-monitor-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: traffic-control
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* Merges several maps. The last value of a field wins; null removes the field. */}}
{{- define "tm.merged" -}}
{{- $all := dict -}}
{{- range . -}}
{{- range $name, $value := . -}}
{{- if kindIs "invalid" $value -}}{{- $_ := unset $all $name -}}
{{- else -}}{{- $_ := set $all $name $value -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{/* CPU and memory of a container, without those that are null. Argument: its resources. */}}
{{- define "tm.resources" -}}
{{- $resources := dict -}}
{{- range $name, $value := . -}}
{{- if kindIs "map" $value -}}{{- $value = include "tm.merged" (list $value) | fromYaml -}}{{- end -}}
{{- $_ := set $resources $name $value -}}
{{- end -}}
{{- include "tm.merged" (list $resources) -}}
{{- end -}}

{{- define "tm.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "tm.operator" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end -}}

{{/* Service account of the Jobs that apply and wait for the groups, and of the test. */}}
{{- define "tm.groupsAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{ include "tm.fullname" . }}-groups
{{- else -}}
{{ include "tm.serviceAccount" . }}
{{- end -}}
{{- end -}}

{{- define "tm.uninstallAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{ include "tm.fullname" . }}-uninstall
{{- else -}}
{{ include "tm.serviceAccount" . }}
{{- end -}}
{{- end -}}

{{/* Annotations of the uninstall Job's account and rights. They are hooks, because the release is gone by then. */}}
{{- define "tm.uninstallHook" -}}
helm.sh/hook: post-delete
helm.sh/hook-weight: "-1"
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end -}}

{{/*
"true" if the uninstall Job deletes the CRD instead of Helm, whose --wait would block on the groups' finalizers.
The lookup is empty in `helm template`: kubectl would grant the right permanently, and Argo CD never deletes CRDs.
*/}}
{{- define "tm.jobDeletesCrd" -}}
{{- if and (not .Values.crds.keep) .Values.rbac.create (include "tm.ownsCrd" .) -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{- define "tm.image" -}}
{{- with .Values.image -}}
{{- if and .digest .tag -}}
{{- fail "image.tag and image.digest are both set, but only the digest would have an effect: set one of them to \"\"" -}}
{{- else if .digest -}}
{{ .repository }}@{{ .digest }}
{{- else -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if the operator has a URL of Traffic Ops for groups that set none. */}}
{{- define "tm.hasDefaultUrl" -}}
{{- $names := list -}}
{{- range .Values.operator.extraEnv -}}{{- $names = append $names .name -}}{{- end -}}
{{- if or .Values.trafficOps.url (has "TRAFFIC_OPS_URL" $names) -}}true{{- end -}}
{{- end -}}

{{/* Name of the ConfigMap with the CDN file, or nothing if there is none. */}}
{{- define "tm.cdnConfigMap" -}}
{{- with .Values.cdnFile -}}
{{- .existingConfigMap | default (ternary "" (printf "%s-cdn" (include "tm.fullname" $)) (empty .content)) -}}
{{- end -}}
{{- end -}}

{{- define "tm.trafficOpsSecret" -}}
{{- .Values.trafficOps.existingSecret | default (printf "%s-traffic-ops" (include "tm.fullname" .)) -}}
{{- end -}}

{{- define "tm.caConfigMap" -}}
{{- with .Values.trafficOps -}}
{{- if .existingCaConfigMap -}}
{{- .existingCaConfigMap -}}
{{- else if .ca -}}
{{- printf "%s-traffic-ops-ca" (include "tm.fullname" $) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Name of the Service for routers. The operator must give it the same name: operator/resources/names.ts. */}}
{{- define "tm.routerService" -}}
{{- $cdn := .Values.cdn -}}
{{- if and (le (len $cdn) 47) (regexMatch "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$" $cdn) -}}
traffic-monitor-{{ $cdn }}
{{- else -}}
{{- $kept := regexReplaceAll "[^a-z0-9]+" (lower $cdn) "-" | trimAll "-" | trunc 38 -}}
traffic-monitor-{{ regexReplaceAll "[^A-Za-z0-9]+$" $kept "" }}-{{ sha256sum $cdn | trunc 8 }}
{{- end -}}
{{- end -}}

{{/* Name of the Service for other sites, likewise. */}}
{{- define "tm.siteService" -}}
site-{{ include "tm.routerService" . | trimPrefix "traffic-monitor-" }}
{{- end -}}

{{/* Pod Security "restricted". */}}
{{- define "tm.podSecurity" -}}
runAsNonRoot: true
{{- with .Values.runAsUser }}
runAsUser: {{ int64 . }}
runAsGroup: {{ int64 . }}
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{- define "tm.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/* Names, separated by commas. Values may be names, or `name: …` as in a pod. */}}
{{- define "tm.pullSecretNames" -}}
{{- range $place, $secret := .Values.imagePullSecrets -}}
{{- if $place }},{{ end }}{{ if kindIs "string" $secret }}{{ $secret }}{{ else }}{{ $secret.name }}{{ end }}
{{- end -}}
{{- end -}}

{{- define "tm.imagePullSecrets" -}}
{{- with include "tm.pullSecretNames" . }}
imagePullSecrets:
  {{- range splitList "," . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Names of the Secrets that the operator may read. Never empty: an empty list would allow all Secrets. */}}
{{- define "tm.readableSecrets" -}}
{{- $names := concat (list (include "tm.trafficOpsSecret" .) .Values.trafficOps.clientCertificateSecret) .Values.trafficOps.otherSecrets -}}
{{- range include "tm.groups" . | fromJsonArray -}}
{{- $names = append $names ((.spec.trafficOps).secretRef).name -}}
{{- $names = append $names ((.spec.trafficOps).clientCertificateSecretRef).name -}}
{{- end -}}
{{/* Running monitors keep their Secrets, also those of groups that are not in the values. */}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- if eq $.Values.cdn (get (.metadata.labels | default dict) "trafficcontrol.cdn/cdn") -}}
{{- range .spec.template.spec.volumes -}}
{{- if eq .name "traffic-ops" -}}
{{- range (.projected).sources -}}
{{- $names = append $names (.secret).name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $names | compact | uniq | sortAlpha | toJson -}}
{{- end -}}

{{/* The allowed SECRET=URL pairs of groups with their own Traffic Ops, for TRAFFIC_OPS_SECRET_URLS. */}}
{{- define "tm.secretUrls" -}}
{{- $pairs := list -}}
{{- range include "tm.groups" . | fromJsonArray -}}
{{- with .spec.trafficOps -}}
{{- $secret := .clientCertificateSecretRef | default .secretRef -}}
{{- if and .url $secret -}}
{{- $pairs = append $pairs (printf "%s=%s" $secret.name .url) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $pairs | uniq | join " " -}}
{{- end -}}

{{/* The environment that all commands of operator/release/ need, as a JSON list. Argument: root, seconds. */}}
{{- define "tm.releaseEnv" -}}
{{- list
  (dict "name" "NAMESPACE" "value" .root.Release.Namespace)
  (dict "name" "RELEASE" "value" .root.Release.Name)
  (dict "name" "CDN" "value" .root.Values.cdn)
  (dict "name" "COMMON_LABELS" "value" (toJson .root.Values.commonLabels))
  (dict "name" "DEADLINE_SECONDS" "value" (toString .seconds)) | toJson -}}
{{- end -}}

{{/* A pod of a Job or test that runs operator/release/. Argument: root, command, env (list), account. */}}
{{- define "tm.releasePod" -}}
restartPolicy: Never
serviceAccountName: {{ .account | quote }}
automountServiceAccountToken: true
enableServiceLinks: false
securityContext:
  {{- include "tm.podSecurity" .root | nindent 2 }}
{{- include "tm.imagePullSecrets" .root }}
{{- with .root.Values.hooks.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .root.Values.operator.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.operator.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
containers:
  - name: {{ .command }}
    image: {{ include "tm.image" .root }}
    imagePullPolicy: {{ .root.Values.image.pullPolicy }}
    args: [operator/release/main.ts, {{ .command }}]
    env:
      {{- toYaml .env | nindent 6 }}
    resources:
      {{- include "tm.resources" .root.Values.hooks.resources | nindent 6 }}
    # The status of the pod shows the error too.
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext:
      {{- include "tm.containerSecurity" .root | nindent 6 }}
    {{- if .mountGroups }}
    volumeMounts:
      - name: groups
        mountPath: /etc/groups-of-release
        readOnly: true
      {{- if .root.Values.cdnFile.content }}
      - name: cdn-file
        mountPath: /etc/cdn-file
        readOnly: true
      {{- end }}
    {{- end }}
{{- if .mountGroups }}
volumes:
  - name: groups
    configMap:
      name: {{ include "tm.fullname" .root }}-groups
  {{- if .root.Values.cdnFile.content }}
  - name: cdn-file
    configMap:
      name: {{ include "tm.cdnConfigMap" .root | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Interval and timeout of scrapes. Argument: name, monitor (its values). */}}
{{- define "tm.scrapeTimes" -}}
interval: {{ .monitor.interval }}
{{- with .monitor.scrapeTimeout }}
{{- if gt (include "tm.milliseconds" . | int) (include "tm.milliseconds" $.monitor.interval | int) }}
{{- fail (printf "metrics.%s.scrapeTimeout is %s, longer than its interval of %s: Prometheus would not scrape; shorten the timeout" $.name . $.monitor.interval) }}
{{- end }}
scrapeTimeout: {{ . }}
{{- end }}
{{- end -}}

{{- define "tm.milliseconds" -}}
{{- $unit := regexFind "[a-z]+$" . -}}
{{- mul (trimSuffix $unit .) (get (dict "ms" 1 "s" 1000 "m" 60000) $unit) -}}
{{- end -}}
