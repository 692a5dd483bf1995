import { setImmediate as nextTurn } from 'node:timers/promises';
import { monotonicNow } from '../../common/time.ts';

const INTERVAL_MS = 250;

/** The longest of this many readings counts. */
const READINGS = 4;

/**
 * Measures how late this process notices an event. A busy host makes every round trip seem that much longer. A reading
 * is what a request needs too: the process ends its current work, wakes up, and its event loop turns twice.
 */
export class OwnDelay {
  readonly #readings: number[] = [];
  /** The time at which the running reading would have ended without a delay, or null if none is running. */
  #dueMs: number | null = null;
  #longestMs = 0;
  #interval: NodeJS.Timeout | undefined;

  /** The delay of the last moments. */
  get ms(): number {
    return Math.max(this.#longestMs, this.#dueMs === null ? 0 : monotonicNow() - this.#dueMs);
  }

  start(): void {
    this.#interval = setInterval(this.read, INTERVAL_MS).unref();
    this.read();
  }

  stop(): void {
    clearInterval(this.#interval);
  }

  /** Starts a reading. Call it with each new connection, because the work that follows delays its handshake. */
  readonly read = (): void => {
    if (this.#dueMs !== null) return;
    const dueMs = monotonicNow() + 1;
    this.#dueMs = dueMs;
    setTimeout(async () => {
      await nextTurn();
      await nextTurn();
      this.#dueMs = null;
      if (this.#readings.push(monotonicNow() - dueMs) > READINGS) this.#readings.shift();
      this.#longestMs = Math.max(0, ...this.#readings);
    }, 1).unref();
  };
}
