/** Keeps the runs of an action apart. A few may follow each other at once, while the average pause stays the same. */
export class Spacing {
  #lastMs = Number.NEGATIVE_INFINITY;
  /** The time at which the next run would be due if all had kept their pauses. */
  #dueMs = Number.NEGATIVE_INFINITY;

  /** Returns the earliest time of the next run. After a calm time, `burst` runs need no pause. */
  nextMs(pauseMs: number, burst = 1): number {
    return Math.min(this.#lastMs + pauseMs, this.#dueMs - (burst - 1) * pauseMs);
  }

  addRun(nowMs: number, pauseMs: number): void {
    this.#lastMs = nowMs;
    this.#dueMs = Math.max(this.#dueMs, nowMs) + pauseMs;
  }
}
