const SAMPLES = 8;

/** Timed samples within this span count as one. */
const BURST_MS = 1000;

/** The least of the last few samples. For durations, that leaves out lost packets and busy moments. */
export class RecentMinimum {
  /** Null until the first sample. */
  value: number | null = null;
  readonly #samples: number[] = [];
  #burstEndMs = Number.NEGATIVE_INFINITY;

  /** Returns the new `value`. */
  add(sample: number): number {
    if (this.#samples.push(sample) > SAMPLES) this.#samples.shift();
    this.value = Math.min(...this.#samples);
    return this.value;
  }

  /** Like `add`, for requests that run side by side. An outage delays them all, and they must not fill the samples. */
  addAt(timeMs: number, sample: number): number {
    if (timeMs < this.#burstEndMs) return this.add(Math.min(sample, this.#samples.pop() ?? sample));
    this.#burstEndMs = timeMs + BURST_MS;
    return this.add(sample);
  }
}
