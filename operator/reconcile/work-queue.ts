import { backoffDelay } from '../../common/backoff.ts';
import { type Clock, monotonicClock } from '../../common/time.ts';

export interface WorkQueueOptions {
  /** Pause before the first retry of a key; it doubles with each retry. 5 ms by default, as in client-go. */
  readonly retryFirstMs?: number;
  /** Longest pause between two tries of a key: 5 minutes by default. */
  readonly retryMaxMs?: number;
  readonly clock?: Clock;
  readonly observer?: WorkQueueObserver;
}

/** Collects metrics. */
export interface WorkQueueObserver {
  added(): void;
  retried(): void;
  /** @param waitedMs since the key was added */
  taken(waitedMs: number): void;
  done(workedMs: number): void;
}

/**
 * A queue of keys to work on. Each key is in it only once, however often it is added, and is never worked on
 * twice at the same time. A key that is added during its work comes again afterwards, so no change is missed.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #clock: Clock;
  /** Key → when it was added, in the order of the queue. Keys in `#first` come before those in `#waiting`. */
  readonly #first = new Map<string, number>();
  readonly #waiting = new Map<string, number>();
  /** Key → when the work on it began. */
  readonly #working = new Map<string, number>();
  /** Keys that were added during the work on them → when, and the line where they will wait. */
  readonly #again = new Map<string, { readonly addedMs: number; readonly line: Map<string, number> }>();
  readonly #delayed = new Map<string, { readonly dueMs: number; readonly cancel: AbortController }>();
  readonly #failures = new Map<string, number>();
  readonly #takers: ((key: string | null) => void)[] = [];
  #isStopped = false;

  constructor(options: WorkQueueOptions = {}) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
  }

  /** The number of waiting keys, without delayed ones. */
  get depth(): number {
    return this.#first.size + this.#waiting.size + this.#again.size;
  }

  /** The running time of the work on each current key. */
  get workingMs(): number[] {
    return [...this.#working.values()].map((sinceMs) => this.#clock.now() - sinceMs);
  }

  add(key: string): void {
    if (!this.#first.has(key) && !this.#waiting.has(key) && !this.#again.has(key))
      this.#add(key, this.#waiting);
  }

  /** Adds a key before all keys from `add`, even if it waits already. */
  addFirst(key: string): void {
    const addedMs = this.#waiting.get(key) ?? this.#again.get(key)?.addedMs;
    this.#waiting.delete(key);
    if (!this.#first.has(key)) this.#add(key, this.#first, addedMs);
  }

  #add(key: string, line: Map<string, number>, addedMs?: number): void {
    if (this.#isStopped) return;
    if (addedMs === undefined) this.#options.observer?.added();
    const sinceMs = addedMs ?? this.#clock.now();
    if (this.#working.has(key)) {
      this.#again.set(key, { addedMs: sinceMs, line });
      return;
    }
    line.set(key, sinceMs);
    this.#serve();
  }

  /** Adds a key later. If it is called several times for one key, the earliest time counts. */
  addAfter(key: string, ms: number): void {
    if (this.#isStopped) return;
    if (ms <= 0) {
      this.add(key);
      return;
    }
    const dueMs = this.#clock.now() + ms;
    const planned = this.#delayed.get(key);
    if (planned !== undefined && planned.dueMs <= dueMs) return;
    planned?.cancel.abort();
    const cancel = new AbortController();
    this.#delayed.set(key, { dueMs, cancel });
    void this.#clock.sleep(ms, cancel.signal).then(() => {
      if (cancel.signal.aborted) return;
      this.#delayed.delete(key);
      this.add(key);
    });
  }

  /** Adds a key again after a failure, later with each failure. @returns the pause in ms */
  retry(key: string): number {
    const { retryFirstMs = 5, retryMaxMs = 300_000 } = this.#options;
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    const pauseMs = backoffDelay(retryFirstMs, retryMaxMs, failures);
    this.#options.observer?.retried();
    this.addAfter(key, pauseMs);
    return pauseMs;
  }

  /** Resets a key's failure count after a success. */
  forget(key: string): void {
    this.#failures.delete(key);
  }

  /** Returns the number of consecutive failures of a key. */
  failuresOf(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** Resolves with the next key, which is in progress until `done`, or with null if the queue is stopped. */
  take(): Promise<string | null> {
    return new Promise((resolve) => {
      if (this.#isStopped) return resolve(null);
      this.#takers.push(resolve);
      this.#serve();
    });
  }

  done(key: string): void {
    const sinceMs = this.#working.get(key);
    if (sinceMs === undefined) return;
    this.#working.delete(key);
    this.#options.observer?.done(this.#clock.now() - sinceMs);
    const again = this.#again.get(key);
    if (again === undefined || this.#isStopped) return;
    this.#again.delete(key);
    again.line.set(key, again.addedMs);
    this.#serve();
  }

  /** Removes all waiting keys; the current work goes on. */
  stop(): void {
    this.#isStopped = true;
    this.#first.clear();
    this.#waiting.clear();
    this.#again.clear();
    for (const { cancel } of this.#delayed.values()) cancel.abort();
    this.#delayed.clear();
    for (const taker of this.#takers.splice(0)) taker(null);
  }

  #serve(): void {
    while (this.#takers.length > 0) {
      const line = this.#first.size > 0 ? this.#first : this.#waiting;
      const [next] = line;
      if (next === undefined) return;
      const [key, addedMs] = next;
      line.delete(key);
      const nowMs = this.#clock.now();
      this.#working.set(key, nowMs);
      this.#options.observer?.taken(nowMs - addedMs);
      this.#takers.shift()?.(key);
    }
  }
}
