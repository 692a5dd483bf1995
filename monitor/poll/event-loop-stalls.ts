import type { Timers } from '../../common/time.ts';

/** A stall shorter than this may go unnoticed. */
const CHECK_INTERVAL_MS = 100;

/** A timer that is later than this means that the process was stopped or busy. */
export const MIN_STALL_MS = 20;

/**
 * Measures how long the event loop was stalled, because the process was stopped or busy. Responses wait
 * unread during a stall, so it must not count as the response time of a cache.
 */
export class EventLoopStalls {
  #totalMs = 0;
  #dueMs = 0;
  #timer: object | null = null;
  readonly #timers: Timers;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  start(): void {
    if (this.#timer === null) this.#scheduleCheck();
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  /** Returns the total stall time in ms, including a stall that the timer has not recorded yet. */
  totalAt(nowMs: number): number {
    return this.#timer === null ? this.#totalMs : this.#totalMs + this.#lateAt(nowMs);
  }

  #scheduleCheck(): void {
    this.#dueMs = this.#timers.now() + CHECK_INTERVAL_MS;
    this.#timer = this.#timers.set(() => {
      this.#totalMs += this.#lateAt(this.#timers.now());
      this.#scheduleCheck();
    }, CHECK_INTERVAL_MS);
  }

  #lateAt(nowMs: number): number {
    const lateMs = nowMs - this.#dueMs;
    return lateMs > MIN_STALL_MS ? lateMs : 0;
  }
}
