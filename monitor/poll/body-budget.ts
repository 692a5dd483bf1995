/** Holds a body in memory, and can give it up. */
export interface BodyHolder {
  /** Drops the body: the memory is needed for smaller ones. */
  evict(): void;
}

/** For all bodies of caches together. */
export const BUDGET_BYTES = 128 * 2 ** 20;

/** Smaller bodies are not counted, and never evicted: a connection itself takes about as much. */
const UNCOUNTED_BYTES = 16_384;

/**
 * Limits the memory of all bodies that are arriving or waiting to be parsed. When they exceed it, the largest
 * one is evicted, so caches with huge answers cannot crowd out the others.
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
   * Sets how much a holder has. A single body may exceed the limit, because `max_body_bytes` may be higher.
   *
   * @returns false if this holder's own body has to go; its `evict` is not called then
   */
  hold(holder: BodyHolder, bytes: number): boolean {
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

  /** Of equal bodies the newcomer goes, so that the others can finish. */
  #largest(newcomer: BodyHolder, newBytes: number): BodyHolder {
    let largest = newcomer;
    let most = newBytes;
    for (const [holder, bytes] of this.#held) {
      if (bytes <= most) continue;
      largest = holder;
      most = bytes;
    }
    return largest;
  }
}

/** For answers of caches. */
export const cacheBodies = new BodyBudget();

/** For answers of other monitors: they are large, and must not lose against many smaller ones of caches. */
export const monitorBodies = new BodyBudget(2 * BUDGET_BYTES);
