/** What each interface has sent in `elapsedMs`, give or take `errorMs`. */
export interface Span {
  readonly sent: readonly number[];
  readonly elapsedMs: number;
  readonly errorMs: number;
}

/**
 * The rates of counters that move in steps. A mean would be either unsteady or slow, so each rate changes only as
 * far as the readings prove that it must.
 */
export class SteppedRates {
  readonly bytesPerMs: number[];
  /** The highest total rate that fits the readings. */
  #highest = Number.POSITIVE_INFINITY;
  #isSettled = false;

  constructor(bytesPerMs: readonly number[]) {
    this.bytesPerMs = [...bytesPerMs];
  }

  get total(): number {
    return sum(this.bytesPerMs);
  }

  /** The true rates may be this many times higher. */
  get uncertainty(): number {
    return this.#highest / this.total || Number.POSITIVE_INFINITY;
  }

  /**
   * Takes spans that end now. The longest comes first, so that the latest traffic has the last word.
   *
   * @param isSettled true once the window is long. The rates start low, and then move to the middle of what fits.
   */
  fit(spans: Iterable<Span>, isSettled: boolean): void {
    for (const { sent, elapsedMs, errorMs } of spans) {
      const fitted = (rate: number, bytes: number): number =>
        Math.min(Math.max(rate, bytes / (elapsedMs + errorMs)), highest(bytes));
      const highest = (bytes: number): number =>
        elapsedMs > errorMs ? bytes / (elapsedMs - errorMs) : Infinity;
      for (const [index, bytes] of sent.entries())
        this.bytesPerMs[index] = fitted(this.bytesPerMs[index] ?? 0, bytes);
      this.#highest = fitted(this.#highest, sum(sent));
    }
    const factor = (1 + this.uncertainty) / 2;
    if (isSettled && !this.#isSettled && Number.isFinite(factor))
      for (const [index, rate] of this.bytesPerMs.entries()) this.bytesPerMs[index] = rate * factor;
    this.#isSettled ||= isSettled;
  }
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
