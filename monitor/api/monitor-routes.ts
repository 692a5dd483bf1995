/** The routes from which monitors get each other's news and details. */
import { poller } from './observations-route.ts';
import {
  BUSY,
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
import { DETAILS_ROUTE, NEWS_ROUTE, SECOND_OPINION_ROUTE } from './paths.ts';
import {
  about,
  atMost,
  boolean,
  integer,
  list,
  named,
  nullable,
  number,
  object,
  string,
  type TypeOf,
  timeMs,
} from './shapes.ts';
import { family, MAX_ITEMS, measured, monitorVerdict, RECENT_POLLS, recentPolls } from './shared-schemas.ts';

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

export type CachePolls = TypeOf<typeof cachePolls>;
export type RemotePollResult = TypeOf<typeof secondOpinion>;
