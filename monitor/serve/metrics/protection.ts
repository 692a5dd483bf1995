import type { CacheView } from '../../peers/cache-view.ts';
import { type MarksOf, roundedShare } from '../protection-marks.ts';
import { MAX_NAMED_CACHES } from './definitions.ts';
import type { MetricValue } from './text.ts';

/** Returns the values of the metrics on kept, held and outlier caches. `caches` must be sorted by name. */
export function protectionValues(caches: readonly CacheView[], marksOf: MarksOf) {
  const [kept, held, outliers] = [new SeriesCounts(), new SeriesCounts(), new SeriesCounts()];
  const named: MetricValue[] = [];
  for (const state of caches) {
    const marks = marksOf(state);
    const { cachegroup } = state.monitored.server;
    if (marks.kept !== null) kept.add({ cachegroup, scope: marks.kept.pool.scope });
    if (marks.hold !== null) held.add({ cachegroup, reason: marks.hold.reason });
    if (marks.outlier === null) continue;
    outliers.add({ cachegroup });
    const labels = { cache: state.monitored.name, cachegroup };
    if (named.length < MAX_NAMED_CACHES) named.push({ labels, value: roundedShare(marks.outlier.share) });
  }
  return {
    tm_cachegroup_caches_kept: kept.values,
    tm_cachegroup_caches_held: held.values,
    tm_cachegroup_error_outliers: outliers.values,
    tm_outlier_cache_error_ratio: named,
  };
}

/** Counts how often each set of labels occurs. */
class SeriesCounts {
  readonly #series = new Map<string, { readonly labels: MetricValue['labels']; value: number }>();

  add(labels: MetricValue['labels']): void {
    this.#series.getOrInsertComputed(Object.values(labels).join(' '), () => ({ labels, value: 0 })).value++;
  }

  get values(): readonly MetricValue[] {
    return [...this.#series.values()];
  }
}
