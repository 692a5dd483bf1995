import type { CdnName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/time.ts';
import { STATISTICS_ROUTE } from '../../api/paths.ts';
import type { Route, RouteRequest } from '../http/app.ts';
import { badRequest, isStreamed, json, type Reply } from '../http/reply.ts';
import {
  type CacheDocument,
  type CacheRequest,
  cacheDocument,
  cacheLines,
  type ServedCache,
} from './cache-document.ts';
import { cacheStats, cacheStatsNew, statSummary } from './cache-stats.ts';
import { dsStats } from './ds-stats.ts';
import {
  type GroupStatisticsSource,
  groupStatistics,
  isOfThisSite,
  remoteMonitors,
  siteStatistics,
} from './group-statistics.ts';
import { StatisticsCache } from './response-cache.ts';

export interface StatisticsServed extends GroupStatisticsSource {
  /** Caches of the combined states, sorted by name. */
  readonly caches: () => readonly ServedCache[];
  /** The time to cache a response. */
  readonly lagMs: () => number;
  /** Identifies this run of the process in ETags. */
  readonly boot: string;
  readonly cdn: () => CdnName;
}

const documents: readonly CacheDocument[] = [cacheStatsNew, cacheStats, statSummary];

/** Returns the routes CacheStats, CacheStatsNew, DsStats and StatSummary, and the one for other monitors. */
export function statisticsRoutes(served: StatisticsServed): readonly Route[] {
  const { statistics, lagMs, boot } = served;
  const cache = new StatisticsCache(lagMs, boot);
  const cached = (path: string, request: RouteRequest, reply: Reply): Reply => {
    const { body } = reply;
    if (!isStreamed(body)) return reply;
    const { pieces } = body;
    if (!(Symbol.iterator in pieces)) return reply;
    const key = JSON.stringify([path, request.argument, ...request.query]);
    return { ...reply, body: cache.answer(key, () => pieces) };
  };
  const cacheRoute = (document: CacheDocument): Route => ({
    path: document.path,
    answer: (request) =>
      cached(document.path, request, cacheDocument(document, cacheRequestOf(served, request))),
  });
  return [
    ...documents.map(cacheRoute),
    {
      path: '/publish/DsStats',
      answer: (request) => {
        const { query, argument } = request;
        return cached('/publish/DsStats', request, dsStats(query, argument, statistics.services, Date.now()));
      },
    },
    groupStatisticsRoute(served, false, cached),
  ];
}

/** Returns the route for other sites. It answers for all monitors of this site, and never asks a third one. */
export const siteStatisticsRoute = (served: StatisticsServed): Route =>
  groupStatisticsRoute(served, true, (_path, _request, reply) => reply);

function groupStatisticsRoute(
  served: StatisticsServed,
  isForSite: boolean,
  cached: (path: string, request: RouteRequest, reply: Reply) => Reply,
): Route {
  const { statistics } = served;
  const others: CacheRequest['others'] = (document, caches, filter) => {
    const passedOn = isForSite ? caches.filter(({ name }) => isOfThisSite(statistics.report(name))) : [];
    return remoteMonitors(served, document, passedOn, filter);
  };
  return {
    path: STATISTICS_ROUTE,
    isUngated: true,
    answer: (request) => {
      const { argument, query } = request;
      if (argument === '') {
        // Never cached, because it contains the current time.
        const head = { cdn: served.cdn(), monitor: served.self(), nowMs: monotonicNow() };
        const pieces = isForSite ? siteStatistics(served, head, query) : groupStatistics(served, head, query);
        return { ...json({ pieces }), isPaced: true };
      }
      const document = documents.find(({ path }) => path === `/publish/${argument}`);
      if (document === undefined) return badRequest(`no statistics of caches are called '${argument}'`);
      const requested = { ...cacheRequestOf(served, { query, argument: '' }), others };
      return { ...cached(STATISTICS_ROUTE, request, cacheLines(document, requested)), isPaced: true };
    },
  };
}

function cacheRequestOf(served: StatisticsServed, { query, argument }: RouteRequest): CacheRequest {
  const { statistics, caches } = served;
  return {
    query,
    argument,
    caches: caches(),
    history: statistics.history,
    nowMs: Date.now(),
    others: (document, requested, filter) => remoteMonitors(served, document, requested, filter),
  };
}
