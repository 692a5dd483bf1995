import type { CacheStates } from '../health/cache-states.ts';
import type { CombinedStates } from './combined-states.ts';

/** With polls this frequent, every count is due. They cost far more than it does. */
const FREQUENT_MS = 15_000;

/** A regular step may come this much early. */
const TOLERANCE_MS = 1000;

export interface Counted {
  readonly states: Pick<CacheStates, 'changeRevision'>;
  readonly combined: Pick<CombinedStates, 'revision'>;
  readonly healthIntervalMs: () => number;
}

/**
 * Decides when a regular step has to go through all caches again: after a verdict has changed, and otherwise once all
 * have been polled again. So its cost follows the polls, and not the number of caches.
 */
export class Recount {
  readonly #counted: Counted;
  readonly #maxPauseMs: number;
  #revision = Number.NaN;
  #countedMs = Number.NEGATIVE_INFINITY;

  constructor(counted: Counted, maxPauseMs = Number.POSITIVE_INFINITY) {
    this.#counted = counted;
    this.#maxPauseMs = maxPauseMs;
  }

  /** Returns true if the caller has to count now. `nowMs` is on the monotonic clock. */
  isDue(nowMs: number): boolean {
    const { states, combined, healthIntervalMs } = this.#counted;
    const revision = states.changeRevision + combined.revision;
    const pauseMs = Math.min(healthIntervalMs(), this.#maxPauseMs);
    const hasChanged = revision !== this.#revision;
    if (!hasChanged && pauseMs > FREQUENT_MS && nowMs < this.#countedMs + pauseMs - TOLERANCE_MS)
      return false;
    this.#revision = revision;
    // A count may still show a change that has just ended, so another one follows.
    this.#countedMs = hasChanged ? Number.NEGATIVE_INFINITY : nowMs;
    return true;
  }

  /** Makes the next count due. */
  reset(): void {
    this.#countedMs = Number.NEGATIVE_INFINITY;
  }
}
