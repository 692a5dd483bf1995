/** Counts polls in a row, for `health.fall` and `health.rise`. */
import { FAILED, type Level, PASSED } from './overload.ts';
import type { Protection } from './protection.ts';

type Needed = Pick<Protection, 'fall' | 'rise'>;

/** The latest polls of a cache over one IP family. */
export class Streak {
  /** The length of the current run: positive if its polls passed or were answered, otherwise negative. */
  #passed = 0;
  #answered = 0;

  add(level: Level): void {
    this.#passed = continued(this.#passed, level === PASSED);
    this.#answered = continued(this.#answered, level !== FAILED);
  }

  continueFrom(other: Streak): void {
    this.#passed = other.#passed;
    this.#answered = other.#answered;
  }

  /** Returns true if the polls so far are enough to move the cache to the level of the latest one. */
  isEnough(from: Level, to: Level, { fall, rise }: Needed): boolean {
    if (to < from) return -(from === PASSED ? this.#passed : this.#answered) >= fall;
    return to === from || (to === PASSED ? this.#passed : this.#answered) >= rise;
  }

  /** Returns true if one more failed poll would not be enough to take the cache down. */
  toleratesFailure(from: Level, { fall }: Needed): boolean {
    return from !== FAILED && -continued(from === PASSED ? this.#passed : this.#answered, false) < fall;
  }
}

const continued = (run: number, isGood: boolean): number =>
  isGood ? Math.max(0, run) + 1 : Math.min(0, run) - 1;
