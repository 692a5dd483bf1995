/** The web UI's types for a cache. This file is not sent to the browser. */

import type { Protection } from '../health/protection.ts';
import type { Availability } from '../history/availability.ts';
import type { CachePoint } from '../history/trends.ts';
import type { Limit } from '../serve/web-ui/limits.ts';

export type { Availability };

/**
 * `available` and `down` are as routers see them, `waiting` is not polled yet, and `out` is out of service by
 * status.
 */
export type Condition = 'available' | 'down' | 'waiting' | 'out';

/**
 * Filters for caches. `disputed`: monitors or groups disagree about it. `path-lost`: only
 * another group reaches the cache. `errors`: it serves far more 5xx than its cachegroup, or is ejected for that.
 */
export type Pickable = Condition | 'disputed' | 'path-lost' | 'kept' | 'held' | 'errors';

/** The start of a state. `isLonger` means that it is older than the history. */
export interface Since {
  timeMs: number;
  isLonger: boolean;
}

/** One cache, as a row shows it. */
export interface Cache {
  name: string;
  cachegroup: string;
  type: string;
  status: string;
  condition: Condition;
  /** This monitor's own verdict, or null if it has none. */
  own: boolean | null;
  /** Monitors or groups disagree about it. */
  isDisputed: boolean;
  /** No monitor can confirm its state now, so this is the last known one. */
  isUnconfirmed: boolean;
  /** The group that reaches this available cache when its own group cannot, otherwise null. */
  upFrom: string | null;
  /** The scope of the minimum that keeps it available. */
  keptBy: 'cachegroup' | 'cdn' | null;
  heldFor: 'overload' | 'errors' | null;
  /** The share of 5xx from 0 to 1, or null if it is unknown. */
  errorShare: number | null;
  /** The cachegroup's share. Null unless this cache is far worse, or ejected. */
  typicalErrorShare: number | null;
  /** The time since which routers get this verdict, in ms since 1970, or null if there is none yet. */
  sinceMs: number | null;
  /** True if the state is older than the history. */
  isLonger: boolean;
  /** Null if the cache has no address in that family. */
  ipv4: boolean | null;
  ipv6: boolean | null;
  loadAverage: number | null;
  kbps: number | null;
  capacityKbps: number;
  /** The traffic at which a limit takes it down, or null if none does. */
  limitKbps: number | null;
  connections: number | null;
  healthMs: number;
  lastPollMs: number | null;
  /** The status text as monitors exchange it. `reasonOf` rewords it. */
  reason: string;
  /** The status text of the peer that takes the cache down, or null. */
  peerReason: string | null;
  /** The IP family over which an available cache is down, and the error of its last poll. */
  downFamily: 'ipv4' | 'ipv6' | null;
  familyError: string | null;
  /** All text that the filter searches, in lower case. */
  searched: string;
  /** The time at which the page last saw its condition change, or 0 if it has not. */
  changedMs: number;
}

/** The cells of a row of `/api/caches`, by field. */
export interface CacheRow
  extends Omit<Cache, 'cachegroup' | 'condition' | 'isDisputed' | 'familyError' | 'searched' | 'changedMs'> {
  /** An index into `cachegroups`. */
  cachegroup: number;
  state: string;
  familyFailure: { error: string } | null;
}

/** `/api/caches`. */
export interface CacheTableDocument {
  fields: string[];
  cachegroups: string[];
  rows: unknown[][];
  disputed?: string[];
}

/** `/api/cache-index`. `services` is an index into `serviceLists`. */
export interface CacheIndexDocument {
  caches: { name: string; fqdn: string; addresses: string[]; services: number }[];
  serviceLists: string[][];
}

export type SortKey =
  | 'condition'
  | 'since'
  | 'name'
  | 'cachegroup'
  | 'type'
  | 'reason'
  | 'loadAverage'
  | 'kbps'
  | 'use'
  | 'errorShare'
  | 'connections'
  | 'healthMs'
  | 'polledBy';

export interface HistoryPoll {
  timeMs: number;
  isAvailable: boolean;
  isAnswered: boolean;
  loadAverage: number;
  kbpsOut: number;
  durationMs: number;
}

/** `/api/trends`, and the `trend` of a cache. Points are `stepMs` apart, oldest first. */
export interface Trend<Point> {
  stepMs: number;
  points: readonly Point[];
}

/** The origin of the polls of a cache that another monitor polls. */
export interface PollerSource {
  /** Null if this monitor polls the cache, or none does. */
  polledBy?: { monitor: string; group: string } | null;
  /** The reason why that monitor's details are missing. */
  pollerError?: string | null;
}

/** `/api/cache-history`. */
export interface CacheHistory extends PollerSource {
  polls: HistoryPoll[];
  trend: Trend<CachePoint>;
  week: Trend<CachePoint>;
  availability: { day: Availability; week: Availability };
}

export interface PollerDetail {
  lastMs: number | null;
  error: string | null;
  spanMs: number;
  goodDurationMs: number;
  goodPolls: number;
}

/** `/api/cache`. */
export interface CacheDetail
  extends PollerSource,
    Pick<Cache, 'keptBy' | 'errorShare' | 'typicalErrorShare'> {
  name: string;
  fqdn: string;
  port: number;
  cachegroup: string;
  profile: string;
  type: string;
  status: string;
  deliveryServices: string[];
  isAvailable: boolean | null;
  since: Since | null;
  own: {
    isAvailable: boolean;
    ipv4Available: boolean;
    ipv6Available: boolean;
    reason: string;
    poller: string | null;
    timeMs: number | null;
    from: string | null;
    receivedMs: number | null;
  } | null;
  isPolledHere: boolean;
  hasIpv4: boolean;
  hasIpv6: boolean;
  loadAverage: number | null;
  kbps: number | null;
  capacityKbps: number;
  connections: number | null;
  health: PollerDetail;
  stat: PollerDetail;
  thresholds: { stat: string; comparator: string; value: number }[];
  /** Older monitors lack these two. */
  limits?: Limit[];
  peers?: MonitorVerdict[];
  /** The verdicts of the monitor in `polledBy` and of its peers. */
  pollerVerdicts?: MonitorVerdict[];
  protection: Protection | null;
  hold: { reason: 'overload' | 'errors'; untilMs: number; count: number } | null;
  interfaces: {
    name: string;
    isMonitored: boolean;
    status: string;
    isAvailable: boolean;
    kbps: number | null;
    speedKbps: number | null;
    maxBandwidthKbps: number | null;
    addresses: { address: string; isService: boolean }[];
  }[];
}

/** The flags are null if the monitor has no verdict, or does not answer. `reason` then has the error. */
export interface MonitorVerdict {
  name: string;
  isAvailable: boolean | null;
  ipv4Available: boolean | null;
  ipv6Available: boolean | null;
  reason: string;
}

export interface Opinion {
  value: boolean;
  ipv4Available: boolean;
  ipv6Available: boolean;
}

/** `/publish/PeerStates` and `/publish/DistributedPeerStates`. */
export interface PeerStates {
  peers: Record<string, Record<string, Opinion[]>>;
}
