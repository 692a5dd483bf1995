import type { Timers } from '../time.ts';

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
  holdUp(ms: number): void {
    this.#nowMs += ms;
    this.pass(0);
  }
}
