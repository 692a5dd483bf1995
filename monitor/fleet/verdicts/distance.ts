import { LastingMinimum } from '../../../common/lasting-minimum.ts';

/** The round trip to a place. A measured time is only an upper bound, because it includes this monitor's own delay. */
export class Distance {
  readonly #measured = new LastingMinimum();
  readonly #calmest = new LastingMinimum();

  /** The least time that was measured. Infinite until the first sample. */
  get mostMs(): number {
    return this.#measured.value;
  }

  /** The same without the own delay. That is a guess too, so the sample of the calmest moment counts. */
  get ms(): number {
    return Math.min(this.mostMs, this.#calmest.value);
  }

  /** @param delayMs as in `OwnDelay` */
  add(timeMs: number, durationMs: number, delayMs: number): void {
    this.#measured.add(timeMs, durationMs);
    this.#calmest.add(timeMs, Math.max(0, durationMs - delayMs), durationMs + delayMs);
  }
}
