import { LastingMinimum } from '../../../common/lasting-minimum.ts';
import { HOP_MS, NEVER } from './timing.ts';

/** Only this many of the last rounds can agree. */
const RECENT = 8;

/** The round trip to a place. A measured time is only an upper bound, because it includes the delays of busy hosts. */
export class Distance {
  readonly #agreeing: number;
  #rounds = 0;
  #roundMs = NEVER;
  readonly #measured = new LastingMinimum();
  readonly #delays = new LastingMinimum();
  readonly #repeated = new LastingMinimum();
  /** The best time of each recent round. */
  readonly #recent: number[] = [];

  /** @param agreeing a distance is certain as far as this many rounds agree on it */
  constructor(agreeing: number) {
    this.#agreeing = agreeing;
  }

  /** The number of separate moments with a sample. Requests that are sent together meet the same delays. */
  get rounds(): number {
    return this.#rounds;
  }

  /** The least time that was measured. Infinite until the first sample. */
  get mostMs(): number {
    return this.#measured.value;
  }

  /** The same without the least delay of the monitors. A longer one may have spared the best request. */
  get ms(): number {
    return this.rounds === 0 ? this.mostMs : Math.max(0, this.mostMs - this.#delays.value);
  }

  /** A distance repeats exactly, and delays do not. So the truth may be as far below the best round as the next ones are above it. */
  get leastMs(): number {
    const repeatedMs = Math.min(this.#repeated.value, Math.max(...this.#recent));
    return this.rounds === 0 ? this.ms : Math.max(0, this.ms - (repeatedMs - this.mostMs));
  }

  /** @param delayMs as in `OwnDelay` */
  add(timeMs: number, durationMs: number, delayMs: number): void {
    const recent = this.#recent;
    this.#measured.add(timeMs, durationMs);
    this.#delays.add(timeMs, delayMs);
    if (timeMs - this.#roundMs < HOP_MS) recent.push(Math.min(durationMs, recent.pop() ?? durationMs));
    else {
      this.#rounds++;
      this.#roundMs = timeMs;
      if (recent.push(durationMs) > RECENT) recent.shift();
    }
    const repeatedMs = recent.toSorted((a, b) => a - b)[this.#agreeing - 1];
    if (repeatedMs !== undefined) this.#repeated.add(timeMs, repeatedMs);
  }
}
