/** Counts polls in a row, wherever a single one is too little. */
import { FAILED, type Level, PASSED } from './overload.ts';
import type { Protection } from './protection.ts';

type Needed = Pick<Protection, 'fall' | 'rise'>;

/** A long path may lose packets, so it takes two bad polls from afar. */
export const FROM_AFAR: Needed = { fall: 2, rise: 1 };

/** The latest polls of one target, such as a cache over one IP family. */
export class Streak {
  /** The length of the current run: positive if its polls passed or were answered, otherwise negative. */
  #passed = 0;
  #answered = 0;

  add(level: Level): void {
    this.#passed = continued(this.#passed, level === PASSED);
    this.#answered = continued(this.#answered, level !== FAILED);
  }

  /** Adds a poll at the level `to`. Returns `isEnough`. */
  counts(from: Level, to: Level, needed: Needed): boolean {
    this.add(to);
    return this.isEnough(from, to, needed);
  }

  /** The number of polls that have failed since the last answer. */
  get failed(): number {
    return Math.max(0, -this.#answered);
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
