const PERIOD_MS = 600_000;

const NO_SAMPLE = { rank: Number.POSITIVE_INFINITY, value: Number.POSITIVE_INFINITY };

/** The least sample of the last 10 to 20 minutes. For a round trip, that is the distance, even after a long overload. */
export class LastingMinimum {
  #current = NO_SAMPLE;
  #previous = NO_SAMPLE;
  #endMs = Number.NEGATIVE_INFINITY;

  /** Infinite until the first sample. Only new samples replace old ones. */
  get value(): number {
    return (this.#current.rank <= this.#previous.rank ? this.#current : this.#previous).value;
  }

  /** @param rank decides which sample is the least */
  add(timeMs: number, value: number, rank = value): void {
    if (timeMs >= this.#endMs) {
      this.#previous = this.#current;
      this.#current = { rank, value };
      this.#endMs = timeMs + PERIOD_MS;
    } else if (rank < this.#current.rank) this.#current = { rank, value };
  }
}
