import type { CacheName } from '../../../common/ids.ts';
import { sleep } from '../../../common/testing/waiting.ts';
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

const healthyState: Partial<CacheState> = {
  httpStatus: 200,
  notAvailable: false,
  loadAverage: 0.2,
  behaviour: { kind: 'healthy' },
};

/** Tracks which simulated caches really work, and since when. Monotonic times. */
export class CacheFaults {
  readonly #cdn: SimulatedCdn;
  readonly #broken = new Map<CacheName, number>();
  readonly #restored = new Map<CacheName, number>();
  changes = 0;

  constructor(cdn: SimulatedCdn) {
    this.#cdn = cdn;
  }

  /** Breaks a healthy cache, cycling through the faults, or restores a broken one. */
  async toggle(cache: CacheName): Promise<void> {
    this.changes++;
    if (this.#broken.has(cache)) {
      await this.#cdn.farm.update(cache, healthyState);
      this.#broken.delete(cache);
      this.#restored.set(cache, performance.now());
    } else {
      await this.#cdn.farm.update(cache, faults[this.changes % faults.length] ?? {});
      this.#restored.delete(cache);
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
    return nowMs - (this.#restored.get(cache) ?? Number.NEGATIVE_INFINITY);
  }

  get broken(): number {
    return this.#broken.size;
  }
}

/** A prime step, so that neighbouring caches do not fail together. */
const STRIDE = 7;

/**
 * Takes two steps in turn, `everyMs` apart: it breaks a cache, and restores the oldest if `maxBroken` are broken. So each
 * stays broken for `2 * maxBroken - 1` steps. Restores all at the end.
 */
export async function cycleFaults(
  truth: CacheFaults,
  caches: readonly CacheName[],
  isOver: () => boolean,
  { maxBroken, everyMs }: { readonly maxBroken: number; readonly everyMs: number },
): Promise<void> {
  const broken: CacheName[] = [];
  for (let turn = 0; !isOver(); turn++) {
    const cache = caches[(turn * STRIDE) % caches.length];
    if (cache === undefined) return;
    broken.push(cache);
    await truth.toggle(cache);
    await sleep(everyMs);
    const oldest = broken.length >= maxBroken ? broken.shift() : undefined;
    if (oldest !== undefined) await truth.toggle(oldest);
    await sleep(everyMs);
  }
  for (const cache of broken) await truth.toggle(cache);
}
