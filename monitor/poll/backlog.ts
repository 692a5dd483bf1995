import { fairSliceMs, SLICE_MS } from '../../common/slicer.ts';

/** Number of actions between two reads of the clock. */
const ACTIONS_PER_CHECK = 4;

/**
 * Runs many small actions in order, for one slice per event loop iteration, after I/O. Unlike a `Slicer`, it
 * needs no promise or generator per action, and it does not wait for new clients.
 */
export class Backlog {
  readonly #now: () => number;
  #actions: (() => void)[] = [];
  /** The end of the last slice, if it has left actions. */
  #interruptedMs: number | null = null;

  /** @param now a monotonic clock in ms; for tests */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  add(action: () => void): void {
    if (this.#actions.push(action) === 1) setImmediate(this.#runSlice);
  }

  readonly #runSlice = (): void => {
    const startMs = this.#now();
    const endMs = startMs + fairSliceMs(SLICE_MS, startMs - (this.#interruptedMs ?? startMs));
    let started = 0;
    try {
      for (const action of this.#actions) {
        started++;
        action();
        if (started % ACTIONS_PER_CHECK === 0 && this.#now() >= endMs) break;
      }
    } finally {
      this.#actions = this.#actions.slice(started);
      this.#interruptedMs = this.#actions.length > 0 ? this.#now() : null;
      if (this.#actions.length > 0) setImmediate(this.#runSlice);
    }
  };
}
