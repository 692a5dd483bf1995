import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { PollerName } from '../health/cache-state.ts';

/** Each poll may take this much CPU time, in ms: enough for 20,000 statistics. */
const FREE_MS = 5;

/** What a cache may use beyond that, as a share of one core. */
const CORE_SHARE = 0.02;

/** A cache may be this far ahead of its share, in ms: for a first large payload, or a garbage collection. */
const BURST_MS = 300;

/** However much a cache costs, its verdict must not get older than this, in ms. */
const LONGEST_PAUSE_MS = 30_000;

/** A warning about the same cache and topic is repeated after this long, in ms. */
const WARN_AGAIN_MS = 3_600_000;
const MOST_WARNINGS_A_MINUTE = 100;

interface Account {
  /** CPU time beyond the share, at the time `atMs`. */
  debtMs: number;
  atMs: number;
  isThrottled: boolean;
}

/** Finds the caches whose answers cost too much, and says how long to pause their polls. Reads no clock. */
export class CostlyCaches {
  readonly #onWarning: (message: string) => void;
  readonly #accounts: Readonly<Record<PollerName, Map<CacheName, Account>>> = {
    health: new Map(),
    stat: new Map(),
  };
  readonly #warnedMs = new Map<CacheName, Map<string, number>>();
  #minute = { startMs: Number.NEGATIVE_INFINITY, warnings: 0 };

  constructor(onWarning: (message: string) => void) {
    this.#onWarning = onWarning;
  }

  /** Caches whose last poll was followed by a pause. */
  throttled(poller: PollerName): number {
    return [...this.#accounts[poller].values()].filter(({ isThrottled }) => isThrottled).length;
  }

  /** Whether `charge` would do nothing, as is usual. */
  isFree(poller: PollerName, cpuMs: number): boolean {
    return cpuMs <= FREE_MS && this.#accounts[poller].size === 0;
  }

  /** Adds the CPU time of a poll. @returns how long to pause the polls of this cache, in ms */
  charge(cache: CacheName, poller: PollerName, cpuMs: number, nowMs: number): number {
    const accounts = this.#accounts[poller];
    const { debtMs: beforeMs, atMs } = accounts.get(cache) ?? { debtMs: 0, atMs: nowMs };
    const owedMs = Math.max(0, beforeMs - (nowMs - atMs) * CORE_SHARE) + cpuMs - FREE_MS;
    const debtMs = Math.min(owedMs, BURST_MS + LONGEST_PAUSE_MS * CORE_SHARE);
    // No pause follows the first costly poll: a starting monitor serves nothing until it has the second.
    const pauseMs = accounts.has(cache) ? Math.max(0, (debtMs - BURST_MS) / CORE_SHARE) : 0;
    if (debtMs <= 0) accounts.delete(cache);
    else accounts.set(cache, { debtMs, atMs: nowMs, isThrottled: pauseMs > 0 });
    if (pauseMs > 0) {
      const problem = `its answers to ${poller} polls take too much CPU time (the last one ${Math.round(cpuMs)} ms); it is polled less often, at least every ${LONGEST_PAUSE_MS / 1000} s`;
      this.warn(cache, `${poller} cost`, problem, nowMs);
    }
    return pauseMs;
  }

  /** Logs a poll that failed for its size. @param isCrowdedOut the bodies of all caches together were too large */
  warnOfSize(
    cache: CacheName,
    poller: PollerName,
    reason: string,
    isCrowdedOut: boolean,
    nowMs: number,
  ): void {
    const hint = isCrowdedOut
      ? '; if this affects many caches, the monitor needs more CPU or longer intervals'
      : '';
    this.warn(cache, `${poller} size`, `a ${poller} poll failed: ${reason}${hint}`, nowMs);
  }

  /** Logs a problem with the answers of a cache, unless it was logged lately. @param topic one of a few */
  warn(cache: CacheName, topic: string, problem: string, nowMs: number): void {
    const warned = this.#warnedMs.get(cache) ?? new Map<string, number>();
    if (nowMs - (warned.get(topic) ?? Number.NEGATIVE_INFINITY) < WARN_AGAIN_MS) return;
    if (nowMs - this.#minute.startMs >= 60_000) this.#minute = { startMs: nowMs, warnings: 0 };
    if (this.#minute.warnings++ >= MOST_WARNINGS_A_MINUTE) return;
    this.#warnedMs.set(cache, warned.set(topic, nowMs));
    this.#onWarning(`cache ${cache}: ${problem}; check what its statistics plugin reports`);
  }

  /** Forgets all other caches. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    for (const accounts of Object.values(this.#accounts)) keepOnly(accounts, caches);
    keepOnly(this.#warnedMs, caches);
  }
}
