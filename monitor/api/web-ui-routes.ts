/** The web UI's pages, and its routes about the whole CDN. */
import { fullPeriod } from './moment-route.ts';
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
import { overview } from './overview-route.ts';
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
    cachesUnconfirmed: integer('How many of the available caches are unconfirmed.'),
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
  full: firstOf(
    fullPeriod,
    'When cachegroups were at least nearly full: the latest 100 periods, those that end last first.',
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
    parameters: [
      inPath(
        'file',
        "An alert's name with `.md`, or a page of the manual, such as `operations-troubleshooting.md`.",
      ),
    ],
    errors: { 404: textError('There is no such runbook.') },
  },
];

export type { Overview, Usage } from './overview-route.ts';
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
