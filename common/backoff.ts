/** Returns `first`, doubled for each earlier failure, but at most `max`. Both have the caller's unit. */
export const backoffDelay = (first: number, max: number, earlierFailures: number): number =>
  Math.min(max, first * 2 ** earlierFailures);

export interface BackoffOptions {
  readonly firstMs: number;
  readonly maxMs: number;
  /** Uniform in [0, 1). */
  readonly random?: () => number;
}

/**
 * Exponential backoff from `firstMs` to `maxMs`. Each delay is a random 50 to 100 % of that, so that clients
 * do not retry in lockstep.
 */
export class Backoff {
  readonly #options: BackoffOptions;
  #failures = 0;

  constructor(options: BackoffOptions) {
    this.#options = options;
  }

  /** Counts a failure, and returns the delay in ms. */
  next(): number {
    const { firstMs, maxMs, random = Math.random } = this.#options;
    return backoffDelay(firstMs, maxMs, this.#failures++) * (0.5 + random() / 2);
  }

  reset(): void {
    this.#failures = 0;
  }
}
