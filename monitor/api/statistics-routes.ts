/** The routes of the Go monitor that take filters. */
import {
  BUSY,
  goError,
  json,
  NOT_READY,
  type Parameter,
  query,
  queryList,
  type RouteDescription,
  withNameInPath,
} from './operation.ts';
import {
  boolean,
  either,
  integer,
  list,
  map,
  named,
  number,
  object,
  oneOf,
  string,
  type TypeOf,
} from './shapes.ts';
import { echo } from './shared-schemas.ts';

const values = list(
  named(
    'StatValue',
    object({
      value: string('Numbers and booleans are strings too.'),
      time: integer('The last poll with this value, in ms since 1970.'),
      span: integer('The number of polls in a row with this value.'),
    }),
  ),
  'Newest first.',
);

const summary = named(
  'StatSummaryValues',
  object(
    {},
    {
      average: number(),
      dpCount: integer('The number of polls.'),
      end: number('The newest value.'),
      endTime: integer('In ms since 1970.'),
      high: number(),
      low: number(),
      start: number('The oldest value.'),
      startTime: integer('In ms since 1970.'),
    },
  ),
  'It has all members, or none for an interface statistic without values.',
);

const STAT_NAMES = 'By statistic: `ats.NAME` for those of the payload, and computed ones such as `bandwidth`';

/** The statistics of one cache, in each of the three documents. */
export const statisticsOfCache = {
  CacheStats: named(
    'CacheStatsEntry',
    map(values, `${STAT_NAMES}, with those of the service interface among them.`),
  ),
  CacheStatsNew: named(
    'CacheStatsNewEntry',
    object({
      interfaces: map(map(values, 'By statistic: `inBytes`, `outBytes`, `speed`.'), 'By interface.'),
      stats: map(values, `${STAT_NAMES}.`),
    }),
  ),
  StatSummary: named(
    'StatSummaryEntry',
    object({
      interfaceStats: map(map(summary, 'By statistic, as `ats.NAME`.'), 'By interface.'),
      stats: map(summary, 'By numeric statistic, as `ats.NAME`.'),
    }),
  ),
};

const wildcard = query(
  'wildcard',
  'Makes `stats` match substrings. It may then have up to 200 names.',
  boolean(),
);
const cacheType = query('type', 'Only caches of this type.', oneOf(['edge', 'mid']));
const ignoredCount = query('hc', 'Accepted, but has no effect.', integer());

export const cacheFilters: readonly Parameter[] = [
  queryList('hosts', 'Only these caches.'),
  queryList('cache', 'The same as `hosts`.'),
  cacheType,
  queryList('stats', 'Only these statistics. StatSummary takes the names without `ats.`.'),
  wildcard,
  queryList('interfaceStats', 'Only these interface statistics.', oneOf(['inBytes', 'outBytes', 'speed'])),
  query('hc', 'The number of polls per statistic; 0 means all.', { ...integer(), minimum: 0, default: 1 }),
];

const filtered = {
  description: 'As in the Go monitor, a filter with an empty value selects nothing.',
  errors: { 400: goError('A parameter is unknown or invalid.') },
  unavailable: [NOT_READY, BUSY],
};

function cacheRoutes(name: keyof typeof statisticsOfCache, title: string): readonly RouteDescription[] {
  const incomplete = map(
    string(),
    'Only if another monitor failed to send the statistics of its caches: the error, by monitor or group.',
  );
  const document = object(
    { ...echo, caches: map<unknown>(statisticsOfCache[name], 'By host name.') },
    { incomplete },
  );
  const route: RouteDescription = {
    ...filtered,
    path: `/publish/${name}`,
    id: `get${name}`,
    summary: title,
    description: `Has no statistics without \`stat_polling\`. In distributed mode it fetches them from the monitors that poll the caches, so filter by \`stats\` and \`hosts\`. ${filtered.description}`,
    parameters: cacheFilters,
    body: json(named(name, document)),
    hasEtag: true,
  };
  return withNameInPath(route, 'cache');
}

const serviceValue = named(
  'DsStatValue',
  object({
    time: integer('In ms since 1970.'),
    value: either(
      string('Numbers and booleans are strings too.'),
      list(string(), 'For `disabledLocations`.'),
    ),
  }),
);

const serviceStatistics = map(
  list(serviceValue, 'Always one element.'),
  'By statistic, such as `isAvailable` or `caches-available`. Traffic (`kbps`, `tps_total`, `tps_2xx`, `out_bytes`, `status_2xx` and so on) has the prefix `total.`, `location.CACHEGROUP.` or `type.TYPE.`.',
);

const dsStats: RouteDescription = {
  ...filtered,
  path: '/publish/DsStats',
  id: 'getDsStats',
  summary: 'Traffic and availability of delivery services',
  description: `Has no statistics without \`stat_polling\`. ${filtered.description}`,
  parameters: [
    queryList('deliveryservices', 'Only these delivery services.'),
    query('type', 'Only delivery services of this type.', oneOf(['http', 'dns'])),
    queryList('stats', 'Only these statistics, named without `total.`, `location.NAME.` or `type.NAME.`.'),
    wildcard,
    ignoredCount,
  ],
  body: json(named('DsStats', object({ deliveryService: map(serviceStatistics, 'By XML ID.'), ...echo }))),
  hasEtag: true,
};

const peerVerdict = named(
  'PeerVerdict',
  object({
    value: boolean('True if the cache is available.'),
    ipv4Available: boolean(),
    ipv6Available: boolean(),
  }),
);

const peerStates = named(
  'PeerStates',
  object({
    ...echo,
    peers: map(map(list(peerVerdict, 'Always one element.'), 'By cache.'), 'By peer or group.'),
  }),
);

const peerRoutes = (name: string, title: string, noun: string): readonly RouteDescription[] =>
  withNameInPath(
    {
      ...filtered,
      path: `/publish/${name}`,
      id: `get${name}`,
      summary: title,
      parameters: [
        queryList('peers', `Only these ${noun}s.`),
        queryList('stats', 'Only these caches.'),
        wildcard,
        cacheType,
        ignoredCount,
      ],
      body: json(peerStates),
    },
    noun,
  );

export const statisticsRoutes: readonly RouteDescription[] = [
  ...cacheRoutes('CacheStatsNew', 'Statistics of caches and their interfaces'),
  ...cacheRoutes('CacheStats', 'Statistics of caches in the older format'),
  ...cacheRoutes('StatSummary', 'Minimum, maximum and mean of cache statistics'),
  ...withNameInPath(dsStats, 'delivery service'),
  ...peerRoutes('PeerStates', 'Verdicts of peers', 'peer'),
  ...peerRoutes('DistributedPeerStates', 'Verdicts of other groups', 'group'),
];

export type Opinion = TypeOf<typeof peerVerdict>;
export type PeerStates = Pick<TypeOf<typeof peerStates>, 'peers'>;
