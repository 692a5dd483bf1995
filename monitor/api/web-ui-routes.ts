/** The web UI's pages, and its routes about the whole CDN. */
import { usingDummyTO } from './go-routes.ts';
import {
  BUSY,
  inPath,
  json,
  type Parameter,
  query,
  type RouteDescription,
  text,
  textError,
} from './operation.ts';
import {
  boolean,
  integer,
  list,
  named,
  nullable,
  number,
  object,
  oneOf,
  string,
  type TypeOf,
  timeMs,
  tuple,
} from './shapes.ts';
import { availabilityFields, cause, cdnPointFields, event, firstOf, since } from './shared-schemas.ts';

const usage = object({
  kbps: number('The traffic of the whole CDN.'),
  capacityKbps: number('The link speed of all caches.'),
  availableCapacityKbps: number('The link speed of the caches that routers may use.'),
  demandKbps: number(
    'The traffic that the available caches must carry, including what down caches still send.',
  ),
  usableKbps: number(
    'The capacity of the measured, available caches: for each its `limitKbps`, and at most its link speed. The use is `demandKbps / usableKbps`.',
  ),
  unmeasured: integer('Caches whose traffic or capacity is unknown. They count in neither part of the use.'),
  hasNoEdge: boolean('True if the CDN has edge caches and none is available.'),
  full: firstOf(
    object({ name: string(), use: number('At 1, the caches reach their limits.') }),
    'The cachegroups that are at least nearly full, the fullest first.',
  ),
  failed: firstOf(string(), 'The cachegroups in which failures have left no cache.'),
});

const snapshotDate = nullable(timeMs('The date of the snapshot'));

const overview = object({
  monitor: string(),
  version: string(),
  cdn: string(),
  trafficOps: string('Its URL. Empty with a CDN file.'),
  cdnFile: nullable(string('The CDN file or its ConfigMap, if that replaces Traffic Ops.')),
  differingFiles: list(
    string(),
    'One monitor for each other copy of the CDN file, if copies keep differing.',
  ),
  nameProblems: list(string(), 'Failing lookups, and addresses that differ from DNS or other monitors.'),
  isTrafficOpsReachable: boolean(),
  trafficOpsError: nullable(string()),
  usingDummyTO,
  startedMs: timeMs('The start of the monitor'),
  nowMs: timeMs("The monitor's clock"),
  closedBecause: nullable(string('Why the monitor is not ready, or null if it is.')),
  quorumProblem: nullable(
    string(
      'Why routers get no states, or null. The monitor lacks its quorum, or knows too little of the CDN.',
    ),
  ),
  uplinkProblem: nullable(
    string('Why silent cachegroups keep their last states, or null. Routers may still get these states.'),
  ),
  statPolling: boolean(),
  healthIntervalMs: number(),
  snapshot: nullable(
    object({
      source: oneOf(['traffic-ops', 'file', 'backup']),
      dateMs: snapshotDate,
      acceptedMs: nullable(timeMs('The time at which it was last accepted')),
    }),
    'The snapshot in force.',
  ),
  heldSnapshot: nullable(
    object({
      dateMs: snapshotDate,
      sinceMs: timeMs('The start of the hold'),
      untilMs: nullable(
        number('Its end in ms since 1970, or null if it lasts until Traffic Ops is corrected.'),
      ),
      reason: string(),
    }),
    'A newer snapshot that is held back because it loses many caches.',
  ),
  refusedSnapshot: nullable(
    object({ sinceMs: timeMs('The first refusal'), reason: string() }),
    'A snapshot that cannot be used.',
  ),
  pollTimeoutMs: integer('`http_timeout_ms`'),
  alertmanagerUrl: nullable(string()),
  caches: object({
    all: integer(),
    available: integer(),
    down: integer('`REPORTED` caches that routers may not use.'),
    outOfService: integer('Caches whose status in Traffic Ops forbids use.'),
    unpolled: integer('Caches without a verdict.'),
  }),
  disputed: integer('Caches on which monitors or groups disagree.'),
  unconfirmed: integer('Caches whose state is only the last known one.'),
  protection: object({
    kept: integer('Caches that a minimum keeps available.'),
    held: integer('Caches that a hold keeps unavailable, including ejected ones.'),
    outliers: integer('Caches with far more 5xx than their cachegroup, including ejected ones.'),
  }),
  lastResultAgeMs: nullable(number('The age of the last poll or received verdict.')),
  failedPolls: nullable(
    string("What this monitor's polls return, if all of them fail and its own network may be the cause."),
  ),
  routers: object({
    ageMs: nullable(
      integer('The age of the last request of a router to any monitor that reports to this one.'),
    ),
    monitor: nullable(string('The monitor that got it.')),
    addresses: firstOf(string(), 'The routers that have asked this monitor in the last 15 s.'),
  }),
  bandwidthKbps: number('As in `/api/bandwidth-kbps`.'),
  capacityKbps: number('The speed of the monitored interfaces of the same caches.'),
  usage: named('Usage', usage, 'How full the CDN is.'),
});

const service = named(
  'DeliveryService',
  object({
    xmlId: string(),
    type: nullable(oneOf(['HTTP', 'DNS'], 'Null for other types, and without `stat_polling`.')),
    isAvailable: boolean(),
    since: nullable(since),
    reason: string('The error from its statistics, or empty.'),
    caches: integer(),
    cachesAvailable: integer(),
    cachesDown: firstOf(string(), '`REPORTED` caches that are not available.'),
    kbps: nullable(number('Null without `stat_polling`.')),
    tps: nullable(number('Responses per second. Null without `stat_polling`.')),
    cachegroups: integer(),
    cachegroupsDown: list(string(), 'The cachegroups in which none of its caches is available.'),
  }),
);

export const CHANGE_KINDS = [
  ...['down', 'already-down', 'up', 'out', 'path-lost', 'kept', 'disputed', 'agreed'],
  ...['applied', 'held', 'refused', 'withdrawn', 'handover', 'failover', 'failback', 'started', 'stopped'],
  ...['no-verdicts', 'resumed'],
] as const;

/** The subjects whose changes explain those of the others. */
export const CAUSES = ['snapshot', 'traffic-ops', 'cachegroup', 'monitor'] as const;
export const SUBJECTS = ['cache', 'service', 'peer', 'group', ...CAUSES] as const;

export const subject = oneOf(SUBJECTS, '`snapshot`, `traffic-ops`, `cachegroup` and `monitor` are causes.');
export const changeKind = named(
  'ChangeKind',
  oneOf(CHANGE_KINDS),
  '`already-down`: it was down when first seen. `out`: Traffic Ops took the cache out of service. `path-lost`: only another group reaches it. `kept`: a minimum keeps it available. `disputed`, `agreed`: monitors started or stopped disagreeing. `applied`, `held`, `refused`, `withdrawn`: what happened to a snapshot; Traffic Ops withdraws a held or refused one by replacing it. `handover`, `failover`, `failback`: another group polls a cachegroup. `started`, `stopped`: a monitor. `no-verdicts`, `resumed`: a running monitor has no verdicts for routers, or has them again.',
);

const change = named(
  'Change',
  object(
    {
      timeMs: timeMs('The time'),
      subject,
      name: string(),
      cachegroup: nullable(string('Null unless the subject is a cache or a cachegroup.')),
      kind: changeKind,
      reason: string(),
      incident: string('The ID of its incident.'),
    },
    {
      cause,
      details: list(string(), 'Lines of text, such as what a snapshot changed.'),
      seenBy: string('The monitor that recorded it, unless that is this one.'),
    },
  ),
);

const sharedCause = object({
  count: integer('The number of changes with this cause.'),
  names: list(string(), 'The first few of their names.'),
  cause,
});

const incident = named(
  'Incident',
  object(
    {
      id: string(),
      subject,
      kind: changeKind,
      timeMs: timeMs('The first change'),
      lastMs: timeMs('The last change'),
      count: integer('The number of changes.'),
      omitted: integer('How many of them were dropped to save memory.'),
      cachegroups: firstOf(string(), 'The cachegroups of the changes.'),
      first: list(change, 'The first few changes.'),
    },
    {
      causes: firstOf(
        sharedCause,
        'The different causes, the most frequent first, without the measured values or the groups that saw them, if these differ. Absent for a single change.',
      ),
    },
  ),
  'Changes of the same kind that happened together. Their causes may differ.',
);

export const period = named('Period', tuple([{ fromMs: timeMs('The start') }, { toMs: timeMs('The end') }]));

const matches = {
  count: integer('The number of all matches, regardless of `limit`.'),
  historyFromMs: nullable(timeMs('The start of the history')),
  historyGaps: list(period, 'The periods in which no monitor was watching.'),
};

const incidents = object({ incidents: list(incident, 'Newest first.'), ...matches });

const trends = object({
  stepMs: integer('The time between two points.'),
  points: list(named('CdnPoint', object(cdnPointFields)), 'Oldest first.'),
});

const outages = object({
  count: integer('The number of all caches that were down.'),
  caches: list(
    object({
      name: string(),
      cachegroup: string(),
      ...availabilityFields,
      lastOutage: nullable(object({ timeMs: timeMs('Its start'), reason: string() }, { cause })),
    }),
    'The 100 with the most outages and the 100 that were down longest. The most outages come first.',
  ),
  unknown: firstOf(
    object({ name: string(), unknownMs: availabilityFields.unknownMs }),
    'The caches whose state was unknown for a while, the longest first.',
  ),
  withoutVerdicts: firstOf(
    object({
      monitor: string(),
      fromMs: timeMs('The start'),
      toMs: nullable(timeMs('The end'), 'Null while it lasts.'),
      reason: string(),
      incident: string('The ID of the incident of its start.'),
    }),
    'The periods in which this monitor, or every monitor, had no verdicts for routers. Newest first.',
  ),
  historyFromMs: matches.historyFromMs,
  historyGaps: matches.historyGaps,
});

const historyFilters: readonly Parameter[] = [
  query(
    'only',
    'By default, everything except disputes. `marks` are the causes that the trends show: applied snapshots, failovers, failbacks and `no-verdicts`.',
    oneOf(['down', 'disputes', 'causes', 'marks', 'all']),
  ),
  query('cache', 'Only changes of this cache.'),
  query('cachegroup', 'Only changes in this cachegroup.'),
  query('incident', 'Only changes of this incident.'),
  query('from', 'The earliest time, in ms since 1970.', integer()),
  query('to', 'The latest time, in ms since 1970.', integer()),
  query('q', 'Up to 20 words, which must all occur in the name, cachegroup, kind, reason or details.'),
];

const invalidFilter = { 400: textError('A parameter has an invalid value.') };

export const webUiRoutes: readonly RouteDescription[] = [
  {
    path: '/api/overview',
    id: 'getOverview',
    summary: 'A summary of the monitor and the CDN',
    body: json(named('Overview', overview)),
    unavailable: [BUSY],
  },
  {
    path: '/api/delivery-services',
    id: 'getDeliveryServices',
    summary: 'The table of all delivery services',
    body: json(named('DeliveryServices', object({ deliveryServices: list(service) }))),
    hasEtag: true,
    unavailable: [BUSY],
  },
  {
    path: '/api/incidents',
    id: 'getIncidents',
    summary: 'Incidents of up to a week',
    parameters: [
      ...historyFilters,
      query('limit', 'The number of incidents. At most 2,000 are returned.', { ...integer(), default: 100 }),
    ],
    body: json(named('Incidents', incidents)),
    hasEtag: true,
    errors: invalidFilter,
    unavailable: [BUSY],
  },
  {
    path: '/api/changes',
    id: 'getChanges',
    summary: 'Availability changes of up to a week, and their causes',
    parameters: [...historyFilters, query('limit', 'The number of changes. By default, all.', integer())],
    body: json(named('Changes', object({ changes: list(change, 'Newest first.'), ...matches }))),
    errors: invalidFilter,
    unavailable: [BUSY],
  },
  {
    path: '/api/trends',
    id: 'getTrends',
    summary: 'Traffic, capacity and availability of the CDN over time',
    parameters: [
      query('range', '`6h` has a point every 15 s, and `7d` the worst values of every 5 minutes.', {
        ...oneOf(['6h', '7d']),
        default: '6h',
      }),
    ],
    body: json(named('Trends', trends)),
    hasEtag: true,
    errors: invalidFilter,
    unavailable: [BUSY],
  },
  {
    path: '/api/outages',
    id: 'getOutages',
    summary: 'The caches that failed most',
    parameters: [query('range', 'The period that ends now.', { ...oneOf(['7d', '24h']), default: '7d' })],
    body: json(named('Outages', outages)),
    hasEtag: true,
    errors: invalidFilter,
    unavailable: [BUSY],
  },
  {
    path: '/api/events',
    id: 'streamEvents',
    summary: 'The event log as server-sent events',
    description:
      'Sends up to 500 past events from the event log, and then new ones. A client that lags by 4 MiB or stalls for 30 s is disconnected.',
    parameters: [
      query('after', 'Resumes after the event with this ID.'),
      { ...query('Last-Event-ID', 'Like `after`, and takes precedence.'), in: 'header' },
    ],
    body: {
      'text/event-stream': {
        schema: string('The `data` of each event is an `Event` in JSON.'),
        'x-itemSchema': event,
      },
    },
    unavailable: ['The stream has 64 clients already.'],
  },
];

const page = (path: string, id: string, summary: string, mediaType: string): RouteDescription => ({
  path,
  id,
  summary,
  body: text(mediaType),
  hasEtag: true,
});

/** `static_file_dir` replaces the first three. */
export const pageRoutes: readonly RouteDescription[] = [
  page('/', 'getWebUi', 'The web UI', 'text/html'),
  page('/script.js', 'getWebUiScript', "The web UI's main script", 'text/javascript'),
  page('/style.css', 'getWebUiStyle', "The web UI's style sheet", 'text/css'),
  {
    ...page('/page/{file}', 'getWebUiFile', 'Another file of the built-in web UI', 'text/javascript'),
    parameters: [inPath('file', 'The file name.')],
    body: { ...text('text/javascript'), ...text('text/css'), ...text('image/svg+xml') },
    errors: { 404: textError('There is no such file, or `static_file_dir` replaces the web UI.') },
  },
  page('/runbooks/', 'getRunbooks', 'The list of runbooks', 'text/html'),
  {
    ...page('/runbooks/{file}', 'getRunbook', 'The runbook of an alert', 'text/html'),
    parameters: [inPath('file', "The alert's name with `.md`, such as `TrafficMonitorCutOff.md`.")],
    errors: { 404: textError('There is no such runbook.') },
  },
];

export type Overview = TypeOf<typeof overview>;
export type Usage = TypeOf<typeof usage>;
export type DeliveryService = TypeOf<typeof service>;
export type SubjectKind = TypeOf<typeof subject>;
export type ChangeKind = TypeOf<typeof changeKind>;
export type Change = TypeOf<typeof change>;
export type Incident = TypeOf<typeof incident>;
export type IncidentsDocument = TypeOf<typeof incidents>;
export type Trends = TypeOf<typeof trends>;
export type OutagesDocument = TypeOf<typeof outages>;
export type CdnPoint = Trends['points'][number];
export type FailedCache = OutagesDocument['caches'][number];
