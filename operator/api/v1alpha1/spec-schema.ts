import Type from 'typebox';
import type { CachegroupName, CdnName } from '../../../common/ids.ts';
import { monitorConfigSchema } from './monitor-config-schema.ts';
import { podTemplateSchema, resourcesSchema, serviceSchema } from './pod-schema.ts';
import { fields, flag, HTTP_URL, MAX_NAME, names, oneOf, type Rule, text, whole } from './schema-kinds.ts';
import { objectName, trafficOpsSchema } from './traffic-ops-schema.ts';

const MAX_REPLICAS = 64;
/** Limits the cost of the rule that no name is in both lists: with more names the API server refuses it. */
const MAX_NAMED = 500;

const assignment = {
  cdn: text<CdnName>({
    description: 'CDN name in Traffic Ops or the CDN file. Immutable.',
    maxLength: 63,
    form: {
      pattern: '^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$',
      message: 'must be the name of a CDN: letters, digits, -, _ and .',
    },
    rules: [
      {
        rule: 'self == oldSelf',
        message: 'cdn cannot be changed: create a group for the other CDN, then delete this one',
      },
    ],
  }),
  location: Type.Optional(
    text<CachegroupName>({
      description:
        'The cachegroup nearest to the group. Required unless strategy is buckets. To place pods, use podTemplate.spec.nodeSelector.',
      maxLength: MAX_NAME,
    }),
  ),
  replicas: whole({
    description: 'Number of monitors. To stop polling, delete the group.',
    minimum: 1,
    maximum: MAX_REPLICAS,
    default: 2,
  }),
  redundancy: Type.Unsafe<'All' | number>({
    'x-kubernetes-int-or-string': true,
    description:
      'Monitors that poll each cache, at most replicas. With a number N, more replicas add capacity, and N-1 may fail.',
    default: 'All',
    'x-kubernetes-validations': [
      {
        rule: "type(self) == int ? self >= 1 : self == 'All'",
        message: 'redundancy must be All or a whole number from 1 up',
      },
    ],
  }),
  strategy: oneOf(['closest', 'buckets', 'nearest'], {
    description:
      'How groups share cachegroups: each to its nearest group (nearest), or in equal shares by distance (closest) or hash (buckets). The first group by name decides.',
    default: 'closest',
  }),
  cacheGroups: names<CachegroupName>({
    description: "Cachegroups always polled. With equal shares, they count toward the group's share.",
    maxItems: MAX_NAMED,
  }),
  exclude: names<CachegroupName>({
    description: 'Cachegroups never assigned to this group.',
    maxItems: MAX_NAMED,
  }),
  failoverAfterSeconds: whole({
    description:
      'Time without any Lease renewal before other groups take over. New groups get 30 s more, unless no pod can start.',
    minimum: 10,
    maximum: 3600,
    default: 10,
  }),
  failbackAfterSeconds: whole({
    description:
      'Time a recovered group must be live to regain its cachegroups, unless no other group can poll them.',
    minimum: 0,
    maximum: 86_400,
    default: 60,
  }),
  handoverTimeoutSeconds: whole({
    description:
      'Longest time that the old owner keeps polling a cachegroup while this group is live and taking it over.',
    minimum: 5,
    maximum: 3600,
    default: 60,
  }),
};

const polling = {
  pollingProtocol: oneOf(['both', 'ipv4only', 'ipv6only', 'ipv4forboth', 'ipv6forboth'], {
    description:
      'IP family for polls. With ipv4only, routers return no IPv6 addresses. ipv4forboth applies the IPv4 result to IPv6. both alternates, or acts like ipv4forboth in a pod without IPv6. Likewise for ipv6.',
    default: 'both',
  }),
  cachePollingCertificateSecretRef: Type.Optional(
    fields(
      { name: objectName('Secret') },
      {
        description:
          'Secret in this namespace with tls.crt and tls.key: the client certificate for caches that ask for one. Renewals need no restart.',
      },
    ),
  ),
  statPolling: Type.Optional(
    flag({
      description: 'Also poll statistics. Default: only while a threshold or another limit needs them.',
    }),
  ),
  healthProtocol: oneOf(['optimistic', 'pessimistic'], {
    description: 'A cache is up if any monitor (optimistic) or every monitor (pessimistic) sees it up.',
    default: 'optimistic',
  }),
  peerOptimisticQuorumMin: whole({
    description:
      'Peers in its group that a monitor must reach to answer routers; ignored below 3 replicas. At replicas-1, any restart makes the whole group return 503.',
    minimum: 0,
    maximum: MAX_REPLICAS - 1,
    default: 0,
  }),
  bandwidthHistoryPolls: Type.Optional(
    whole({
      description:
        "Polls over which bandwidth is averaged. Fewer detect overload sooner, but bursts can take caches down. Default: the profile's `history.count`.",
      minimum: 1,
      maximum: 1000,
    }),
  ),
  healthFlushIntervalMs: whole({
    description: 'Maximum delay until a health result is served.',
    minimum: 1,
    maximum: 60_000,
    default: 200,
  }),
  statFlushIntervalMs: Type.Optional(
    whole({
      description:
        'Maximum delay until statistics are served. Refused if statPolling is false. Default: 200.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  statBufferIntervalMs: Type.Optional(
    whole({
      description:
        'Added to statFlushIntervalMs. Raise it if many clients request large statistics. Refused if statPolling is false. Default: 0.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  httpTimeoutMs: Type.Optional(
    whole({
      description: 'Timeout for requests between monitors. Default: 2000.',
      minimum: 100,
      maximum: 60_000,
    }),
  ),
  groupFailoverMs: Type.Optional(
    whole({
      description:
        "Time before monitors take over an unreachable group's caches without the operator. Default: 60000. Set 0 (never) if they are too small for the whole CDN.",
      minimum: 0,
      maximum: 3_600_000,
    }),
  ),
  secondOpinionMs: Type.Optional(
    whole({
      description:
        'Time for other groups to poll an unreachable cache, which stays available while any sees it healthy. Default: 1000. Disabled by 0 or healthProtocol pessimistic.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  uplink: Type.Optional(
    text({
      description:
        "A name for the group's uplink, such as its data centre. Groups with the same name share one, so they do not confirm each other's network. Default: the groups of a cluster share one.",
      maxLength: 253,
    }),
  ),
  statsdAddress: Type.Optional(
    text({
      description: 'Send all metrics to this host:port over UDP, with DogStatsD tags.',
      maxLength: 262,
      form: {
        pattern: '^(\\[[0-9A-Fa-f:.]+\\]|[0-9A-Za-z_]([-0-9A-Za-z_.]*[0-9A-Za-z_.])?):[0-9]{1,5}$',
        message: 'must be host:port; an IPv6 address in brackets',
      },
    }),
  ),
  alertmanagerUrl: Type.Optional(
    text({
      description: "Alertmanager URL for the web UI's silence links. Only browsers connect to it.",
      maxLength: 1024,
      form: HTTP_URL,
    }),
  ),
  logFormat: Type.Optional(
    oneOf(['text', 'json'], { description: "Format of the monitors' logs. Default: text." }),
  ),
  metricsPerCache: flag({
    description: 'Also export metrics per cache.',
    default: false,
  }),
  monitorConfig: Type.Optional(monitorConfigSchema),
};

const running = {
  image: Type.Optional(
    text({
      description: "Monitor image. Default: the operator's.",
      maxLength: 1024,
      form: { pattern: '^\\S+$', message: 'must be the name of an image, without spaces' },
    }),
  ),
  imagePullPolicy: Type.Optional(
    oneOf(['Always', 'IfNotPresent', 'Never'], {
      description: "Image pull policy. Default: the operator's.",
    }),
  ),
  resources: Type.Optional(resourcesSchema),
  podTemplate: Type.Optional(podTemplateSchema),
  service: serviceSchema,
  podDisruptionBudget: flag({
    description:
      'Let drains evict one monitor at a time. Disable if you have your own budget: two budgets block all evictions.',
    default: true,
  }),
  networkPolicy: flag({
    description: "Allow ingress only to the monitors' ports.",
    default: false,
  }),
  progressDeadlineSeconds: Type.Optional(
    whole({
      description:
        'Time without rollout progress before the group is Stalled. The operator keeps trying. Default: 600.',
      minimum: 5,
      maximum: 86_400,
    }),
  ),
  forceRollout: Type.Optional(
    Type.Unsafe<boolean>({
      type: 'boolean',
      description:
        'Replace or remove monitors even if the new ones reach fewer caches or sites, or get no snapshots. Unset it afterwards. Default: false.',
    }),
  ),
  paused: flag({
    description: 'Defer all changes to the group. Monitors keep running.',
    default: false,
  }),
};

const rules: readonly Rule[] = [
  {
    rule: "self.strategy != 'closest' || has(self.location)",
    message: 'strategy closest needs location: a cachegroup with the position of the group',
  },
  {
    rule: "self.strategy != 'nearest' || has(self.location)",
    message: 'strategy nearest needs location: a cachegroup with the position of the group',
  },
  {
    rule: 'type(self.redundancy) == string || self.redundancy <= self.replicas',
    message: 'redundancy may not be more than replicas',
  },
  {
    rule: '!self.cacheGroups.exists(name, name in self.exclude)',
    message: 'cacheGroups and exclude may not name the same cachegroup',
  },
  {
    rule: 'self.peerOptimisticQuorumMin < self.replicas',
    message: 'peerOptimisticQuorumMin must be less than replicas: a monitor does not count itself',
  },
  {
    rule: '!has(self.statPolling) || self.statPolling || !has(self.statFlushIntervalMs)',
    message: 'statFlushIntervalMs needs statPolling',
  },
  {
    rule: '!has(self.statPolling) || self.statPolling || !has(self.statBufferIntervalMs)',
    message: 'statBufferIntervalMs needs statPolling',
  },
];

export const specSchema = fields(
  { ...assignment, trafficOps: Type.Optional(trafficOpsSchema), ...polling, ...running },
  { description: 'The desired state of the group.', rules },
);
