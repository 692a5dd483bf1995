import type { CacheName, ProfileName } from '../../../common/ids.ts';
import { counted } from '../../../common/message-text.ts';
import { THRESHOLD_PREFIX } from '../../../common/snapshot/parameters.ts';
import { inProfile, type Warning } from '../../../common/snapshot/warning.ts';
import { closestName } from '../../../common/spelling.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { checkedStat, rawStat, whyUnchecked } from '../../health/thresholds.ts';
import type { Vitals } from '../../health/vitals.ts';
import type { PayloadStats } from '../../parse/sample.ts';
import { meantStatistic } from '../../planning/parameter-warnings.ts';

/** One threshold of one profile. */
interface Usage {
  /** The number of caches on which it is checked. */
  checked: number;
  readonly unchecked: CacheName[];
  /** The reason on the first of `unchecked`. */
  reason: string | null;
}

/** Collects the thresholds that polls do not check. Such a threshold always passes. */
export class UncheckedThresholds {
  readonly #profiles = new Map<ProfileName, Map<string, Usage>>();

  /** Call it once per cache, with the statistics of a stat poll. */
  addStatistics(cache: MonitoredCache, stats: PayloadStats): void {
    for (const { stat } of cache.rawThresholds) {
      // `parameterWarnings` has named these already.
      if (meantStatistic(stat) !== null) continue;
      this.#add(cache, stat, rawStat(stat, stats) !== null, () => missingReason(stat, stats));
    }
  }

  /** Call it once per cache, with its last vitals. */
  addVitals(cache: MonitoredCache, vitals: Vitals): void {
    for (const { stat } of cache.computedThresholds) {
      this.#add(
        cache,
        stat,
        checkedStat(stat, { vitals, queryTimeMs: 0, serviceTimeMs: 0 }) !== undefined,
        () => whyUnchecked(stat),
      );
    }
  }

  get warnings(): readonly Warning[] {
    return [...this.#profiles].flatMap(([profile, usages]) =>
      [...usages].flatMap(([stat, { checked, unchecked, reason }]) => {
        if (reason === null) return [];
        const effect = checked === 0 ? 'has no effect' : `has no effect on ${counted(unchecked.toSorted())}`;
        return [inProfile(profile, `${THRESHOLD_PREFIX}${stat} ${effect}: ${reason}`)];
      }),
    );
  }

  #add({ name, server }: MonitoredCache, stat: string, isChecked: boolean, reasonOf: () => string): void {
    const usages = this.#profiles.getOrInsertComputed(server.profile, () => new Map<string, Usage>());
    const usage = usages.getOrInsertComputed(
      stat,
      (): Usage => ({ checked: 0, unchecked: [], reason: null }),
    );
    if (isChecked) {
      usage.checked++;
      return;
    }
    usage.unchecked.push(name);
    usage.reason ??= reasonOf();
  }
}

function missingReason(stat: string, stats: PayloadStats): string {
  if (stats.get(stat) !== undefined) return 'this statistic is not a number; remove the parameter';
  const names: string[] = [];
  stats.forEach((_, name) => void names.push(name));
  const prefix = `${stat.split('{', 1)[0]?.trim()}{`;
  const series = names.filter((name) => name.startsWith(prefix));
  if (series.length > 0)
    return `it selects no single series of ${series.length}; name one, such as ${series[0]}`;
  const meant = closestName(stat, names);
  const advice = meant === null ? 'correct or remove the parameter' : `did you mean ${meant}?`;
  return `the payload has no such statistic; ${advice}`;
}
