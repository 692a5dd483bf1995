import type { CacheName } from '../../../common/ids.ts';
import type { CacheState } from '../../../sim/simulated-cache.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';

/** Cache failures that the next poll detects. */
const faults: readonly Partial<CacheState>[] = [
  { httpStatus: 500 },
  { notAvailable: true },
  { loadAverage: 60 },
  { behaviour: { kind: 'close' } },
  { behaviour: { kind: 'refused' } },
  { behaviour: { kind: 'hang' } },
  { behaviour: { kind: 'garbage-body' } },
];

const sound: Partial<CacheState> = {
  httpStatus: 200,
  notAvailable: false,
  loadAverage: 0.2,
  behaviour: { kind: 'healthy' },
};

/** Tracks which simulated caches really work, and since when. Monotonic times. */
export class Truth {
  readonly #cdn: SimulatedCdn;
  readonly #broken = new Map<CacheName, number>();
  readonly #mended = new Map<CacheName, number>();
  changes = 0;

  constructor(cdn: SimulatedCdn) {
    this.#cdn = cdn;
  }

  /** Breaks a healthy cache, cycling through the faults, or restores a broken one. */
  async turn(cache: CacheName): Promise<void> {
    this.changes++;
    if (this.#broken.has(cache)) {
      await this.#cdn.farm.update(cache, sound);
      this.#broken.delete(cache);
      this.#mended.set(cache, performance.now());
    } else {
      await this.#cdn.farm.update(cache, faults[this.changes % faults.length] ?? {});
      this.#mended.delete(cache);
      this.#broken.set(cache, performance.now());
    }
  }

  /** Returns how long the cache has been broken, or null if it works. */
  brokenForMs(cache: CacheName, nowMs: number): number | null {
    const sinceMs = this.#broken.get(cache);
    return sinceMs === undefined ? null : nowMs - sinceMs;
  }

  /** Returns how long the cache has worked, or null if it is broken. */
  workingForMs(cache: CacheName, nowMs: number): number | null {
    if (this.#broken.has(cache)) return null;
    return nowMs - (this.#mended.get(cache) ?? Number.NEGATIVE_INFINITY);
  }

  get broken(): number {
    return this.#broken.size;
  }
}
