import Type from 'typebox';
import type { CachegroupName, CdnName } from '../../../common/ids.ts';
import { podTemplateSchema, resourcesSchema, serviceSchema } from './pod-schema.ts';
import { fields, flag, HTTP_URL, MAX_NAME, names, oneOf, type Rule, text, whole } from './schema-kinds.ts';
import { trafficOpsSchema } from './traffic-ops-schema.ts';

const MAX_REPLICAS = 64;
/** Limits the cost of the rule that no name is in both lists: with more names the API server refuses it. */
const MAX_NAMED = 500;

const whoPollsWhat = {
  cdn: text<CdnName>({
    description: 'Name of the CDN in Traffic Ops whose caches the group polls. Cannot be changed.',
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
        'A cachegroup in Traffic Ops. Its coordinates are the position of the group, which polls the cachegroups closest to it. Needed with strategy closest. It does not decide on which nodes the monitors run: podTemplate.spec.nodeSelector does.',
      maxLength: MAX_NAME,
    }),
  ),
  replicas: whole({
    description: 'How many monitors the group has. To stop polling, delete the group.',
    minimum: 1,
    maximum: MAX_REPLICAS,
    default: 2,
  }),
  redundancy: Type.Unsafe<'All' | number>({
    'x-kubernetes-int-or-string': true,
    description:
      'How many monitors of the group poll each cache: All, or a number. With a number, a group with more replicas can poll more caches, and every cache is polled while fewer monitors than this are down.',
    default: 'All',
    'x-kubernetes-validations': [
      {
        rule: "type(self) == int ? self >= 1 : self == 'All'",
        message: 'redundancy must be All or a whole number from 1 up',
      },
    ],
  }),
  strategy: oneOf(['closest', 'buckets'], {
    description:
      'How to distribute the cachegroups that are in cacheGroups of no group: to the closest groups, or evenly by a hash of their names. All groups of a CDN use the strategy of the first group by name.',
    default: 'closest',
  }),
  cacheGroups: names<CachegroupName>({
    description: 'Cachegroups that this group always polls. They count as part of its share.',
    maxItems: MAX_NAMED,
  }),
  exclude: names<CachegroupName>({
    description: 'Cachegroups that this group never polls.',
    maxItems: MAX_NAMED,
  }),
  failoverAfterSeconds: whole({
    description:
      'If no monitor of the group has renewed its Lease for this long, other groups poll its cachegroups. A new group has 30 s more to start, unless Kubernetes reports that none of its pods can start.',
    minimum: 10,
    maximum: 3600,
    default: 10,
  }),
  failbackAfterSeconds: whole({
    description:
      'After a failure, the group gets its cachegroups back when it has been live for this long; at once if no other group can poll them.',
    minimum: 0,
    maximum: 86_400,
    default: 60,
  }),
  handoverTimeoutSeconds: whole({
    description:
      'When this group takes over a cachegroup, the old owner polls it too until this group has polled all its caches. If this group is live, the old owner stops after this time at the latest.',
    minimum: 5,
    maximum: 3600,
    default: 60,
  }),
};

const polling = {
  pollingProtocol: oneOf(['both', 'ipv4only', 'ipv6only', 'ipv4forboth', 'ipv6forboth'], {
    description:
      'IP family over which caches are polled; with both in turn. With ipv4only, routers give clients no IPv6 addresses. With ipv4forboth, the result over IPv4 counts for IPv6 too: use it if clients have IPv6 but the cluster does not. ipv6only and ipv6forboth: the same with IPv4 and IPv6 exchanged.',
    default: 'both',
  }),
  statPolling: flag({
    description:
      'Whether to poll the statistics of caches too, not only their health. Without statistics, limits of delivery services are not checked.',
    default: false,
  }),
  healthProtocol: oneOf(['optimistic', 'pessimistic'], {
    description:
      'How the verdicts of several monitors are combined. optimistic: a cache is up if any of them sees it up. pessimistic: only if all of them do.',
    default: 'optimistic',
  }),
  peerOptimisticQuorumMin: whole({
    description:
      'How many other monitors of its group a monitor must reach to answer routers. With replicas - 1, the whole group answers 503 whenever one monitor restarts. 0: it always answers. Has an effect only with 3 replicas or more.',
    minimum: 0,
    maximum: MAX_REPLICAS - 1,
    default: 0,
  }),
  bandwidthHistoryPolls: Type.Optional(
    whole({
      description:
        'Over how many polls the bandwidth of a cache is averaged. With fewer polls, an overload shows sooner, but a short burst can take a cache down. Without it, `history.count` of the profile of the cache counts.',
      minimum: 1,
      maximum: 1000,
    }),
  ),
  healthFlushIntervalMs: whole({
    description: 'Longest time in ms until the result of a health poll appears in the answers.',
    minimum: 1,
    maximum: 60_000,
    default: 200,
  }),
  statFlushIntervalMs: Type.Optional(
    whole({
      description: 'The same as healthFlushIntervalMs, for statistics. Only with statPolling.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  statBufferIntervalMs: Type.Optional(
    whole({
      description:
        'Added to statFlushIntervalMs, in ms. Raise it if many clients request large statistics. Only with statPolling.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  httpTimeoutMs: Type.Optional(
    whole({
      description: 'How long a monitor waits for an answer of another monitor, in ms. The default is 2000.',
      minimum: 100,
      maximum: 60_000,
    }),
  ),
  groupFailoverMs: Type.Optional(
    whole({
      description:
        'If no monitor of another group answers for this long, in ms, a monitor polls the caches of that group itself, without waiting for the operator. The default is 60000. 0: never, for monitors that are too small for the whole CDN.',
      minimum: 0,
      maximum: 3_600_000,
    }),
  ),
  secondOpinionMs: Type.Optional(
    whole({
      description:
        'Before a monitor reports a cache as down because it cannot reach it, monitors of other groups poll the cache too, and have this long to answer, in ms. The cache stays available while any of them sees it healthy. The default is 1000. 0: other groups are not asked, as with healthProtocol pessimistic.',
      minimum: 0,
      maximum: 60_000,
    }),
  ),
  statsdAddress: Type.Optional(
    text({
      description: 'host:port of a statsd server. Monitors send it all metrics by UDP, with DogStatsD tags.',
      maxLength: 262,
      form: {
        pattern: '^(\\[[0-9A-Fa-f:.]+\\]|[0-9A-Za-z_]([-0-9A-Za-z_.]*[0-9A-Za-z_.])?):[0-9]{1,5}$',
        message: 'must be host:port; an IPv6 address in brackets',
      },
    }),
  ),
  alertmanagerUrl: Type.Optional(
    text({
      description:
        'URL at which browsers reach Alertmanager. The web UI then links failed caches, cachegroups and delivery services to a new silence. Monitors never connect to it.',
      maxLength: 1024,
      form: HTTP_URL,
    }),
  ),
  metricsPerCache: flag({
    description: 'Whether there are metrics of each single cache too, not only of cachegroups.',
    default: false,
  }),
};

const running = {
  image: Type.Optional(
    text({
      description: 'Image of the monitors. The default is the image of the operator.',
      maxLength: 1024,
      form: { pattern: '^\\S+$', message: 'must be the name of an image, without spaces' },
    }),
  ),
  imagePullPolicy: Type.Optional(
    oneOf(['Always', 'IfNotPresent', 'Never'], { description: 'When the image is pulled.' }),
  ),
  resources: Type.Optional(resourcesSchema),
  podTemplate: Type.Optional(podTemplateSchema),
  service: serviceSchema,
  podDisruptionBudget: flag({
    description:
      'Whether drains of nodes evict only one monitor of the group at a time. Set it to false if you have a budget of your own for these pods: Kubernetes evicts no pod that has two budgets.',
    default: true,
  }),
  networkPolicy: flag({
    description: 'Whether a NetworkPolicy allows connections only to the HTTP port of the monitors.',
    default: false,
  }),
  paused: flag({
    description:
      'Whether the operator stops changing the group. Its monitors go on. Changes take effect when the group is no longer paused.',
    default: false,
  }),
};

const rules: readonly Rule[] = [
  {
    rule: "self.strategy != 'closest' || has(self.location)",
    message: 'strategy closest needs location: a cachegroup with the position of the group',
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
    rule: 'self.statPolling || !has(self.statFlushIntervalMs)',
    message: 'statFlushIntervalMs needs statPolling',
  },
  {
    rule: 'self.statPolling || !has(self.statBufferIntervalMs)',
    message: 'statBufferIntervalMs needs statPolling',
  },
];

export const specSchema = fields(
  { ...whoPollsWhat, trafficOps: Type.Optional(trafficOpsSchema), ...polling, ...running },
  { description: 'The desired state of the group.', rules },
);
