import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import {
  type AssignmentChange,
  AssignmentDiffer,
  type Contribution,
  copyContribution,
  type Link,
  NONE_ASSIGNED,
  ReportingCache,
  type Target,
} from './reporting-cache.ts';
import { RATES, type ServiceConfig, ServiceStatistics } from './service-statistics.ts';
import { COUNTS_PER_SERVICE, type TrafficCounters } from './traffic-counters.ts';

/** The part of a config that delivery service statistics need. */
export interface StatisticsConfig {
  /** All caches. Those that are not polled still count as configured. */
  readonly monitoredCaches: readonly MonitoredCache[];
  /** The caches that any monitor polls. Results for all other caches are dropped. */
  readonly polled: ReadonlySet<CacheName>;
  readonly services: readonly ServiceConfig[];
}

/** The values of several caches of one cachegroup and type, which count in place of their own. */
export interface CacheSum {
  readonly caches: readonly CacheName[];
  readonly values: Contribution;
}

/**
 * Holds the statistics and availability of delivery services. A stat poll subtracts its cache's old values
 * from the sums and adds the new ones, without touching other caches. The sums are exact, so they never
 * drift.
 *
 * A cache that is removed, or that no monitor polls, is dropped (D39). After a failed stat poll, a cache
 * leaves `caches-reporting` and its rates stop counting, because a stale rate could keep a delivery service
 * over its threshold forever. Its counters stay in the sums: clients that compute differences would mistake a
 * drop and a rise for traffic.
 */
export class DsStatistics implements DeliveryServiceAvailability {
  readonly #onEvent: (event: AvailabilityEvent) => void;
  #config: StatisticsConfig = { monitoredCaches: [], polled: new Set(), services: [] };
  readonly #services = new Map<DeliveryServiceId, ServiceStatistics>();
  readonly #caches = new Map<CacheName, ReportingCache>();
  /** Each sum, with the function that subtracts it again. */
  readonly #sums = new Map<CacheSum, () => void>();
  /** The delivery services to check at the end of `atomically`, or null outside of it. */
  #unchecked: Set<DeliveryServiceId> | null = null;
  #sorted: readonly DeliveryServiceId[] = [];
  #computedMs = 0;
  #revision = 0;

  constructor(onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Stores the config that `apply` uses. */
  configure(config: StatisticsConfig): void {
    this.#config = config;
  }

  /**
   * Updates the sums to match the stored config and the available caches.
   *
   * @param wasAvailable returns the last published state of a delivery service that is new here
   */
  apply(
    ids: readonly DeliveryServiceId[],
    available: readonly Pick<MonitoredCache, 'name'>[],
    nowMs: number,
    wasAvailable: (id: DeliveryServiceId) => boolean = () => false,
  ): void {
    const { monitoredCaches, polled, services } = this.#config;
    const configs = new Map(services.map((config) => [config.xmlId, config]));
    const availableNames = new Set(available.map(({ name }) => name));
    const wanted = new Set(ids);
    let hasNewService = false;
    for (const id of ids) {
      const config = configs.get(id) ?? withoutLimits(id);
      const known = this.#services.get(id);
      if (known !== undefined) known.config = config;
      else this.#services.set(id, new ServiceStatistics(config, wasAvailable(id)));
      hasNewService ||= known === undefined;
    }
    const assignments = new AssignmentDiffer(wanted);
    const gone = new Set(this.#caches.keys());
    for (const monitored of monitoredCaches) {
      gone.delete(monitored.name);
      const cache = this.#cacheOf(monitored, polled.has(monitored.name));
      const change = assignments.changeOf(cache.assigned, monitored.deliveryServices);
      this.#assign(cache, change);
      if (hasNewService || change.added.length + change.removed.length > 0) this.#retarget(cache);
      this.#setAvailable(cache, availableNames.has(monitored.name));
    }
    for (const name of gone) this.#remove(name);
    for (const sum of this.#sums.keys()) this.#countSum(sum);
    keepOnly(this.#services, wanted);
    this.#sorted = [...wanted].sort();
    this.#updateAvailabilities(ids, nowMs);
    this.#markChanged(nowMs);
  }

  /** Counts a cache that went up or down. */
  cacheChanged({ name }: Pick<MonitoredCache, 'name'>, isAvailable: boolean, timeMs: number): void {
    const cache = this.#caches.get(name);
    if (cache === undefined || cache.isAvailable === isAvailable) return;
    this.#setAvailable(cache, isAvailable);
    this.#updateAvailabilities(cache.assigned, timeMs);
    this.#markChanged(timeMs);
  }

  /**
   * Records a successful stat poll.
   *
   * @param timeMs the time at which the counters were read, for rates
   */
  record(name: CacheName, counted: TrafficCounters, timeMs: number, nowMs: number, link?: Link): void {
    this.#change(name, nowMs, (cache) => cache.record(counted, timeMs, link));
  }

  /** Records a failed stat poll. */
  recordFailure(name: CacheName, nowMs: number): void {
    this.#change(name, nowMs, (cache) => cache.recordFailure());
  }

  /** Uses another monitor's result instead of local polls. Null switches back to local polls. */
  receive(name: CacheName, contribution: Contribution | null, nowMs: number): void {
    this.#change(name, nowMs, (cache) => {
      cache.received = contribution;
    });
  }

  /** Drops the local results for a cache. */
  forgetOwn(name: CacheName, nowMs: number): void {
    this.#change(name, nowMs, (cache) => cache.forgetOwn());
  }

  addSum(sum: CacheSum, nowMs: number): void {
    this.#countSum(sum);
    this.#updateAvailabilities(sum.values.deliveryServices, nowMs);
    this.#markChanged(nowMs);
  }

  removeSum(sum: CacheSum, nowMs: number): void {
    this.#sums.get(sum)?.();
    this.#sums.delete(sum);
    this.#updateAvailabilities(sum.values.deliveryServices, nowMs);
    this.#markChanged(nowMs);
  }

  /** Checks the thresholds only after all of `change`, so that its intermediate sums cause no events. */
  atomically(nowMs: number, change: () => void): void {
    const unchecked = new Set<DeliveryServiceId>();
    this.#unchecked = unchecked;
    try {
      change();
    } finally {
      this.#unchecked = null;
    }
    this.#updateAvailabilities(unchecked, nowMs);
  }

  /** Returns a key for the cachegroup and type of a cache, or null if the cache is unknown. */
  partOf(name: CacheName): string | null {
    const cache = this.#caches.get(name);
    return cache === undefined ? null : `${cache.type} ${cache.group}`;
  }

  assignedTo(name: CacheName): ReadonlySet<DeliveryServiceId> {
    return this.#caches.get(name)?.assigned ?? NONE_ASSIGNED;
  }

  /** Returns a cache's current contribution, or undefined if it is unknown. Later polls modify its rates. */
  contributionOf(name: CacheName): Contribution | undefined {
    return this.#caches.get(name)?.contribution;
  }

  isAvailable(id: DeliveryServiceId): boolean {
    return this.#services.get(id)?.isAvailable ?? false;
  }

  /** The delivery services, sorted by name. */
  get sorted(): readonly DeliveryServiceId[] {
    return this.#sorted;
  }

  get(id: DeliveryServiceId): ServiceStatistics | undefined {
    return this.#services.get(id);
  }

  /** The time of the last update, in whole ms since the epoch. */
  get computedMs(): number {
    return this.#computedMs;
  }

  /** Increases with every update. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Returns the entry for a cache. It is replaced if the cachegroup or type changed, or if polling stopped.
   */
  #cacheOf(monitored: MonitoredCache, isPolled: boolean): ReportingCache {
    const known = this.#caches.get(monitored.name);
    if (known?.group === monitored.server.cachegroup && known.type === monitored.type) {
      const { isReporting, deliveryServices } = known.contribution;
      if (isPolled || (!isReporting && deliveryServices.length === 0)) return known;
    }
    this.#remove(monitored.name);
    const cache = new ReportingCache(monitored, false);
    if (known !== undefined && isPolled) cache.inherit(known);
    this.#caches.set(monitored.name, cache);
    cache.targets = this.#add(cache, cache.contribution);
    return cache;
  }

  #remove(name: CacheName): void {
    const cache = this.#caches.get(name);
    if (cache === undefined) return;
    this.#assign(cache, { assigned: NONE_ASSIGNED, added: [], removed: [...cache.assigned] });
    subtract(cache, cache.targets, cache.contribution);
    this.#caches.delete(name);
  }

  #assign(cache: ReportingCache, { assigned, added, removed }: AssignmentChange): void {
    cache.assigned = assigned;
    for (const [ids, by] of [[added, 1] as const, [removed, -1] as const]) {
      if (cache.isAvailable) this.#countAvailable(cache, ids, by);
      if (cache.contribution.isReporting) this.#countReporting(ids, by);
      for (const id of ids) {
        const service = this.#services.get(id);
        if (service !== undefined) service.configuredCaches += by;
      }
    }
  }

  /** Moves a cache's values if they now belong in other sums. */
  #retarget(cache: ReportingCache): void {
    const { contribution, targets } = cache;
    const isRight = contribution.deliveryServices.every((id, index) => {
      const target = targets[index] ?? null;
      const hasRates = contribution.isReporting && cache.assigned.has(id);
      return target?.service === this.#services.get(id) && (target === null || target.hasRates === hasRates);
    });
    if (isRight) return;
    cache.targets = this.#add(cache, contribution);
    subtract(cache, targets, contribution);
  }

  #setAvailable(cache: ReportingCache, isAvailable: boolean): void {
    if (cache.isAvailable === isAvailable) return;
    cache.isAvailable = isAvailable;
    this.#countAvailable(cache, cache.assigned, isAvailable ? 1 : -1);
  }

  #countAvailable(cache: ReportingCache, ids: Iterable<DeliveryServiceId>, by: 1 | -1): void {
    for (const id of ids) {
      this.#services.get(id)?.change(cache.group, cache.type, (part) => {
        part.availableCaches += by;
      });
    }
  }

  #change(name: CacheName, nowMs: number, change: (cache: ReportingCache) => void): void {
    const cache = this.#caches.get(name);
    if (cache === undefined) return;
    const before = copyContribution(cache.contribution);
    change(cache);
    const now = cache.contribution;
    const isSameSet = before.deliveryServices === now.deliveryServices;
    if (isSameSet && before.isReporting === now.isReporting) replace(cache.targets, now, before);
    else {
      if (before.isReporting !== now.isReporting)
        this.#countReporting(cache.assigned, now.isReporting ? 1 : -1);
      // The new values are added first, so that a part is not removed as empty and then recreated.
      const { targets } = cache;
      cache.targets = this.#add(cache, now);
      subtract(cache, targets, before);
    }
    this.#updateAvailabilities(now.deliveryServices, nowMs);
    if (!isSameSet) this.#updateAvailabilities(before.deliveryServices, nowMs);
    this.#markChanged(nowMs);
  }

  #countReporting(ids: Iterable<DeliveryServiceId>, by: 1 | -1): void {
    for (const id of ids) {
      const service = this.#services.get(id);
      if (service !== undefined) service.reportingCaches += by;
    }
  }

  /** Counts a sum in the cachegroup and type of its first known cache, or moves it there. */
  #countSum(sum: CacheSum): void {
    this.#sums.get(sum)?.();
    const cache = sum.caches.map((name) => this.#caches.get(name)).find((known) => known !== undefined);
    const targets = cache === undefined ? [] : this.#add(cache, sum.values, true);
    this.#sums.set(sum, () => cache && subtract(cache, targets, sum.values));
  }

  /** Adds values to all sums. A single cache's rates count only for delivery services that it is assigned to. */
  #add(cache: ReportingCache, contribution: Contribution, isSum = false): readonly (Target | null)[] {
    return contribution.deliveryServices.map((id, index): Target | null => {
      const service = this.#services.get(id);
      if (service === undefined) return null;
      const hasRates = contribution.isReporting && (isSum || cache.assigned.has(id));
      return { service, hasRates, parts: contribute(cache, { service, hasRates }, contribution, index, 1) };
    });
  }

  #updateAvailabilities(ids: Iterable<DeliveryServiceId>, timeMs: number): void {
    for (const id of ids) {
      if (this.#unchecked === null) this.#updateAvailability(this.#services.get(id), timeMs);
      else this.#unchecked.add(id);
    }
  }

  /** Emits an event if the availability has changed. The texts are the Go monitor's. */
  #updateAvailability(service: ServiceStatistics | undefined, timeMs: number): void {
    if (!service?.updateAvailability()) return;
    const { isAvailable, error, config } = service;
    const unavailable = error === '' ? 'Unavailable' : `Unavailable err: ${error}`;
    this.#onEvent({
      timeMs,
      description: isAvailable ? 'Available caches' : unavailable,
      name: config.xmlId,
      type: 'DELIVERYSERVICE',
      isAvailable,
      ipv4Available: false,
      ipv6Available: false,
    });
  }

  #markChanged(nowMs: number): void {
    this.#computedMs = Math.round(nowMs);
    this.#revision++;
  }
}

/** Adds the values of one delivery service to its sums, or subtracts them. */
function contribute(
  { group, type }: ReportingCache,
  { service, hasRates }: Pick<Target, 'service' | 'hasRates'>,
  { counts, rates }: Contribution,
  index: number,
  sign: 1 | -1,
): Target['parts'] {
  return service.change(group, type, (part) => {
    part.countedCaches += sign;
    part.sums.addCounts(counts, index * COUNTS_PER_SERVICE, sign);
    if (hasRates) part.sums.addRates(rates, index * RATES, sign);
  });
}

/** Removes a cache's values from the sums that they were added to. */
function subtract(
  cache: ReportingCache,
  targets: ReportingCache['targets'],
  contribution: Contribution,
): void {
  targets.forEach((target, index) => {
    if (target !== null) contribute(cache, target, contribution, index, -1);
  });
}

/** Replaces a cache's old values with new ones for the same delivery services. */
function replace(targets: ReportingCache['targets'], now: Contribution, before: Contribution): void {
  for (let index = 0; index < targets.length; index++) {
    const target = targets[index];
    if (target === null || target === undefined) continue;
    for (const { sums } of target.parts) {
      sums.replaceCounts(now.counts, before.counts, index * COUNTS_PER_SERVICE);
      if (target.hasRates) sums.replaceRates(now.rates, before.rates, index * RATES);
    }
  }
}

const withoutLimits = (xmlId: DeliveryServiceId): ServiceConfig => ({
  xmlId,
  type: null,
  totalTpsThreshold: 0,
  totalKbpsThreshold: 0,
});
