/** Types that the web UI's modules share. This file is not sent to the browser. */

import type { Protection } from '../health/protection.ts';
import type { CachePoint } from '../history/trends.ts';
import type { Limit } from '../serve/web-ui/limits.ts';

export type { Protection } from '../health/protection.ts';
export type { Change, ChangeKind, SubjectKind } from '../history/change-log.ts';
export type { Incident } from '../history/incidents.ts';
export type { CachePoint, CdnPoint } from '../history/trends.ts';
export type { Limit } from '../serve/web-ui/limits.ts';

/**
 * `available` and `down` are as routers see them, `waiting` is not polled yet, and `out` is out of service by
 * status.
 */
export type Condition = 'available' | 'down' | 'waiting' | 'out';

/**
 * Filters for caches. `disputed`: this monitor and its peers do not all have the same verdict. `path-lost`: only
 * another group reaches the cache. `errors`: it serves far more 5xx than its cachegroup, or is ejected for that.
 */
export type Pickable = Condition | 'disputed' | 'path-lost' | 'kept' | 'held' | 'errors';

/** The start of a state. `isLonger` means that it began before the monitor first saw it. */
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
  /** This monitor and its peers do not all have the same verdict. */
  isDisputed: boolean;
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
  /** True if it was already in this state when this monitor first saw it. */
  isLonger: boolean;
  /** Null if the cache has no address in that family. */
  ipv4: boolean | null;
  ipv6: boolean | null;
  loadAverage: number | null;
  kbps: number | null;
  capacityKbps: number;
  connections: number | null;
  healthMs: number;
  lastPollMs: number | null;
  reason: string;
  /** All text that the filter searches, in lower case. */
  searched: string;
  /** The time at which the page last saw its condition change, or 0 if it has not. */
  changedMs: number;
}

/** The cells of a row of `/api/caches`, by field. */
export interface CacheRow
  extends Omit<Cache, 'cachegroup' | 'condition' | 'isDisputed' | 'searched' | 'changedMs'> {
  /** An index into `cachegroups`. */
  cachegroup: number;
  state: string;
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

export type ViewName = 'caches' | 'services' | 'groups' | 'events' | 'trends' | 'routes';

export type ServiceSortKey = 'condition' | 'since' | 'name' | 'type' | 'caches' | 'kbps' | 'tps';

/** `since` sorts the latest change first, and `longest` the oldest. */
export type GroupSortKey = 'name' | 'condition' | 'since' | 'longest';

/** The event filter. Empty means all changes except disputes; `log` is this monitor's own event log. */
export type EventChoice = '' | 'down' | 'disputes' | 'log';

export type TrendRange = '15m' | '1h' | '6h';

/** The filters and sort order of the table of caches. */
export interface CacheFilter {
  text: string;
  cachegroup: string;
  type: string;
  /** Shows only the caches of this delivery service, unless empty. */
  ds: string;
  condition: Pickable | '';
  sort: SortKey;
  descending: boolean;
}

/** The content of the URL's fragment, so that a link can show the same to a colleague. */
export interface PageState extends CacheFilter {
  view: ViewName;
  /** The search text for delivery services. */
  service: string;
  serviceSort: ServiceSortKey;
  serviceDescending: boolean;
  groupSort: GroupSortKey;
  /** The search text for events. */
  event: string;
  only: EventChoice;
  /** Shows only the events of this cache, unless empty. */
  eventCache: string;
  /** The id of the expanded incident, or empty. */
  incident: string;
  range: TrendRange;
  help: boolean;
  /** The name of the cache whose details are open, or empty. */
  cache: string;
}

/** `/api/overview`. */
export interface Overview {
  monitor: string;
  version: string;
  cdn: string;
  trafficOps: string;
  isTrafficOpsReachable: boolean;
  trafficOpsError: string | null;
  usingDummyTO: boolean;
  startedMs: number;
  nowMs: number;
  closedBecause: string | null;
  quorumProblem: string | null;
  statPolling: boolean;
  healthIntervalMs: number;
  snapshot: { source: string; dateMs: number | null; acceptedMs: number | null } | null;
  caches: { all: number; available: number; down: number; outOfService: number; unpolled: number };
  disputed: number;
  protection: { kept: number; held: number; outliers: number };
  /** The age of the latest poll result or verdict, or null if there was none. */
  lastResultAgeMs: number | null;
  pollTimeoutMs: number;
  alertmanagerUrl: string | null;
  bandwidthKbps: number;
  capacityKbps: number;
}

/** An element of `/api/delivery-services`. */
export interface DeliveryService {
  xmlId: string;
  type: string | null;
  isAvailable: boolean;
  since: Since | null;
  reason: string;
  caches: number;
  cachesAvailable: number;
  /** REPORTED caches that are not available, and the names of the first ones. */
  cachesDown: { count: number; first: string[] };
  kbps: number | null;
  tps: number | null;
  cachegroups: number;
  cachegroupsDown: string[];
}

/** An event from `/api/events`. */
export interface MonitorEvent {
  time: number;
  index: number;
  description: string;
  name: string;
  type: string;
  isAvailable: boolean;
}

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

/** `/api/cache-history`. */
export interface CacheHistory {
  polls: HistoryPoll[];
  trend: Trend<CachePoint>;
}

export interface PollerDetail {
  lastMs: number | null;
  error: string | null;
  spanMs: number;
  goodDurationMs: number;
  goodPolls: number;
}

/** `/api/cache`. */
export interface CacheDetail extends Pick<Cache, 'keptBy' | 'errorShare' | 'typicalErrorShare'> {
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

export interface GroupMember {
  name: string;
  host: string;
  port: number;
  self: boolean;
  live: boolean;
  lastSeenMs: number | null;
  /** Null if the member has not been polled yet. */
  since?: Since | null;
  /** The reason why its last response was unusable. */
  error?: string | null;
}

export interface MonitorGroup {
  name: string;
  own: boolean;
  /** Set if it is another site. Its members are then its URLs, which a browser cannot open. */
  site?: true;
  cachegroups: string[];
  members: GroupMember[];
  reachable: boolean;
  since?: Since | null;
  ageMs: number | null;
  /** Older monitors lack it. */
  unreachableCachegroups?: string[];
}

export interface OtherSite {
  name: string;
  state: 'reachable' | 'unreachable' | 'certificate' | 'unknown';
  error: string | null;
  /** The hash of its split, or null unless it is reachable. */
  split: string | null;
  /** True if there is no news of it, even through a third site. */
  silent: boolean;
}

/** This monitor's site, and what it knows of the others. */
export interface Site {
  name: string;
  listed: boolean;
  split: string;
  certificate: { expires: string; problem: string | null };
  takenOver: string[];
  others: OtherSite[];
}

/** `/api/monitor-groups`. */
export interface MonitorGroups {
  cdn: string;
  mode: 'legacy' | 'distributed';
  group: string;
  revision: number | null;
  source: string;
  groups: MonitorGroup[];
  site?: Site;
  /** The cachegroups that no other group could take over. Older monitors lack it. */
  cachegroupsWithoutBackup?: string[];
  /** The last document that could not be used. */
  refused: { source: string; reason: string; time: string } | null;
  handovers: { cachegroup: string; from: string; to: string }[];
  /** `standIn` polls it while `home` is down. */
  failovers: { cachegroup: string; home: string; standIn: string }[];
  caches?: Record<
    string,
    { cachegroup: string; group: string; from: string; direct: boolean; ageMs: number | null }
  >;
}
