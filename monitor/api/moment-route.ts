/** The state of the CDN at a past moment. */
import { BUSY, json, query, type RouteDescription, required, textError } from './operation.ts';
import {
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
} from './shapes.ts';
import { cacheValues, cause, cdnPointFields } from './shared-schemas.ts';

/** They have the names of the columns of `/api/caches`. Their positions are public: add new ones only at the end. */
const columns = {
  name: string(),
  cachegroup: integer(
    "An index into `cachegroups`. It is today's cachegroup, or for a removed cache the last one on record.",
  ),
  type: string("Today's type. Empty for a removed cache."),
  status: string('`ADMIN_DOWN` if the cache was out of service, and otherwise `REPORTED`.'),
  state: oneOf(['available', 'down', 'unknown'], 'What routers got. `unknown`: the history cannot tell.'),
  sinceMs: nullable(timeMs('The start of the state')),
  isLonger: boolean('True if the state may have begun earlier.'),
  reason: string('The status text at the start of the state, or why the state is unknown.'),
  cause: nullable(cause, 'That of `reason`. Null if the cache was simply available.'),
  isUnconfirmed: boolean('True for a last known state, which no monitor could confirm.'),
  upFrom: nullable(string('The group that reached the cache while its own group could not.')),
  keptBy: nullable(oneOf(['cachegroup', 'cdn'], 'The minimum that kept the cache available, if any.')),
  kbps: nullable(
    number(
      'From the last sample before the moment, unless the state is newer. Samples are kept for six hours.',
    ),
  ),
  loadAverage: cacheValues.loadAverage,
};

export const momentFields = Object.keys(columns) as readonly (keyof MomentRow)[];

export const fullPeriod = named(
  'FullPeriod',
  object({
    cachegroup: string(),
    fromMs: timeMs('The start'),
    toMs: nullable(timeMs('The end'), 'Null while it lasts.'),
    peakUse: number(
      'The highest share of its capacity in use. From 0.8 it is nearly full, and from 0.9 full.',
    ),
    peakMs: timeMs('The time of the peak'),
  }),
  'A period in which a cachegroup was at least nearly full.',
);

const moment = object({
  atMs: timeMs('The moment'),
  nowMs: timeMs("The monitor's clock"),
  historyFromMs: nullable(timeMs('The start of the history')),
  coverage: oneOf(
    ['recorded', 'no-verdicts', 'not-recorded', 'too-old', 'future'],
    'Unless it is `recorded`, every state is unknown. `no-verdicts`: see `refusal`. `not-recorded`: no monitor was watching.',
  ),
  notes: list(string(), 'Sentences for people about what the history cannot tell.'),
  refusal: nullable(
    object({
      monitor: string(),
      reason: string(),
      fromMs: timeMs('The start'),
      toMs: nullable(timeMs('The end'), 'Null while it lasts.'),
    }),
    'Set if routers got no answer. If it is null and `coverage` is `recorded`, they could get one.',
  ),
  caches: object({
    all: integer('The sum of the others.'),
    available: integer(),
    down: integer(),
    outOfService: integer(),
    unconfirmed: integer('Available caches in their last known state, which `available` leaves out.'),
    unknown: integer(),
  }),
  traffic: nullable(
    object({
      ...cdnPointFields,
      stepMs: integer(
        '15 s in the last six hours. Before that, the point has the worst values of 5 minutes.',
      ),
    }),
    'The point of `/api/trends` that covers the moment.',
  ),
  fullCachegroups: list(fullPeriod, 'Those that include the moment, the highest peak first.'),
  failovers: list(
    object({
      cachegroup: string(),
      home: string('The group that normally polled it.'),
      standIn: string('The group that polled it instead.'),
      sinceMs: timeMs('The start'),
    }),
  ),
  lostGroups: list(string(), 'The groups of monitors whose verdicts were missing.'),
  servicesDown: list(string(), 'The delivery services that are known to have been down.'),
  added: list(string(), "Today's caches that were not in the CDN then, or were `OFFLINE`. They have no row."),
  removed: list(string(), 'The caches that have a row, but have left the CDN since.'),
  table: object({
    fields: list(string(), 'The names of the columns.'),
    cachegroups: list(string()),
    rows: list(named('MomentRow', row(columns)), 'One per cache, sorted by name.'),
  }),
});

export const momentRoute: RouteDescription = {
  path: '/api/moment',
  id: 'getMoment',
  summary: 'The state of the CDN at a past moment',
  description: "It comes from this monitor's history, which covers up to a week.",
  parameters: [required(query('at', 'The moment, in ms since 1970.', integer()))],
  body: json(named('Moment', moment)),
  errors: { 400: textError('`at` is missing or invalid.') },
  unavailable: [BUSY],
};

export type Moment = TypeOf<typeof moment>;
export type MomentRow = TypesOf<typeof columns>;
export type FullPeriod = TypeOf<typeof fullPeriod>;
