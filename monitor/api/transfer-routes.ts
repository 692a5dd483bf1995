/** The routes from which monitors get each other's statistics and history, line by line. */
import {
  BUSY,
  flag,
  goError,
  inPath,
  json,
  lines,
  query,
  type RouteDescription,
  textError,
} from './operation.ts';
import { HISTORY_ROUTE, STATISTICS_ROUTE } from './paths.ts';
import {
  about,
  amount,
  boolean,
  either,
  integer,
  list,
  map,
  mayBeAbsent,
  NULL,
  named,
  nullable,
  number,
  object,
  oneOf,
  refined,
  row,
  type Shape,
  string,
  type TypeOf,
  timeMs,
  tuple,
  unchecked,
} from './shapes.ts';
import { cause, cdnPointFields, counters } from './shared-schemas.ts';
import { cacheFilters, statisticsOfCache } from './statistics-routes.ts';
import { changeKind, period, subject } from './web-ui-routes.ts';

const serviceCounters = named(
  'ServiceCounters',
  map(
    list(
      either(number(), string('A counter that would lose digits as a number.')),
      `The counters ${counters.join(', ')}, and then the rates per second of the first five.`,
    ),
    'By delivery service.',
  ),
);

export const cacheReport = named(
  'CacheReport',
  tuple(
    [
      { cache: refined(string(), 'a name', (name) => name !== '') },
      { from: string('The monitor that polled it.') },
      { polledMs: number('On the same clock as `nowMs`.') },
      { isReporting: boolean() },
      { outBytesPerSecond: amount },
      { capacityKbps: about(amount, 'The speed of the fastest interface.') },
      // There are millions of these values, so they are checked while they are converted.
      { services: unchecked(serviceCounters) },
    ],
    [{ monitoredKbps: about(amount, 'The speed of the monitored interfaces, if it differs.') }],
  ),
);

export const summedReports = about(
  object({ caches: list(unchecked(cacheReport)), sum: unchecked(serviceCounters) }),
  'The caches of one cachegroup and type without their delivery services, and the sum of those.',
);

export const groupStatistics = object({
  version: integer('Always 1.'),
  cdn: string(),
  monitor: string(),
  nowMs: number("The sender's monotonic clock."),
  caches: list(either(cacheReport, summedReports), 'Each element is on its own line.'),
});

export const changeRow = named(
  'ChangeRow',
  tuple(
    [
      { timeMs: timeMs('The time') },
      { subject },
      { name: string() },
      { cachegroup: nullable(string()) },
      { kind: changeKind },
      { reason: string() },
      { incident: string() },
      { seenBy: mayBeAbsent(nullable(string())) },
    ],
    [{ details: list(string()) }, { cause: unchecked(cause) }],
  ),
  'The members of a `Change`.',
);

export const stateRow = tuple([
  { subject },
  { name: string() },
  { isAvailable: boolean() },
  { sinceMs: timeMs('The start') },
  { isLonger: boolean() },
]);

const pointRow = named(
  'CdnPointRow',
  row({ ...cdnPointFields, usableKbps: mayBeAbsent(cdnPointFields.usableKbps) }),
);

const column = (description: string): Shape<string> => ({
  ...string(description),
  contentEncoding: 'base64',
});

const columns = {
  timeMs: timeMs('The time'),
  kbps: column('16 bits: 1,000 times the exponent, plus three digits.'),
  loads: column('16 bits: load averages in hundredths.'),
};

const COLUMNS = 'Each column has one little-endian number per element of the last `names`.';

const hour = object(
  { ...columns, upSeconds: column('16 bits.'), downSeconds: column('16 bits.'), outages: column('16 bits.') },
  {
    unknownSeconds: column('16 bits. Absent if all are 0.'),
    outSeconds: column('16 bits. Absent if all are 0.'),
  },
);

const sample = object({ ...columns, states: column('8 bits: 0 no verdict, 1 down, 2 available.') });

const cachegroupPeriod = named(
  'CachegroupPeriodRow',
  tuple([
    { cachegroup: string() },
    { fromMs: timeMs('The start') },
    { toMs: timeMs('The end, or the last check') },
    { peak: number() },
    { peakMs: timeMs('The time of the peak') },
  ]),
);

export const historyLine = object(
  {},
  {
    history: integer('The version of the format, which is 1.'),
    cdn: string(),
    monitor: string(),
    isComplete: boolean('False while the monitor still waits for the history of another one.'),
    watched: list(period, 'The periods in which a monitor was watching.'),
    // A later release may shape the rows of new subjects and kinds differently, so readers skip them first.
    states: list(unchecked(stateRow)),
    changes: list(unchecked(changeRow)),
    cacheChanges: list(unchecked(changeRow), 'The last changes of each cache.'),
    omitted: list(
      tuple([{ incident: string() }, { count: integer() }]),
      'How many changes an incident has lost.',
    ),
    full: list(cachegroupPeriod, 'When cachegroups were at least nearly full, with their highest use.'),
    unconfirmed: list(
      cachegroupPeriod,
      'When cachegroups had unconfirmed caches, with their highest number.',
    ),
    points: list(pointRow),
    weekPoints: list(pointRow),
    names: list(string(), 'The caches of the lines `hour` and `sample` that follow.'),
    hour: about(hour, `All caches in one hour, with the peaks of traffic and load. ${COLUMNS}`),
    sample: about(sample, `All caches at one time. ${COLUMNS}`),
    end: boolean(),
  },
);

export const transferRoutes: readonly RouteDescription[] = [
  {
    path: STATISTICS_ROUTE,
    id: 'getGroupStatistics',
    summary: 'Delivery service counters of the caches that this monitor polls',
    description: 'On the site port, it always has the sums of the whole site.',
    parameters: [
      flag('local', 'The caches of the whole group.'),
      flag('sums', 'Sums per cachegroup and cache type.'),
      query('relay', 'With `sums`: comma-separated cachegroups of third groups to include.'),
    ],
    body: json(named('GroupStatistics', groupStatistics)),
    unavailable: [BUSY],
    isOnSitePort: true,
  },
  {
    path: `${STATISTICS_ROUTE}/{document}`,
    id: 'getGroupCacheStatistics',
    summary: 'Statistics of the caches that this monitor polls',
    description: 'On the site port, it has the caches of the whole site.',
    parameters: [
      inPath(
        'document',
        'The route under `/publish/` whose entries to send.',
        oneOf(Object.keys(statisticsOfCache)),
      ),
      ...cacheFilters,
    ],
    body: lines(
      map(
        either(...Object.values(statisticsOfCache), NULL),
        'One cache by its name. It is null if the document leaves the cache out.',
      ),
    ),
    hasEtag: true,
    errors: { 400: goError('The document or a parameter is unknown or invalid.') },
    unavailable: [BUSY],
    isOnSitePort: true,
  },
  {
    path: HISTORY_ROUTE,
    id: 'getHistory',
    summary: 'The whole history, for a monitor that has just started',
    parameters: [
      query('after', 'Leaves out what had ended by this time, in ms since 1970.', integer()),
      query(
        'missing',
        'Two such times, as `FROM-TO`. A monitor that has watched none of that time, and still has a gap itself, sends an empty history.',
      ),
    ],
    body: lines(
      named(
        'HistoryLine',
        historyLine,
        'The first line has `history`, `cdn`, `monitor` and `isComplete`. Every other line has one member, and the last has `end`.',
      ),
    ),
    errors: { 400: textError('`after` is not a time.') },
    unavailable: [BUSY],
    isOnSitePort: true,
  },
];

export type ChangeRow = TypeOf<typeof changeRow>;
export type StateRow = TypeOf<typeof stateRow>;
export type HistoryLine = TypeOf<typeof historyLine>;
