cdn: My_CDN.example
trafficOps:
  url: https://traffic-ops.example.net/
  username: monitor
  password: "0123"
  ca: |
    -----BEGIN CERTIFICATE-----
    MIIB
    -----END CERTIFICATE-----
groupDefaults:
  replicas: 3
  statPolling: true
  resources:
    requests: { cpu: 500m, memory: 512Mi }
  monitorConfig: { max_body_bytes: 20000000, log_location_debug: stdout }
wait: { enabled: true, seconds: 600 }
groupsAsObjects: true
groups:
  emea:
    location: cg-london
    cacheGroups: [cg-paris]
    redundancy: 2
    service: { type: LoadBalancer, annotations: { example.net/internal: "true" } }
  apac:
    location: cg-tokyo
    replicas: 5
    peerOptimisticQuorumMin: 2
    podTemplate:
      metadata: { labels: { team: cdn } }
      spec: { nodeSelector: { region: apac } }
image:
  repository: registry.example.net/cdn/traffic-monitor-operator
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
imagePullSecrets: [registry, { name: mirror }]
commonLabels: { example.net/cost-center: "1234567", team: all }
fullnameOverride: tm-my-cdn-example
operator:
  replicas: 3
  logLevel: debug
  podAnnotations: { example.net/a: b }
  podLabels: { team: cdn }
  priorityClassName: important
  nodeSelector: { kubernetes.io/arch: amd64 }
  tolerations: [{ key: dedicated, operator: Exists }]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{ matchExpressions: [{ key: disk, operator: In, values: [ssd] }] }]
  topologySpreadConstraints:
    - { maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway }
  podSecurityContext: { runAsGroup: null, fsGroup: 2000 }
  securityContext: { seccompProfile: { type: Localhost, localhostProfile: profiles/operator.json } }
  extraEnv: [{ name: NODE_OPTIONS, value: --max-old-space-size=256 }]
  extraVolumes: [{ name: notes, configMap: { name: notes, optional: true } }]
  extraVolumeMounts: [{ name: notes, mountPath: /notes, readOnly: true }]
routerService:
  type: LoadBalancer
  annotations: { example.net/load-balancer: internal }
  nodePort: 30080
  loadBalancerClass: example.net/internal
  loadBalancerSourceRanges: [192.0.2.0/24, "2001:db8::/32"]
  externalTrafficPolicy: Local
  ipFamilyPolicy: PreferDualStack
  ipFamilies: [IPv4, IPv6]
site:
  name: cg-london
  tlsSecret: site-tls
  service: { loadBalancerSourceRanges: [198.51.100.0/24], annotations: { example.net/load-balancer: tcp } }
serviceAccount:
  annotations: { example.net/role: tm }
networkPolicy:
  enabled: true
  monitorSources:
    - ipBlock: { cidr: 192.0.2.0/24, except: [192.0.2.1/32] }
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
      podSelector: { matchLabels: { app.kubernetes.io/name: prometheus } }
  operatorSources:
    - namespaceSelector: { matchExpressions: [{ key: team, operator: In, values: [monitoring] }] }
metrics:
  webUiUrl: https://monitor.{cdn}.example.net/
  serviceMonitor: { enabled: true, labels: { release: prometheus } }
  podMonitor:
    enabled: true
    labels: { release: prometheus }
    interval: 5s
    scrapeTimeout: 4500ms
    relabelings: [{ sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }]
    metricRelabelings: [{ sourceLabels: [__name__], regex: tm_http_.*, action: drop }]
  prometheusRule:
    { enabled: true, labels: { release: prometheus }, runbookBaseUrl: https://docs.example.net/runbooks/ }
  dashboards: { enabled: true, annotations: { grafana_folder: CDN } }
hooks:
  podLabels: { team: cdn }
  priorityClassName: important
  serviceAccountAnnotations: { example.net/role: tm }
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      {
        name: notes,
        namespace: "{{ .Release.Namespace }}",
        labels: { app.kubernetes.io/instance: "{{ .Release.Name }}", app.kubernetes.io/managed-by: Helm },
      }
    data: { cdn: "{{ .Values.cdn }}" }
  - |
    apiVersion: v1
    kind: Secret
    metadata:
      namespace: {{ .Release.Namespace }}
      name: {{ include "tm.fullname" . }}-extra
      labels:
        {{- include "tm.labels" . | nindent 8 }}
persistence: { enabled: true, size: 2Gi, storageClass: ssd }
webUi:
  host: monitor.example.net
  ingress: { enabled: true, className: traefik, tlsSecret: monitor-tls }
