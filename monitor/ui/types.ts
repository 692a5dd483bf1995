/** What the page's modules pass to each other; nothing of this reaches the browser. */

import type { CachePoint } from '../history/trends.ts';

export type { Change, ChangeKind, SubjectKind } from '../history/change.ts';
export type { Incident } from '../history/incidents.ts';
export type { CachePoint, CdnPoint } from '../history/trends.ts';

/** `available`, `down`: as routers see it; `waiting`: not polled yet; `out`: not in use, by its status. */
export type Condition = 'available' | 'down' | 'waiting' | 'out';

/**
 * Filters for caches. `disputed`: this monitor and its peers do not all have the same verdict. `path-lost`: only
 * another group reaches the cache.
 */
export type Pickable = Condition | 'disputed' | 'path-lost';

/** Since when something has been in its state. `isLonger`: it already was when the monitor first saw it. */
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
  /** The verdict of this monitor alone; null: it has none. */
  own: boolean | null;
  /** This monitor and its peers do not all have the same verdict. */
  isDisputed: boolean;
  /** The group that reaches this available cache while its own group cannot; null: its own group can. */
  upFrom: string | null;
  /** Since when routers get this verdict: ms since the epoch; null: there is none yet. */
  sinceMs: number | null;
  /** It was already in this state when this monitor first heard of it. */
  isLonger: boolean;
  /** null: it has no such address. */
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
  /** When the page last saw its condition change; 0: not since it was opened. */
  changedMs: number;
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
  | 'connections'
  | 'healthMs'
  | 'polledBy';

export type ViewName = 'caches' | 'services' | 'groups' | 'events' | 'trends' | 'routes';

export type ServiceSortKey = 'condition' | 'since' | 'name' | 'type' | 'caches' | 'kbps' | 'tps';

/** `since`: the latest change first. `longest`: the other way round. */
export type GroupSortKey = 'name' | 'condition' | 'since' | 'longest';

/** Which events are shown. Empty: all changes except disputes. `log`: this monitor's own event log. */
export type EventChoice = '' | 'down' | 'disputes' | 'log';

export type TrendRange = '15m' | '1h' | '6h';

/** Which part of the caches is shown, and in which order. */
export interface CacheFilter {
  text: string;
  cachegroup: string;
  type: string;
  /** Only the caches of this delivery service; empty: all. */
  ds: string;
  condition: Pickable | '';
  sort: SortKey;
  descending: boolean;
}

/** The content of the URL's fragment, so that a link can show the same to a colleague. */
export interface PageState extends CacheFilter {
  view: ViewName;
  /** What is searched for among delivery services. */
  service: string;
  serviceSort: ServiceSortKey;
  serviceDescending: boolean;
  groupSort: GroupSortKey;
  /** What is searched for among events. */
  event: string;
  only: EventChoice;
  /** Only the events of this cache; empty: all. */
  eventCache: string;
  /** Id of the incident that is open; empty: none. */
  incident: string;
  range: TrendRange;
  help: boolean;
  /** Name of the cache whose details are open; empty: none. */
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
  /** How long ago the latest poll ended or verdict arrived; null: there was none. */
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

/** An event, of `/api/events`. */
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
export interface CacheDetail {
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
  /** null: it was not asked yet. */
  since?: Since | null;
  /** Why its last answer does not count. */
  error?: string | null;
}

export interface MonitorGroup {
  name: string;
  own: boolean;
  cachegroups: string[];
  members: GroupMember[];
  reachable: boolean;
  since?: Since | null;
  ageMs: number | null;
}

/** `/api/monitor-groups`. */
export interface MonitorGroups {
  cdn: string;
  mode: 'legacy' | 'distributed';
  group: string;
  revision: number | null;
  source: string;
  groups: MonitorGroup[];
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
