import type { CacheName, CdnName, MonitorName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/monotonic-clock.ts';
import type { CacheReport } from '../../stats/cache-report.ts';
import { GROUP_STATISTICS, type OtherMonitors } from '../../stats/other-monitors.ts';
import { reportDocument } from '../../stats/report-document.ts';
import type { Statistics } from '../../stats/statistics.ts';
import type { Route, RouteRequest } from '../http/app.ts';
import { badRequest, json, type Reply } from '../http/reply.ts';
import { gathered } from '../http/text-pieces.ts';
import {
  type CacheDocument,
  type CacheQuestion,
  cacheDocument,
  cacheLines,
  type ServedCache,
} from './cache-document.ts';
import { cacheStats } from './cache-stats.ts';
import { cacheStatsNew } from './cache-stats-new.ts';
import { dsStats } from './ds-stats.ts';
import { KeptAnswers } from './kept-answers.ts';
import type { AskedMonitor } from './merged-pieces.ts';
import { type CacheFilter, filterQuery } from './stat-filters.ts';
import { statSummary } from './stat-summary.ts';

export interface StatisticsServed {
  readonly statistics: Statistics;
  /** Caches of the combined states, sorted by name. */
  readonly caches: () => readonly ServedCache[];
  /** How long an answer may be kept. */
  readonly lagMs: () => number;
  /** Identifies this run of the process in entity tags. */
  readonly boot: string;
  readonly self: () => MonitorName;
  readonly cdn: () => CdnName;
  /** null: legacy mode. */
  readonly others: OtherMonitors | null;
}

const documents: readonly CacheDocument[] = [cacheStatsNew, cacheStats, statSummary];

/** CacheStats, CacheStatsNew, DsStats, StatSummary: reference 9.6 to 9.10; and what monitors exchange. */
export function statisticsRoutes(served: StatisticsServed): readonly Route[] {
  const { statistics, lagMs, boot } = served;
  const kept = new KeptAnswers(lagMs, boot);
  const keeping = (path: string, request: RouteRequest, reply: Reply): Reply => {
    const { body } = reply;
    if (typeof body !== 'object' || !('pieces' in body)) return reply;
    const { pieces } = body;
    if (!(Symbol.iterator in pieces)) return reply;
    const question = JSON.stringify([path, request.argument, ...request.query]);
    return { ...reply, body: kept.answer(question, () => pieces) };
  };
  const ofCaches = (document: CacheDocument): Route => ({
    path: document.path,
    answer: (request) =>
      keeping(document.path, request, cacheDocument(document, questionOf(served, request))),
  });
  return [
    ...documents.map(ofCaches),
    {
      path: '/publish/DsStats',
      answer: (request) => {
        const { query, argument } = request;
        return keeping(
          '/publish/DsStats',
          request,
          dsStats(query, argument, statistics.services, Date.now()),
        );
      },
    },
    {
      path: GROUP_STATISTICS,
      isUngated: true,
      answer: (request) => {
        const { argument, query } = request;
        if (argument === '') {
          // Never kept, because it contains the time at which it is made.
          const head = { cdn: served.cdn(), monitor: served.self(), nowMs: monotonicNow() };
          return json({ pieces: gathered(reportDocument(head, toldReports(served, query.has('local')))) });
        }
        const document = documents.find(({ path }) => path === `/publish/${argument}`);
        if (document === undefined) return badRequest(`no statistics of caches are called '${argument}'`);
        const question = questionOf(served, { query, argument: '' });
        return keeping(GROUP_STATISTICS, request, cacheLines(document, question));
      },
    },
  ];
}

function questionOf(served: StatisticsServed, { query, argument }: RouteRequest): CacheQuestion {
  const { statistics, caches } = served;
  return {
    query,
    argument,
    caches: caches(),
    history: statistics.history,
    nowMs: Date.now(),
    others: (document, asked, filter) => askedMonitors(served, document, asked, filter),
  };
}

/** The monitors to ask for caches that this monitor knows only from reports, or not at all. */
function askedMonitors(
  { statistics, self, others }: StatisticsServed,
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
function* toldReports(
  { statistics, others, self }: StatisticsServed,
  isLocal: boolean,
): Generator<CacheReport> {
  for (const report of statistics.reports()) {
    const isTold = isLocal && others !== null ? others.isGroupsWord(report.cache) : report.from === self();
    if (isTold) yield report;
  }
}
