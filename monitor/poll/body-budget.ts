/** Holds a body in memory. */
export interface BodyHolder {
  /** Drops the body to make room for smaller ones. */
  evict(): void;
}

/** The limit for the bodies of all caches together. */
const BUDGET_BYTES = 128 * 2 ** 20;

/** Smaller bodies are never counted or evicted: the connection itself needs about as much memory. */
const UNCOUNTED_BYTES = 16_384;

/**
 * Limits the memory of all bodies that are arriving or waiting to be parsed. Above the limit, the largest
 * body is evicted, so that caches with huge responses cannot crowd out the others.
 */
export class BodyBudget {
  readonly #limitBytes: number;
  readonly #held = new Map<BodyHolder, number>();
  #bytes = 0;

  constructor(limitBytes: number = BUDGET_BYTES) {
    this.#limitBytes = limitBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Records the size of a holder's body. A single body may exceed the limit, because `max_body_bytes` may be
   * higher.
   * @returns false if the caller must drop this body; its `evict` is not called
   */
  reserve(holder: BodyHolder, bytes: number): boolean {
    if (bytes <= UNCOUNTED_BYTES) return true;
    this.release(holder);
    this.#held.set(holder, bytes);
    this.#bytes += bytes;
    while (this.#bytes > this.#limitBytes && this.#held.size > 1) {
      const largest = this.#largest(holder, bytes);
      this.release(largest);
      if (largest === holder) return false;
      largest.evict();
    }
    return true;
  }

  release(holder: BodyHolder): void {
    if (this.#held.size === 0) return;
    this.#bytes -= this.#held.get(holder) ?? 0;
    this.#held.delete(holder);
  }

  /** Picks the new body in a tie, so that the others can finish. */
  #largest(newHolder: BodyHolder, newBytes: number): BodyHolder {
    let largest = newHolder;
    let largestBytes = newBytes;
    for (const [holder, bytes] of this.#held) {
      if (bytes <= largestBytes) continue;
      largest = holder;
      largestBytes = bytes;
    }
    return largest;
  }
}

/** The budget for responses of caches. */
export const cacheBodies = new BodyBudget();

/**
 * Responses of other monitors are large. With a shared budget, many smaller ones of caches would evict them.
 */
export const monitorBodies = new BodyBudget(2 * BUDGET_BYTES);
