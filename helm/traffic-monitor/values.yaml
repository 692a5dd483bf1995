# -- Name of the CDN in Traffic Ops. One release is one CDN. Needed; cannot be changed later.
cdn: ""

trafficOps:
  # -- URL of Traffic Ops, e.g. `https://traffic-ops.example.net`. Needed unless every group names its own.
  url: ""
  # -- Secret in the namespace of the release with the keys `username` and `password`. Better than the next two values.
  existingSecret: ""
  # -- User in Traffic Ops. The chart makes a Secret of it. Helm keeps values in the cluster, so prefer
  # `existingSecret`.
  username: ""
  # -- Password of that user.
  password: ""
  # -- Whether to accept any certificate of Traffic Ops.
  insecure: false
  # -- Certificate authorities to trust for Traffic Ops, in PEM. The chart makes a ConfigMap of them.
  ca: ""
  # -- ConfigMap in the namespace of the release with the key `ca.crt`, instead of `ca`.
  existingCaConfigMap: ""
  # -- Other Secrets with credentials of Traffic Ops that the operator may read: those of groups that you create without
  # the chart. It may read the Secrets in `groups` anyway. An upgrade also keeps those of running monitors, except with
  # `helm template`, as in Argo CD.
  otherSecrets: []
  # -- If a new snapshot lacks ten or more of the caches, and more than a quarter of them, it is used only after this
  # time, in seconds. If monitors could not poll more than a quarter of them, it is not used. 0: every snapshot is used
  # at once.
  shrinkHoldSeconds: 300
  # -- Operator and monitors refuse a larger answer of Traffic Ops, in MiB. Raise their memory limits with it.
  maxMebibytes: 128

# -- Defaults for the spec of all groups. Every field is in docs/trafficmonitorgroup-fields.md. A group removes a
# default with `null`, e.g. `emea: {statFlushIntervalMs: null}`.
groupDefaults: {}

# -- The groups of the CDN: name → spec, e.g. `emea: {location: cg-london, replicas: 3}`, or `emea: {}` for a group with
# only the defaults. `location` decides what a group polls, `podTemplate.spec.nodeSelector` on which nodes it runs. If
# you remove a group here, it is deleted as soon as others poll its cachegroups.
groups: {}

image:
  # -- Image of operator and monitors.
  repository: traffic-monitor-operator
  # -- Its tag; empty: the `appVersion` of the chart.
  tag: ""
  # -- Its digest, `sha256:…`, instead of a tag.
  digest: ""
  # -- When Kubernetes pulls it.
  pullPolicy: IfNotPresent

# -- Secrets for pulling the image, for operator and monitors: names, or `name: …` as in a pod.
imagePullSecrets: []

# -- Labels of all objects and pods of the release, also of those that the operator creates, e.g. for cost reports. They
# are in no selector. A change replaces the pods of monitors, one after the other.
commonLabels: {}

# -- ID of user and group in all pods: operator, monitors, Jobs and test. `null`: no pod has a fixed ID, as OpenShift
# requires. A change replaces the pods of monitors, one after the other.
runAsUser: 65532

# -- Replaces the name of the chart in the names of objects.
nameOverride: ""
# -- Replaces the names of release and chart in the names of objects.
fullnameOverride: ""

crds:
  # -- Whether the chart installs the definition of TrafficMonitorGroup. Only one release in a cluster may do so.
  enabled: true
  # -- Whether the definition stays after an uninstall. If it is deleted, all groups in the cluster are deleted too,
  # also those of other releases.
  keep: true

operator:
  # -- How many operators run. One leads; if it fails, another takes over within 10 s.
  replicas: 2
  # -- `error`, `warning`, `info` or `debug`.
  logLevel: info
  # -- CPU and memory of an operator; docs/sizing.md.
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
    limits:
      memory: 1Gi
  # -- Additional annotations of its pods.
  podAnnotations: {}
  # -- Additional labels of its pods.
  podLabels: {}
  # -- Priority class of its pods. Monitors go on without an operator, so it needs none.
  priorityClassName: ""
  # -- Labels of the nodes that it may run on.
  nodeSelector: {}
  # -- Taints of nodes that it tolerates.
  tolerations: []
  # -- Replaces the affinity of the chart, which spreads the pods over nodes.
  affinity: {}
  # -- How to spread the pods, as in a pod. Constraints without a `labelSelector` count the operator's pods.
  topologySpreadConstraints: []
  # -- Changes fields in the security context of its pods, e.g. `{fsGroup: 2000}`; `null` removes a field.
  podSecurityContext: {}
  # -- Changes fields in the security context of its container; `null` removes a field.
  securityContext: {}
  # -- Additional environment variables, as in a pod.
  extraEnv: []
  # -- Additional volumes, as in a pod.
  extraVolumes: []
  # -- Where to mount them, as in a container.
  extraVolumeMounts: []
  podDisruptionBudget:
    # -- Whether drains of nodes evict only one operator at a time. For monitors, set `podDisruptionBudget` in
    # `groupDefaults` or in a group.
    enabled: true

# -- The Service that Traffic Routers use. It may also have `nodePort`, `loadBalancerClass`, `loadBalancerSourceRanges`,
# `externalTrafficPolicy`, `ipFamilyPolicy` and `ipFamilies`, with the same meaning as in the `service` of a group:
# docs/trafficmonitorgroup-fields.md.
routerService:
  # -- Whether the chart creates it. Without it, routers need the Services of the groups, or one of your own.
  enabled: true
  # -- Its type: `ClusterIP`, `NodePort` or `LoadBalancer`.
  type: ClusterIP
  # -- Its annotations, e.g. for a load balancer.
  annotations: {}

serviceAccount:
  # -- Whether the chart creates the service accounts of the operator, and of the Jobs that create and delete the
  # groups.
  create: true
  # -- Name of the operator's account. Empty: made from the name of the release. Needed with `create: false`; then the
  # Jobs use it too.
  name: ""
  # -- Its annotations.
  annotations: {}

rbac:
  # -- Whether the chart creates Roles and RoleBindings. Otherwise an administrator creates them before the install:
  # docs/install.md has the command.
  create: true
  # -- Whether only users who may create StatefulSets can set `image` and `podTemplate` of groups in the namespace of
  # the release. With these fields, a pod can read any Secret of the namespace. Needs the right to create
  # ValidatingAdmissionPolicies. `null`: only if the chart creates the Roles and the definition (`crds.enabled`).
  podFieldsPolicy: null
  # -- Whether users with the ClusterRole `view`, `edit` or `admin` of Kubernetes have these rights to groups too. Needs
  # the right to create ClusterRoles. They belong to the definition, so the chart creates them only with `crds.enabled`
  # and `rbac.create`.
  aggregateClusterRoles: true

networkPolicy:
  # -- Whether NetworkPolicies allow connections only to the ports of operator and monitors.
  enabled: false
  # -- Who may connect to monitors, as in `from` of a NetworkPolicy: Traffic Routers, Prometheus, and other clients,
  # such as Traffic Ops and Traffic Stats. Monitors of the CDN and the operator always may. Empty: everybody.
  monitorSources: []
  # -- Who may connect to the operator: Prometheus. Empty: everybody.
  operatorSources: []

metrics:
  # -- URL at which people reach the web UI, e.g. `https://monitor.example.net`. Alerts and dashboards link to it, and
  # to the runbooks below it. `{cdn}` is replaced by the name of the CDN. Empty: `http://localhost:8080`, and alerts have
  # the command that forwards this port in the annotation `port_forward`.
  webUiUrl: ""
  serviceMonitor:
    # -- Whether Prometheus scrapes the operator; needs the definitions of the Prometheus operator.
    enabled: false
    # -- Labels by which Prometheus finds it.
    labels: {}
    # -- Time between two scrapes.
    interval: 15s
    # -- Timeout of a scrape. Empty: that of Prometheus.
    scrapeTimeout: ""
    # -- Additional relabelings of the target, as in the definition of the Prometheus operator.
    relabelings: []
    # -- Relabelings of the metrics, e.g. to drop some.
    metricRelabelings: []
  podMonitor:
    # -- Whether Prometheus scrapes the monitors; needs the definitions of the Prometheus operator.
    enabled: false
    # -- Labels by which Prometheus finds it.
    labels: {}
    # -- Time between two scrapes.
    interval: 15s
    # -- Timeout of a scrape. Empty: that of Prometheus.
    scrapeTimeout: ""
    # -- Additional relabelings of the target, as in the definition of the Prometheus operator.
    relabelings: []
    # -- Relabelings of the metrics, e.g. to drop some.
    metricRelabelings: []
  prometheusRule:
    # -- Whether to install the alert rules. They cover all CDNs: install them with only one release for each
    # Prometheus.
    enabled: false
    # -- Labels by which Prometheus finds them.
    labels: {}
    # -- Additional labels of every alert, e.g. `team: cdn`, by which Alertmanager chooses whom to notify. Every alert
    # has `severity` and `namespace`. An AlertmanagerConfig handles only alerts with the `namespace` that it is in.
    alertLabels: {}
    # -- URL of your own copy of the runbooks, e.g. of `docs/runbooks` in the web view of your Git server. Alerts get a
    # `runbook_url` below it. Empty: they link to the runbooks that monitors and operator serve.
    runbookBaseUrl: ""
  dashboards:
    # -- Whether to install the Grafana dashboards, as ConfigMaps. They show all CDNs: install them with only one
    # release for each Grafana.
    enabled: false
    # -- Labels by which Grafana's sidecar finds them.
    labels:
      grafana_dashboard: "1"
    # -- Their annotations, e.g. for the folder in Grafana.
    annotations: {}

hooks:
  # -- How long install and upgrade wait for the API server to accept the groups, in seconds. Helm itself waits for
  # `--timeout`.
  applySeconds: 60
  # -- How long an uninstall waits for the operator to release the groups, in seconds. Then they are deleted without it.
  removeSeconds: 60
  # -- Labels of the pods of the Jobs and of the test. The defaults keep the sidecars of Istio and Kuma out of these pods,
  # which would never complete with them.
  podLabels:
    sidecar.istio.io/inject: "false"
    kuma.io/sidecar-injection: disabled
  # -- Annotations of these pods. The defaults do the same for Linkerd and Consul.
  podAnnotations:
    linkerd.io/inject: disabled
    consul.hashicorp.com/connect-inject: "false"
  # -- Priority class of these pods.
  priorityClassName: ""
  # -- Annotations of the service account of the Jobs.
  serviceAccountAnnotations: {}
  # -- CPU and memory of the Jobs and of the test.
  resources:
    requests:
      cpu: 50m
      memory: 96Mi
    limits:
      memory: 256Mi

tests:
  # -- Whether `helm test` has a test, which requests CrStates as a router does.
  enabled: true
  # -- How long it waits for the first answer, in seconds.
  seconds: 60

# -- Additional objects of the release: YAML objects, or strings. Both may contain templates, e.g.
# `{{ .Release.Namespace }}`.
extraObjects: []
