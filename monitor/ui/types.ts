/** Types that the web UI's modules share. This file is not sent to the browser. */

import type { Outages } from '../history/outages.ts';
import type { Routers } from '../history/router-activity.ts';
import type { Usage } from '../serve/usage.ts';
import type { Pickable, Since, SortKey } from './cache-types.ts';

export type { Protection } from '../health/protection.ts';
export type { Change, ChangeKind, SubjectKind } from '../history/change-log.ts';
export type { Incident } from '../history/incidents.ts';
export type { FailedCache } from '../history/outages.ts';
export type { CachePoint, CdnPoint } from '../history/trends.ts';
export type { Limit } from '../serve/web-ui/limits.ts';
export type * from './cache-types.ts';

export type ViewName =
  'caches' | 'services' | 'groups' | 'events' | 'outages' | 'trends' | 'cachegroups' | 'routes';

export type CachegroupSortKey =
  'condition' | 'name' | 'caches' | 'kbps' | 'capacity' | 'use' | 'survival' | 'polledBy';

export type ServiceSortKey = 'condition' | 'since' | 'name' | 'type' | 'caches' | 'kbps' | 'tps';

/** `since` sorts the latest change first, and `longest` the oldest. */
export type GroupSortKey = 'name' | 'condition' | 'since' | 'longest';

/** The event filter. Empty means all changes except disputes; `log` is this monitor's own event log. */
export type EventChoice = '' | 'down' | 'causes' | 'disputes' | 'log';

/** The time filter for events. Empty means the whole history. */
export type Period = '' | '1h' | '12h' | '24h' | 'custom';

export type TrendRange = '15m' | '1h' | '6h' | '24h' | '7d';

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
  /** The search text for cachegroups. */
  cachegroupText: string;
  cachegroupSort: CachegroupSortKey;
  cachegroupDescending: boolean;
  /** The search text for events. */
  event: string;
  only: EventChoice;
  period: Period;
  /** The ends of a custom period as `2026-12-29T10:20` in UTC, or empty for an open end. */
  from: string;
  to: string;
  /** Shows only the events of this cache, unless empty. */
  eventCache: string;
  /** The id of the expanded incident, or empty. */
  incident: string;
  range: TrendRange;
  outageRange: '7d' | '24h';
  outageSort: 'outages' | 'downtime';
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
  /** Absent in earlier releases. */
  cdnFile?: string | null;
  differingFiles?: string[];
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
  /** Older monitors lack the rest. */
  routers?: Routers;
  failedPolls?: string | null;
  unconfirmed?: number;
  usage?: Usage;
  heldSnapshot?: { dateMs: number | null; sinceMs: number; untilMs: number | null; reason: string } | null;
  refusedSnapshot?: { sinceMs: number; reason: string } | null;
}

/** `/api/outages`. */
export type OutagesDocument = Outages & { historyFromMs: number | null };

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
  /** Set if it announced a clean stop before it became silent. */
  isStopped?: true;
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
