import { NEVER } from './timing.ts';

/** The recent moments at which something worked. */
export class Moments {
  #times: number[] = [];
  latestMs = NEVER;

  add(timeMs: number): void {
    // Thousands of polls a second need no entry each, so a moment between two close ones is dropped.
    const [beforeMs, lastMs] = [this.#times.at(-2) ?? NEVER, this.#times.at(-1) ?? NEVER];
    this.latestMs = Math.max(this.latestMs, timeMs);
    if (beforeMs <= lastMs && lastMs <= timeMs && timeMs - beforeMs < 50) this.#times.pop();
    if (this.#times.push(timeMs) > 4000) this.#times = this.#times.slice(2000);
  }

  /** `latestMs` spares each failure of an outage the search. */
  hasAny(fromMs: number, untilMs: number): boolean {
    return (
      this.latestMs >= fromMs && this.#times.findLast((ms) => ms >= fromMs && ms <= untilMs) !== undefined
    );
  }
}
