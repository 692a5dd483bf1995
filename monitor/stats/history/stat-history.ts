import type { CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import type { Work } from '../../../common/work.ts';
import type { Sample } from '../../parse/sample.ts';
import { CacheHistory } from './cache-history.ts';
import type { StatInfo } from './computed-stats.ts';
import { type StatLayout, StatLayouts } from './stat-layout.ts';

/** Longer histories would need too much memory. At one poll every six seconds, this is 100 minutes. */
const MAX_HISTORY_LENGTH = 1000;

/**
 * Returns the number of values to keep per statistic for each cache: its profile's `history.count`, at least
 * 1.
 */
export function historyLimits(
  config: MonitoringConfig,
  caches: Iterable<CacheName>,
): ReadonlyMap<CacheName, number> {
  const limits = new Map<CacheName, number>();
  for (const name of caches) {
    const cache = config.caches.get(name);
    if (cache === undefined) continue;
    const count = Math.trunc(config.profiles.get(cache.profile)?.historyCount ?? 1);
    limits.set(name, Math.min(Math.max(1, count), MAX_HISTORY_LENGTH));
  }
  return limits;
}

interface CacheEntry {
  limit: number;
  /** The history of the payloads, or null before the first successful poll. */
  stats: CacheHistory | null;
  isAdding: boolean;
  /** Newest first. */
  infos: StatInfo[];
}

/** The history of all caches: the statistics in their payloads, and the results of their stat polls. */
export class StatHistory {
  readonly #caches = new Map<CacheName, CacheEntry>();
  readonly #layouts = new StatLayouts();
  readonly #memory: HistoryMemory;

  /** @param memoryBytes the budget for the names and string values of all caches */
  constructor(memoryBytes: number = Number.POSITIVE_INFINITY) {
    this.#memory = new HistoryMemory(memoryBytes);
  }

  /** Applies a new config. Drops removed caches (D39) and trims histories to their new length (D32). */
  apply(limits: ReadonlyMap<CacheName, number>): void {
    keepOnly(this.#caches, limits, ({ stats }) => {
      if (stats !== null) this.#memory.release(stats);
    });
    for (const [name, limit] of limits) {
      const entry = this.#caches.get(name);
      if (entry === undefined) this.#caches.set(name, { limit, stats: null, isAdding: false, infos: [] });
      else if (entry.limit !== limit) {
        entry.limit = limit;
        entry.stats?.setLimit(limit);
        if (entry.infos.length > limit) entry.infos.length = limit;
      }
    }
  }

  /**
   * Adds the sample of a successful stat poll. Times are stored in whole ms, as they are published.
   *
   * @returns the cache's updated history, or null if the cache is not configured or an earlier sample of it is
   * still being added
   */
  *record(cache: CacheName, sample: Sample, timeMs: number): Work<CacheHistory | null> {
    const entry = this.#caches.get(cache);
    if (entry === undefined || entry.isAdding) return null;
    entry.stats ??= new CacheHistory(entry.limit, this.#layouts);
    const { stats } = entry;
    entry.isAdding = true;
    try {
      yield* stats.add(sample, Math.round(timeMs), this.#memory.budgetFor(stats));
    } finally {
      entry.isAdding = false;
    }
    if (this.#caches.get(cache) !== entry) return null;
    this.#memory.count(stats);
    return stats;
  }

  /** Adds the result of a stat poll, successful or failed. */
  addInfo(cache: CacheName, info: StatInfo): void {
    const entry = this.#caches.get(cache);
    if (entry === undefined) return;
    entry.infos.unshift({ ...info, timeMs: Math.round(info.timeMs) });
    if (entry.infos.length > entry.limit) entry.infos.length = entry.limit;
  }

  /** Returns true if this monitor keeps a history for the cache. */
  has(cache: CacheName): boolean {
    return this.#caches.has(cache);
  }

  /** Returns true if any local stat poll of the cache has finished. */
  hasResults(cache: CacheName): boolean {
    return this.infos(cache).length > 0;
  }

  /** Returns the history of a cache, or null if it is unknown or has had no successful poll. */
  of(cache: CacheName): CacheHistory | null {
    return this.#caches.get(cache)?.stats ?? null;
  }

  /** Returns the results of a cache's stat polls, newest first. */
  infos(cache: CacheName): readonly StatInfo[] {
    return this.#caches.get(cache)?.infos ?? [];
  }
}

/** Every cache may use this much, which is enough for 5,000 names. */
const GUARANTEED_BYTES = 512 * 1024;

/**
 * A cache may exceed this only while half of the total is free, so that the largest cannot take everything.
 */
const SOFT_LIMIT_BYTES = 2 * 2 ** 20;

interface Usage {
  readonly layout: StatLayout;
  readonly textBytes: number;
}

/** Divides the memory for names and string values among the caches. Shared names count once. */
class HistoryMemory {
  readonly #limitBytes: number;
  readonly #usage = new Map<CacheHistory, Usage>();
  readonly #users = new Map<StatLayout, number>();
  #bytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Returns the bytes that a history may use for its next sample. */
  budgetFor(history: CacheHistory): number {
    const use = this.#usage.get(history);
    const otherBytes = this.#bytes - (use === undefined ? 0 : use.layout.bytes + use.textBytes);
    const softLimit = Math.min(SOFT_LIMIT_BYTES, this.#limitBytes - otherBytes);
    return Math.max(GUARANTEED_BYTES, softLimit, this.#limitBytes / 2 - otherBytes);
  }

  /** Records the current usage of a history. */
  count(history: CacheHistory): void {
    const { layout, textBytes } = history;
    const before = this.#usage.get(history);
    if (before?.layout === layout && before.textBytes === textBytes) return;
    this.release(history);
    this.#usage.set(history, { layout, textBytes });
    this.#add({ layout, textBytes }, 1);
  }

  release(history: CacheHistory): void {
    const use = this.#usage.get(history);
    if (use !== undefined) this.#add(use, -1);
    this.#usage.delete(history);
  }

  #add({ layout, textBytes }: Usage, sign: 1 | -1): void {
    const before = this.#users.get(layout) ?? 0;
    if (before + sign === 0) this.#users.delete(layout);
    else this.#users.set(layout, before + sign);
    this.#bytes += sign * (textBytes + (before === 0 || before + sign === 0 ? layout.bytes : 0));
  }
}
