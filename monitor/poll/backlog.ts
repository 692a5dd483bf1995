import { SLICE_MS } from '../../common/slicer.ts';

/** Actions between two looks at the clock. */
const ACTIONS_PER_CHECK = 4;

/**
 * Runs many small actions in their order, for one slice per turn of the event loop, after its I/O. Unlike a
 * `Slicer`, it needs no promise and no generator for each, and it does not wait for new clients.
 */
export class Backlog {
  readonly #now: () => number;
  #actions: (() => void)[] = [];

  /** @param now a monotonic clock in ms; for tests */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  add(action: () => void): void {
    if (this.#actions.push(action) === 1) setImmediate(this.#work);
  }

  readonly #work = (): void => {
    const endMs = this.#now() + SLICE_MS;
    let begun = 0;
    try {
      for (const action of this.#actions) {
        begun++;
        action();
        if (begun % ACTIONS_PER_CHECK === 0 && this.#now() >= endMs) break;
      }
    } finally {
      this.#actions = this.#actions.slice(begun);
      if (this.#actions.length > 0) setImmediate(this.#work);
    }
  };
}
