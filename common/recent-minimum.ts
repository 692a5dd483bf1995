const SAMPLES = 8;

/** The least of the last few samples. For durations, that leaves out lost packets and busy moments. */
export class RecentMinimum {
  /** Null until the first sample. */
  value: number | null = null;
  readonly #samples: number[] = [];

  /** Returns the new `value`. */
  add(sample: number): number {
    if (this.#samples.push(sample) > SAMPLES) this.#samples.shift();
    this.value = Math.min(...this.#samples);
    return this.value;
  }
}
