/** The metrics that take a visit of every cache. */

import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { findLostPaths } from '../lost-paths.ts';
import type { MarksOf } from '../protection-marks.ts';
import {
  byLinkSpeed,
  byLowestLimit,
  type CachegroupLoad,
  type CachegroupSums,
  cachegroupLoads,
  cachegroupSums,
  countFailures,
  highestByCachegroup,
} from './aggregates.ts';
import { FLAPPING_CHANGES, MAX_NAMED_CACHES, MAX_NAMED_DOWN } from './definitions.ts';
import { protectionValues } from './protection.ts';
import { type MetricValue, one } from './text.ts';

export interface CountedCaches {
  /** All caches with a state. */
  readonly caches: readonly CacheView[];
  /** Returns the verdict in CrStates. */
  readonly isAvailable: (cache: CacheView) => boolean;
  /** Returns true if that verdict is only the last known one, as all are while routers get 503. */
  readonly isUnconfirmed: (cache: CacheView) => boolean;
  readonly isFamilyDown: (cache: CacheView, family: Family) => boolean;
  /** Returns the IP family over which all available caches of this monitor are down. Default: none. */
  readonly lostFamily?: () => Family | null;
  readonly isOverridden: (cache: CacheView) => boolean;
  readonly marksOf: MarksOf;
  /** Returns the number of its availability changes in CrStates in the last 15 minutes. Default: 0. */
  readonly recentChanges?: (cache: CacheView) => number;
  readonly bandwidthKbps: () => number;
  readonly capacityKbps: () => number;
}

export type CacheCounts = ReturnType<typeof countCaches>;

export function countCaches(monitor: CountedCaches) {
  const sumsOf = cachegroupSums(
    monitor.caches,
    monitor.isAvailable,
    monitor.isUnconfirmed,
    monitor.isOverridden,
    monitor.isFamilyDown,
  );
  const lostPaths = findLostPaths(monitor.caches);
  const cachegroups = [...sumsOf];
  const perCachegroup = (value: (sums: CachegroupSums) => number): MetricValue[] =>
    cachegroups.map(([cachegroup, sums]) => ({ labels: { cachegroup }, value: value(sums) }));
  const total = (value: (sums: CachegroupSums) => number): MetricValue[] =>
    one(cachegroups.reduce((sum, [, sums]) => sum + value(sums), 0));
  const changesOf = (cache: CacheView): number => monitor.recentChanges?.(cache) ?? 0;
  const flapping = countFailures(
    monitor.caches,
    (cache) => cache.monitored.status === 'REPORTED' && changesOf(cache) >= FLAPPING_CHANGES,
    MAX_NAMED_CACHES,
  );
  const down = countFailures(
    monitor.caches,
    (cache) => cache.monitored.status === 'REPORTED' && !monitor.isAvailable(cache),
    MAX_NAMED_DOWN,
  );
  const slowest = highestByCachegroup(monitor.caches, serviceSeconds);
  const firstToExpire = highestByCachegroup(
    monitor.caches,
    (cache) => -(expirySeconds(cache) ?? Number.POSITIVE_INFINITY),
  );
  const links = cachegroupLoads(monitor.caches, monitor.isAvailable, byLinkSpeed);
  const limits = cachegroupLoads(monitor.caches, monitor.isAvailable, byLowestLimit);
  const lostFamily = monitor.lostFamily?.();
  const values = {
    tm_cachegroup_caches: perCachegroup(({ caches }) => caches),
    tm_cachegroup_caches_available: perCachegroup(({ available }) => available),
    tm_cachegroup_caches_unconfirmed: cachegroups.flatMap(([cachegroup, { unconfirmed }]) =>
      unconfirmed === 0 ? [] : one(unconfirmed, { cachegroup }),
    ),
    tm_cachegroup_caches_down: perCachegroup(({ down }) => down),
    tm_down_cache: down.named.flatMap((cache) => one(1, namesOf(cache))),
    tm_cachegroup_caches_path_lost: lostPaths.flatMap(({ cachegroup, upFrom, caches }) =>
      one(caches, { cachegroup, up_from: upFrom }),
    ),
    tm_cachegroup_caches_family_down: cachegroups.flatMap(([cachegroup, { familyDown }]) =>
      Object.entries(familyDown).flatMap(([family, caches]) =>
        caches === 0 ? [] : one(caches, { cachegroup, family }),
      ),
    ),
    tm_ip_family_lost: (['ipv4', 'ipv6'] as const).flatMap((family) =>
      one(Number(lostFamily === family), { family }),
    ),
    tm_cachegroup_bandwidth_kbps: perCachegroup(({ kbps }) => kbps),
    tm_cachegroup_bandwidth_capacity_kbps: perCachegroup(({ capacityKbps }) => capacityKbps),
    tm_cachegroup_measured_ratio: perCachegroup(({ measured, polled }) => measured / Math.max(1, polled)),
    tm_cachegroup_demand_kbps: loadValues(links, 'demandKbps'),
    tm_cachegroup_usable_capacity_kbps: loadValues(links, 'usableKbps'),
    tm_cachegroup_traffic_kbps: loadValues(limits, 'demandKbps'),
    tm_cachegroup_traffic_limit_kbps: loadValues(limits, 'usableKbps'),
    tm_cachegroup_service_duration_max_seconds: slowest.flatMap((cache) =>
      one(serviceSeconds(cache) ?? 0, { cachegroup: cache.monitored.server.cachegroup }),
    ),
    tm_cachegroup_certificate_expiry_timestamp_seconds: firstToExpire.flatMap((cache) =>
      one(expirySeconds(cache) ?? 0, namesOf(cache)),
    ),
    tm_caches_flapping: one(flapping.count),
    tm_flapping_cache_changes: flapping.named.flatMap((cache) => one(changesOf(cache), namesOf(cache))),
    ...protectionValues(monitor.caches, monitor.marksOf),
    tm_caches_unpolled: total(({ unknown }) => unknown),
    tm_caches_polled_here: total(({ direct }) => direct),
    tm_caches_overridden: total(({ overridden }) => overridden),
    tm_bandwidth_kbps: one(monitor.bandwidthKbps()),
    tm_bandwidth_capacity_kbps: one(monitor.capacityKbps()),
  };
  return { sumsOf, values };
}

const namesOf = ({ monitored }: CacheView) => ({
  cache: monitored.name,
  cachegroup: monitored.server.cachegroup,
});

export const serviceSeconds = ({ polls: { health } }: CacheView): number | null =>
  health.isAnswering && health.serviceMs !== undefined ? health.serviceMs / 1000 : null;

export const expirySeconds = ({ polls: { health } }: CacheView): number | null =>
  health.certificateEndMs === undefined ? null : health.certificateEndMs / 1000;

const loadValues = (loads: ReadonlyMap<string, CachegroupLoad>, part: keyof CachegroupLoad): MetricValue[] =>
  [...loads].map(([cachegroup, load]) => ({ labels: { cachegroup }, value: load[part] }));
