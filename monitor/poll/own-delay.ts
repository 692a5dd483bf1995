import { setImmediate as nextTurn } from 'node:timers/promises';
import { monotonicNow } from '../../common/time.ts';

const INTERVAL_MS = 250;

/** The median of this many readings leaves single stalls out. */
const READINGS = 9;

/**
 * Measures how late this process notices an event. A busy host makes every round trip seem that much longer. A reading
 * is what a request needs too: the process wakes up, and its event loop turns twice.
 */
export class OwnDelay {
  /** The usual delay of the last seconds. */
  ms = 0;
  readonly #readings: number[] = [];
  #timer: NodeJS.Timeout | null = null;

  start(): void {
    this.#readAfter(1);
  }

  stop(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  #readAfter(waitMs: number): void {
    const dueMs = monotonicNow() + waitMs;
    this.#timer = setTimeout(async () => {
      await nextTurn();
      await nextTurn();
      if (this.#readings.push(Math.max(0, monotonicNow() - dueMs)) > READINGS) this.#readings.shift();
      this.ms = this.#readings.toSorted((a, b) => a - b)[this.#readings.length >> 1] ?? 0;
      if (this.#timer !== null) this.#readAfter(INTERVAL_MS);
    }, waitMs).unref();
  }
}
