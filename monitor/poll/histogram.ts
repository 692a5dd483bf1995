/** A histogram of plain numbers: an observation costs only a short loop over the bounds. */
export class Histogram {
  /** Upper bounds, ascending. */
  readonly bounds: readonly number[];
  sum = 0;
  /** One count per bound, and a last one for the values above all bounds. */
  readonly #counts: Float64Array;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > (this.bounds[bucket] ?? 0)) bucket++;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.sum += value;
  }

  /** Returns Prometheus buckets: the number of values up to each bound, then the total. */
  cumulative(): number[] {
    let total = 0;
    return Array.from(this.#counts, (count) => {
      total += count;
      return total;
    });
  }

  get count(): number {
    return this.#counts.reduce((total, count) => total + count, 0);
  }
}
