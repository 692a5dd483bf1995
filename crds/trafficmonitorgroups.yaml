# Made from operator/api/v1alpha1 by "npm run generate": change it there.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: trafficmonitorgroups.trafficcontrol.cdn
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
          description: wanted monitors
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
          description: monitors that answer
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
          description: a monitor answers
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
          description: since its creation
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
          description: Traffic Ops answers
          priority: 1
        - name: Paused
          type: boolean
          jsonPath: .spec.paused
          description: operator pauses
          priority: 1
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
                  description: Name of the CDN in Traffic Ops whose caches the group polls. Cannot be changed.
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
                    A cachegroup in Traffic Ops. Its coordinates are the position of the group, which polls
                    the cachegroups closest to it. Needed with strategy closest. It does not decide on which
                    nodes the monitors run: podTemplate.spec.nodeSelector does.
                  maxLength: 128
                replicas:
                  type: integer
                  format: int32
                  description: How many monitors the group has. To stop polling, delete the group.
                  minimum: 1
                  maximum: 64
                  default: 2
                redundancy:
                  x-kubernetes-int-or-string: true
                  description: >-
                    How many monitors of the group poll each cache: All, or a number. With a number, a group
                    with more replicas can poll more caches, and every cache is polled while fewer monitors
                    than this are down.
                  default: All
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 : self == ''All'''
                      message: redundancy must be All or a whole number from 1 up
                strategy:
                  type: string
                  enum:
                    - closest
                    - buckets
                  description: >-
                    How to distribute the cachegroups that are in cacheGroups of no group: to the closest
                    groups, or evenly by a hash of their names. All groups of a CDN use the strategy of the
                    first group by name.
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
                  description: Cachegroups that this group always polls. They count as part of its share.
                exclude:
                  type: array
                  x-kubernetes-list-type: set
                  maxItems: 500
                  default: []
                  items:
                    type: string
                    minLength: 1
                    maxLength: 128
                  description: Cachegroups that this group never polls.
                failoverAfterSeconds:
                  type: integer
                  format: int32
                  description: >-
                    If no monitor of the group has renewed its Lease for this long, other groups poll its
                    cachegroups. A new group has 30 s more to start, unless Kubernetes reports that none of
                    its pods can start.
                  minimum: 10
                  maximum: 3600
                  default: 10
                failbackAfterSeconds:
                  type: integer
                  format: int32
                  description: >-
                    After a failure, the group gets its cachegroups back when it has been live for this long;
                    at once if no other group can poll them.
                  minimum: 0
                  maximum: 86400
                  default: 60
                handoverTimeoutSeconds:
                  type: integer
                  format: int32
                  description: >-
                    When this group takes over a cachegroup, the old owner polls it too until this group has
                    polled all its caches. If this group is live, the old owner stops after this time at the
                    latest.
                  minimum: 5
                  maximum: 3600
                  default: 60
                trafficOps:
                  type: object
                  properties:
                    url:
                      type: string
                      minLength: 1
                      description: URL of Traffic Ops. The default is the URL that the operator uses.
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
                          description: Name of the Secret.
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a Secret: lower-case letters, digits, - and .'
                      description: >-
                        Secret in the namespace of the group with the keys username and password. Needed with
                        url, because the credentials of the operator are not sent to another Traffic Ops. If
                        the values of the chart do not have this group, the key url of the Secret has to
                        contain that URL.
                      required:
                        - name
                    caConfigMapRef:
                      type: object
                      properties:
                        name:
                          type: string
                          minLength: 1
                          description: Name of the ConfigMap.
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a ConfigMap: lower-case letters, digits, - and .'
                        key:
                          type: string
                          minLength: 1
                          description: Key of the ConfigMap that holds the certificates, in PEM.
                          maxLength: 253
                          default: ca.crt
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[-._a-zA-Z0-9]+$')
                              message: must be a key of a ConfigMap
                      description: >-
                        ConfigMap in the namespace of the group with the certificate authorities to trust for
                        Traffic Ops, instead of the usual ones.
                      required:
                        - name
                    insecure:
                      type: boolean
                      description: Whether to accept any certificate of Traffic Ops.
                      default: false
                  description: The Traffic Ops that this group uses. The default is the one that the operator uses.
                  x-kubernetes-validations:
                    - rule: '!has(self.url) || has(self.secretRef)'
                      message: >-
                        url needs secretRef: the credentials of the operator are not sent to another Traffic
                        Ops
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
                    IP family over which caches are polled; with both in turn. With ipv4only, routers give
                    clients no IPv6 addresses. With ipv4forboth, the result over IPv4 counts for IPv6 too: use
                    it if clients have IPv6 but the cluster does not. ipv6only and ipv6forboth: the same with
                    IPv4 and IPv6 exchanged.
                  default: both
                statPolling:
                  type: boolean
                  description: >-
                    Whether to poll the statistics of caches too, not only their health. Without statistics,
                    limits of delivery services are not checked.
                  default: false
                healthProtocol:
                  type: string
                  enum:
                    - optimistic
                    - pessimistic
                  description: >-
                    How the verdicts of several monitors are combined. optimistic: a cache is up if any of
                    them sees it up. pessimistic: only if all of them do.
                  default: optimistic
                peerOptimisticQuorumMin:
                  type: integer
                  format: int32
                  description: >-
                    How many other monitors of its group a monitor must reach to answer routers. With replicas
                    - 1, the whole group answers 503 whenever one monitor restarts. 0: it always answers. Has
                    an effect only with 3 replicas or more.
                  minimum: 0
                  maximum: 63
                  default: 0
                bandwidthHistoryPolls:
                  type: integer
                  format: int32
                  description: >-
                    Over how many polls the bandwidth of a cache is averaged. With fewer polls, an overload
                    shows sooner, but a short burst can take a cache down. Without it, `history.count` of the
                    profile of the cache counts.
                  minimum: 1
                  maximum: 1000
                healthFlushIntervalMs:
                  type: integer
                  format: int32
                  description: Longest time in ms until the result of a health poll appears in the answers.
                  minimum: 1
                  maximum: 60000
                  default: 200
                statFlushIntervalMs:
                  type: integer
                  format: int32
                  description: The same as healthFlushIntervalMs, for statistics. Only with statPolling.
                  minimum: 0
                  maximum: 60000
                statBufferIntervalMs:
                  type: integer
                  format: int32
                  description: >-
                    Added to statFlushIntervalMs, in ms. Raise it if many clients request large statistics.
                    Only with statPolling.
                  minimum: 0
                  maximum: 60000
                httpTimeoutMs:
                  type: integer
                  format: int32
                  description: How long a monitor waits for an answer of another monitor, in ms. The default is 2000.
                  minimum: 100
                  maximum: 60000
                groupFailoverMs:
                  type: integer
                  format: int32
                  description: >-
                    If no monitor of another group answers for this long, in ms, a monitor polls the caches of
                    that group itself, without waiting for the operator. The default is 60000. 0: never, for
                    monitors that are too small for the whole CDN.
                  minimum: 0
                  maximum: 3600000
                secondOpinionMs:
                  type: integer
                  format: int32
                  description: >-
                    Before a monitor reports a cache as down because it cannot reach it, monitors of other
                    groups poll the cache too, and have this long to answer, in ms. The cache stays available
                    while any of them sees it healthy. The default is 1000. 0: other groups are not asked, as
                    with healthProtocol pessimistic.
                  minimum: 0
                  maximum: 60000
                statsdAddress:
                  type: string
                  minLength: 1
                  description: host:port of a statsd server. Monitors send it all metrics by UDP, with DogStatsD tags.
                  maxLength: 262
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(\[[0-9A-Fa-f:.]+\]|[0-9A-Za-z_]([-0-9A-Za-z_.]*[0-9A-Za-z_.])?):[0-9]{1,5}$')
                      message: must be host:port; an IPv6 address in brackets
                alertmanagerUrl:
                  type: string
                  minLength: 1
                  description: >-
                    URL at which browsers reach Alertmanager. The web UI then links failed caches, cachegroups
                    and delivery services to a new silence. Monitors never connect to it.
                  maxLength: 1024
                  x-kubernetes-validations:
                    - rule: self.matches(r'^https?://[^\s/?#@]+(/[^\s?#]*)?$')
                      message: must be an http or https URL without user, query or fragment
                metricsPerCache:
                  type: boolean
                  description: Whether there are metrics of each single cache too, not only of cachegroups.
                  default: false
                image:
                  type: string
                  minLength: 1
                  description: Image of the monitors. The default is the image of the operator.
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
                  description: When the image is pulled.
                resources:
                  type: object
                  properties:
                    requests:
                      type: object
                      description: What Kubernetes reserves for each monitor.
                      maxProperties: 16
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    limits:
                      type: object
                      description: The most that each monitor may use.
                      maxProperties: 16
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-map-type: atomic
                  description: >-
                    CPU and memory of each monitor. A CPU limit delays polls under load. A memory limit should
                    be at least twice the usual use.
                podTemplate:
                  type: object
                  properties:
                    metadata:
                      type: object
                      properties:
                        labels:
                          type: object
                          description: Additional labels of the pods.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 4096
                        annotations:
                          type: object
                          description: Additional annotations of the pods.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 4096
                      description: Additional metadata of the pods.
                    spec:
                      type: object
                      description: >-
                        A partial pod spec, merged into that of the monitors as kubectl patch does. In lists
                        with names (containers, volumes, environment variables), entries with the same name
                        are merged. The container of the monitor is called monitor. To remove an object or an
                        entry of a list that the operator sets, put "$patch: delete" into it; with "$patch:
                        replace" it has only your fields. Null removes a field too, but only with server-side
                        apply: kubectl apply drops nulls.
                      x-kubernetes-preserve-unknown-fields: true
                  description: Changes to the pods for which there is no other field.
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
                      description: Type of the Service. Clients outside the cluster need NodePort or LoadBalancer.
                      default: ClusterIP
                    annotations:
                      type: object
                      description: Annotations of the Service, e.g. for a load balancer.
                      maxProperties: 64
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    nodePort:
                      type: integer
                      format: int32
                      description: Port on every node that leads to the monitors. By default Kubernetes chooses one.
                      minimum: 1
                      maximum: 65535
                    loadBalancerClass:
                      type: string
                      minLength: 1
                      description: >-
                        Which load balancer serves the Service, if there are several. To change it, delete the
                        Service: the operator creates it again, with another address.
                      maxLength: 317
                    loadBalancerSourceRanges:
                      type: array
                      description: >-
                        Networks that the load balancer accepts requests from, e.g. 192.0.2.0/24. By default
                        all.
                      maxItems: 256
                      items:
                        type: string
                        maxLength: 49
                        pattern: ^[0-9A-Fa-f.:]+/[0-9]{1,3}$
                    externalTrafficPolicy:
                      type: string
                      enum:
                        - Cluster
                        - Local
                      description: >-
                        Local: a node forwards requests only to monitors on the same node, and these see the
                        addresses of the clients. Nodes without monitors get no requests.
                    ipFamilyPolicy:
                      type: string
                      enum:
                        - SingleStack
                        - PreferDualStack
                        - RequireDualStack
                      description: Whether the Service has addresses of one IP family or of both.
                    ipFamilies:
                      type: array
                      description: IPv4, IPv6 or both. To change the first one, delete the Service.
                      maxItems: 2
                      items:
                        type: string
                        enum:
                          - IPv4
                          - IPv6
                  description: The group's own Service. It leads to the ready monitors of the group.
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
                    Whether drains of nodes evict only one monitor of the group at a time. Set it to false if
                    you have a budget of your own for these pods: Kubernetes evicts no pod that has two
                    budgets.
                  default: true
                networkPolicy:
                  type: boolean
                  description: Whether a NetworkPolicy allows connections only to the HTTP port of the monitors.
                  default: false
                paused:
                  type: boolean
                  description: >-
                    Whether the operator stops changing the group. Its monitors go on. Changes take effect
                    when the group is no longer paused.
                  default: false
              description: The desired state of the group.
              x-kubernetes-validations:
                - rule: self.strategy != 'closest' || has(self.location)
                  message: 'strategy closest needs location: a cachegroup with the position of the group'
                - rule: type(self.redundancy) == string || self.redundancy <= self.replicas
                  message: redundancy may not be more than replicas
                - rule: '!self.cacheGroups.exists(name, name in self.exclude)'
                  message: cacheGroups and exclude may not name the same cachegroup
                - rule: self.peerOptimisticQuorumMin < self.replicas
                  message: 'peerOptimisticQuorumMin must be less than replicas: a monitor does not count itself'
                - rule: self.statPolling || !has(self.statFlushIntervalMs)
                  message: statFlushIntervalMs needs statPolling
                - rule: self.statPolling || !has(self.statBufferIntervalMs)
                  message: statBufferIntervalMs needs statPolling
              required:
                - cdn
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the resource that the status describes.
                replicas:
                  type: integer
                  format: int64
                  description: How many pods there are.
                readyReplicas:
                  type: integer
                  format: int64
                  description: How many monitors answer routers.
                selector:
                  type: string
                  description: Label selector of the pods, for the scale subresource.
                revision:
                  type: integer
                  format: int64
                  description: Revision of the assignment that the group should use.
                appliedMembers:
                  type: string
                  description: How many monitors use it, and how many there should be, e.g. 2/2.
                onDuty:
                  type: boolean
                  description: Whether it polls its cachegroups; if not, other groups stand in for it.
                cachegroupCount:
                  type: integer
                  format: int64
                  description: How many cachegroups it polls.
                cachegroups:
                  type: array
                  items:
                    type: string
                    description: Name of a cachegroup.
                  description: The cachegroups that it polls.
                handovers:
                  type: array
                  items:
                    type: object
                    properties:
                      cachegroup:
                        type: string
                        description: Cachegroup that is handed over.
                      from:
                        type: string
                        description: Group that polls it until the handover ends.
                      to:
                        type: string
                        description: Group that takes it over.
                    description: One handover that has not ended.
                    required:
                      - cachegroup
                      - from
                      - to
                  description: Handovers to and from this group.
                failovers:
                  type: array
                  items:
                    type: object
                    properties:
                      cachegroup:
                        type: string
                        description: Cachegroup that another group polls.
                      home:
                        type: string
                        description: Group that is down.
                      standIn:
                        type: string
                        description: Group that polls it instead.
                    description: One cachegroup of a group that is down.
                    required:
                      - cachegroup
                      - home
                      - standIn
                  description: Cachegroups polled for or by other groups.
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the pod.
                      ready:
                        type: boolean
                        description: Whether it answers routers. After a start it first needs a verdict on every cache.
                      live:
                        type: boolean
                        description: Whether it renews its Lease.
                      node:
                        type: string
                        description: Node that it runs on.
                      appliedRevision:
                        type: integer
                        format: int64
                        description: Revision of the assignment that it uses.
                      polledRevision:
                        type: integer
                        format: int64
                        description: Highest revision of the assignment for which it has polled its whole share.
                      unpolledCachegroups:
                        type: integer
                        format: int64
                        description: How many cachegroups of its share are not fully polled yet.
                    description: One monitor.
                    required:
                      - name
                      - ready
                      - live
                  description: Its monitors.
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
                        description: Available, Progressing, Degraded, TrafficOpsReachable or CoverageComplete.
                      status:
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                        description: Whether the condition is true.
                      reason:
                        type: string
                        description: Why, in one word.
                      message:
                        type: string
                        description: Why, and what to do about it.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: Generation of the resource that the condition describes.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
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
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                the name of a group must have 40 characters at most, letters, digits and -, and begin with a
                letter: pods and Services are named after it
