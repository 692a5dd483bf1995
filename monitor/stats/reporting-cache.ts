import type { CachegroupName, DeliveryServiceId } from '../../common/ids.ts';
import type { CacheType } from '../../common/traffic-ops/monitoring.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { PerSecondMemory } from './per-second.ts';
import type { ServicePart } from './service-part.ts';
import type { ServiceStatistics } from './service-statistics.ts';
import { RATES } from './sums.ts';
import { COUNTS_PER_SERVICE, type TrafficFigures } from './traffic-figures.ts';

const LIMB = 2 ** 32;

/** How often Traffic Server refreshes its own statistics, in ms, with every plugin. */
const REFRESH_MS = 5000;

/** What a cache adds to the sums of delivery services. */
export interface Contribution {
  readonly deliveryServices: readonly DeliveryServiceId[];
  readonly counts: Uint32Array;
  /** Five for each of `deliveryServices`. */
  readonly rates: Float64Array;
  /** Whether the rates count: the last stat poll was good. */
  readonly isReporting: boolean;
}

const NOTHING: Contribution = {
  deliveryServices: [],
  counts: new Uint32Array(0),
  rates: new Float64Array(0),
  isReporting: false,
};

export const NONE_ASSIGNED: ReadonlySet<DeliveryServiceId> = new Set();

/** A copy with arrays that no poll changes. */
export const frozen = (contribution: Contribution): Contribution => ({
  ...contribution,
  rates: contribution.rates.slice(),
});

/** The sums that include the values of a cache for one delivery service. */
export interface Target {
  readonly service: ServiceStatistics;
  /** They stay the same objects while the cache counts in them. */
  readonly parts: readonly ServicePart[];
  /** Rates count only where the cache is assigned. */
  readonly hasRates: boolean;
}

/** One cache as the delivery services see it. */
export class ReportingCache {
  readonly group: CachegroupName;
  readonly type: CacheType;
  /** The configured delivery services for which it is counted. Caches with the same ones share the set. */
  assigned: ReadonlySet<DeliveryServiceId> = NONE_ASSIGNED;
  isAvailable: boolean;
  /** The result of another monitor, which counts instead of the own one; null: the own one counts. */
  received: Contribution | null = null;
  /** For each delivery service of the contribution; null: it is not configured. */
  targets: readonly (Target | null)[] = [];
  /** Result of own polls, with all delivery services, assigned or not. */
  #own: Contribution = NOTHING;
  #memory = new PerSecondMemory(0);

  constructor(subject: MonitoredCache, isAvailable: boolean) {
    this.group = subject.server.cachegroup;
    this.type = subject.type;
    this.isAvailable = isAvailable;
  }

  /** Takes over the results of the same cache under an older config. */
  inherit(before: ReportingCache): void {
    this.received = before.received;
    this.#own = before.#own;
    this.#memory = before.#memory;
  }

  /** Adds a good sample. Delivery services that it no longer names are forgotten. */
  take({ deliveryServices, counts }: TrafficFigures, timeMs: number): void {
    if (deliveryServices !== this.#own.deliveryServices) this.#remap(deliveryServices);
    const values = new Float64Array(deliveryServices.length * RATES);
    for (let service = 0; service < deliveryServices.length; service++) {
      for (let counter = 0; counter < RATES; counter++) {
        const at = service * COUNTS_PER_SERVICE + counter * 2;
        values[service * RATES + counter] = (counts[at] ?? 0) * LIMB + (counts[at + 1] ?? 0);
      }
    }
    if (!this.#own.isReporting) this.#memory.resume(values);
    this.#memory.update(values, timeMs, REFRESH_MS);
    this.#own = { deliveryServices, counts, rates: this.#memory.rates, isReporting: true };
  }

  /** A stat poll that failed: counters stay, rates do not count. */
  fail(): void {
    this.#own = { ...this.#own, isReporting: false };
  }

  /** Forgets the results of own polls. */
  forgetOwn(): void {
    this.#own = NOTHING;
    this.#memory = new PerSecondMemory(0);
  }

  /** The result that counts now. A later poll changes the rates in it. */
  get contribution(): Contribution {
    return this.received ?? this.#own;
  }

  #remap(deliveryServices: readonly DeliveryServiceId[]): void {
    const before = new Map(this.#own.deliveryServices.map((id, index) => [id, index]));
    const sources = deliveryServices.flatMap((id) => {
      const from = before.get(id);
      return Array.from({ length: RATES }, (_, counter) =>
        from === undefined ? -1 : from * RATES + counter,
      );
    });
    this.#memory = this.#memory.rearranged(sources);
  }
}
