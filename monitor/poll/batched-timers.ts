import type { Timers } from '../../common/time.ts';

/**
 * A larger batch takes so long to start that its last polls would lose a noticeable part of their timeout.
 */
const MAX_BATCH_SIZE = 64;

interface Batch {
  readonly entries: Entry[];
  waiting: number;
  readonly timer: NodeJS.Timeout;
}

class Entry {
  action: (() => void) | null;
  readonly batch: Batch;

  constructor(action: () => void, batch: Batch) {
    this.action = action;
    this.batch = batch;
  }
}

/**
 * System timers, except that timers of equal length set in one callback share one Node.js timer. The polls of
 * a slot start together, and setting and clearing a timer for each would be a tenth of their cost.
 */
export class BatchedTimers implements Timers {
  /** The batches that the current callback has opened, keyed by timer length in ms. */
  readonly #open = new Map<number, Batch>();
  readonly #close = (): void => this.#open.clear();

  now(): number {
    return performance.now();
  }

  set(action: () => void, ms: number): object {
    let batch = this.#open.get(ms);
    if (batch === undefined || batch.waiting === 0 || batch.entries.length === MAX_BATCH_SIZE) {
      if (this.#open.size === 0) process.nextTick(this.#close);
      const entries: Entry[] = [];
      batch = { entries, waiting: 0, timer: setTimeout(fire, ms, entries) };
      this.#open.set(ms, batch);
    }
    const entry = new Entry(action, batch);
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
      // Rethrown later like any timer's error, so that the other polls of the batch still time out.
      process.nextTick(() => {
        throw error;
      });
    }
  }
}
