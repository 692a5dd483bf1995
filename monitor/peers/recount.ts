import type { CacheStates } from '../health/cache-states.ts';
import type { CombinedStates } from './combined-states.ts';

/** With polls this frequent, every count is due. They cost far more than it does. */
const FREQUENT_MS = 15_000;

/** A regular step may come this much early. */
const TOLERANCE_MS = 1000;

interface Counted {
  readonly states: Pick<CacheStates, 'changeRevision'>;
  readonly combined: Pick<CombinedStates, 'revision'>;
}

/**
 * Decides when a regular step has to go through all caches again: after a verdict has changed, and otherwise once all
 * have new measurements. So its cost follows the polls, and not the number of caches.
 */
export class Recount {
  readonly #counted: Counted;
  readonly #roundMs: () => number;
  #revision = Number.NaN;
  #countedMs = Number.NEGATIVE_INFINITY;

  /** @param roundMs returns the time in which all caches get new measurements */
  constructor(counted: Counted, roundMs: () => number) {
    this.#counted = counted;
    this.#roundMs = roundMs;
  }

  /** Returns true if the caller has to count now. `nowMs` is on the monotonic clock. */
  isDue(nowMs: number): boolean {
    const { states, combined } = this.#counted;
    const revision = states.changeRevision + combined.revision;
    const pauseMs = this.#roundMs();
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
