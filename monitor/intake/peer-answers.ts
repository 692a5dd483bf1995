import { Slicer } from '../../common/slicer.ts';
import type { Work } from '../../common/work.ts';

/** Shared by peers and groups: their answers take turns. */
const slicer = new Slicer();

/**
 * Takes in the results of polls of other monitors in slices: CrStates of a large CDN has megabytes. Results
 * from the same monitor keep their order, and only the newest one waits.
 */
export class PeerAnswers {
  readonly #onFault: (error: unknown) => void;
  /** The monitors whose result is being taken in → the next one; null: none waits. */
  readonly #next = new Map<string, Work | null>();
  #isStopped = false;

  /** @param onFault gets errors of this program: they must not end the polls of the other monitors */
  constructor(onFault: (error: unknown) => void) {
    this.#onFault = onFault;
  }

  add(monitor: string, work: Work): void {
    const isBusy = this.#next.has(monitor);
    this.#next.set(monitor, work);
    if (!isBusy) void slicer.run(this.#takeAll(monitor));
  }

  stop(): void {
    this.#isStopped = true;
  }

  *#takeAll(monitor: string): Work {
    for (let work = this.#next.get(monitor); work; work = this.#next.get(monitor)) {
      this.#next.set(monitor, null);
      try {
        while (!this.#isStopped && work.next().done !== true) yield;
      } catch (error) {
        this.#onFault(error);
      }
    }
    this.#next.delete(monitor);
  }
}
