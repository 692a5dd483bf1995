import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { finish, type Work } from '../../common/work.ts';
import type { Sample } from '../parse/sample.ts';
import { CacheHistory } from './cache-history.ts';
import { HistoryMemory } from './history-memory.ts';
import type { StatInfo } from './stat-info.ts';
import { StatLayouts } from './stat-layout.ts';

/** Longer histories would need too much memory. With a poll every six seconds this is 100 minutes. */
const LONGEST_HISTORY = 1000;

/** Caches → how many values of each statistic are kept: `history.count` of the profile, at least 1. Reference 6.3. */
export function historyLimits(config: MonitoringConfig): ReadonlyMap<CacheName, number> {
  return finish(historyLimitsInSteps(config, config.caches.keys()));
}

/** The same for some of the caches. */
export function* historyLimitsInSteps(
  config: MonitoringConfig,
  caches: Iterable<CacheName>,
): Work<ReadonlyMap<CacheName, number>> {
  const limits = new Map<CacheName, number>();
  for (const name of caches) {
    const cache = config.caches.get(name);
    if (cache === undefined) continue;
    const count = Math.trunc(config.profiles.get(cache.profile)?.historyCount ?? 1);
    limits.set(name, Math.min(Math.max(1, count), LONGEST_HISTORY));
    yield;
  }
  return limits;
}

interface Past {
  limit: number;
  /** null: no good sample yet. */
  stats: CacheHistory | null;
  isTaking: boolean;
  /** Newest first. */
  infos: StatInfo[];
}

/** The history of all caches: contents of payloads, and results of stat polls. Reference 6.3. */
export class StatHistory {
  readonly #pasts = new Map<CacheName, Past>();
  readonly #layouts = new StatLayouts();
  readonly #memory: HistoryMemory;

  /** @param memoryBytes for the names and texts of all caches */
  constructor(memoryBytes: number = Number.POSITIVE_INFINITY) {
    this.#memory = new HistoryMemory(memoryBytes);
  }

  /** Takes over a new config: caches that are gone are forgotten (D39), histories are cut to their new length (D32). */
  apply(limits: ReadonlyMap<CacheName, number>): void {
    finish(this.applyInSteps(limits));
  }

  /** Like `apply`. Polls may be added between the steps. */
  *applyInSteps(limits: ReadonlyMap<CacheName, number>): Work {
    keepOnly(this.#pasts, limits, ({ stats }) => {
      if (stats !== null) this.#memory.release(stats);
    });
    for (const [name, limit] of limits) {
      yield;
      const past = this.#pasts.get(name);
      if (past === undefined) this.#pasts.set(name, { limit, stats: null, isTaking: false, infos: [] });
      else if (past.limit !== limit) {
        past.limit = limit;
        past.stats?.setLimit(limit);
        if (past.infos.length > limit) past.infos.length = limit;
      }
    }
  }

  /**
   * Adds a successful stat poll. A failed one only adds an info. Times are stored as whole ms, because that is
   * how they are published.
   *
   * @returns the cache's history, with the sample in it; null if the cache is not configured
   */
  take(cache: CacheName, sample: Sample, timeMs: number): CacheHistory | null {
    return finish(this.takeInSteps(cache, sample, timeMs));
  }

  /** Like `take`. Also returns null while an earlier sample of the cache is being added. */
  *takeInSteps(cache: CacheName, sample: Sample, timeMs: number): Work<CacheHistory | null> {
    const past = this.#pasts.get(cache);
    if (past === undefined || past.isTaking) return null;
    past.stats ??= new CacheHistory(past.limit, this.#layouts);
    const { stats } = past;
    past.isTaking = true;
    try {
      yield* stats.takeInSteps(sample, Math.round(timeMs), this.#memory.roomFor(stats));
    } finally {
      past.isTaking = false;
    }
    if (this.#pasts.get(cache) !== past) return null;
    this.#memory.count(stats);
    return stats;
  }

  /** Adds the result of a stat poll, successful or failed. */
  addInfo(cache: CacheName, info: StatInfo): void {
    const past = this.#pasts.get(cache);
    if (past === undefined) return;
    past.infos.unshift({ ...info, timeMs: Math.round(info.timeMs) });
    if (past.infos.length > past.limit) past.infos.length = past.limit;
  }

  /** Whether this monitor keeps stat polls of the cache. */
  has(cache: CacheName): boolean {
    return this.#pasts.has(cache);
  }

  /** Whether any stat poll of the cache has ended here. */
  knows(cache: CacheName): boolean {
    return this.infos(cache).length > 0;
  }

  /** null: no good sample yet, or no such cache. */
  of(cache: CacheName): CacheHistory | null {
    return this.#pasts.get(cache)?.stats ?? null;
  }

  /** Newest first. */
  infos(cache: CacheName): readonly StatInfo[] {
    return this.#pasts.get(cache)?.infos ?? [];
  }
}
