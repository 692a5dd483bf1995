import type { Timers } from '../../common/time.ts';

/** A stall shorter than this may go unnoticed. */
const CHECK_INTERVAL_MS = 100;

/** A timer that is later than this means that the process was stopped or busy. */
export const MIN_STALL_MS = 20;

/** A poll passes the event loop three times, and half its timeout has room for stalls of this length. */
const HARMLESS_MS = 200;

/** A wait for a response is prolonged by at most this many timeouts. */
const MAX_ALLOWED_TIMEOUTS = 2;

/** A monitor with enough CPU runs its timers less than this late, on average. */
const NORMAL_MS = 50;

const MAX_STRETCH = 8;

/** The weight of the latest check. One stall alone, such as for a snapshot, stays below `NORMAL_MS`. */
const WEIGHT = 0.1;

/**
 * Measures how long the event loop was stalled, because the process was stopped or busy. Responses wait
 * unread during a stall, so it must not count as the response time of a cache.
 */
export class EventLoopStalls {
  #totalMs = 0;
  #excessMs = 0;
  #averageMs = 0;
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

  /** Like `totalAt`, but counts only what each stall lasted beyond a harmless time. */
  excessAt(nowMs: number): number {
    return this.#excessMs + (this.#timer === null ? 0 : Math.max(0, this.#lateAt(nowMs) - HARMLESS_MS));
  }

  /** Returns how much longer to wait for a response, if `excessAt` was `beforeMs` at the request. */
  allowanceMs(beforeMs: number, timeoutMs: number): number {
    return Math.min(this.excessAt(this.#timers.now()) - beforeMs, MAX_ALLOWED_TIMEOUTS * timeoutMs);
  }

  /** Normally 1. A monitor that is short of CPU does the work that can wait this many times more slowly. */
  get stretch(): number {
    return Math.max(1, this.#averageMs / NORMAL_MS);
  }

  #scheduleCheck(): void {
    this.#dueMs = this.#timers.now() + CHECK_INTERVAL_MS;
    this.#timer = this.#timers.set(() => {
      const lateMs = this.#lateAt(this.#timers.now());
      this.#totalMs += lateMs;
      this.#excessMs += Math.max(0, lateMs - HARMLESS_MS);
      this.#averageMs += WEIGHT * (Math.min(lateMs, MAX_STRETCH * NORMAL_MS) - this.#averageMs);
      this.#scheduleCheck();
    }, CHECK_INTERVAL_MS);
  }

  #lateAt(nowMs: number): number {
    const lateMs = nowMs - this.#dueMs;
    return lateMs > MIN_STALL_MS ? lateMs : 0;
  }
}
