import type { DeliveryServiceId } from '../../common/ids.ts';
import { finish, type Work } from '../../common/work.ts';
import { counters } from '../api/shared-schemas.ts';
import type { ResponseCounts } from '../health/error-window.ts';
import { fastestInterfaceKbps } from '../health/sample-values.ts';
import type { Sample } from '../parse/sample.ts';
import type { DeliveryServiceLookup } from './delivery-service-lookup.ts';
import type { CacheHistory } from './history/cache-history.ts';
import type { HistoryValue } from './history/entries.ts';
import type { StatLayout } from './history/stat-layout.ts';

/** The traffic counters of a successful stat poll. The Go monitor calls them "precomputed data". */
export interface TrafficCounters {
  /**
   * The speed of the fastest interface: 0 if the format has none, or null if the cache has not read it yet.
   */
  readonly capacityKbps: number | null;
  /** The delivery services that appear in the payload. */
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** The `counters` of each delivery service, each as the high and low 32 bits of a uint64. */
  readonly counts: Uint32Array;
  /** The host regexes that assigned the statistics. Counts by different ones cannot be compared. */
  readonly lookup?: DeliveryServiceLookup | undefined;
}

/** Each counter takes two array elements. */
export const COUNTS_PER_SERVICE = counters.length * 2;

/**
 * Returns true if caches with this `health.polling.format` count toward CDN traffic, as in the Go monitor
 * (D27).
 */
export const hasTraffic = (format: string): boolean => format !== 'vstats' && format !== 'noop';

const NO_COUNTS = new Uint32Array(0);

interface SlotMapping {
  readonly lookup: DeliveryServiceLookup;
  readonly byXmlId: boolean;
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** The slots that belong to a delivery service, and their offsets in `counts`. */
  readonly slots: Uint32Array;
  readonly offsets: Uint32Array;
}

/**
 * Extracts the traffic counters from samples. Statistics are mapped to delivery services once per layout, so
 * a poll reads only the relevant slots and runs no regex.
 */
export class TrafficReader {
  readonly #mappings = new WeakMap<StatLayout, SlotMapping>();

  /**
   * Computes the mapping in steps. Otherwise `read` computes it in one go, which can block the event loop.
   */
  *prepare(format: string, history: CacheHistory, lookup: DeliveryServiceLookup): Work {
    if (hasTraffic(format)) yield* this.#mappingOf(history.layout, lookup, format === 'astats-dsnames');
  }

  /**
   * @param format the cache's `health.polling.format`
   * @param history the cache's history, whose latest sample is `sample`
   */
  read(
    format: string,
    sample: Sample,
    history: CacheHistory,
    lookup: DeliveryServiceLookup,
  ): TrafficCounters {
    if (!hasTraffic(format)) {
      return { capacityKbps: 0, deliveryServices: [], counts: NO_COUNTS };
    }
    const mapping = finish(this.#mappingOf(history.layout, lookup, format === 'astats-dsnames'));
    const { deliveryServices, slots, offsets } = mapping;
    const counts = new Uint32Array(deliveryServices.length * COUNTS_PER_SERVICE);
    const acceptsStrings = format === 'stats_over_http';
    for (let index = 0; index < slots.length; index++) {
      const slot = slots[index] ?? 0;
      const digits = history.newestDigits(slot);
      const isDigits = digits >= 0;
      if (isDigits && !acceptsStrings) continue;
      addTo(counts, offsets[index] ?? 0, isDigits ? digits : history.newest(slot), acceptsStrings);
    }
    return { capacityKbps: fastestInterfaceKbps(sample), deliveryServices, counts, lookup };
  }

  *#mappingOf(layout: StatLayout, lookup: DeliveryServiceLookup, byXmlId: boolean): Work<SlotMapping> {
    const known = this.#mappings.get(layout);
    if (known?.lookup === lookup && known.byXmlId === byXmlId) return known;
    const indexes = new Map<DeliveryServiceId, number>();
    const slots: number[] = [];
    const offsets: number[] = [];
    for (const [slot, name] of layout.names.entries()) {
      // One name may have to be matched against thousands of regexes.
      if (slot % 4 === 0) yield;
      const match = byXmlId ? lookup.byXmlId(name) : lookup.byHost(name);
      if (match === null) continue;
      const index = indexes.getOrInsert(match.xmlId, indexes.size);
      slots.push(slot);
      offsets.push(index * COUNTS_PER_SERVICE + match.counter * 2);
    }
    const mapping: SlotMapping = {
      lookup,
      byXmlId,
      deliveryServices: [...indexes.keys()],
      slots: Uint32Array.from(slots),
      offsets: Uint32Array.from(offsets),
    };
    this.#mappings.set(layout, mapping);
    return mapping;
  }
}

const LIMB = 2 ** 32;
const MAX_UINT64 = 2n ** 64n - 1n;
const MAX_UINT64_DIGITS = 20;

/** Adds a counter, dropping any fraction. Ignores values that are not a uint64. Sums wrap around as in Go. */
function addTo(counts: Uint32Array, offset: number, value: HistoryValue, acceptsStrings: boolean): void {
  if (typeof value === 'number') {
    if (!(value >= 0 && value < LIMB * LIMB)) return;
    const whole = Math.trunc(value);
    const high = Math.floor(whole / LIMB);
    add(counts, offset, high, whole - high * LIMB);
  } else if (
    acceptsStrings &&
    typeof value === 'string' &&
    value.length <= MAX_UINT64_DIGITS &&
    /^\d+$/.test(value)
  ) {
    const exact = BigInt(value);
    if (exact <= MAX_UINT64) add(counts, offset, Number(exact >> 32n), Number(exact & 0xffffffffn));
  }
}

function add(counts: Uint32Array, offset: number, high: number, low: number): void {
  const lowSum = (counts[offset + 1] ?? 0) + low;
  counts[offset + 1] = lowSum;
  counts[offset] = (counts[offset] ?? 0) + high + (lowSum >= LIMB ? 1 : 0);
}

const ERRORS = counters.indexOf('status_5xx');
const STATUSES = counters.flatMap((name, index) => (name.startsWith('status_') ? [index] : []));

/** Sums the responses of all delivery services. */
export function sumResponses({ counts }: TrafficCounters): ResponseCounts {
  let [all, errors] = [0, 0];
  for (let start = 0; start < counts.length; start += COUNTS_PER_SERVICE) {
    for (const counter of STATUSES) {
      const count = (counts[start + 2 * counter] ?? 0) * LIMB + (counts[start + 2 * counter + 1] ?? 0);
      all += count;
      if (counter === ERRORS) errors += count;
    }
  }
  return { all, errors };
}
