import { type Clock, monotonicClock } from '../time.ts';

/**
 * A token bucket for `perSecond` requests a second, with bursts of `burst`. Requests proceed in order of
 * arrival.
 */
export class RateLimit {
  readonly #perMs: number;
  readonly #burst: number;
  readonly #clock: Clock;
  /** A negative value is the number of waiting requests. */
  #tokens: number;
  #filledMs: number;

  constructor(perSecond: number, burst: number, clock: Clock = monotonicClock) {
    this.#perMs = perSecond / 1000;
    this.#burst = burst;
    this.#clock = clock;
    this.#tokens = burst;
    this.#filledMs = clock.now();
  }

  /**
   * Resolves when a request may be sent. If the signal is aborted, it resolves early and returns its token.
   */
  async turn(signal: AbortSignal): Promise<void> {
    const now = this.#clock.now();
    this.#tokens = Math.min(this.#burst, this.#tokens + (now - this.#filledMs) * this.#perMs);
    this.#filledMs = now;
    this.#tokens -= 1;
    if (this.#tokens >= 0) return;
    await this.#clock.sleep(-this.#tokens / this.#perMs, signal);
    if (signal.aborted) this.#tokens += 1;
  }
}
