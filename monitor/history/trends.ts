import type { CombinedCache } from '../peers/combined-states.ts';

export const TREND_SPAN_MS = 6 * 3_600_000;

/** The interval between CDN-wide points. */
export const CDN_STEP_MS = 15_000;

/**
 * Returns the interval between per-cache points (7 bytes each). It grows with the CDN to stay within 13 MB.
 */
export const cacheStepMs = (caches: number): number => 120_000 * Math.max(1, Math.ceil(caches / 10_000));

/** The whole CDN at one time. A cache that was down at any time since the previous point counts as down. */
export interface CdnPoint {
  /** The time in ms since the epoch. */
  readonly timeMs: number;
  readonly kbps: number;
  readonly capacityKbps: number;
  /** The capacity of the caches that routers may use. */
  readonly availableCapacityKbps: number;
  readonly available: number;
  readonly down: number;
}

/** The measurements of a cache. A value is null if this monitor does not know it. */
export interface CacheValues {
  readonly kbps: number | null;
  readonly loadAverage: number | null;
}

export interface CachePoint extends CacheValues {
  readonly timeMs: number;
  /** False if the cache was unavailable at any time since the previous point. */
  readonly isAvailable: boolean;
}

/** All caches at one time. The arrays are in the order of `names`. */
interface CacheSample {
  readonly timeMs: number;
  /** Sorted. Samples share this list as long as the set of caches stays the same. */
  readonly names: readonly string[];
  readonly states: Uint8Array;
  readonly kbps: Float32Array;
  /** Load averages, in hundredths. */
  readonly loads: Uint16Array;
}

const [NO_VERDICT, UNAVAILABLE, AVAILABLE] = [0, 1, 2];
const NO_LOAD = 0xffff;

/** Bandwidth and availability of the last six hours, for the CDN and for each cache. Oldest first. */
export class Trends {
  #points: readonly CdnPoint[] = [];
  #samples: readonly CacheSample[] = [];

  /** Adds a CDN-wide point. `caches` is sorted by name. */
  addCdnPoint(
    caches: readonly CombinedCache[],
    { kbps, capacityKbps }: Pick<CdnPoint, 'kbps' | 'capacityKbps'>,
    timeMs: number,
  ): void {
    const previousMs = this.#points.at(-1)?.timeMs ?? timeMs;
    let [available, down] = [0, 0];
    for (const cache of caches) {
      const state = stateSince(cache, previousMs);
      if (state === AVAILABLE) available++;
      else if (state === UNAVAILABLE && cache.monitored.status === 'REPORTED') down++;
    }
    const point = {
      timeMs,
      kbps: Math.round(kbps),
      capacityKbps,
      availableCapacityKbps: capacityKbps,
      available,
      down,
    };
    this.#points = withNewest(this.#points, point, CDN_STEP_MS);
  }

  /** Adds a point for each cache. `caches` is sorted by name. */
  addCachePoints(
    caches: readonly CombinedCache[],
    valuesOf: (cache: CombinedCache) => CacheValues,
    timeMs: number,
  ): void {
    const previous = this.#samples.at(-1);
    const { length } = caches;
    const names: string[] = [];
    const [states, kbps, loads] = [new Uint8Array(length), new Float32Array(length), new Uint16Array(length)];
    for (const cache of caches) {
      const at = names.push(cache.monitored.name) - 1;
      const values = valuesOf(cache);
      states[at] = stateSince(cache, previous?.timeMs ?? timeMs);
      kbps[at] = values.kbps ?? Number.NaN;
      loads[at] = values.loadAverage === null ? NO_LOAD : hundredths(values.loadAverage);
    }
    const isSame =
      previous?.names.length === length && previous.names.every((name, at) => name === names[at]);
    const sample = { timeMs, names: isSame ? previous.names : names, states, kbps, loads };
    this.#samples = withNewest(this.#samples, sample, cacheStepMs(length));
  }

  get points(): readonly CdnPoint[] {
    return this.#points;
  }

  /** The interval between per-cache points at the current size of the CDN. */
  get cacheStepMs(): number {
    return cacheStepMs(this.#samples.at(-1)?.names.length ?? 0);
  }

  /** Returns the points of a cache, skipping times at which it had no verdict. */
  ofCache(name: string): readonly CachePoint[] {
    return this.#samples.flatMap(({ timeMs, names, states, kbps, loads }) => {
      const at = indexOf(names, name);
      const [state = NO_VERDICT, sent = Number.NaN, load = NO_LOAD] = [states[at], kbps[at], loads[at]];
      if (state === NO_VERDICT) return [];
      return {
        timeMs,
        isAvailable: state === AVAILABLE,
        kbps: Number.isNaN(sent) ? null : Math.round(sent),
        loadAverage: load === NO_LOAD ? null : load / 100,
      };
    });
  }
}

const hundredths = (value: number): number => Math.max(0, Math.min(NO_LOAD - 1, Math.round(value * 100)));

/** Returns the worst state since `sinceMs`, so that a short outage between two points is visible. */
function stateSince({ verdict, since }: CombinedCache, sinceMs: number): number {
  if (verdict === null) return NO_VERDICT;
  const hasRecovered = since !== null && !since.isLonger && since.timeMs > sinceMs;
  return verdict.isAvailable && !hasRecovered ? AVAILABLE : UNAVAILABLE;
}

/** Appends a point. Drops expired points, and any that lie in the future because the clock was set back. */
function withNewest<Point extends { readonly timeMs: number }>(
  points: readonly Point[],
  newest: Point,
  stepMs: number,
): readonly Point[] {
  return points
    .filter(({ timeMs }) => timeMs < newest.timeMs && timeMs > newest.timeMs - TREND_SPAN_MS)
    .concat(newest)
    .slice(-Math.ceil(TREND_SPAN_MS / stepMs));
}

/** Binary search. Returns -1 if the name is not found. */
function indexOf(names: readonly string[], name: string): number {
  let [low, high] = [0, names.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((names[middle] ?? name) < name) low = middle + 1;
    else high = middle;
  }
  return names[low] === name ? low : -1;
}
