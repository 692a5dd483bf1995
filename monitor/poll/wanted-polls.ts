import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Timers } from '../../common/time.ts';

/** The poll that should follow a result. */
export interface FollowUp {
  readonly afterMs: number;
  /** Null stands for the next one in turn. */
  readonly family: Family | null;
  /** True if no other early poll may come first, because it would cut `health.fall` or `health.rise` short. */
  readonly isSpaced?: boolean;
}

/** Remembers the early polls of one cache until they are sent. */
export class WantedPolls {
  readonly #timers: Timers;
  readonly #onDue: () => void;
  #families: (Family | null)[] = [];
  #waiting: { readonly timer: object; readonly isSpaced: boolean } | null = null;

  /** @param onDue called when a follow-up has become due */
  constructor(timers: Timers, onDue: () => void) {
    this.#timers = timers;
    this.#onDue = onDue;
  }

  get isDue(): boolean {
    return this.#families.length > 0 && this.#waiting?.isSpaced !== true;
  }

  /** One poll serves all requests for its family, and those without a family. */
  add(family: Family | null): void {
    if (family === null ? this.#families.length > 0 : this.#families.includes(family)) return;
    this.#families = [...this.#families.filter((one) => one !== null), family];
  }

  /** Replaces the follow-up of the result before. */
  follow(next: FollowUp | null): void {
    if (this.#waiting !== null) this.#timers.clear(this.#waiting.timer);
    this.#waiting = null;
    if (next === null) return;
    const { afterMs, family, isSpaced = false } = next;
    const becomeDue = (): void => {
      const others = this.#families;
      this.#waiting = null;
      this.#families = [family];
      for (const other of others) this.add(other);
      this.#onDue();
    };
    if (afterMs <= 0) becomeDue();
    else this.#waiting = { timer: this.#timers.set(becomeDue, afterMs), isSpaced };
  }

  /** Returns the family for a poll that starts now, or null if any will do. */
  take(): Family | null {
    return this.isDue ? (this.#families.shift() ?? null) : null;
  }
}
