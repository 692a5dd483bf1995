import { keepOnly } from '../../common/maps.ts';

/** With fewer times, a clean-up is not worth the work. */
const LEAST_TO_SWEEP = 160;

/** The times of samples, by their number. Times that no value refers to are removed later. */
export class SampleTimes {
  #timesMs = new Map<number, number>();
  #sweepAt = LEAST_TO_SWEEP;

  set(sample: number, timeMs: number): void {
    this.#timesMs.set(sample, timeMs);
  }

  get(sample: number): number {
    return this.#timesMs.get(sample) ?? 0;
  }

  /** Whether it is time to find out which samples are still in use, and to call `keepOnly`. */
  get isFull(): boolean {
    return this.#timesMs.size >= this.#sweepAt;
  }

  keepOnly(samples: ReadonlySet<number>): void {
    keepOnly(this.#timesMs, samples);
    this.#sweepAt = Math.max(LEAST_TO_SWEEP, 2 * this.#timesMs.size);
  }
}
