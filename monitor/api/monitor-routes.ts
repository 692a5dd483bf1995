/** The routes from which monitors get each other's verdicts and values. */
import {
  BUSY,
  flag,
  goError,
  json,
  NO_PLAN,
  NOT_DISTRIBUTED,
  query,
  type RouteDescription,
  required,
  text,
  textError,
} from './operation.ts';
import { DETAILS_ROUTE, NEWS_ROUTE, SECOND_OPINION_ROUTE, VALUES_ROUTE } from './paths.ts';
import {
  about,
  amount,
  atMost,
  boolean,
  integer,
  list,
  named,
  natural,
  nullable,
  number,
  object,
  type Shape,
  string,
  type TypeOf,
  timeMs,
} from './shapes.ts';
import { family, MAX_ITEMS, measured, monitorVerdict, RECENT_POLLS, recentPolls } from './shared-schemas.ts';

const MAX_CACHES = 200_000;
const MAX_ORIGINS = 10_000;

const poller = { monitor: string(), group: string(), site: nullable(string()) };
const column = <T>(value: Shape<T>, description: string) => atMost(MAX_CACHES, list(value, description));
const sparseColumn = column(nullable(amount), 'To three significant digits. Null if unknown.');

const origin = object({
  ...poller,
  isCheck: boolean('True if the values come from second opinions.'),
  ageMs: natural(),
});

export const cacheValues = object({
  cdn: string(),
  hash: string('Identifies `caches`.'),
  caches: nullable(column(string(), 'Null if `known` has the same hash.')),
  origins: atMost(MAX_ORIGINS, list(origin, 'The monitors that measured the values.')),
  columns: about(
    object(
      {
        origin: column(natural(), 'Indexes into `origins`.'),
        loadAverage: sparseColumn,
        kbps: sparseColumn,
        connections: sparseColumn,
        healthMs: column(amount, 'The duration of the last successful health poll.'),
        capacityKbps: column(amount, 'The speed of the monitored interfaces.'),
        fastestKbps: column(amount, 'The speed of the fastest interface.'),
      },
      {
        interfaceLimitKbps: column(
          nullable(amount),
          'The total traffic at which the first of several interfaces reaches its `maxBandwidth`.',
        ),
      },
    ),
    'Each column has one value per element of `caches`.',
  ),
});

export const cachePolls = object({
  cdn: string(),
  cache: string(),
  nowMs: timeMs("The sender's clock"),
  details: nullable(
    object({
      poller: object(poller),
      measured: about(object(measured), 'These members replace those of `/api/cache`.'),
      verdicts: atMost(MAX_ITEMS, list(monitorVerdict, "The poller's own verdict, and those of its peers.")),
      polls: atMost(RECENT_POLLS, recentPolls),
    }),
  ),
  error: nullable(string('Why `details` is null.')),
});

export const secondOpinion = object({
  isReached: boolean('True if the cache answered at all.'),
  isHealthy: boolean(),
  reason: string('Why the cache is not healthy.'),
});

export const monitorRoutes: readonly RouteDescription[] = [
  {
    path: NEWS_ROUTE,
    id: 'streamVerdictNews',
    summary: 'An empty server-sent event whenever CrStates changes',
    description:
      'Other monitors then poll early. Events are at least 250 ms apart. Every 5 s, a field `news` passes on the last request of a router, clean stops, or the version, snapshot and answer to routers of monitors.',
    body: text('text/event-stream'),
    unavailable: ['The stream has 1,000 clients already.'],
    isOnSitePort: true,
  },
  {
    path: SECOND_OPINION_ROUTE,
    id: 'getSecondOpinion',
    summary: 'The result of one extra poll of a cache',
    description: 'Requests never queue behind those for other routes.',
    parameters: [
      required(query('cache', 'The cache to poll.')),
      query('family', 'The IP family to poll over.', { ...family, default: 'ipv4' }),
      query('timeoutMs', 'The time limit of the poll.', { ...number(), exclusiveMinimum: 0, default: 800 }),
    ],
    body: json(named('SecondOpinion', secondOpinion)),
    errors: { 400: goError('A parameter is missing or invalid.') },
    unavailable: ['The monitor cannot poll the cache, or the result is inconclusive. The body says why.'],
  },
  {
    path: VALUES_ROUTE,
    id: 'getCacheValues',
    summary: 'Load, traffic and capacity of caches',
    description: 'Without `site`, `group` or `own`, it has the values of all caches.',
    parameters: [
      query('site', 'Only the values that this site measures. Required on the site port.'),
      query('group', 'Only the values that this group measures.'),
      flag('own', 'Only the values that this monitor measures.'),
      flag(
        'idle',
        'Only the history reads them. Without it, this monitor refreshes the values that it passes on.',
      ),
      query('known', 'The `hash` of an earlier response, whose list of caches is then not sent again.'),
    ],
    body: json(named('CacheValues', cacheValues)),
    errors: { 400: textError('`site` is missing on the site port.'), 404: NOT_DISTRIBUTED },
    unavailable: [NO_PLAN, BUSY],
    isOnSitePort: true,
  },
  {
    path: DETAILS_ROUTE,
    id: 'getCachePolls',
    summary: 'The details of one cache from a monitor that polls it',
    parameters: [
      required(query('cache', 'The cache.')),
      query('hops', 'How many more times the request may be passed on.', { ...integer(), default: 0 }),
    ],
    body: json(named('CachePolls', cachePolls)),
    errors: { 400: textError('`cache` is missing.'), 404: NOT_DISTRIBUTED },
    unavailable: [NO_PLAN, BUSY],
    isOnSitePort: true,
  },
];

export type CacheValuesDocument = TypeOf<typeof cacheValues>;
export type CachePolls = TypeOf<typeof cachePolls>;
export type RemotePollResult = TypeOf<typeof secondOpinion>;
