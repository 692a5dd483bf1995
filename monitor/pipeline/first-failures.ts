import { systemTimers, type Timers } from '../../common/time.ts';
import { findingLines } from '../health/cache-findings.ts';
import { hasOwnVerdict } from '../health/cache-state.ts';
import { statusWithAdvice } from '../health/status-text.ts';
import type { CacheView } from '../peers/cache-view.ts';

/** Caches that fail within this time are logged together. Second opinions normally arrive within it too. */
export const COLLECT_MS = 2000;

/** Logs the caches that are down from their first polls. They get no event, because their state never changes. */
export class FirstFailures {
  readonly #warn: (message: string) => void;
  readonly #timers: Timers;
  /** The caches that have been available, or have been collected. */
  readonly #seen = new WeakSet<CacheView>();
  #collected: CacheView[] = [];
  #timer: object | null = null;

  constructor(warn: (message: string) => void, timers = systemTimers) {
    this.#warn = warn;
    this.#timers = timers;
  }

  /** Call it after each poll. */
  review(state: CacheView): void {
    if (this.#seen.has(state)) return;
    if (state.verdict?.isAvailable) this.#seen.add(state);
    if (!isDown(state)) return;
    this.#seen.add(state);
    this.#collected.push(state);
    this.#timer ??= this.#timers.set(() => this.#log(), COLLECT_MS);
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  #log(): void {
    const findings = this.#collected
      .filter(isDown)
      .map(({ monitored, verdict }) => ({ cache: monitored.name, reason: statusWithAdvice(verdict) }));
    [this.#collected, this.#timer] = [[], null];
    for (const line of findingLines(findings, 'down since the first poll', false, 'the web UI lists them'))
      this.#warn(line);
  }
}

const isDown = (state: CacheView): boolean =>
  state.monitored.status === 'REPORTED' && hasOwnVerdict(state) && state.verdict?.isAvailable === false;
