/**
 * How full a set of caches is, by the rule of the capacity alerts. The monitor uses this module too, so it must
 * not use the DOM.
 */
import type { Cache, Usage } from './types.ts';

/** The thresholds of TrafficMonitorCachegroupNearlyFull and TrafficMonitorCachegroupFull. */
export const NEARLY_FULL = 0.8;
export const FULL = 0.9;

export type MeasuredCache = Pick<Cache, 'cachegroup' | 'type' | 'condition' | 'kbps' | 'capacityKbps'> &
  Partial<Pick<Cache, 'limitKbps'>>;

/** Returns the traffic at which a cache is full: its link speed, or a lower limit. Null if neither is known. */
export const fullKbpsOf = ({
  capacityKbps,
  limitKbps = null,
}: Pick<MeasuredCache, 'capacityKbps' | 'limitKbps'>) =>
  capacityKbps > 0 ? Math.min(capacityKbps, limitKbps ?? capacityKbps) : limitKbps;

/** Returns the share of its capacity that a cache uses, which can exceed 1, or null if it is unknown. */
export function useOfCache(cache: Pick<MeasuredCache, 'kbps' | 'capacityKbps' | 'limitKbps'>) {
  return cache.kbps === null ? null : useOf({ demandKbps: cache.kbps, usableKbps: fullKbpsOf(cache) ?? 0 });
}

export interface Load {
  caches: number;
  available: number;
  /** They count in the use, because routers may still send clients to them. */
  unconfirmed: number;
  down: number;
  waiting: number;
  /** Available or waiting caches whose traffic or capacity is unknown. They count in neither part of the use. */
  unmeasured: number;
  /** All known traffic, or null if none is known. */
  kbps: number | null;
  /** The traffic that the available caches must carry. It includes what down caches still send. */
  demandKbps: number;
  /** The capacity of the available caches that are measured, each by `fullKbpsOf`. */
  usableKbps: number;
  /** The capacity of the largest of them. */
  largestKbps: number;
}

export function loadOf(caches: readonly MeasuredCache[]): Load {
  const counts = { caches: caches.length, available: 0, unconfirmed: 0, down: 0, waiting: 0, unmeasured: 0 };
  const sums = { demandKbps: 0, usableKbps: 0, largestKbps: 0 };
  const load: Load = { ...counts, ...sums, kbps: null };
  for (const cache of caches) {
    const [{ condition, kbps }, fullKbps] = [cache, fullKbpsOf(cache)];
    if (kbps !== null) load.kbps = (load.kbps ?? 0) + kbps;
    if (condition === 'out') continue;
    load[condition]++;
    if (kbps === null || fullKbps === null) {
      if (condition !== 'down') load.unmeasured++;
      continue;
    }
    load.demandKbps += kbps;
    if (condition !== 'available' && condition !== 'unconfirmed') continue;
    load.usableKbps += fullKbps;
    load.largestKbps = Math.max(load.largestKbps, fullKbps);
  }
  return load;
}

export const loadsByCachegroup = (caches: readonly MeasuredCache[]) =>
  [...Map.groupBy(caches, ({ cachegroup }) => cachegroup)].map(([name, members]) => ({
    name,
    ...loadOf(members),
  }));

/** As in Traffic Control, the start of the type's name gives the tier. */
export const tierOf = (caches: readonly MeasuredCache[], tier: 'EDGE' | 'MID') =>
  caches.filter(({ type }) => type.startsWith(tier));

/** Returns the share of the capacity in use, which can exceed 1, or null if no capacity is known. */
export const useOf = ({ demandKbps, usableKbps }: Pick<Load, 'demandKbps' | 'usableKbps'>) =>
  usableKbps > 0 ? demandKbps / usableKbps : null;

/** Returns the traffic to show beside the use, so that the figures add up. */
export const sendingOf = (load: Load) => (useOf(load) === null ? load.kbps : load.demandKbps);

/** Returns true if failures have left no cache. Taking all caches out of service is not a failure. */
export const hasFailed = ({ available, unconfirmed, waiting, down }: Load) =>
  available + unconfirmed + waiting === 0 && down > 0;

export type UseLevel = 'good' | 'unknown' | 'warn' | 'bad';

/** A partial value can raise an alarm, but is never `good`. */
export function levelOfUse(use: number | null, isPartial: boolean): UseLevel {
  if (use !== null && use >= NEARLY_FULL) return use >= FULL ? 'bad' : 'warn';
  return use === null || isPartial ? 'unknown' : 'good';
}

export const levelOf = (load: Load): UseLevel =>
  hasFailed(load) ? 'bad' : levelOfUse(useOf(load), load.unmeasured + load.unconfirmed > 0);

export interface Survival {
  /** `barely` means that the other caches would be full. */
  readonly answer: 'yes' | 'barely' | 'no' | 'unknown';
  /** The use that would result, or null if it is unknown or no cache would be left. */
  readonly use: number | null;
}

/** Returns whether the other caches could carry the traffic if the largest available one failed. */
export function survivalOf(load: Load): Survival {
  if (load.unconfirmed > 0) return { answer: 'unknown', use: null };
  if (load.available + load.waiting < 2) return { answer: 'no', use: null };
  const usableKbps = load.usableKbps - load.largestKbps;
  const use = useOf({ ...load, usableKbps });
  if (use === null || load.unmeasured > 0) return { answer: 'unknown', use: null };
  return { answer: use > 1 ? 'no' : use >= FULL ? 'barely' : 'yes', use };
}

const MAX_NAMED = 5;

/** The state of the whole CDN, including the problems that its total would hide. */
export type CdnLoad = Omit<Usage, 'kbps' | 'capacityKbps' | 'availableCapacityKbps'>;

export function cdnLoadOf(caches: readonly MeasuredCache[]): CdnLoad {
  const { demandKbps, usableKbps, unmeasured } = loadOf(caches);
  const edges = tierOf(caches, 'EDGE');
  const cachegroups = loadsByCachegroup(caches);
  const full = cachegroups
    .map((load) => ({ name: load.name, use: useOf(load) ?? 0 }))
    .filter(({ use }) => use >= NEARLY_FULL)
    .sort((a, b) => b.use - a.use);
  const failed = cachegroups.filter(hasFailed).map(({ name }) => name);
  return {
    demandKbps,
    usableKbps,
    unmeasured,
    // Mids cannot replace the edges.
    hasNoEdge: edges.length > 0 && !edges.some(({ condition }) => condition === 'available'),
    full: { count: full.length, first: full.slice(0, MAX_NAMED) },
    failed: { count: failed.length, first: failed.sort().slice(0, MAX_NAMED) },
  };
}
