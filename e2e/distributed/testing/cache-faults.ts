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

const EVERY_MS = 200;
/** A prime step, so that neighbouring caches do not fail together. */
const STRIDE = 7;
/** Each cache stays broken for twice this many steps (12 s by default), longer than any monitor needs to notice. */
const MAX_BROKEN = 30;

/** Keeps breaking caches, and restores the oldest when 30 are broken. Restores all at the end. */
export async function cycleFaults(
  truth: CacheFaults,
  caches: readonly CacheName[],
  isOver: () => boolean,
  everyMs: number = EVERY_MS,
): Promise<void> {
  const broken: CacheName[] = [];
  for (let step = 0; !isOver(); await sleep(everyMs)) {
    const oldest = broken.length >= MAX_BROKEN ? broken.shift() : undefined;
    const cache = oldest ?? caches[(step++ * STRIDE) % caches.length];
    if (cache === undefined) return;
    if (oldest === undefined) broken.push(cache);
    await truth.toggle(cache);
  }
  for (const cache of broken) await truth.toggle(cache);
}
