import type { CachePoint } from '../api/cache-routes.ts';
import type { CdnPoint } from '../api/web-ui-routes.ts';
import type { CombinedCache } from '../peers/combined-states.ts';
import {
  type CacheColumns,
  type CacheValues,
  indexOf,
  setValues,
  sharedNames,
  valuesAt,
} from './cache-columns.ts';
import { filled, merged, perStep, recent, type Scale, withNewest } from './series.ts';
import { WEEK_MS } from './watched-time.ts';

export const TREND_SPAN_MS = 6 * 3_600_000;

/** The intervals between CDN-wide points, in the last six hours and in the week. */
export const CDN_STEP_MS = 15_000;
export const WEEK_STEP_MS = 300_000;

const HOURS: Scale = { spanMs: TREND_SPAN_MS, stepMs: CDN_STEP_MS };
const WEEK: Scale = { spanMs: WEEK_MS, stepMs: WEEK_STEP_MS };

/**
 * Returns the interval between per-cache points (5 bytes each). It grows with the CDN to stay within 9 MB.
 */
export const cacheStepMs = (caches: number): number => 120_000 * Math.max(1, Math.ceil(caches / 10_000));

/** All caches at one time. */
export interface CacheSample extends CacheColumns {
  readonly states: Uint8Array;
}

/** All lists are in the order in which they were recorded. */
export interface TrendData {
  readonly points: readonly CdnPoint[];
  readonly weekPoints: readonly CdnPoint[];
  readonly samples: readonly CacheSample[];
}

const [NO_VERDICT, UNAVAILABLE, AVAILABLE] = [0, 1, 2];

/** Bandwidth and availability: of the CDN for a week, and of each cache for six hours. */
export class Trends implements TrendData {
  points: readonly CdnPoint[] = [];
  /** Each point has the worst values of its step. */
  weekPoints: readonly CdnPoint[] = [];
  samples: readonly CacheSample[] = [];
  /** Increases with each change of the CDN-wide points. */
  revision = 0;
  /** This monitor's latest point. Those in `points` may be inherited. */
  #last: CdnPoint | null = null;

  addCdnPoint(
    caches: readonly CombinedCache[],
    {
      kbps,
      capacityKbps,
      availableCapacityKbps,
      unmeasured,
      usableKbps,
    }: Omit<CdnPoint, 'timeMs' | 'available' | 'down'>,
    timeMs: number,
  ): void {
    const previousMs = this.points.at(-1)?.timeMs ?? timeMs;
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
      availableCapacityKbps,
      unmeasured,
      available,
      down,
      usableKbps,
    };
    this.#add(point);
  }

  /** Adds the values of the last point again. */
  repeatCdnPoint(timeMs: number): void {
    if (this.#last !== null) this.#add({ ...this.#last, timeMs });
  }

  #add(point: CdnPoint): void {
    this.#last = point;
    this.points = withNewest(this.points, point, HOURS);
    this.weekPoints = perStep([...this.weekPoints, point], WEEK, worst);
    this.revision++;
  }

  /** Adds a point for each cache. `caches` is sorted by name. */
  addCachePoints(
    caches: readonly CombinedCache[],
    valuesOf: (cache: CombinedCache) => CacheValues,
    timeMs: number,
  ): void {
    const previous = this.samples.at(-1);
    const { length } = caches;
    const names = caches.map(({ monitored }) => monitored.name);
    const [states, kbps, loads] = [new Uint8Array(length), new Uint16Array(length), new Uint16Array(length)];
    const sample = { timeMs, names: sharedNames(names, previous?.names), states, kbps, loads };
    caches.forEach((cache, at) => {
      states[at] = stateSince(cache, previous?.timeMs ?? timeMs);
      setValues(sample, at, valuesOf(cache));
    });
    this.samples = withNewest(this.samples, sample, scaleOf(sample));
  }

  /** Fills the gaps with the trends of another monitor, or of an earlier run. */
  inherit({ points, weekPoints, samples }: TrendData): void {
    this.points = filled(this.points, points, HOURS);
    this.weekPoints = perStep(merged(weekPoints, this.weekPoints), WEEK, worst);
    this.samples = filled(this.samples, samples, scaleOf(this.samples.at(-1) ?? samples.at(-1)));
    this.revision++;
  }

  /** The interval between per-cache points at the current size of the CDN. */
  get cacheStepMs(): number {
    return scaleOf(this.samples.at(-1)).stepMs;
  }

  /** Returns the points of the whole CDN in a range that ends now, oldest first. */
  ofCdn(range: '6h' | '7d', nowMs: number): { stepMs: number; points: readonly CdnPoint[] } {
    const [points, scale] = range === '6h' ? [this.points, HOURS] : [this.weekPoints, WEEK];
    return { stepMs: scale.stepMs, points: recent(points, scale, nowMs) };
  }

  /** Returns the points of a cache, skipping times at which it had no verdict. */
  ofCache(name: string, nowMs: number): readonly CachePoint[] {
    return recent(this.samples, HOURS, nowMs).flatMap((sample) => {
      const at = indexOf(sample.names, name);
      const state = sample.states[at] ?? NO_VERDICT;
      if (state === NO_VERDICT) return [];
      return { timeMs: sample.timeMs, isAvailable: state === AVAILABLE, ...valuesAt(sample, at) };
    });
  }
}

const scaleOf = (sample: CacheSample | undefined): Scale => ({
  spanMs: TREND_SPAN_MS,
  stepMs: cacheStepMs(sample?.names.length ?? 0),
});

/** Traffic and capacity come from the more complete moment, or else the fuller one, so their ratio has occurred. */
function worst(earlier: CdnPoint, later: CdnPoint): CdnPoint {
  const useOf = ({ kbps, usableKbps }: CdnPoint): number => kbps / Math.max(1, usableKbps);
  const fuller =
    (later.unmeasured - earlier.unmeasured || useOf(earlier) - useOf(later)) > 0 ? earlier : later;
  const { available, down } = earlier.down > later.down ? earlier : later;
  return { ...fuller, timeMs: Math.max(earlier.timeMs, later.timeMs), available, down };
}

/** Returns the worst state since `sinceMs`, so that a short outage between two points is visible. */
function stateSince({ served: verdict, since }: CombinedCache, sinceMs: number): number {
  if (verdict === null) return NO_VERDICT;
  const hasRecovered = since !== null && !since.isLonger && since.timeMs > sinceMs;
  return verdict.isAvailable && !hasRecovered ? AVAILABLE : UNAVAILABLE;
}
