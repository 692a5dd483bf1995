import type { Clock, Timers } from '../time.ts';

/** A clock that only moves when a test moves it. */
export class ManualClock implements Clock {
  #nowMs: number;
  readonly #sleepers = new Set<{ readonly dueMs: number; readonly wake: () => void }>();

  constructor(nowMs = 0) {
    this.#nowMs = nowMs;
  }

  readonly now = (): number => this.#nowMs;

  readonly sleep = (ms: number, signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const sleeper = { dueMs: this.#nowMs + ms, wake: resolve };
      this.#sleepers.add(sleeper);
      signal.addEventListener('abort', () => {
        this.#sleepers.delete(sleeper);
        resolve();
      });
    });

  /** Milliseconds until the next sleep ends, or null if nothing is sleeping. */
  get nextMs(): number | null {
    if (this.#sleepers.size === 0) return null;
    return Math.min(...[...this.#sleepers].map(({ dueMs }) => dueMs)) - this.#nowMs;
  }

  /**
   * Advances the clock and wakes sleepers in order. Resolves when their work is done, unless that waits for
   * I/O.
   */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    for (;;) {
      await settle();
      const [next] = [...this.#sleepers].sort((a, b) => a.dueMs - b.dueMs);
      if (next === undefined || next.dueMs > endMs) break;
      this.#sleepers.delete(next);
      this.#nowMs = Math.max(this.#nowMs, next.dueMs);
      next.wake();
    }
    this.#nowMs = endMs;
    await settle();
  }
}

/** Runs all callbacks that are ready. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Timers that only fire when a test moves their clock. */
export class ManualTimers implements Timers {
  #nowMs = 0;
  readonly #due = new Map<object, { readonly dueMs: number; readonly action: () => void }>();

  readonly now = (): number => this.#nowMs;

  readonly set = (action: () => void, ms: number): object => {
    const timer = {};
    this.#due.set(timer, { dueMs: this.#nowMs + ms, action });
    return timer;
  };

  readonly clear = (timer: object): void => void this.#due.delete(timer);

  /** Milliseconds until the next timer fires, or null if there is none. */
  get nextMs(): number | null {
    if (this.#due.size === 0) return null;
    return Math.min(...[...this.#due.values()].map(({ dueMs }) => dueMs)) - this.#nowMs;
  }

  /** Advances the clock and fires the due timers in order. */
  pass(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (;;) {
      const [next] = [...this.#due].sort(([, a], [, b]) => a.dueMs - b.dueMs);
      if (next === undefined || next[1].dueMs > endMs) break;
      const [timer, { dueMs, action }] = next;
      this.#due.delete(timer);
      this.#nowMs = Math.max(this.#nowMs, dueMs);
      action();
    }
    this.#nowMs = endMs;
  }

  /** Simulates an event loop stall: the clock advances and due timers fire late. */
  stall(ms: number): void {
    this.#nowMs += ms;
    this.pass(0);
  }
}
