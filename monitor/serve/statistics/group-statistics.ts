import type { CacheName, MonitorName } from '../../../common/ids.ts';
import type { CacheReport } from '../../stats/cache-report.ts';
import { GROUP_STATISTICS, type OtherMonitors } from '../../stats/other-monitors.ts';
import type { Statistics } from '../../stats/statistics.ts';
import type { CacheDocument, ServedCache } from './cache-document.ts';
import type { AskedMonitor } from './merged-pieces.ts';
import { type CacheFilter, filterQuery } from './stat-filters.ts';

/** The state needed to exchange statistics with other monitors. */
export interface GroupStatisticsSource {
  readonly statistics: Statistics;
  readonly self: () => MonitorName;
  /** The other monitors, or null in legacy mode. */
  readonly others: OtherMonitors | null;
}

/** The monitors to ask for caches that this monitor knows only from reports, or not at all. */
export function askedMonitors(
  { statistics, self, others }: GroupStatisticsSource,
  document: CacheDocument,
  caches: readonly ServedCache[],
  filter: CacheFilter,
): readonly AskedMonitor[] {
  if (others === null) return [];
  const path = document.path.replace('/publish', GROUP_STATISTICS);
  const asked = (
    monitor: string,
    names: readonly CacheName[],
    lines: AskedMonitor['lines'],
  ): AskedMonitor => ({
    monitor,
    caches: new Set(names),
    lines,
    onFailure: (reason) =>
      others.onFailure(
        `${document.path} is incomplete: ${monitor} did not send all ${names.length} caches that it was asked for: ${reason}`,
      ),
  });
  const unknown = caches.map(({ name }) => name).filter((name) => !statistics.history.knows(name));
  const byTeller = Map.groupBy(unknown, (name) => statistics.report(name)?.from ?? self());
  return [...byTeller].flatMap(([teller, names]) => {
    const base = teller === self() ? null : others.urlOf(teller);
    if (base !== null) {
      const url = `${base}${path}?${filterQuery(filter, names)}`;
      return asked(teller, names, (signal) => others.lines(url, signal));
    }
    const untold = names.filter((name) => statistics.isPolledElsewhere(name));
    const byGroup = Map.groupBy(untold, (name) => `group ${others.groupOf(name)}`);
    return [...byGroup].map(([group, ofGroup]) =>
      asked(group, ofGroup, () => failing('none of its monitors has reported them yet')),
    );
  });
}

/** Lines that fail with this reason. */
const failing = (reason: string): AsyncIterable<string> => ({
  [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error(reason)) }),
});

/** Reports on the caches that this monitor has polled; `isLocal`: on the caches of its group. */
export function* toldReports(
  { statistics, others, self }: GroupStatisticsSource,
  isLocal: boolean,
): Generator<CacheReport> {
  for (const report of statistics.reports()) {
    const isTold = isLocal && others !== null ? others.isGroupsWord(report.cache) : report.from === self();
    if (isTold) yield report;
  }
}
