/** The routes from which monitors get each other's verdicts and values. */
import { FLAGS } from '../fleet/reports/report-format.ts';
import { MAX_OPINION_REQUESTS } from '../fleet/verdicts/opinion-requests.ts';
import {
  BUSY,
  flag,
  goError,
  json,
  query,
  type RouteDescription,
  required,
  text,
  textError,
} from './operation.ts';
import {
  about,
  boolean,
  integer,
  list,
  named,
  nullable,
  number,
  object,
  row,
  string,
  timeMs,
} from './shapes.ts';
import { family, measured, monitorVerdict, recentPolls, stay } from './shared-schemas.ts';

const reportRequest = named(
  'ObservationsRequest',
  object(
    {},
    {
      group: string('The group of the monitor that asks.'),
      monitor: string('The monitor that asks. It is not sent its own observations.'),
      isWhole: boolean('False to get only changes.'),
      cursor: integer('The `cursor` of the previous response, or 0. Changes since then are included.'),
      relay: list(
        string(),
        'The groups that the asking monitor cannot poll. Their observations are included.',
      ),
      snapshotDate: integer('The date of its snapshot. The statuses of a newer one are included.'),
      heldBackDate: integer('The same for a snapshot that is held back.'),
      layout: string('The hash of its list of caches. Without it, the changes of all groups are included.'),
      wantsAnswers: boolean('If true, the report has the paths that have answered since `cursor`.'),
      wantsPaths: boolean('If false, a whole report has only the paths that are in question.'),
      checks: {
        ...list(
          row({ cache: string(), family, ageMs: integer(), lifetimeMs: integer() }),
          'The caches that this monitor should poll too, for a second opinion.',
        ),
        maxItems: MAX_OPINION_REQUESTS,
      },
      site: about(
        object({
          split: string('The hash of its split.'),
          cursorOf: string('The monitor that `cursor` is from.'),
        }),
        'Set by another site.',
      ),
    },
  ),
);

const pathRow = row({
  key: string('A cachegroup and an IP family.'),
  answeredAgeMs: nullable(integer('The last usable answer of any of its caches.')),
  failingAgeMs: nullable(integer('The start of the failures since then.')),
  probeMs: integer('The duration of the last probe, including the time to connect.'),
});

const monitorRow = row(
  {
    group: string(),
    name: string(),
    isOlder: boolean('True for a monitor that sends only verdicts.'),
    isStarting: boolean(),
    heardAgeMs: integer('The last news of it.'),
    respondedAgeMs: nullable(integer('The last response that it got from any cache.')),
    paths: list(pathRow),
  },
  {
    takesOver: boolean('True if it takes over the cachegroups for which it is chosen.'),
    busyAgeMs: nullable(
      integer('The last time at which it was short of CPU, or had checks that could not start.'),
    ),
  },
);

const findings = object(
  {},
  {
    overload: string('`limit`, `held` or `unmeasured` if a minimum may keep the cache.'),
    overloadedOn: list(family, 'The IP families that are down only because of that.'),
    needs: string('`rates` or `statistics` if a single poll cannot lift the finding.'),
    hold: object({
      errors: nullable(object({ share: number(), typicalShare: number(), limitPercent: number() })),
      count: integer(),
      firstMs: timeMs('The start of the first hold in the series'),
      untilMs: timeMs('The end of this hold'),
    }),
    isOnlySlow: boolean('True if the cache passes all checks except the threshold on `queryTime`.'),
    isDenied: boolean('True if the cache responded with a 4xx status.'),
    isTooSlow: boolean('True if the response began, but did not end within the timeout.'),
    upFrom: string('The group that reaches the cache while its poller does not.'),
    isLastState: boolean(),
  },
);

const statuses = object({
  date: integer('Seconds since 1970.'),
  statuses: list(row({ status: string(), caches: list(string()) })),
});

const flagNames = Object.entries(FLAGS).map(
  ([name, bit]) => `${bit} ${name.toLowerCase().replace('_', ' ')}`,
);

const observationRow = row(
  {
    monitor: integer('An index into `monitors`.'),
    verdict: integer('An index into `verdicts`.'),
    flags: integer(`A sum of: ${flagNames.join(', ')}.`),
    ageMs: integer(),
    sinceAgeMs: nullable(integer('The start of failures, bad health or an overdue poll.')),
    lastPoll: nullable(integer('Relative to `timeMs`.')),
    sequence: integer('Orders the observations of one monitor.'),
  },
  { errorsPerMille: integer('The share of 5xx responses.') },
);

const observations = object(
  {
    version: integer('Always 1.'),
    cdn: string(),
    timeMs: timeMs("The sender's clock"),
    cursor: integer('For the next request.'),
    monitors: list(monitorRow, 'The sender is the first.'),
    verdicts: list(
      row({ isAvailable: boolean(), ipv4: boolean(), ipv6: boolean(), status: string() }, { findings }),
    ),
    caches: list(row({ cache: string(), family, observations: list(observationRow) })),
  },
  {
    summaries: list(
      row({
        family,
        observation: about(observationRow, 'Each of the caches has had such a poll, at this time or later.'),
        runs: list(integer(), 'Pairs: how many caches of the layout to skip, and how many to take.'),
      }),
      'The healthy caches that have no row in `caches`. Only for another group with the same layout.',
    ),
    layout: string('The layout of the summaries.'),
    snapshotId: string(
      'The snapshot whose addresses and ports the rows are about, as in `/api/snapshot-state`.',
    ),
    reached: list(string(), 'The groups of `relay` that respond to the sender itself.'),
    snapshot: about(statuses, 'The statuses in a snapshot that is newer than `snapshotDate`.'),
    heldBack: about(
      statuses,
      'Those in a still newer one that is held back. Caches that it lacks keep theirs.',
    ),
    snapshotEntry: about(
      object({ changes: list(string()), user: string() }),
      'What that snapshot changed, if the sender knows.',
    ),
    stays: list(stay),
    starts: list(
      row({
        monitor: string(),
        startedMs: timeMs('The start on its own clock'),
        ageMs: integer(),
        version: string(),
        site: nullable(string()),
      }),
      'When the sender and other monitors started. Only in whole reports.',
    ),
    site: about(
      object(
        {
          name: string(),
          split: string('The hash of its split.'),
          monitor: string('The monitor that answers.'),
        },
        { share: list(string(), 'The cachegroups that it owns. Absent if the request has the same hash.') },
      ),
      'Only for another site.',
    ),
    askedBy: list(
      row({ site: string(), ageMs: integer() }),
      'Only within a site: the last request of each other site.',
    ),
  },
);

const poller = { monitor: string(), group: string(), site: nullable(string()) };
const sparseColumn = list(nullable(number()), 'To three significant digits. Null if unknown.');

const cacheValues = object({
  cdn: string(),
  hash: string('Identifies `caches`.'),
  caches: nullable(list(string(), 'Null if `known` has the same hash.')),
  origins: list(
    object({
      ...poller,
      isCheck: boolean('True if the values come from second opinions.'),
      ageMs: integer(),
    }),
    'The monitors that measured the values.',
  ),
  columns: about(
    object(
      {
        origin: list(integer(), 'Indexes into `origins`.'),
        loadAverage: sparseColumn,
        kbps: sparseColumn,
        connections: sparseColumn,
        healthMs: list(number(), 'The duration of the last successful health poll.'),
        capacityKbps: list(number(), 'The speed of the monitored interfaces.'),
        fastestKbps: list(number(), 'The speed of the fastest interface.'),
      },
      {
        interfaceLimitKbps: list(
          nullable(number()),
          'The total traffic at which the first of several interfaces reaches its `maxBandwidth`.',
        ),
      },
    ),
    'Each column has one value per element of `caches`.',
  ),
});

const cachePolls = object({
  cdn: string(),
  cache: string(),
  nowMs: timeMs("The sender's clock"),
  details: nullable(
    object({
      poller: object(poller),
      measured: about(object(measured), 'These members replace those of `/api/cache`.'),
      verdicts: list(monitorVerdict, "The poller's own verdict, and those of its peers."),
      polls: recentPolls,
    }),
  ),
  error: nullable(string('Why `details` is null.')),
});

const secondOpinion = object({
  isReached: boolean('True if the cache answered at all.'),
  isHealthy: boolean(),
  reason: string('Why the cache is not healthy.'),
});

const NOT_DISTRIBUTED = textError('The monitor is in legacy mode.');
export const NO_PLAN = 'The monitor has no snapshot or no assignment yet.';

export const monitorRoutes: readonly RouteDescription[] = [
  {
    path: '/api/observations',
    id: 'getObservations',
    summary: 'The poll results of this monitor and of those that it hears',
    description:
      'Ages are in ms before the moment of the response, so clocks need not agree. Requests never queue behind those for other routes.',
    parameters: [
      {
        name: 'request',
        in: 'query',
        description: "Without it, the response has the group's own observations.",
        content: json(reportRequest),
      },
    ],
    body: json(named('Observations', observations)),
    errors: { 400: goError('`request` is invalid.'), 404: NOT_DISTRIBUTED },
    unavailable: [NO_PLAN],
    isOnSitePort: true,
  },
  {
    path: '/api/verdict-news',
    id: 'streamVerdictNews',
    summary: 'An empty server-sent event whenever CrStates changes',
    description:
      'Other monitors then poll early. Events are at least 250 ms apart. Every 5 s, a field `news` may pass on the last request of a router and clean stops of monitors.',
    body: text('text/event-stream'),
    unavailable: ['The stream has 1,000 clients already.'],
    isOnSitePort: true,
  },
  {
    path: '/api/second-opinion',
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
    path: '/api/cache-values',
    id: 'getCacheValues',
    summary: 'Load, traffic and capacity of caches',
    description: 'Without `site`, `group` or `own`, it has the values of all caches.',
    parameters: [
      query('site', 'Only the values that this site measures. Required on the site port.'),
      query('group', 'Only the values that this group measures.'),
      flag('own', 'Only the values that this monitor measures.'),
      query('known', 'The `hash` of an earlier response, whose list of caches is then not sent again.'),
    ],
    body: json(named('CacheValues', cacheValues)),
    errors: { 400: textError('`site` is missing on the site port.'), 404: NOT_DISTRIBUTED },
    unavailable: [NO_PLAN, BUSY],
    isOnSitePort: true,
  },
  {
    path: '/api/cache-polls',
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
