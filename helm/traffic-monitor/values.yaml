# -- CDN name in Traffic Ops or the CDN file. Required, immutable.
cdn: ""

trafficOps:
  # -- Required unless there is a `cdnFile`, or every group sets its own.
  url: ""
  # -- Secret with `username` and `password`. Preferred, because Helm stores values in the cluster.
  existingSecret: ""
  # -- Alternative to `existingSecret`.
  username: ""
  # -- That user's password.
  password: ""
  # -- Secret with `tls.crt` and `tls.key`, instead of the three values above. No release of Traffic Ops supports this.
  clientCertificateSecret: ""
  # -- Skip certificate verification.
  insecure: false
  # -- CAs to trust, in PEM.
  ca: ""
  # -- ConfigMap with `ca.crt`, instead of `ca`.
  existingCaConfigMap: ""
  # -- Secrets that the operator may read for groups created outside the chart. Upgrades keep those of running monitors,
  # except with `helm template` (Argo CD).
  otherSecrets: []
  # -- Delay for a snapshot that drops over half of the caches that answer (at least two), or over a quarter of all (at
  # least ten). One under which over a quarter cannot be polled, or fail a trial, is not used. 0 disables all these checks.
  shrinkHoldSeconds: 300
  # -- Response size limit. Raise memory limits with it.
  maxMebibytes: 128

cdnFile:
  # -- A CDN file (docs/guides/cdn-file.md) instead of Traffic Ops, as a map or with `--set-file`. Edits restart no pod.
  content: null
  # -- ConfigMap with the key `cdn.yaml`, instead of `content`.
  existingConfigMap: ""

# -- Default spec for all groups (docs/reference/group-fields.md). A group unsets a default with `null`.
groupDefaults: {}

# -- Name → spec, e.g. `emea: {strategy: nearest, location: cg-london}`.
groups: {}

# -- Render the groups as ordinary objects, so that diffs show them. With Helm, the CRD must already be installed.
groupsAsObjects: false

image:
  # -- Image for operator and monitors.
  repository: traffic-monitor-operator
  # -- Default: `appVersion`.
  tag: ""
  # -- `sha256:…`, instead of a tag.
  digest: ""
  # -- Pull policy.
  pullPolicy: IfNotPresent

# -- Names, or `name: …` entries.
imagePullSecrets: []

# -- Labels for all objects and pods, not selectors. Changes roll the monitors.
commonLabels: {}

# -- User and group ID in all pods; `null` sets none, for OpenShift. Changes roll the monitors.
runAsUser: 65532

# -- Replaces the chart name in object names.
nameOverride: ""
# -- Replaces release and chart name.
fullnameOverride: ""

crds:
  # -- Install the CRD, unless it was applied from `crds/`; only one release per cluster may.
  enabled: true
  # -- Keep the CRD on uninstall. Deleting it can delete every group in the cluster.
  keep: true

operator:
  # -- One leads; a standby takes over within 10 s.
  replicas: 2
  # -- `error`, `warning`, `info` or `debug`.
  logLevel: info
  # -- See docs/operations/sizing.md.
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
    limits:
      memory: 1Gi
  # -- Extra annotations.
  podAnnotations: {}
  # -- Extra labels.
  podLabels: {}
  # -- Optional: monitors run without an operator.
  priorityClassName: ""
  # -- Node selector.
  nodeSelector: {}
  # -- Tolerations.
  tolerations: []
  # -- Replaces the default spreading over nodes.
  affinity: {}
  # -- `labelSelector` defaults to the operator's pods.
  topologySpreadConstraints: []
  # -- Overrides; `null` removes a field.
  podSecurityContext: {}
  # -- Container overrides, likewise.
  securityContext: {}
  # -- Extra environment variables.
  extraEnv: []
  # -- Extra volumes.
  extraVolumes: []
  # -- Extra mounts.
  extraVolumeMounts: []
  podDisruptionBudget:
    # -- Evict one operator at a time.
    enabled: true

# -- The Service for Traffic Routers. Accepts all fields of a group's `service`.
routerService:
  # -- If false, routers need the groups' Services or your own.
  enabled: true
  # -- `ClusterIP`, `NodePort` or `LoadBalancer`.
  type: ClusterIP
  # -- Service annotations.
  annotations: {}
  # -- A fixed address in the cluster's Service range. An existing Service accepts only its current one.
  clusterIP: ""
  https:
    # -- Secret with `tls.crt` and `tls.key`; adds HTTPS on port 443. Renewals restart no pod.
    tlsSecret: ""
    # -- Node port for HTTPS. Default: chosen by Kubernetes.
    nodePort: null

persistence:
  # -- Give each monitor a volume for its history and backups (docs/guides/kubernetes-in-production.md). Changes roll the monitors.
  enabled: false
  # -- Size of new claims.
  size: 1Gi
  # -- Class of new claims. Default: the cluster's; `-` sets none.
  storageClass: ""

webUi:
  # -- Host name for the Ingress or HTTPRoute. The web UI has no login of its own (docs/guides/kubernetes-in-production.md).
  host: ""
  # -- Annotations of the Service behind them, e.g. for session affinity.
  serviceAnnotations: {}
  ingress:
    # -- Create an Ingress for the web UI's routes only.
    enabled: false
    # -- Default: the cluster's.
    className: ""
    # -- Secret with the host's certificate. Default: the controller's certificate.
    tlsSecret: ""
    # -- Annotations, e.g. for a login.
    annotations: {}
  httpRoute:
    # -- Create an HTTPRoute for the same routes. Needs the Gateway API.
    enabled: false
    # -- The Gateway's HTTPS listener, which has the certificate.
    parentRefs: []
    # -- Filters of its rule, e.g. for a login.
    filters: []
    # -- Annotations.
    annotations: {}

site:
  # -- Shares the CDN with other clusters (docs/concepts/sites.md): the cachegroup where this one is. Changes roll the monitors.
  name: ""
  # -- Secret with `tls.crt`, `tls.key` and `ca.crt`, for mutual TLS between sites. Required with `name`.
  tlsSecret: ""
  # -- Time without news of another site until its caches are taken over. 0 disables this.
  failoverSeconds: 15
  # -- The Service for other sites, on port 443. Accepts all fields of a group's `service`.
  service:
    # -- If false, other sites need your own Service for the pods' port `site`, with `publishNotReadyAddresses`.
    enabled: true
    # -- `ClusterIP`, `NodePort` or `LoadBalancer`, which must pass TCP through.
    type: LoadBalancer
    # -- Service annotations.
    annotations: {}

serviceAccount:
  # -- Create accounts for operator and Jobs.
  create: true
  # -- The operator's account. With `create: false` the Jobs share it, and empty means `default`, whose rights other pods
  # get too.
  name: ""
  # -- Account annotations.
  annotations: {}

rbac:
  # -- Create Roles and RoleBindings; otherwise see docs/get-started/install-with-helm.md.
  create: true
  # -- Add a ValidatingAdmissionPolicy: only users who may create StatefulSets can set `image`, `podTemplate` and
  # `cachePollingCertificateSecretRef`, which expose the namespace's Secrets. `null`: on with `rbac.create` and
  # `crds.enabled`.
  podFieldsPolicy: null
  # -- Add ClusterRoles that extend `view`, `edit` and `admin` to groups. Needs `rbac.create` and `crds.enabled`.
  aggregateClusterRoles: true

networkPolicy:
  # -- Allow ingress only to the operator's and monitors' ports.
  enabled: false
  # -- Allowed clients (`from`): routers, Prometheus, Traffic Ops, Traffic Stats. Monitors and operator are implied.
  # Empty allows all. The port for other sites stays open.
  monitorSources: []
  # -- The operator's clients (Prometheus). Empty allows all.
  operatorSources: []

metrics:
  # -- Web UI URL for links in alerts and dashboards; may contain `{cdn}`. Default: `http://localhost:8080`, with the
  # command in the annotation `port_forward`.
  webUiUrl: ""
  serviceMonitor:
    # -- Scrape the operator. Needs the Prometheus operator.
    enabled: false
    # -- Discovery labels.
    labels: {}
    # -- Scrape interval.
    interval: 15s
    # -- Default: Prometheus's.
    scrapeTimeout: ""
    # -- Extra target relabelings.
    relabelings: []
    # -- Metric relabelings.
    metricRelabelings: []
  podMonitor:
    # -- Scrape the monitors. Needs the Prometheus operator.
    enabled: false
    # -- Discovery labels.
    labels: {}
    # -- Scrape interval.
    interval: 15s
    # -- Default: Prometheus's.
    scrapeTimeout: ""
    # -- Extra target relabelings.
    relabelings: []
    # -- Metric relabelings.
    metricRelabelings: []
  prometheusRule:
    # -- Install alert rules, once per Prometheus.
    enabled: false
    # -- Discovery labels.
    labels: {}
    # -- Added to `severity` and `namespace` on every alert. An AlertmanagerConfig handles only its own `namespace`.
    alertLabels: {}
    # -- Names of alerts to leave out, e.g. `TrafficMonitorNoBackupGroup`.
    disabledAlerts: []
    # -- URL of your copy of `docs/runbooks`. Default: served by monitors and operator.
    runbookBaseUrl: ""
  dashboards:
    # -- Install Grafana dashboards as ConfigMaps, once per Grafana.
    enabled: false
    # -- Labels for Grafana's sidecar.
    labels:
      grafana_dashboard: "1"
    # -- Annotations, e.g. the folder.
    annotations: {}

hooks:
  # -- Timeout for applying groups; Helm's `--timeout` applies too.
  applySeconds: 60
  # -- Time that an uninstall waits for a handover to groups outside the release.
  removeSeconds: 60
  # -- Labels for Job and test pods. The defaults disable mesh sidecars, which block completion.
  podLabels:
    sidecar.istio.io/inject: "false"
    kuma.io/sidecar-injection: disabled
  # -- Annotations, likewise.
  podAnnotations:
    linkerd.io/inject: disabled
    consul.hashicorp.com/connect-inject: "false"
  # -- Priority class.
  priorityClassName: ""
  # -- Account annotations.
  serviceAccountAnnotations: {}
  # -- CPU and memory.
  resources:
    requests:
      cpu: 50m
      memory: 96Mi
    limits:
      memory: 256Mi

wait:
  # -- Install and upgrade wait until the CDN's groups are `Ready`, and otherwise fail with the cause.
  enabled: false
  # -- Its timeout. Keep it below Helm's `--timeout` (5 minutes), which shows no cause.
  seconds: 240

tests:
  # -- `helm test` checks that no rollout is stuck, and requests CrStates.
  enabled: true
  # -- Time that a rollout may go without progress, and the timeout for CrStates.
  seconds: 60

# -- Extra objects, as YAML or strings; may contain templates.
extraObjects: []
