import type { DeliveryServiceId } from '../../common/ids.ts';
import type { Contribution } from './reporting-cache.ts';
import { COUNTERS, MAX_RATE, quantized, RATES, TrafficSums } from './service-statistics.ts';
import { COUNTS_PER_SERVICE } from './traffic-counters.ts';

/** The delivery service values of several caches together. Its rates are those that count. */
export type SummedValues = Omit<Contribution, 'isReporting'>;

export const NO_VALUES: SummedValues = {
  deliveryServices: [],
  counts: new Uint32Array(0),
  rates: new Float64Array(0),
};

const MAX_COUNT = 2n ** 64n - 1n;

/** Adds and subtracts the values of caches, or of other sums. */
export class ValueAdder {
  readonly #sums = new Map<DeliveryServiceId, TrafficSums>();

  /** @param assigned limits the rates to these delivery services, as for a single cache */
  add(values: Contribution, sign: 1 | -1, assigned?: ReadonlySet<DeliveryServiceId>): void {
    values.deliveryServices.forEach((id, index) => {
      let sums = this.#sums.get(id);
      if (sums === undefined) {
        if (sign < 0) return;
        sums = new TrafficSums();
        this.#sums.set(id, sums);
      }
      sums.addCounts(values.counts, index * COUNTS_PER_SERVICE, sign);
      if (values.isReporting && (assigned?.has(id) ?? true)) sums.addRates(values.rates, index * RATES, sign);
    });
  }

  /** Returns the result, with negative values raised to 0. `isCapped` means that a value was too large. */
  result(): { readonly values: SummedValues; readonly isCapped: boolean } {
    const counts = new Uint32Array(this.#sums.size * COUNTS_PER_SERVICE);
    const rates = new Float64Array(this.#sums.size * RATES);
    let isCapped = false;
    for (const [index, sums] of [...this.#sums.values()].entries()) {
      for (let counter = 0; counter < COUNTERS; counter++) {
        const exact = sums.count(counter);
        if (exact <= 0n) continue;
        isCapped ||= exact > MAX_COUNT;
        const count = exact > MAX_COUNT ? MAX_COUNT : exact;
        const at = index * COUNTS_PER_SERVICE + counter * 2;
        counts[at] = Number(count >> 32n);
        counts[at + 1] = Number(count & 0xffffffffn);
      }
      for (let rate = 0; rate < RATES; rate++) {
        isCapped ||= sums.rate(rate) > MAX_RATE;
        rates[index * RATES + rate] = quantized(Math.min(Math.max(0, sums.rate(rate)), MAX_RATE));
      }
    }
    return { values: { deliveryServices: [...this.#sums.keys()], counts, rates }, isCapped };
  }
}
