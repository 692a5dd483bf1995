import type { Timers } from '../../common/timers.ts';

/** How often to check, in ms. A hold-up up to this long may go unnoticed. */
const LOOK_EVERY_MS = 100;

/** A timer is normally no later than this, in ms. If it is, the process was stopped or busy. */
export const NOTICEABLE_MS = 20;

/**
 * Measures how long this process was held up: stopped, or busy with one thing. Answers wait unread during
 * that time, so it must not count as response time of the caches.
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
    if (this.#timer === null) this.#look();
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  /** Total ms, including a hold-up that is noticed only now. */
  totalAt(nowMs: number): number {
    return this.#timer === null ? this.#totalMs : this.#totalMs + this.#lateAt(nowMs);
  }

  #look(): void {
    this.#dueMs = this.#timers.now() + LOOK_EVERY_MS;
    this.#timer = this.#timers.set(() => {
      this.#totalMs += this.#lateAt(this.#timers.now());
      this.#look();
    }, LOOK_EVERY_MS);
  }

  #lateAt(nowMs: number): number {
    const lateMs = nowMs - this.#dueMs;
    return lateMs > NOTICEABLE_MS ? lateMs : 0;
  }
}
