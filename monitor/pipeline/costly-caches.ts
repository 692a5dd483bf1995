import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { PollerName } from '../health/parsed-poll.ts';

/** The CPU time that each poll may use without limit, which is enough for 20,000 statistics. */
const FREE_MS = 5;

/** The share of one core that a cache may use beyond that. */
const CORE_SHARE = 0.02;

/** The CPU time by which a cache may exceed its share, for a first large payload or a garbage collection. */
const BURST_MS = 300;

/** The longest pause, so that even a very costly cache has a recent verdict. */
const MAX_PAUSE_MS = 30_000;

/** The interval at which a warning about the same cache and topic is repeated. */
const WARN_AGAIN_MS = 3_600_000;
const MAX_WARNINGS_A_MINUTE = 100;

interface Account {
  /** The CPU time beyond the share, as of `atMs`. */
  debtMs: number;
  atMs: number;
  isThrottled: boolean;
}

/** Finds the caches whose answers cost too much CPU time, and computes how long to pause their polls. */
export class CostlyCaches {
  readonly #onWarning: (message: string) => void;
  /** The caches that have used more than their share. */
  readonly debts: Readonly<Record<PollerName, Map<CacheName, Account>>> = {
    health: new Map(),
    stat: new Map(),
  };
  readonly #warnedMs = new Map<CacheName, Map<string, number>>();
  #minute = { startMs: Number.NEGATIVE_INFINITY, warnings: 0 };

  constructor(onWarning: (message: string) => void) {
    this.#onWarning = onWarning;
  }

  /** Returns the number of caches whose last poll was followed by a pause. */
  throttled(poller: PollerName): number {
    return [...this.debts[poller].values()].filter(({ isThrottled }) => isThrottled).length;
  }

  /** Adds the CPU time of a poll. Returns how long to pause the polls of this cache, in ms. */
  charge(cache: CacheName, poller: PollerName, cpuMs: number, nowMs: number): number {
    const accounts = this.debts[poller];
    const { debtMs: beforeMs, atMs } = accounts.get(cache) ?? { debtMs: 0, atMs: nowMs };
    const owedMs = Math.max(0, beforeMs - (nowMs - atMs) * CORE_SHARE) + cpuMs - FREE_MS;
    const debtMs = Math.min(owedMs, BURST_MS + MAX_PAUSE_MS * CORE_SHARE);
    // The first costly poll causes no pause, because a starting monitor serves nothing until it has the
    // second.
    const pauseMs = accounts.has(cache) ? Math.max(0, (debtMs - BURST_MS) / CORE_SHARE) : 0;
    if (debtMs <= 0) accounts.delete(cache);
    else accounts.set(cache, { debtMs, atMs: nowMs, isThrottled: pauseMs > 0 });
    if (pauseMs > 0) {
      const problem = `its answers to ${poller} polls take too much CPU time (the last one ${Math.round(cpuMs)} ms); it is polled less often, at least every ${MAX_PAUSE_MS / 1000} s`;
      this.warn(cache, `${poller} cost`, problem, nowMs);
    }
    return pauseMs;
  }

  /**
   * Logs a poll that failed because of its size. `isEvicted` means that all bodies together were too
   * large.
   */
  warnOfSize(cache: CacheName, poller: PollerName, reason: string, isEvicted: boolean, nowMs: number): void {
    const hint = isEvicted
      ? '; if this affects many caches, the monitor needs more CPU or longer intervals'
      : '';
    this.warn(cache, `${poller} size`, `a ${poller} poll failed: ${reason}${hint}`, nowMs);
  }

  /** Logs a problem with the answers of a cache, unless the same topic was logged recently. */
  warn(cache: CacheName, topic: string, problem: string, nowMs: number): void {
    const warned = this.#warnedMs.get(cache) ?? new Map<string, number>();
    if (nowMs - (warned.get(topic) ?? Number.NEGATIVE_INFINITY) < WARN_AGAIN_MS) return;
    if (nowMs - this.#minute.startMs >= 60_000) this.#minute = { startMs: nowMs, warnings: 0 };
    if (this.#minute.warnings++ >= MAX_WARNINGS_A_MINUTE) return;
    this.#warnedMs.set(cache, warned.set(topic, nowMs));
    this.#onWarning(`cache ${cache}: ${problem}; check what its statistics plugin reports`);
  }

  /** Forgets all other caches. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    for (const accounts of Object.values(this.debts)) keepOnly(accounts, caches);
    keepOnly(this.#warnedMs, caches);
  }
}
