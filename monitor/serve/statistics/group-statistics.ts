import type { CacheName, MonitorName } from '../../../common/ids.ts';
import { isSiteUrl } from '../../../common/sites/site-names.ts';
import { STATISTICS_ROUTE } from '../../api/paths.ts';
import {
  type OtherMonitors,
  type ReportHead,
  reportDocument,
} from '../../fleet/statistics/statistics-format.ts';
import type { CacheReport } from '../../stats/received-reports.ts';
import { sumReports } from '../../stats/received-sums.ts';
import type { Statistics } from '../../stats/statistics.ts';
import { coalesced } from '../http/pieces.ts';
import type { Query } from '../http/url.ts';
import type { CacheDocument, ServedCache } from './cache-document.ts';
import type { RemoteMonitor } from './merged-pieces.ts';
import { type CacheFilter, filterQuery } from './stat-filters.ts';

/** The state needed to exchange statistics with other monitors. */
export interface GroupStatisticsSource {
  readonly statistics: Statistics;
  readonly self: () => MonitorName;
  /** The other monitors, or null in legacy mode. */
  readonly others: OtherMonitors | null;
}

/** Returns the monitors to query for caches that this monitor has no history of. */
export function remoteMonitors(
  { statistics, self, others }: GroupStatisticsSource,
  document: CacheDocument,
  caches: readonly ServedCache[],
  filter: CacheFilter,
): readonly RemoteMonitor[] {
  if (others === null) return [];
  const path = document.path.replace('/publish', STATISTICS_ROUTE);
  const remote = (
    monitor: string,
    names: readonly CacheName[],
    lines: RemoteMonitor['lines'],
  ): RemoteMonitor => ({
    monitor,
    caches: new Set(names),
    lines,
    onFailure: (reason) =>
      others.onFailure(
        `${document.path} is incomplete: ${monitor} did not send all ${names.length} caches that it was asked for: ${reason}`,
      ),
  });
  const unknown = caches.map(({ name }) => name).filter((name) => !statistics.hasHistory(name));
  const bySource = Map.groupBy(unknown, (name) => statistics.report(name)?.from ?? self());
  return [...bySource].flatMap(([source, names]) => {
    const base = source === self() ? null : others.urlOf(source);
    if (base !== null) {
      const url = `${base}${path}?${filterQuery(filter, names)}`;
      return remote(source, names, (signal) => others.lines(url, signal));
    }
    const unreported = names.filter((name) => statistics.isPolledElsewhere(name));
    const byGroup = Map.groupBy(unreported, (name) => `group ${others.groupOf(name)}`);
    return [...byGroup].map(([group, ofGroup]) =>
      remote(group, ofGroup, () => failing('none of its monitors has reported them yet')),
    );
  });
}

/** Returns a line source that fails with this reason. */
const failing = (reason: string): AsyncIterable<string> => ({
  [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error(reason)) }),
});

/** Writes the body of `/api/group-statistics`. With `?sums`, it has sums per cachegroup and cache type. */
export function* groupStatistics(
  source: GroupStatisticsSource,
  head: ReportHead,
  query: Query,
): Generator<string> {
  const { statistics, others, self } = source;
  const isOwn = (report: CacheReport): boolean =>
    query.has('local') && others !== null ? others.hasGroupVerdict(report.cache) : report.from === self();
  const isRelayed = relayedBy(source, query);
  if (query.has('sums'))
    yield* summedDocument(
      statistics,
      head,
      (report) => isRelayed(report) || (isOwn(report) && !lacksValues(report)),
    );
  else
    yield* coalesced(
      reportDocument(
        head,
        [...statistics.reports()].filter((one) => isOwn(one) && !lacksValues(one)),
      ),
    );
}

/** `?relay` names the cachegroups of third groups to which the client cannot connect. */
function relayedBy({ others }: GroupStatisticsSource, query: Query): (report: CacheReport) => boolean {
  const cachegroups = new Set(query.get('relay')?.flatMap((names) => names.split(',')));
  return ({ cache }) => cachegroups.size > 0 && cachegroups.has(others?.cachegroupOf(cache) ?? '');
}

/** Returns true if a report comes from a monitor of this site. */
export const isOfThisSite = (report: CacheReport | null): boolean =>
  report !== null && !isSiteUrl(report.from);

/** Writes the same body for another site. It has the sums of all groups of this one. */
export function* siteStatistics(
  source: GroupStatisticsSource,
  head: ReportHead,
  query: Query,
): Generator<string> {
  const isRelayed = relayedBy(source, query);
  yield* summedDocument(source.statistics, head, (report) => isOfThisSite(report) || isRelayed(report));
}

function* summedDocument(
  statistics: Statistics,
  head: ReportHead,
  isWanted: (report: CacheReport) => boolean,
): Generator<string> {
  const sums = statistics.receivedSums().filter(({ reports }) => reports.every(isWanted));
  const summed = new Set(sums.flatMap(({ reports }) => reports));
  const reports = [...statistics.reports()].filter(
    (report) => isWanted(report) && !summed.has(report) && !lacksValues(report),
  );
  const work = sumReports(reports, statistics.services);
  let step = work.next();
  for (; step.done !== true; step = work.next()) yield '';
  yield* coalesced(reportDocument(head, [...step.value, ...sums]));
}

/** The previous owner's report came in a sum. Without its values, it would erase them at the reader. */
const lacksValues = ({ isSummed, isReporting }: CacheReport): boolean => isSummed === true && isReporting;
