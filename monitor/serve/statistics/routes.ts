import type { CdnName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/monotonic-clock.ts';
import { GROUP_STATISTICS } from '../../stats/other-monitors.ts';
import { reportDocument } from '../../stats/report-document.ts';
import type { Route, RouteRequest } from '../http/app.ts';
import { gathered } from '../http/pieces.ts';
import { badRequest, json, type Reply } from '../http/reply.ts';
import {
  type CacheDocument,
  type CacheQuestion,
  cacheDocument,
  cacheLines,
  type ServedCache,
} from './cache-document.ts';
import { cacheStats, cacheStatsNew, statSummary } from './cache-stats.ts';
import { dsStats } from './ds-stats.ts';
import { askedMonitors, type GroupStatisticsSource, toldReports } from './group-statistics.ts';
import { KeptAnswers } from './response-cache.ts';

export interface StatisticsServed extends GroupStatisticsSource {
  /** Caches of the combined states, sorted by name. */
  readonly caches: () => readonly ServedCache[];
  /** How long an answer may be kept. */
  readonly lagMs: () => number;
  /** Identifies this run of the process in entity tags. */
  readonly boot: string;
  readonly cdn: () => CdnName;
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
