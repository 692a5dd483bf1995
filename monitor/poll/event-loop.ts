import { SLICE_MS } from '../../common/slicer.ts';
import type { Timers } from '../../common/time.ts';

/** A stall shorter than this may go unnoticed. */
const CHECK_INTERVAL_MS = 100;

/** A timer that is later than this means that the process was stopped or busy. */
export const MIN_STALL_MS = 20;

/**
 * Measures how long the event loop was stalled, because the process was stopped or busy. Responses wait
 * unread during a stall, so it must not count as the response time of a cache.
 */
export class EventLoopStalls {
  #totalMs = 0;
  #dueMs = 0;
  #timer: object | null = null;
  readonly #timers: Timers;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  start(): void {
    if (this.#timer === null) this.#scheduleCheck();
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  /** Returns the total stall time in ms, including a stall that the timer has not recorded yet. */
  totalAt(nowMs: number): number {
    return this.#timer === null ? this.#totalMs : this.#totalMs + this.#lateAt(nowMs);
  }

  #scheduleCheck(): void {
    this.#dueMs = this.#timers.now() + CHECK_INTERVAL_MS;
    this.#timer = this.#timers.set(() => {
      this.#totalMs += this.#lateAt(this.#timers.now());
      this.#scheduleCheck();
    }, CHECK_INTERVAL_MS);
  }

  #lateAt(nowMs: number): number {
    const lateMs = nowMs - this.#dueMs;
    return lateMs > MIN_STALL_MS ? lateMs : 0;
  }
}

/** Number of actions between two reads of the clock. */
const ACTIONS_PER_CHECK = 4;

/**
 * Runs many small actions in order, for one slice per event loop iteration, after I/O. Unlike a `Slicer`, it
 * needs no promise or generator per action, and it does not wait for new clients.
 */
export class Backlog {
  readonly #now: () => number;
  #actions: (() => void)[] = [];

  /** @param now a monotonic clock in ms; for tests */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  add(action: () => void): void {
    if (this.#actions.push(action) === 1) setImmediate(this.#runSlice);
  }

  readonly #runSlice = (): void => {
    const endMs = this.#now() + SLICE_MS;
    let started = 0;
    try {
      for (const action of this.#actions) {
        started++;
        action();
        if (started % ACTIONS_PER_CHECK === 0 && this.#now() >= endMs) break;
      }
    } finally {
      this.#actions = this.#actions.slice(started);
      if (this.#actions.length > 0) setImmediate(this.#runSlice);
    }
  };
}

/**
 * A larger batch takes so long to start that its last polls would lose a noticeable part of their timeout.
 */
const MAX_BATCH_SIZE = 64;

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
      // Rethrown later like any timer's error, so that the other polls of the batch still time out.
      process.nextTick(() => {
        throw error;
      });
    }
  }
}
