/** Types that the web UI's modules share. Those of responses come from the descriptions of the routes. */

import type { CacheRow } from '../../api/cache-routes.ts';

export type * from '../../api/cache-routes.ts';
export type * from '../../api/map-routes.ts';
export type * from '../../api/moment-route.ts';
export type * from '../../api/operations-routes.ts';
export type * from '../../api/shared-schemas.ts';
export type * from '../../api/statistics-routes.ts';
export type * from '../../api/web-ui-routes.ts';

/**
 * `available` and `down` are as routers see them, `waiting` is not polled yet, and `out` is out of service by
 * status. `unconfirmed` was last known to be available. A cache that was last known to be down stays `down`.
 */
export type Condition = 'available' | 'unconfirmed' | 'down' | 'waiting' | 'out';

/**
 * Filters for caches. `disputed`: monitors or groups disagree about it. `path-lost`: only
 * another group reaches the cache. `errors`: it serves far more 5xx than its cachegroup, or is ejected for that.
 */
export type Pickable = Condition | 'disputed' | 'path-lost' | 'kept' | 'held' | 'errors';

/** One cache, as a row shows it. */
export interface Cache extends Omit<CacheRow, 'cachegroup'> {
  cachegroup: string;
  condition: Condition;
  /** Monitors or groups disagree about it. */
  isDisputed: boolean;
  /** The time at which the page last saw its condition change, or 0 if it has not. */
  changedMs: number;
  /** Set at a past moment. `waiting` then means that the history cannot tell. */
  past?: { readonly isCachegroupNearlyFull: boolean };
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

export type ViewName =
  | 'caches'
  | 'map'
  | 'reach'
  | 'services'
  | 'groups'
  | 'events'
  | 'outages'
  | 'trends'
  | 'cachegroups'
  | 'routes';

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
  /** The past moment that is shown, as `2026-12-29T10:20:30` in UTC, or empty for the present. */
  at: string;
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

/** `/api/trends`, and the `trend` of a cache. Points are `stepMs` apart, oldest first. */
export interface Trend<Point> {
  stepMs: number;
  points: readonly Point[];
}
