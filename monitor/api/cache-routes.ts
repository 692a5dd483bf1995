/** The web UI's routes about caches. */
import { BUSY, json, query, queryList, type RouteDescription, required, textError } from './operation.ts';
import {
  about,
  boolean,
  integer,
  list,
  named,
  nullable,
  number,
  object,
  oneOf,
  row,
  string,
  type TypeOf,
  type TypesOf,
  timeMs,
  tuple,
} from './shapes.ts';
import {
  availabilityFields,
  cacheValues,
  cause,
  comparator,
  family,
  familyFailure,
  measured,
  monitorVerdict,
  recentPolls,
  serverStatus,
  since,
} from './shared-schemas.ts';

const STATES = ['available', 'down', 'unknown'] as const;

const keptBy = nullable(oneOf(['cachegroup', 'cdn'], 'The minimum that keeps the cache available, if any.'));
const holdReason = oneOf(['overload', 'errors']);
const errorShares = {
  errorShare: nullable(number('The share of 5xx responses, from 0 to 1. Null if unknown.')),
  typicalErrorShare: nullable(
    number("The cachegroup's share. Null unless this cache is far worse, or ejected."),
  ),
};

/** Their positions are public: add new ones only at the end. */
const columns = {
  name: string(),
  cachegroup: integer('An index into `cachegroups`.'),
  type: string(),
  status: serverStatus,
  state: oneOf(
    STATES,
    'What routers get. `unknown` means that the cache has no verdict yet, or is `OFFLINE`.',
  ),
  own: nullable(boolean("This monitor's verdict without its peers. Null if it has none.")),
  sinceMs: nullable(timeMs('The time since which routers get this state, or a minimum keeps the cache')),
  isLonger: boolean('True if the state is older than the history.'),
  ipv4: nullable(boolean('Availability over IPv4. Null if the cache has no such address.')),
  ipv6: nullable(boolean('Availability over IPv6. Null if the cache has no such address.')),
  ...cacheValues,
  healthMs: number('The duration of the last successful health poll.'),
  lastPollMs: nullable(timeMs('The last poll')),
  reason: string("This monitor's own status text."),
  upFrom: nullable(string('The group that reaches the cache while its own group cannot.')),
  keptBy,
  heldFor: nullable(holdReason, 'Why a hold keeps the cache unavailable, if one does.'),
  ...errorShares,
  downFamily: nullable(family, 'The polled IP family over which an available cache is down.'),
  isUnconfirmed: boolean(
    'True for a last known state, which no monitor can confirm, and for every available cache while this monitor refuses routers.',
  ),
  peerReason: nullable(string('The reason that routers get if a peer takes the cache down.')),
  familyFailure: nullable(familyFailure, "Set if this monitor's polls fail over `downFamily`."),
  limitKbps: nullable(
    number(
      'The traffic at which a bandwidth threshold or `maxBandwidth` takes the cache down, if its interfaces keep their shares of the traffic.',
    ),
  ),
  cause: nullable(cause, 'That of `reason`. Null if the cache is simply available.'),
  peerCause: nullable(cause, 'That of `peerReason`.'),
  troubleSince: nullable(
    since,
    'Since when an available cache is unconfirmed, is kept, has lost a path or an IP family, or serves many 5xx. Null if it has no such trouble, or the start is unknown.',
  ),
  responseMs: nullable(number('Like `healthMs`, but null while no monitor gets an answer.')),
};

export const cacheTableFields = Object.keys(columns) as readonly (keyof CacheRow)[];

const cacheTable = object(
  {
    fields: list(
      string(),
      'The names of the columns. Columns keep their positions, and new ones are appended.',
    ),
    cachegroups: list(string()),
    rows: list(named('CacheRow', row(columns)), 'One per cache, sorted by name.'),
    disputed: list(string(), 'The caches on which monitors or groups disagree.'),
  },
  { ignoredParameters: list(string(), 'The unknown or unreadable query parameters, if there are any.') },
);

const cacheIndex = object({
  caches: list(
    object({
      name: string(),
      fqdn: string(),
      addresses: list(string()),
      services: integer('An index into `serviceLists`.'),
    }),
  ),
  serviceLists: list(list(string()), 'Lists of delivery services, which many caches share.'),
});

const poller = {
  polledBy: nullable(
    object({ monitor: string(), group: string() }),
    'The other monitor that measures the cache. Null if this one does, or none.',
  ),
  pollerError: nullable(string('Why the details of that monitor are missing. It has 3 s to answer.')),
};

const protection = object({
  minPercent: number('`health.min.available.percent` of the profile.'),
  cdnMinPercent: number('The same for all edge caches of the CDN.'),
  fall: integer('`health.fall`'),
  rise: integer('`health.rise`'),
  maxHoldMs: integer('`health.hold.max.ms`'),
  maxErrorPercent: number('`health.errors.max.percent`'),
});

const ownVerdict = object({
  isAvailable: boolean(),
  ipv4Available: boolean(),
  ipv6Available: boolean(),
  reason: string(),
  cause,
  poller: nullable(oneOf(['health', 'stat'], 'The local poll that gave the verdict, if one did.')),
  timeMs: nullable(timeMs('The last poll')),
  from: nullable(string('The monitor or group that reported the verdict, if another one did.')),
  receivedMs: nullable(timeMs('The arrival of that report')),
});

const cacheDetail = object({
  name: string(),
  fqdn: string(),
  port: integer(),
  cachegroup: string(),
  profile: string(),
  type: string(),
  status: serverStatus,
  deliveryServices: list(string()),
  isAvailable: nullable(boolean('What routers get. Null if the cache has no verdict.')),
  since: nullable(since),
  own: nullable(ownVerdict, "This monitor's verdict without its peers."),
  isPolledHere: boolean(),
  hasIpv4: boolean(),
  hasIpv6: boolean(),
  ...measured,
  ...poller,
  pollerVerdicts: list(monitorVerdict, 'The verdicts of the monitor in `polledBy` and of its peers.'),
  thresholds: list(
    object({ stat: string(), comparator, value: nullable(number('Null if it is infinite.')) }),
  ),
  peers: list(monitorVerdict),
  protection: nullable(protection, 'Null if all protection rules are off.'),
  keptBy,
  hold: nullable(
    object({
      reason: holdReason,
      untilMs: timeMs('The end'),
      count: integer('The number of holds in a row.'),
    }),
    'The hold that keeps the cache unavailable.',
  ),
  ...errorShares,
});

const trend = named(
  'CacheTrend',
  object({
    stepMs: integer('The time between two points.'),
    points: list(
      object({
        timeMs: timeMs('The time'),
        isAvailable: boolean('False if the cache was down at any time since the previous point.'),
        kbps: cacheValues.kbps,
        loadAverage: cacheValues.loadAverage,
      }),
      'Oldest first.',
    ),
  }),
);

const availability = named(
  'Availability',
  object(availabilityFields),
  'Counted by the hour, so a day or a week includes its whole first hour.',
);

const cacheHistory = object({
  cache: string(),
  polls: recentPolls,
  ...poller,
  trend: about(trend, 'Six hours, to three digits.'),
  week: about(trend, 'Seven days, with the peaks of each hour.'),
  availability: object({ day: availability, week: availability }),
});

export const MAX_NAMED_CACHES = 100;

const hourSeconds = named(
  'HourSeconds',
  tuple([
    { up: integer() },
    { down: integer('Rounded up, so that no outage is lost.') },
    { out: integer('Out of service.') },
    { unknown: integer('No running monitor had a verdict.') },
  ]),
  'The seconds that a cache spent in each state in one hour. The rest of the hour is not recorded.',
);

const hourlyAvailability = object({
  fromMs: timeMs('The start of the first hour'),
  toMs: timeMs("The monitor's clock"),
  caches: list(
    object({ name: string(), hours: list(hourSeconds, '25 hours, ending with the current one.') }),
  ),
});

export const cacheRoutes: readonly RouteDescription[] = [
  {
    path: '/api/caches',
    id: 'getCaches',
    summary: 'The table of all caches',
    description:
      'A filter may be repeated, or have a comma-separated list, and a row must have one value of each filter. Values match whole names in any letter case, and an empty value does not filter. Filters shorten only `rows` and `disputed`.\n\nA filtered table is always current. The whole table is shared between clients, has an ETag, and can lag by 1 s per 1,000 caches.',
    parameters: [
      queryList(
        'state',
        '`down` includes `ADMIN_DOWN` caches; the column `status` tells them apart.',
        oneOf(STATES),
      ),
      queryList('cachegroup', 'Only caches of these cachegroups.'),
      queryList('name', 'Only these caches.'),
      query('_', 'Ignored. Clients add it to bypass HTTP caches.'),
    ],
    body: json(named('CacheTable', cacheTable)),
    hasEtag: true,
    errors: { 400: textError('A state is unknown, or there are more than 1,000 parameters.') },
    unavailable: [BUSY],
  },
  {
    path: '/api/cache-index',
    id: 'getCacheIndex',
    summary: 'Host names, addresses and delivery services of all caches',
    body: json(named('CacheIndex', cacheIndex)),
    hasEtag: true,
    unavailable: [BUSY],
  },
  {
    path: '/api/cache',
    id: 'getCache',
    summary: 'The details of one cache',
    parameters: [required(query('name', 'The cache.'))],
    body: json(named('CacheDetail', cacheDetail)),
    errors: { 400: textError('`name` is missing.'), 404: textError('No cache has this name.') },
    unavailable: [BUSY],
  },
  {
    path: '/api/cache-history',
    id: 'getCacheHistory',
    summary: 'Recent polls, trends and availability of one cache',
    parameters: [required(query('cache', 'The cache. An unknown one has empty lists.'))],
    body: json(named('CacheHistory', cacheHistory)),
    errors: { 400: textError('`cache` is missing.') },
    unavailable: [BUSY],
  },
  {
    path: '/api/availability',
    id: 'getAvailability',
    summary: 'The last day of some caches, hour by hour',
    parameters: [
      required(
        query('cache', `A cache. Repeat it for up to ${MAX_NAMED_CACHES}. An unknown one has only zeros.`),
      ),
    ],
    body: json(named('HourlyAvailability', hourlyAvailability)),
    errors: { 400: textError('`cache` is missing, or repeated too often.') },
    unavailable: [BUSY],
  },
];

export type CacheRow = TypesOf<typeof columns>;
export type PollerSource = TypesOf<typeof poller>;
export type CachePoint = TypeOf<typeof trend>['points'][number];
export type CacheTableDocument = TypeOf<typeof cacheTable>;
export type CacheIndexDocument = TypeOf<typeof cacheIndex>;
export type CacheDetail = TypeOf<typeof cacheDetail>;
export type CacheHistory = TypeOf<typeof cacheHistory>;
export type Availability = TypeOf<typeof availability>;
export type Protection = TypeOf<typeof protection>;
export type HourSeconds = TypeOf<typeof hourSeconds>;
export type HourlyAvailability = TypeOf<typeof hourlyAvailability>;
