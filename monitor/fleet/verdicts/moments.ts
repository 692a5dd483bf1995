import { NEVER } from './timing.ts';

/** The recent moments at which something worked. */
export class Moments {
  #times: number[] = [];
  latestMs = NEVER;

  add(timeMs: number): void {
    // Thousands of polls a second need no entry each. The earlier moment proves more.
    const lastMs = this.#times.at(-1) ?? NEVER;
    this.latestMs = Math.max(this.latestMs, timeMs);
    if (timeMs >= lastMs && timeMs - lastMs < 50) return;
    if (this.#times.push(timeMs) > 2000) this.#times = this.#times.slice(1000);
  }

  /** `latestMs` spares each failure of an outage the search. */
  hasAny(fromMs: number, untilMs: number): boolean {
    return (
      this.latestMs >= fromMs && this.#times.findLast((ms) => ms >= fromMs && ms <= untilMs) !== undefined
    );
  }
}
