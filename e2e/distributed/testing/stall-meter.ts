const CHECK_INTERVAL_MS = 50;

/**
 * Measures event loop stalls of this process. Simulated caches do not answer during a stall, so failures in
 * that time are not the monitors' fault.
 */
export class StallMeter {
  #lastMs = performance.now();
  #longestMs = 0;
  #endedMs = Number.NEGATIVE_INFINITY;
  readonly #toleratedMs: number;
  readonly #timer: NodeJS.Timeout;

  /** @param toleratedMs the longest stall that cannot make a poll fail */
  constructor(toleratedMs: number) {
    this.#toleratedMs = toleratedMs;
    this.#timer = setInterval(() => this.#look(), CHECK_INTERVAL_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** The end of the last stall that could make polls fail, on the monotonic clock. */
  get endedMs(): number {
    return this.#endedMs;
  }

  /** The longest stall since the last reset. */
  get longestMs(): number {
    return this.#longestMs;
  }

  /** Returns the longest stall and resets it. */
  takeLongestMs(): number {
    const longestMs = this.#longestMs;
    this.#longestMs = 0;
    return longestMs;
  }

  #look(): void {
    const nowMs = performance.now();
    const lateMs = nowMs - this.#lastMs - CHECK_INTERVAL_MS;
    this.#lastMs = nowMs;
    this.#longestMs = Math.max(this.#longestMs, lateMs);
    if (lateMs > this.#toleratedMs) this.#endedMs = nowMs;
  }
}
