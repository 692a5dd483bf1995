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

  /** Milliseconds until the next timer fires; null: there is none. */
  get nextMs(): number | null {
    if (this.#due.size === 0) return null;
    return Math.min(...[...this.#due.values()].map(({ dueMs }) => dueMs)) - this.#nowMs;
  }

  /** Moves the clock and calls what is due, in its order. */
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

  /** The clock moves while this process is held up: what is due is called late. */
  holdUp(ms: number): void {
    this.#nowMs += ms;
    this.pass(0);
  }
}
