import type { DeliveryServiceId } from '../../common/ids.ts';
import { finish, type Work } from '../../common/work.ts';
import { capacityKbpsOf } from '../health/cache-state.ts';
import type { Sample } from '../parse/sample.ts';
import type { CacheHistory } from './cache-history.ts';
import { counters, type DeliveryServiceLookup } from './delivery-service-lookup.ts';
import type { HistoryValue } from './history-value.ts';
import type { StatLayout } from './stat-layout.ts';

/** What a good stat poll says about traffic: the "precomputed data" of reference 4.7. */
export interface TrafficFigures {
  /** Of the fastest interface; 0 if the format has none, null if the cache has not read it yet. */
  readonly capacityKbps: number | null;
  /** The delivery services that the payload names. */
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** For each of them its counters, in the order of `counters`, exact: 64 bits unsigned as high and low 32 bits. */
  readonly counts: Uint32Array;
}

/** Two numbers a counter. */
export const COUNTS_PER_SERVICE = counters.length * 2;

/** Whether caches with this `health.polling.format` count in the traffic of the CDN. As in Go, two do not (D27). */
export const hasTraffic = (format: string): boolean => format !== 'vstats' && format !== 'noop';

const NO_COUNTS = new Uint32Array(0);

interface Meanings {
  readonly lookup: DeliveryServiceLookup;
  readonly byXmlId: boolean;
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** Slots that count for a delivery service, and their positions in `counts`. */
  readonly slots: Uint32Array;
  readonly places: Uint32Array;
}

/**
 * Extracts the figures from samples. The meaning of the statistics is found once for each layout. So a poll
 * reads only the statistics of delivery services, and runs no regex.
 */
export class TrafficReader {
  readonly #meanings = new WeakMap<StatLayout, Meanings>();

  /** Finds the meaning of the statistics in steps, so that `read` is quick. */
  *prepare(format: string, history: CacheHistory, lookup: DeliveryServiceLookup): Work {
    if (hasTraffic(format)) yield* this.#meaningsOf(history.layout, lookup, format === 'astats-dsnames');
  }

  /**
   * @param format `health.polling.format`
   * @param history of the cache, which includes the sample
   */
  read(format: string, sample: Sample, history: CacheHistory, lookup: DeliveryServiceLookup): TrafficFigures {
    if (!hasTraffic(format)) {
      return { capacityKbps: 0, deliveryServices: [], counts: NO_COUNTS };
    }
    const meanings = finish(this.#meaningsOf(history.layout, lookup, format === 'astats-dsnames'));
    const { deliveryServices, slots, places } = meanings;
    const counts = new Uint32Array(deliveryServices.length * COUNTS_PER_SERVICE);
    const takesTexts = format === 'stats_over_http';
    for (let index = 0; index < slots.length; index++) {
      const slot = slots[index] ?? 0;
      const digits = history.newestDigits(slot);
      const isDigits = digits >= 0;
      if (isDigits && !takesTexts) continue;
      addTo(counts, places[index] ?? 0, isDigits ? digits : history.newest(slot), takesTexts);
    }
    return { capacityKbps: capacityKbpsOf(sample), deliveryServices, counts };
  }

  *#meaningsOf(layout: StatLayout, lookup: DeliveryServiceLookup, byXmlId: boolean): Work<Meanings> {
    const known = this.#meanings.get(layout);
    if (known?.lookup === lookup && known.byXmlId === byXmlId) return known;
    const indexes = new Map<DeliveryServiceId, number>();
    const slots: number[] = [];
    const places: number[] = [];
    for (const [slot, name] of layout.names.entries()) {
      // One name may have to be compared with thousands of regexes.
      if (slot % 4 === 0) yield;
      const meaning = byXmlId ? lookup.byXmlId(name) : lookup.byHost(name);
      if (meaning === null) continue;
      const index = indexes.get(meaning.xmlId) ?? indexes.size;
      indexes.set(meaning.xmlId, index);
      slots.push(slot);
      places.push(index * COUNTS_PER_SERVICE + meaning.counter * 2);
    }
    const meanings: Meanings = {
      lookup,
      byXmlId,
      deliveryServices: [...indexes.keys()],
      slots: Uint32Array.from(slots),
      places: Uint32Array.from(places),
    };
    this.#meanings.set(layout, meanings);
    return meanings;
  }
}

const LIMB = 2 ** 32;
const LARGEST = 2n ** 64n - 1n;
const LONGEST_DIGITS = 20;

/** Adds a counter without its fraction. Ignores values that are not 64-bit counts. Sums wrap as in Go. */
function addTo(counts: Uint32Array, place: number, value: HistoryValue, takesTexts: boolean): void {
  if (typeof value === 'number') {
    if (!(value >= 0 && value < LIMB * LIMB)) return;
    const whole = Math.trunc(value);
    const high = Math.floor(whole / LIMB);
    add(counts, place, high, whole - high * LIMB);
  } else if (
    takesTexts &&
    typeof value === 'string' &&
    value.length <= LONGEST_DIGITS &&
    /^\d+$/.test(value)
  ) {
    const exact = BigInt(value);
    if (exact <= LARGEST) add(counts, place, Number(exact >> 32n), Number(exact & 0xffffffffn));
  }
}

function add(counts: Uint32Array, place: number, high: number, low: number): void {
  const lowSum = (counts[place + 1] ?? 0) + low;
  counts[place + 1] = lowSum;
  counts[place] = (counts[place] ?? 0) + high + (lowSum >= LIMB ? 1 : 0);
}
