import type { Timers } from '../../common/timers.ts';

/** More polls take so long to start that the last ones would lose a noticeable part of their timeout. */
const MOST_ENTRIES = 64;

interface Batch {
  readonly entries: Entry[];
  waiting: number;
  readonly timer: NodeJS.Timeout;
}

interface Entry {
  action: (() => void) | null;
  readonly batch: Batch;
}

/**
 * The system's timers, but those of equal length that one callback sets share one timer of Node.js. The polls
 * of a slot start together, and setting and clearing their timers one by one is a tenth of their cost.
 */
export class BatchedTimers implements Timers {
  /** By length in ms: the batches that the running callback has begun. */
  readonly #open = new Map<number, Batch>();
  readonly #close = (): void => this.#open.clear();

  now(): number {
    return performance.now();
  }

  set(action: () => void, ms: number): object {
    let batch = this.#open.get(ms);
    if (batch === undefined || batch.waiting === 0 || batch.entries.length === MOST_ENTRIES) {
      if (this.#open.size === 0) process.nextTick(this.#close);
      const entries: Entry[] = [];
      batch = { entries, waiting: 0, timer: setTimeout(fire, ms, entries) };
      this.#open.set(ms, batch);
    }
    const entry: Entry = { action, batch };
    batch.entries.push(entry);
    batch.waiting++;
    return entry;
  }

  clear(timer: object): void {
    const entry = timer as Entry;
    if (entry.action === null) return;
    entry.action = null;
    if (--entry.batch.waiting === 0) clearTimeout(entry.batch.timer);
  }
}

function fire(entries: readonly Entry[]): void {
  for (const entry of entries) {
    const { action } = entry;
    entry.action = null;
    try {
      action?.();
    } catch (error) {
      // It is reported like an error of any timer, but the other polls still get their deadline.
      process.nextTick(() => {
        throw error;
      });
    }
  }
}
