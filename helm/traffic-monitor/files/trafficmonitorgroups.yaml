# Made from operator/api/v1alpha1 by "npm run generate": change it there.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: trafficmonitorgroups.trafficcontrol.cdn
  annotations:
    trafficcontrol.cdn/spec-hash: 3d15dbe581752de9
    helm.sh/resource-policy: keep
spec:
  group: trafficcontrol.cdn
  scope: Namespaced
  names:
    plural: trafficmonitorgroups
    singular: trafficmonitorgroup
    kind: TrafficMonitorGroup
    listKind: TrafficMonitorGroupList
    shortNames:
      - tmg
    categories:
      - trafficcontrol
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: CDN
          type: string
          jsonPath: .spec.cdn
          description: CDN that is polled
        - name: Location
          type: string
          jsonPath: .spec.location
          description: position of the group
        - name: Desired
          type: integer
          jsonPath: .spec.replicas
          description: desired number of monitors
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
          description: ready monitors
        - name: Cachegroups
          type: integer
          jsonPath: .status.cachegroupCount
          description: cachegroups that the group polls
        - name: Applied
          type: string
          jsonPath: .status.appliedMembers
          description: monitors that use the newest assignment
        - name: Available
          type: string
          jsonPath: .status.conditions[?(@.type=="Available")].status
          description: at least one monitor is ready
        - name: Degraded
          type: string
          jsonPath: .status.conditions[?(@.type=="Degraded")].status
          description: something is wrong
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Degraded")].reason
          description: what is wrong
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: time since creation
        - name: Revision
          type: integer
          jsonPath: .status.revision
          description: revision of the assignment
          priority: 1
        - name: Coverage
          type: string
          jsonPath: .status.conditions[?(@.type=="CoverageComplete")].status
          description: every cachegroup of the CDN is polled
          priority: 1
        - name: TrafficOps
          type: string
          jsonPath: .status.conditions[?(@.type=="TrafficOpsReachable")].status
          description: Traffic Ops or the CDN file is usable
          priority: 1
        - name: Paused
          type: boolean
          jsonPath: .spec.paused
          description: reconciliation is paused
          priority: 1
        - name: Up-to-date
          type: integer
          jsonPath: .status.updatedReplicas
          description: pods that do not have to be replaced
        - name: Farthest-km
          type: integer
          jsonPath: .status.farthestCachegroup.km
          description: distance to the farthest cachegroup that the group polls
          priority: 1
        - name: Source
          type: string
          jsonPath: .status.conditions[?(@.type=="TrafficOpsReachable")].reason
          description: state of Traffic Ops or the CDN file
      selectableFields:
        - jsonPath: .spec.cdn
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A group of Traffic Monitors that polls its share of the caches of a CDN. Groups of one CDN share
            its cachegroups.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                cdn:
                  type: string
                  minLength: 1
                  description: CDN name in Traffic Ops or the CDN file. Immutable.
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                      message: 'must be the name of a CDN: letters, digits, -, _ and .'
                    - rule: self == oldSelf
                      message: 'cdn cannot be changed: create a group for the other CDN, then delete this one'
                location:
                  type: string
                  minLength: 1
                  description: >-
                    The cachegroup nearest to the group. Required unless strategy is buckets. To place pods,
                    use podTemplate.spec.nodeSelector.
                  maxLength: 128
                replicas:
                  type: integer
                  format: int32
                  description: Number of monitors. To stop polling, delete the group.
                  minimum: 1
                  maximum: 64
                  default: 2
                redundancy:
                  x-kubernetes-int-or-string: true
                  description: >-
                    Monitors that poll each cache, at most replicas. With a number N, more replicas add
                    capacity, and N-1 may fail.
                  default: All
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 : self == ''All'''
                      message: redundancy must be All or a whole number from 1 up
                strategy:
                  type: string
                  enum:
                    - closest
                    - buckets
                    - nearest
                  description: >-
                    How groups share cachegroups: each to its nearest group (nearest), or in equal shares by
                    distance (closest) or hash (buckets). The first group by name decides.
                  default: closest
                cacheGroups:
                  type: array
                  x-kubernetes-list-type: set
                  maxItems: 500
                  default: []
                  items:
                    type: string
                    minLength: 1
                    maxLength: 128
                  description: Cachegroups always polled. With equal shares, they count toward the group's share.
                exclude:
                  type: array
                  x-kubernetes-list-type: set
                  maxItems: 500
                  default: []
                  items:
                    type: string
                    minLength: 1
                    maxLength: 128
                  description: Cachegroups never assigned to this group.
                failoverAfterSeconds:
                  type: integer
                  format: int32
                  description: >-
                    Time without any Lease renewal before other groups take over. New groups get 30 s more,
                    unless no pod can start.
                  minimum: 10
                  maximum: 3600
                  default: 10
                failbackAfterSeconds:
                  type: integer
                  format: int32
                  description: >-
                    Time a recovered group must be live to regain its cachegroups, unless no other group can
                    poll them.
                  minimum: 0
                  maximum: 86400
                  default: 60
                handoverTimeoutSeconds:
                  type: integer
                  format: int32
                  description: >-
                    Longest time that the old owner keeps polling a cachegroup while this group is live and
                    taking it over.
                  minimum: 5
                  maximum: 3600
                  default: 60
                trafficOps:
                  type: object
                  properties:
                    url:
                      type: string
                      minLength: 1
                      description: >-
                        Traffic Ops URL. Needs secretRef or clientCertificateSecretRef. Default: the
                        operator's.
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://[^\s/?#@]+(/[^\s?#]*)?$')
                          message: must be an http or https URL without user, query or fragment
                    secretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          minLength: 1
                          description: Secret name.
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a Secret: lower-case letters, digits, - and .'
                      description: >-
                        Secret in this namespace with username and password. Unless the chart defines this
                        group, its key url must list the URL.
                      required:
                        - name
                    clientCertificateSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          minLength: 1
                          description: Secret name.
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a Secret: lower-case letters, digits, - and .'
                      description: >-
                        Like secretRef, but with tls.crt and tls.key. The certificate's UID is the Traffic Ops
                        user. Renewals need no restart. Broken in Traffic Ops 8.0.0 to 8.0.2.
                      required:
                        - name
                    caConfigMapRef:
                      type: object
                      properties:
                        name:
                          type: string
                          minLength: 1
                          description: ConfigMap name.
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a ConfigMap: lower-case letters, digits, - and .'
                        key:
                          type: string
                          minLength: 1
                          description: Key with PEM certificates.
                          maxLength: 253
                          default: ca.crt
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[-._a-zA-Z0-9]+$')
                              message: must be a key of a ConfigMap
                      description: ConfigMap in this namespace with CAs to trust instead of the defaults.
                      required:
                        - name
                    insecure:
                      type: boolean
                      description: Skip certificate verification.
                      default: false
                  description: Overrides the operator's Traffic Ops.
                  x-kubernetes-validations:
                    - rule: '!has(self.url) || has(self.secretRef) || has(self.clientCertificateSecretRef)'
                      message: >-
                        url needs secretRef or clientCertificateSecretRef: the credentials of the operator are
                        not sent to another Traffic Ops
                    - rule: '!(has(self.secretRef) && has(self.clientCertificateSecretRef))'
                      message: >-
                        secretRef and clientCertificateSecretRef exclude each other: log in with a password or
                        a certificate
                    - rule: >-
                        !has(self.url) || self.url.startsWith('https:') ||
                        !has(self.clientCertificateSecretRef)
                      message: clientCertificateSecretRef needs an https url
                    - rule: '!(self.insecure && has(self.caConfigMapRef))'
                      message: >-
                        insecure and caConfigMapRef exclude each other: with insecure no certificate is
                        checked
                    - rule: >-
                        !has(self.url) || self.url.startsWith('https:') || !(self.insecure ||
                        has(self.caConfigMapRef))
                      message: 'insecure and caConfigMapRef need an https url: with http there is no certificate'
                pollingProtocol:
                  type: string
                  enum:
                    - both
                    - ipv4only
                    - ipv6only
                    - ipv4forboth
                    - ipv6forboth
                  description: >-
                    IP family for polls. With ipv4only, routers return no IPv6 addresses. ipv4forboth applies
                    the IPv4 result to IPv6. both alternates, or acts like ipv4forboth in a pod without IPv6.
                    Likewise for ipv6.
                  default: both
                cachePollingCertificateSecretRef:
                  type: object
                  properties:
                    name:
                      type: string
                      minLength: 1
                      description: Secret name.
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: 'must be the name of a Secret: lower-case letters, digits, - and .'
                  description: >-
                    Secret in this namespace with tls.crt and tls.key: the client certificate for caches that
                    ask for one. Renewals need no restart.
                  required:
                    - name
                statPolling:
                  type: boolean
                  description: 'Also poll statistics. Default: only while a threshold or another limit needs them.'
                healthProtocol:
                  type: string
                  enum:
                    - optimistic
                    - pessimistic
                  description: A cache is up if any monitor (optimistic) or every monitor (pessimistic) sees it up.
                  default: optimistic
                peerOptimisticQuorumMin:
                  type: integer
                  format: int32
                  description: >-
                    Peers in its group that a monitor must reach to answer routers; ignored below 3 replicas.
                    At replicas-1, any restart makes the whole group return 503.
                  minimum: 0
                  maximum: 63
                  default: 0
                bandwidthHistoryPolls:
                  type: integer
                  format: int32
                  description: >-
                    Polls over which bandwidth is averaged. Fewer detect overload sooner, but bursts can take
                    caches down. Default: the profile's `history.count`.
                  minimum: 1
                  maximum: 1000
                healthFlushIntervalMs:
                  type: integer
                  format: int32
                  description: Maximum delay until a health result is served.
                  minimum: 1
                  maximum: 60000
                  default: 200
                statFlushIntervalMs:
                  type: integer
                  format: int32
                  description: 'Maximum delay until statistics are served. Refused if statPolling is false. Default: 200.'
                  minimum: 0
                  maximum: 60000
                statBufferIntervalMs:
                  type: integer
                  format: int32
                  description: >-
                    Added to statFlushIntervalMs. Raise it if many clients request large statistics. Refused
                    if statPolling is false. Default: 0.
                  minimum: 0
                  maximum: 60000
                httpTimeoutMs:
                  type: integer
                  format: int32
                  description: 'Timeout for requests between monitors. Default: 2000.'
                  minimum: 100
                  maximum: 60000
                groupFailoverMs:
                  type: integer
                  format: int32
                  description: >-
                    Time before monitors take over an unreachable group's caches without the operator.
                    Default: 60000. Set 0 (never) if they are too small for the whole CDN.
                  minimum: 0
                  maximum: 3600000
                secondOpinionMs:
                  type: integer
                  format: int32
                  description: >-
                    Time for other groups to poll an unreachable cache, which stays available while any sees
                    it healthy. Default: 1000. Disabled by 0 or healthProtocol pessimistic.
                  minimum: 0
                  maximum: 60000
                uplink:
                  type: string
                  minLength: 1
                  description: >-
                    A name for the group's uplink, such as its data centre. Groups with the same name share
                    one, so they do not confirm each other's network. Default: the groups of a cluster share
                    one.
                  maxLength: 253
                statsdAddress:
                  type: string
                  minLength: 1
                  description: Send all metrics to this host:port over UDP, with DogStatsD tags.
                  maxLength: 262
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(\[[0-9A-Fa-f:.]+\]|[0-9A-Za-z_]([-0-9A-Za-z_.]*[0-9A-Za-z_.])?):[0-9]{1,5}$')
                      message: must be host:port; an IPv6 address in brackets
                alertmanagerUrl:
                  type: string
                  minLength: 1
                  description: Alertmanager URL for the web UI's silence links. Only browsers connect to it.
                  maxLength: 1024
                  x-kubernetes-validations:
                    - rule: self.matches(r'^https?://[^\s/?#@]+(/[^\s?#]*)?$')
                      message: must be an http or https URL without user, query or fragment
                logFormat:
                  type: string
                  enum:
                    - text
                    - json
                  description: 'Format of the monitors'' logs. Default: text.'
                metricsPerCache:
                  type: boolean
                  description: Also export metrics per cache.
                  default: false
                monitorConfig:
                  type: object
                  properties:
                    crconfig_history_count:
                      type: integer
                      format: int32
                      description: Snapshots in /api/crconfig-history.
                      minimum: 1
                      maximum: 2147483647
                    handover_timeout_ms:
                      type: integer
                      format: int32
                      description: Time until an unfinished handover is logged.
                      minimum: 1
                      maximum: 2147483647
                    http_polling_format:
                      type: string
                      minLength: 1
                      description: Accept header for polls.
                      maxLength: 256
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[!-~][ -~]*$')
                          message: must be the value of an HTTP header, such as text/csv
                    log_location_access:
                      type: string
                      enum:
                        - stdout
                        - stderr
                        - 'null'
                      description: Access log.
                    log_location_debug:
                      type: string
                      enum:
                        - stdout
                        - stderr
                        - 'null'
                      description: Debug log.
                    max_body_bytes:
                      type: integer
                      format: int32
                      description: Size limit for cache responses.
                      minimum: 1
                      maximum: 2147483647
                    max_events:
                      type: integer
                      format: int32
                      description: Events in /publish/EventLog.
                      minimum: 1
                      maximum: 2147483647
                    monitor_config_polling_interval_ms:
                      type: integer
                      format: int32
                      description: Interval for Traffic Ops, unless tm.polling.interval is set.
                      minimum: 1
                      maximum: 2147483647
                    serve_read_timeout_ms:
                      type: integer
                      format: int32
                      description: Timeout for receiving a request.
                      minimum: 0
                      maximum: 2147483647
                    serve_write_timeout_ms:
                      type: integer
                      format: int32
                      description: Timeout for sending a response.
                      minimum: 0
                      maximum: 2147483647
                    statsd_interval_ms:
                      type: integer
                      format: int32
                      description: Interval for sending to statsd.
                      minimum: 100
                      maximum: 2147483647
                    traffic_ops_disk_retry_max:
                      type: integer
                      format: int32
                      description: Failed logins before the backup files are used.
                      minimum: 0
                      maximum: 2147483647
                    traffic_ops_max_retry_interval_ms:
                      type: integer
                      format: int32
                      description: Maximum pause between logins.
                      minimum: 0
                      maximum: 2147483647
                    traffic_ops_min_retry_interval_ms:
                      type: integer
                      format: int32
                      description: First pause between logins.
                      minimum: 0
                      maximum: 2147483647
                  description: More keys of traffic_monitor.cfg; see docs/reference/configuration.md for their defaults.
                image:
                  type: string
                  minLength: 1
                  description: 'Monitor image. Default: the operator''s.'
                  maxLength: 1024
                  x-kubernetes-validations:
                    - rule: self.matches(r'^\S+$')
                      message: must be the name of an image, without spaces
                imagePullPolicy:
                  type: string
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  description: 'Image pull policy. Default: the operator''s.'
                resources:
                  type: object
                  properties:
                    requests:
                      type: object
                      description: Resource requests.
                      maxProperties: 16
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                          - rule: type(self) in [int] || isQuantity(self)
                            message: must be a quantity such as 500m, 2 or 512Mi, without a space
                    limits:
                      type: object
                      description: Resource limits.
                      maxProperties: 16
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                          - rule: type(self) in [int] || isQuantity(self)
                            message: must be a quantity such as 500m, 2 or 512Mi, without a space
                  x-kubernetes-map-type: atomic
                  description: >-
                    CPU and memory per monitor. CPU limits delay polls; limit memory to at least twice normal
                    usage.
                podTemplate:
                  type: object
                  properties:
                    metadata:
                      type: object
                      properties:
                        labels:
                          type: object
                          description: Extra labels.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 4096
                        annotations:
                          type: object
                          description: Extra annotations.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 4096
                      description: Extra pod metadata.
                    spec:
                      type: object
                      description: >-
                        Strategic merge patch; containers, volumes and env merge by name. The container is
                        named monitor. Supports "$patch: delete" and "$patch: replace". Null removes a field
                        only with server-side apply.
                      x-kubernetes-preserve-unknown-fields: true
                  description: Pod overrides.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.metadata) || !has(self.metadata.labels) ||
                        !self.metadata.labels.exists(name, name.startsWith('trafficcontrol.cdn/') ||
                        name.startsWith('app.kubernetes.io/'))
                      message: >-
                        podTemplate.metadata.labels may not set trafficcontrol.cdn/ or app.kubernetes.io/
                        labels: the operator finds its pods by them
                service:
                  type: object
                  properties:
                    type:
                      type: string
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                      description: External clients need NodePort or LoadBalancer.
                      default: ClusterIP
                    annotations:
                      type: object
                      description: Service annotations.
                      maxProperties: 64
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    nodePort:
                      type: integer
                      format: int32
                      description: 'Default: chosen by Kubernetes.'
                      minimum: 1
                      maximum: 65535
                    loadBalancerClass:
                      type: string
                      minLength: 1
                      description: To change it, delete the Service; it is recreated with a new address.
                      maxLength: 317
                    loadBalancerSourceRanges:
                      type: array
                      description: 'Allowed client CIDRs. Default: all.'
                      maxItems: 256
                      items:
                        type: string
                        minLength: 1
                        description: An address range.
                        maxLength: 49
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[0-9A-Fa-f.:]+/[0-9]{1,3}$')
                            message: must be an address range such as 192.0.2.0/24
                    externalTrafficPolicy:
                      type: string
                      enum:
                        - Cluster
                        - Local
                      description: Local preserves client addresses and uses only nodes with monitors.
                    ipFamilyPolicy:
                      type: string
                      enum:
                        - SingleStack
                        - PreferDualStack
                        - RequireDualStack
                      description: One IP family or both.
                    ipFamilies:
                      type: array
                      description: IPv4, IPv6 or both. To change the first, delete the Service.
                      maxItems: 2
                      items:
                        type: string
                        enum:
                          - IPv4
                          - IPv6
                  description: The Service for this group's ready monitors.
                  default: {}
                  x-kubernetes-validations:
                    - rule: self.type != 'ClusterIP' || !has(self.nodePort) && !has(self.externalTrafficPolicy)
                      message: nodePort and externalTrafficPolicy need type NodePort or LoadBalancer
                    - rule: >-
                        self.type == 'LoadBalancer' || !has(self.loadBalancerClass) &&
                        !has(self.loadBalancerSourceRanges)
                      message: loadBalancerClass and loadBalancerSourceRanges need type LoadBalancer
                podDisruptionBudget:
                  type: boolean
                  description: >-
                    Let drains evict one monitor at a time. Disable if you have your own budget: two budgets
                    block all evictions.
                  default: true
                networkPolicy:
                  type: boolean
                  description: Allow ingress only to the monitors' ports.
                  default: false
                progressDeadlineSeconds:
                  type: integer
                  format: int32
                  description: >-
                    Time without rollout progress before the group is Stalled. The operator keeps trying.
                    Default: 600.
                  minimum: 5
                  maximum: 86400
                forceRollout:
                  type: boolean
                  description: >-
                    Replace or remove monitors even if the new ones reach fewer caches or sites, or get no
                    snapshots. Unset it afterwards. Default: false.
                paused:
                  type: boolean
                  description: Defer all changes to the group. Monitors keep running.
                  default: false
              description: The desired state of the group.
              x-kubernetes-validations:
                - rule: self.strategy != 'closest' || has(self.location)
                  message: 'strategy closest needs location: a cachegroup with the position of the group'
                - rule: self.strategy != 'nearest' || has(self.location)
                  message: 'strategy nearest needs location: a cachegroup with the position of the group'
                - rule: type(self.redundancy) == string || self.redundancy <= self.replicas
                  message: redundancy may not be more than replicas
                - rule: '!self.cacheGroups.exists(name, name in self.exclude)'
                  message: cacheGroups and exclude may not name the same cachegroup
                - rule: self.peerOptimisticQuorumMin < self.replicas
                  message: 'peerOptimisticQuorumMin must be less than replicas: a monitor does not count itself'
                - rule: '!has(self.statPolling) || self.statPolling || !has(self.statFlushIntervalMs)'
                  message: statFlushIntervalMs needs statPolling
                - rule: '!has(self.statPolling) || self.statPolling || !has(self.statBufferIntervalMs)'
                  message: statBufferIntervalMs needs statPolling
              required:
                - cdn
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation described; 0 until an operator reports.
                operatorSettingsHash:
                  type: string
                  description: SETTINGS_HASH of the operator that wrote this status.
                replicas:
                  type: integer
                  format: int64
                  description: Existing pods.
                readyReplicas:
                  type: integer
                  format: int64
                  description: Ready monitors.
                updatedReplicas:
                  type: integer
                  format: int64
                  description: Pods that do not have to be replaced.
                lastProgressTime:
                  type: string
                  format: date-time
                  description: When the last rollout began or made progress.
                stall:
                  type: object
                  properties:
                    reason:
                      type: string
                      description: ReachesLess or SuccessorReachesLess.
                    change:
                      type: string
                      description: Hash of the pod template or successors that have failed.
                    monitor:
                      type: string
                      description: The new monitor.
                    subject:
                      type: string
                      description: What it fails to reach.
                    size:
                      type: integer
                      format: int64
                      description: Extent of the failure, such as a number of caches. The stall ends below it.
                    message:
                      type: string
                      description: Cause.
                  description: Why new monitors may not replace the old ones. It outlasts their pods and the operator.
                  required:
                    - reason
                    - change
                    - monitor
                    - subject
                    - size
                    - message
                retired:
                  type: boolean
                  description: The operator deletes the group once its successors work.
                selector:
                  type: string
                  description: Pod selector, for scaling.
                revision:
                  type: integer
                  format: int64
                  description: Desired assignment revision.
                appliedMembers:
                  type: string
                  description: Monitors using that revision, e.g. 2/2.
                onDuty:
                  type: boolean
                  description: False while other groups poll its cachegroups.
                cachegroupCount:
                  type: integer
                  format: int64
                  description: Number of cachegroups polled.
                cachegroups:
                  type: array
                  items:
                    type: string
                    description: Name of a cachegroup.
                  description: Cachegroups polled.
                farthestCachegroup:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Cachegroup name.
                    km:
                      type: integer
                      format: int64
                      description: Great-circle distance. Missing coordinates count as 0,0.
                  description: The polled cachegroup that is farthest from location.
                  required:
                    - name
                    - km
                handovers:
                  type: array
                  items:
                    type: object
                    properties:
                      cachegroup:
                        type: string
                        description: Cachegroup name.
                      from:
                        type: string
                        description: Old owner, still polling.
                      to:
                        type: string
                        description: New owner.
                    description: One handover that has not ended.
                    required:
                      - cachegroup
                      - from
                      - to
                  description: Handovers in progress.
                failovers:
                  type: array
                  items:
                    type: object
                    properties:
                      cachegroup:
                        type: string
                        description: Cachegroup name.
                      home:
                        type: string
                        description: Group that is down.
                      standIn:
                        type: string
                        description: Group polling instead.
                    description: One cachegroup of a group that is down.
                    required:
                      - cachegroup
                      - home
                      - standIn
                  description: Cachegroups polled for or by other groups.
                site:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Site name.
                    listed:
                      type: boolean
                      description: The snapshot lists this site.
                    split:
                      type: string
                      description: Hash of how the sites share the CDN; equal at sites that agree.
                    cachegroupCount:
                      type: integer
                      format: int64
                      description: Cachegroups of this site, without those taken over from others.
                    certificateExpiry:
                      type: string
                      format: date-time
                      description: First expiry in the chain that the monitors use.
                    others:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: Site name.
                          state:
                            type: string
                            description: reachable, unreachable, certificate (one is refused) or unknown.
                          silent:
                            type: boolean
                            description: >-
                              There is no news of it, even through a third site, so other sites poll its
                              caches.
                        description: One other site.
                        required:
                          - name
                          - state
                          - silent
                      description: The other listed sites, as the group's monitors see them.
                    disagreeing:
                      type: array
                      items:
                        type: string
                        description: Site name.
                      description: Sites that split the CDN differently.
                  description: The site of the group, if the CDN is shared with other clusters.
                  required:
                    - name
                    - listed
                    - split
                    - cachegroupCount
                    - others
                    - disagreeing
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Pod name.
                      ready:
                        type: boolean
                        description: It has a verdict on every cache and answers routers.
                      live:
                        type: boolean
                        description: It renews its Lease.
                      node:
                        type: string
                        description: Node name.
                      appliedRevision:
                        type: integer
                        format: int64
                        description: Revision in use.
                      polledRevision:
                        type: integer
                        format: int64
                        description: Highest revision fully polled.
                      unpolledCachegroups:
                        type: integer
                        format: int64
                        description: Cachegroups not fully polled yet.
                    description: One monitor.
                    required:
                      - name
                      - ready
                      - live
                  description: The group's monitors.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: >-
                          Available, Progressing, Degraded, TrafficOpsReachable, CoverageComplete,
                          FailoverPathsOpen, SitesReachable (only with a site), IpFamiliesReachable,
                          VolumesUsable, Ready, Reconciling or Stalled.
                      status:
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                        description: Condition status.
                      reason:
                        type: string
                        description: Machine-readable cause.
                      message:
                        type: string
                        description: Cause and remedy.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: Generation described.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: Last status change.
                    description: One aspect of the state of the group.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - observedGeneration
                      - lastTransitionTime
                  description: Conditions of the group.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: The state of the group, written by the operator.
              default:
                observedGeneration: 0
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                the name of a group must have 40 characters at most, letters, digits and -, and begin with a
                letter: pods and Services are named after it
