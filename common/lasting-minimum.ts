const PERIOD_MS = 600_000;

/** The least sample of the last 10 to 20 minutes. For a round trip, that is the distance, even after a long overload. */
export class LastingMinimum {
  #current = Number.POSITIVE_INFINITY;
  #previous = Number.POSITIVE_INFINITY;
  #endMs = Number.NEGATIVE_INFINITY;

  /** Infinite until the first sample. Only new samples replace old ones. */
  get value(): number {
    return Math.min(this.#current, this.#previous);
  }

  add(timeMs: number, sample: number): void {
    if (timeMs >= this.#endMs) {
      this.#previous = this.#current;
      this.#current = sample;
      this.#endMs = timeMs + PERIOD_MS;
    } else if (sample < this.#current) this.#current = sample;
  }
}
