import { LastingMinimum } from '../../../common/lasting-minimum.ts';

/** A distance is certain as far as this many of the last few samples agree on it. */
const [AGREEING, RECENT] = [3, 8];

/** The round trip to a place. A measured time is only an upper bound, because it includes the delays of busy hosts. */
export class Distance {
  readonly #measured = new LastingMinimum();
  readonly #calmest = new LastingMinimum();
  readonly #repeated = new LastingMinimum();
  readonly #recent: number[] = [];

  /** The least time that was measured. Infinite until the first sample. */
  get mostMs(): number {
    return this.#measured.value;
  }

  /** The same without this monitor's own delay. That is a guess too, so the sample of the calmest moment counts. */
  get ms(): number {
    return Math.min(this.mostMs, this.#calmest.value);
  }

  /** A distance repeats exactly, and delays do not. So the truth may be as far below the best sample as the next ones are above it. */
  get leastMs(): number {
    const spreadMs = this.#recent.length < AGREEING ? 0 : this.#repeated.value - this.mostMs;
    return Math.max(0, this.ms - spreadMs);
  }

  /** @param delayMs as in `OwnDelay` */
  add(timeMs: number, durationMs: number, delayMs: number): void {
    this.#measured.add(timeMs, durationMs);
    this.#calmest.add(timeMs, Math.max(0, durationMs - delayMs), durationMs + delayMs);
    if (this.#recent.push(durationMs) > RECENT) this.#recent.shift();
    const repeatedMs = this.#recent.toSorted((a, b) => a - b)[AGREEING - 1];
    if (repeatedMs !== undefined) this.#repeated.add(timeMs, repeatedMs);
  }
}
