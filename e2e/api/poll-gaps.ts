import type { CacheFarm } from '../../sim/cache-farm.ts';
import type { SimulatedCache } from '../../sim/simulated-cache.ts';

const EVERY_MS = 100;

/** Measures, at the caches themselves, how long they go without a poll. */
export class PollGaps {
  readonly #last = new Map<SimulatedCache, { readonly polls: number; readonly idleChecks: number }>();
  readonly #timer: NodeJS.Timeout;
  #mostIdleChecks = 0;

  constructor(farm: CacheFarm) {
    // It counts checks instead of time, so a stall of the machine is no gap.
    this.#timer = setInterval(() => {
      for (const cache of farm.caches()) {
        const polls = cache.healthPolls + cache.fullPolls;
        const last = this.#last.get(cache);
        const idleChecks = last?.polls === polls ? last.idleChecks + 1 : 0;
        this.#last.set(cache, { polls, idleChecks });
        this.#mostIdleChecks = Math.max(this.#mostIdleChecks, idleChecks);
      }
    }, EVERY_MS);
  }

  /** Returns the longest gap since the last call. */
  takeLongestMs(): number {
    const longestMs = (this.#mostIdleChecks + 1) * EVERY_MS;
    this.#mostIdleChecks = 0;
    return longestMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
