import type { PollerName } from '../../health/cache-state.ts';
import type { HistogramTally } from '../../poll/histogram-tally.ts';
import type { CachegroupTally, PollCounters } from '../../poll/poll-counters.ts';
import type { MetricValue } from './text.ts';

/** The values of a metric for each poller and cachegroup. There are many, so each is made when it is read. */
export function* tallyValues(
  polls: ReadonlyMap<PollerName, PollCounters>,
  isTold: (cachegroup: string) => boolean,
  valuesOf: (tally: CachegroupTally, labels: MetricValue['labels']) => readonly MetricValue[],
): Generator<MetricValue> {
  for (const [poller, { cachegroups }] of polls) {
    for (const [cachegroup, tally] of cachegroups) {
      if (isTold(cachegroup)) yield* valuesOf(tally, { cachegroup, poller });
    }
  }
}

export function histogramValues(tally: HistogramTally, labels: MetricValue['labels']): MetricValue[] {
  const counts = tally.cumulative();
  const buckets = counts.map((value, place): MetricValue => {
    const bound = tally.bounds[place];
    return {
      labels: { le: bound === undefined ? '+Inf' : String(bound), ...labels },
      value,
      suffix: '_bucket',
    };
  });
  return [
    ...buckets,
    { labels, value: tally.sum, suffix: '_sum' },
    { labels, value: counts.at(-1) ?? 0, suffix: '_count' },
  ];
}
