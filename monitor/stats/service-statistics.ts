import type { CachegroupName, DeliveryServiceId } from '../../common/ids.ts';
import type { CacheType, MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { twoDecimals } from '../health/go-numbers.ts';
import type { DeliveryServiceHosts, DeliveryServiceType } from './delivery-service-lookup.ts';

/** The settings of one delivery service that its statistics need. */
export interface ServiceConfig {
  readonly xmlId: DeliveryServiceId;
  /** The type, or null if it is neither HTTP nor DNS. */
  readonly type: DeliveryServiceType | null;
  /** A threshold of 0 or less means no limit. */
  readonly totalTpsThreshold: number;
  readonly totalKbpsThreshold: number;
}

export function serviceConfigs(
  config: MonitoringConfig,
  hosts: readonly DeliveryServiceHosts[],
): readonly ServiceConfig[] {
  const types = new Map(hosts.map(({ xmlId, type }) => [xmlId, type]));
  return [...config.deliveryServices.values()].map(({ xmlId, totalTpsThreshold, totalKbpsThreshold }) => ({
    xmlId,
    type: types.get(xmlId) ?? null,
    totalTpsThreshold,
    totalKbpsThreshold,
  }));
}

/** The statistics and availability of one delivery service. */
export class ServiceStatistics {
  config: ServiceConfig;
  /** The number of assigned caches. */
  configuredCaches = 0;
  /** The number of assigned caches whose last stat poll succeeded. */
  reportingCaches = 0;
  readonly total = new ServicePart();
  readonly groups = new ServiceParts<CachegroupName>();
  readonly types = new ServiceParts<CacheType>();
  isAvailable: boolean;
  /** The exceeded threshold, or an empty string if there is none. */
  error = '';

  constructor(config: ServiceConfig, isAvailable = false) {
    this.config = config;
    this.isAvailable = isAvailable;
  }

  /** Applies a change to the total and to the parts for a cachegroup and cache type. Returns all three. */
  change(
    group: CachegroupName,
    type: CacheType,
    change: (part: ServicePart) => void,
  ): readonly ServicePart[] {
    change(this.total);
    return [this.total, this.groups.change(group, change), this.types.change(type, change)];
  }

  /**
   * Updates the availability: up if any assigned cache is up and no threshold is exceeded. Returns true on a
   * change.
   */
  updateAvailability(): boolean {
    const { totalTpsThreshold, totalKbpsThreshold } = this.config;
    this.error = '';
    if (totalTpsThreshold > 0 && this.total.sums.tpsTotal > totalTpsThreshold) {
      this.error = `total.tps_total too high (${twoDecimals(this.total.sums.tpsTotal)} > ${totalTpsThreshold})`;
    } else if (totalKbpsThreshold > 0 && this.total.sums.kbps > totalKbpsThreshold) {
      this.error = `total.kbps too high (${twoDecimals(this.total.sums.kbps)} > ${totalKbpsThreshold})`;
    }
    const was = this.isAvailable;
    this.isAvailable = this.total.isAvailable && this.error === '';
    return this.isAvailable !== was;
  }
}

/** A delivery service's statistics over a set of caches: all of them, one cachegroup, or one cache type. */
export class ServicePart {
  readonly sums = new TrafficSums();
  /** The number of assigned caches that are available. */
  availableCaches = 0;
  /** The number of caches, assigned or not, whose values are in the sums. */
  countedCaches = 0;

  get isAvailable(): boolean {
    return this.availableCaches > 0;
  }

  /** True if there is nothing to publish. */
  get isEmpty(): boolean {
    return this.availableCaches === 0 && this.countedCaches === 0;
  }
}

/** Parts keyed by cachegroup or cache type. Empty parts are omitted, as in the Go monitor. */
class ServiceParts<Name extends string> {
  readonly #parts = new Map<Name, ServicePart>();

  /**
   * Changes and returns the part for `name`. Creates it if it is missing, and removes it if it ends up empty.
   */
  change(name: Name, change: (part: ServicePart) => void): ServicePart {
    const part = this.#parts.getOrInsertComputed(name, () => new ServicePart());
    change(part);
    if (part.isEmpty) this.#parts.delete(name);
    return part;
  }

  /** Sorted by name. */
  get sorted(): readonly (readonly [name: Name, part: ServicePart])[] {
    return [...this.#parts].sort(([a], [b]) => (a < b ? -1 : 1));
  }
}

/** Counters and sums are split into a high and a low half at this value. */
const LIMB = 2 ** 32;

/** A delivery service has the values of `counters`, followed by the rates of the first five. */
export const COUNTERS = 6;
export const RATES = 5;
const VALUES = COUNTERS + RATES;

/**
 * Rates are capped here. No server sends 8 Tbit/s or serves 10^12 requests per second, so a higher rate means
 * that the counter jumped. Without the cap, a hostile cache could push a sum beyond its exact range.
 */
export const MAX_RATE = 2 ** 40;

/** Rounds a rate to a multiple of 2^-32, so that it can be summed exactly. */
export const quantized = (rate: number): number => {
  const high = Math.floor(rate);
  return high + Math.round((rate - high) * LIMB) / LIMB;
};

/**
 * The summed traffic of a set of caches for one delivery service. Each value is split at 2^32 and both halves
 * are summed separately in doubles, which is exact for up to two million values below 2^96. So values can be
 * subtracted again without drift, and 64-bit counters keep all their digits.
 */
export class TrafficSums {
  readonly #limbs = new Float64Array(VALUES * 2);

  /** Adds or subtracts the counters of one delivery service, which start at `offset` in `counts`. */
  addCounts(counts: Uint32Array, offset: number, sign: 1 | -1): void {
    const limbs = this.#limbs;
    for (let index = 0; index < COUNTERS * 2; index++) {
      limbs[index] = (limbs[index] ?? 0) + sign * (counts[offset + index] ?? 0);
    }
  }

  /** Adds or subtracts the quantized rates of one delivery service, which start at `offset` in `rates`. */
  addRates(rates: Float64Array, offset: number, sign: 1 | -1): void {
    const limbs = this.#limbs;
    for (let index = 0; index < RATES; index++) {
      const rate = rates[offset + index] ?? 0;
      const high = Math.floor(rate);
      const at = (COUNTERS + index) * 2;
      limbs[at] = (limbs[at] ?? 0) + sign * high;
      limbs[at + 1] = (limbs[at + 1] ?? 0) + sign * (rate - high) * LIMB;
    }
  }

  /** Adds `counts` and subtracts `before`, both laid out as in `addCounts`. */
  replaceCounts(counts: Uint32Array, before: Uint32Array, offset: number): void {
    const limbs = this.#limbs;
    for (let index = 0; index < COUNTERS * 2; index++) {
      limbs[index] = (limbs[index] ?? 0) + ((counts[offset + index] ?? 0) - (before[offset + index] ?? 0));
    }
  }

  /** Adds `rates` and subtracts `before`, both laid out as in `addRates`. */
  replaceRates(rates: Float64Array, before: Float64Array, offset: number): void {
    const limbs = this.#limbs;
    for (let index = 0; index < RATES; index++) {
      const rate = rates[offset + index] ?? 0;
      const last = before[offset + index] ?? 0;
      if (rate === last) continue;
      const high = Math.floor(rate);
      const lastHigh = Math.floor(last);
      const at = (COUNTERS + index) * 2;
      limbs[at] = (limbs[at] ?? 0) + (high - lastHigh);
      limbs[at + 1] = (limbs[at + 1] ?? 0) + (rate - high - (last - lastHigh)) * LIMB;
    }
  }

  /** Returns the exact sum of a counter. */
  count(counter: number): bigint {
    return BigInt(this.#limbs[counter * 2] ?? 0) * BigInt(LIMB) + BigInt(this.#limbs[counter * 2 + 1] ?? 0);
  }

  /** Returns the sum of a rate, per second. */
  rate(index: number): number {
    const at = (COUNTERS + index) * 2;
    return (this.#limbs[at] ?? 0) + (this.#limbs[at + 1] ?? 0) / LIMB;
  }

  get kbps(): number {
    return this.rate(0) / 125;
  }

  /** Returns the responses per second in one status class, from 2 to 5. */
  tps(statusClass: number): number {
    return this.rate(statusClass - 1);
  }

  get tpsTotal(): number {
    return this.rate(1) + this.rate(2) + this.rate(3) + this.rate(4);
  }
}
