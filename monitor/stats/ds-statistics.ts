import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { finish, mapOf, setOf, type Work } from '../../common/work.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { type AssignmentChange, Assignments } from './assignment-changes.ts';
import { type Contribution, frozen, NONE_ASSIGNED, ReportingCache, type Target } from './reporting-cache.ts';
import { type ServiceConfig, ServiceStatistics } from './service-statistics.ts';
import { RATES } from './sums.ts';
import { COUNTS_PER_SERVICE, type TrafficFigures } from './traffic-figures.ts';

/** All that the statistics need from an applied config. */
export interface StatisticsConfig {
  /** All caches, including those that are not polled: they count as configured. */
  readonly subjects: readonly MonitoredCache[];
  /** The caches that this or another monitor polls. The results of all others are forgotten. */
  readonly polled: ReadonlySet<CacheName>;
  readonly services: readonly ServiceConfig[];
}

/**
 * Statistics and availability of delivery services: reference 8. A stat poll subtracts the old values of its
 * cache from the sums, and adds the new ones; it does not touch other caches. The sums are exact, so they are
 * always the same as if they were computed from the beginning.
 *
 * Which values count (D39): a cache that is gone, or no longer polled, is forgotten. If the stat poll of a
 * cache fails, its rates stop counting, and it is not among `caches-reporting`: its present traffic is
 * unknown, and an old rate could keep a delivery service over its threshold forever. Its counters stay in
 * the sums: they are totals, and consumers that compute differences would take a fall and a rise for traffic.
 */
export class DsStatistics implements DeliveryServiceAvailability {
  readonly #onEvent: (event: AvailabilityEvent) => void;
  #config: StatisticsConfig = { subjects: [], polled: new Set(), services: [] };
  readonly #services = new Map<DeliveryServiceId, ServiceStatistics>();
  readonly #caches = new Map<CacheName, ReportingCache>();
  #sorted: readonly DeliveryServiceId[] = [];
  #computedMs = 0;
  #revision = 0;
  #isApplying = false;

  constructor(onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Sets the config for the next `apply`. */
  configure(config: StatisticsConfig): void {
    this.#config = config;
  }

  /** Brings the sums in line with the config, and with the caches that are available. */
  apply(
    ids: readonly DeliveryServiceId[],
    available: readonly Pick<MonitoredCache, 'name'>[],
    nowMs: number,
  ): void {
    finish(
      this.applyInSteps(ids, new Map(available.map(({ name }) => [name, { isAvailable: true }])), nowMs),
    );
  }

  /** Changes only what differs, one cache at a time. Polls may be added between the steps. */
  *applyInSteps(
    ids: readonly DeliveryServiceId[],
    caches: ReadonlyMap<CacheName, { readonly isAvailable: boolean }>,
    nowMs: number,
  ): Work {
    const { subjects, polled, services } = this.#config;
    const configs = yield* mapOf(services, (config) => [config.xmlId, config]);
    const wanted = new Set(ids);
    let hasNewService = false;
    this.#isApplying = true;
    for (const id of ids) {
      const config = configs.get(id) ?? withoutLimits(id);
      const known = this.#services.get(id);
      if (known !== undefined) known.config = config;
      else this.#services.set(id, new ServiceStatistics(config));
      hasNewService ||= known === undefined;
      yield;
    }
    const assignments = new Assignments(wanted);
    const gone = yield* setOf(this.#caches.keys(), (name) => name);
    for (const subject of subjects) {
      gone.delete(subject.name);
      const cache = this.#cacheOf(subject, polled.has(subject.name));
      const change = assignments.changeOf(cache.assigned, subject.deliveryServices);
      this.#assign(cache, change);
      if (hasNewService || change.added.length + change.removed.length > 0) this.#retarget(cache);
      this.cacheChanged(subject, caches.get(subject.name)?.isAvailable ?? false, nowMs);
      yield;
    }
    for (const name of gone) {
      this.#remove(name);
      yield;
    }
    this.#isApplying = false;
    keepOnly(this.#services, wanted);
    this.#sorted = [...wanted].sort();
    this.#settleAll(ids, nowMs);
    this.#touch(nowMs);
  }

  /** A cache has become available or unavailable. Called for changes only. */
  cacheChanged({ name }: Pick<MonitoredCache, 'name'>, isAvailable: boolean, timeMs: number): void {
    const cache = this.#caches.get(name);
    if (cache === undefined || cache.isAvailable === isAvailable) return;
    cache.isAvailable = isAvailable;
    this.#countAvailable(cache, cache.assigned, isAvailable ? 1 : -1);
    this.#settleAll(cache.assigned, timeMs);
    this.#touch(timeMs);
  }

  /**
   * Adds a successful stat poll.
   *
   * @param timeMs time of the result, for the computation of rates
   * @param nowMs when it is added
   */
  take(name: CacheName, figures: TrafficFigures, timeMs: number, nowMs: number): void {
    this.#change(name, nowMs, (cache) => cache.take(figures, timeMs));
  }

  /** A stat poll that failed. */
  fail(name: CacheName, nowMs: number): void {
    this.#change(name, nowMs, (cache) => cache.fail());
  }

  /** From now on, this result of another monitor counts instead of own polls; null: own polls count again. */
  receive(name: CacheName, contribution: Contribution | null, nowMs: number): void {
    this.#change(name, nowMs, (cache) => {
      cache.received = contribution;
    });
  }

  /** Forgets the results of own polls of a cache. */
  forgetOwn(name: CacheName, nowMs: number): void {
    this.#change(name, nowMs, (cache) => cache.forgetOwn());
  }

  /** What a cache contributes now; undefined: there is no such cache. A later poll changes the rates in it. */
  contributionOf(name: CacheName): Contribution | undefined {
    return this.#caches.get(name)?.contribution;
  }

  isAvailable(id: DeliveryServiceId): boolean {
    return this.#services.get(id)?.isAvailable ?? false;
  }

  /** Names of all delivery services, in order. */
  get sorted(): readonly DeliveryServiceId[] {
    return this.#sorted;
  }

  get(id: DeliveryServiceId): ServiceStatistics | undefined {
    return this.#services.get(id);
  }

  /** When anything was last computed: whole ms since the epoch. */
  get computedMs(): number {
    return this.#computedMs;
  }

  /** Changes with everything that is computed. */
  get revision(): number {
    return this.#revision;
  }

  /** The cache as it is counted; a new one if its cachegroup or type has changed, or if nobody polls it now. */
  #cacheOf(subject: MonitoredCache, isPolled: boolean): ReportingCache {
    const known = this.#caches.get(subject.name);
    if (known?.group === subject.server.cachegroup && known.type === subject.type) {
      const { isReporting, deliveryServices } = known.contribution;
      if (isPolled || (!isReporting && deliveryServices.length === 0)) return known;
    }
    this.#remove(subject.name);
    const cache = new ReportingCache(subject, false);
    if (known !== undefined && isPolled) cache.inherit(known);
    this.#caches.set(subject.name, cache);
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

  /** Adds the values of a cache again if they belong into other sums now. */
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
    const before = frozen(cache.contribution);
    change(cache);
    const now = cache.contribution;
    const isSameSet = before.deliveryServices === now.deliveryServices;
    if (isSameSet && before.isReporting === now.isReporting) replace(cache.targets, now, before);
    else {
      if (before.isReporting !== now.isReporting)
        this.#countReporting(cache.assigned, now.isReporting ? 1 : -1);
      // The new values first: otherwise a part could be empty in between, and would be removed and created
      // again.
      const { targets } = cache;
      cache.targets = this.#add(cache, now);
      subtract(cache, targets, before);
    }
    this.#settleAll(now.deliveryServices, nowMs);
    if (!isSameSet) this.#settleAll(before.deliveryServices, nowMs);
    this.#touch(nowMs);
  }

  /** Adds one to the number of caches that report, or subtracts it. */
  #countReporting(ids: Iterable<DeliveryServiceId>, by: 1 | -1): void {
    for (const id of ids) {
      const service = this.#services.get(id);
      if (service !== undefined) service.reportingCaches += by;
    }
  }

  /** Adds a cache's values to all sums; rates only if assigned: reference 8.3, 8.4. */
  #add(cache: ReportingCache, contribution: Contribution): readonly (Target | null)[] {
    return contribution.deliveryServices.map((id, index): Target | null => {
      const service = this.#services.get(id);
      if (service === undefined) return null;
      const hasRates = contribution.isReporting && cache.assigned.has(id);
      return { service, hasRates, parts: contribute(cache, { service, hasRates }, contribution, index, 1) };
    });
  }

  #settleAll(ids: Iterable<DeliveryServiceId>, timeMs: number): void {
    // The sums are partly those of the old config: a delivery service could seem to have no caches.
    if (this.#isApplying) return;
    for (const id of ids) this.#settle(this.#services.get(id), timeMs);
  }

  /** Publishes an event if the availability has changed. Texts: reference 8.5. */
  #settle(service: ServiceStatistics | undefined, timeMs: number): void {
    if (!service?.settle()) return;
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

  #touch(nowMs: number): void {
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

/** Takes a cache's values out of the sums to which they were added. */
function subtract(
  cache: ReportingCache,
  targets: ReportingCache['targets'],
  contribution: Contribution,
): void {
  targets.forEach((target, index) => {
    if (target !== null) contribute(cache, target, contribution, index, -1);
  });
}

/** Replaces the old values of a cache by new ones for the same delivery services. */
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
