/** The body of `/api/overview`. */
import { usingDummyTO } from './go-routes.ts';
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
} from './shapes.ts';
import { firstOf } from './shared-schemas.ts';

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

export const overview = object({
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
  refusal: nullable(
    object({ code: oneOf(['not-ready', 'no-quorum', 'cut-off']), reason: string() }),
    'Why routers get 503 from this monitor. Null if it answers them.',
  ),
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
    available: integer('Caches that are available, or were when they were last confirmed.'),
    up: integer('The available caches that are not unconfirmed.'),
    down: integer('`REPORTED` caches that routers may not use.'),
    outOfService: integer('Caches whose status in Traffic Ops forbids use.'),
    unpolled: integer('Caches without a verdict.'),
  }),
  disputed: integer('Caches on which monitors or groups disagree.'),
  unconfirmed: integer('Caches with `isUnconfirmed`, whether they are available or down.'),
  protection: object({
    kept: integer('Caches that a minimum keeps available.'),
    held: integer('Caches that a hold keeps unavailable, including ejected ones.'),
    outliers: integer('Caches with far more 5xx than their cachegroup, including ejected ones.'),
  }),
  lastResultAgeMs: nullable(number('The age of the last poll or received verdict.')),
  failedPolls: nullable(
    string("What this monitor's polls return, if all of them fail and its own network may be the cause."),
  ),
  othersFailing: list(
    string(),
    'With `failedPolls`: the other groups, or in legacy mode the peers, that find no working cache either. Empty if one does.',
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

export type Overview = TypeOf<typeof overview>;
export type Usage = TypeOf<typeof usage>;
