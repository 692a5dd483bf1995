import { cacheName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { ReachMatrix } from '../../api/map-routes.ts';
import { type CacheView, upFromOf } from '../../peers/cache-view.ts';
import { isFamilyDown } from '../../peers/lost-family.ts';
import { CACHE_FILTERS, hasFilter } from '../cache-filter.ts';
import { shownValues, watchingValues } from '../cache-values.ts';
import type { Route } from '../http/app.ts';
import { type BodySource, CachedResponse } from '../http/cached-response.ts';
import { encodeInSlices } from '../http/pieces.ts';
import { json } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import { type MarksOf, marksOf } from '../protection-marks.ts';
import { refusalOf } from '../refusal.ts';
import type { Served } from '../served.ts';
import type { SharedValues } from '../totals.ts';
import { usageOf } from '../usage.ts';
import {
  type CacheDetailSource,
  type CacheTableSource,
  cacheDetail,
  cacheHistory,
  cacheIndexParts,
  cacheTable,
  filteredCacheTable,
  wholeCacheTable,
} from './caches.ts';
import { serviceTableParts } from './delivery-services.ts';
import { historyRoutes } from './history-routes.ts';
import { type CacheCounts, countCaches, overviewText } from './overview.ts';
import { placesOf } from './places.ts';
import { fromPoller, limitsOfCache } from './poller-details.ts';
import { othersFailing, troublesOf } from './troubles.ts';

const FAMILIES = ['ipv4', 'ipv6'] as const;

const NO_REACH: ReachMatrix = { cachegroups: [], groups: [] };

/**
 * Returns the routes for the web UI (docs/operations/web-ui.md). The Go monitor has none of them, and they ignore the
 * gate.
 */
export function webUiRoutes(served: Served, values: SharedValues): readonly Route[] {
  const { identity, states, views, combined, statistics, cdnHistory } = served;
  const { isAvailable } = values;
  const boot = `p${identity.startedMs.toString(36)}`;
  const isDisputed = (state: CacheView): boolean =>
    combined.get(state.monitored.name)?.isDisputed === true ||
    served.groups?.isDisputed(state.monitored.name) === true ||
    upFromOf(state) !== null;
  const marks: MarksOf = (state) => marksOf(served, state);
  const throttle = new TableThrottle();
  const version = (): number => {
    const verdicts =
      states.verdictRevision + combined.revision + served.events.revision + cdnHistory.log.revision;
    // A refusal makes caches unconfirmed without a new verdict.
    const revision = 2 * verdicts + Number(refusalOf(served) !== null);
    return throttle.advance(views.sorted.length, revision, performance.now());
  };
  /** Caches a body until `revision` changes. */
  const cached = (revision: () => number, build: BodySource['build']): CachedResponse =>
    new CachedResponse({ urgent: revision, revision, build, settleMs: () => 0, boot });
  const tableSource = (): CacheTableSource => ({
    caches: views.configured,
    isAvailable,
    isDisputed,
    marksOf: marks,
    sinceOf: ({ monitored: { name } }) => cdnHistory.sinceOf(combined.get(name)),
    valuesOf: (state) => shownValues(served, state),
    downFamilyOf: ({ monitored: { name } }) => {
      const [cache, protocol] = [combined.get(name), served.settings().monitor.cachePollingProtocol];
      return FAMILIES.find((family) => isFamilyDown(cache, family, protocol)) ?? null;
    },
    ...troublesOf(served, isAvailable),
    peerCauseOf: ({ monitored, verdict }) => {
      const cache = combined.get(monitored.name);
      return verdict?.isAvailable && cache?.isAvailable === false ? (cache.served?.cause ?? null) : null;
    },
  });
  /** Avoids a search through all caches. OFFLINE ones have no state to look up. */
  const detailSource = (query: Query): CacheDetailSource => {
    const found = views.get(cacheName(query.get('name')?.[0] ?? ''));
    return {
      ...tableSource(),
      ...(found && { caches: [found] }),
      peers: served.peering.states.sorted,
      limitsOf: (state) => limitsOfCache(served, state),
    };
  };
  const caches = cached(version, () => cacheTable(tableSource()));
  const services = cached(version, () =>
    encodeInSlices(
      serviceTableParts({
        ids: combined.deliveryServices.sorted,
        caches: views.sorted,
        isCacheAvailable: isAvailable,
        isCacheUnconfirmed: troublesOf(served, isAvailable).isUnconfirmed,
        isAvailable: (id) => combined.deliveryServices.isAvailable(id),
        sinceOf: (id) => cdnHistory.serviceSince(id, combined.deliveryServices.isAvailable(id), Date.now()),
        statistics: (id) => (served.settings().monitor.statPolling ? statistics.services.get(id) : undefined),
      }),
    ),
  );
  const index = cached(
    () => states.pollersRevision,
    () => encodeInSlices(cacheIndexParts(views.configured)),
  );
  const count = (): CacheCounts =>
    countCaches({
      ...tableSource(),
      caches: views.sorted,
      isDisputed,
      bandwidthKbps: Number(values.bandwidthKbps()),
      capacityKbps: values.capacityKbps(),
      usage: usageOf(served),
      nowMs: Date.now(),
    });
  const places = cached(version, () => JSON.stringify(placesOf(served.snapshot())));
  const reach = cached(
    () => Math.floor(performance.now() / MIN_INTERVAL_MS),
    () => JSON.stringify(served.groups?.reachMatrix() ?? NO_REACH),
  );
  let counted: { readonly counts: CacheCounts; readonly version: number } | null = null;
  /** All clients share one count per version of the tables. */
  const sharedCounts = (): CacheCounts => {
    const current = version();
    if (counted?.version !== current) counted = { counts: count(), version: current };
    return counted.counts;
  };
  const overview = (counts: CacheCounts): string =>
    overviewText(
      {
        identity,
        monitor: served.monitorName(),
        settings: served.settings(),
        snapshot: served.snapshot(),
        differingFiles: served.snapshots.differingFiles,
        nameProblems: served.names().problems,
        trafficOps: served.trafficOps(),
        refusal: refusalOf(served),
        quorumProblem:
          refusalOf({ peering: served.peering, network: served.network, gateClosedReason: () => null })
            ?.reason ?? null,
        othersFailing: () => othersFailing(served),
        uplinkProblem: served.network.uplinkProblem,
        healthIntervalMs: served.healthIntervalMs(),
        routers: served.routers.summary(monotonicNow()),
        nowMs: Date.now(),
      },
      counts,
    );
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  const withValues = (path: string, answer: Route['answer']): Route =>
    open(path, watchingValues(served, answer));
  return [
    // Too short to be worth compressing.
    withValues('/api/overview', () => ({ ...json(overview(sharedCounts())), isPlain: true })),
    {
      ...withValues('/api/caches', ({ query, ignored = [] }) =>
        hasFilter(query)
          ? filteredCacheTable(query, tableSource(), ignored)
          : wholeCacheTable(caches.current(), ignored),
      ),
      parameters: CACHE_FILTERS,
    },
    withValues('/api/cache', async ({ query }) => {
      const from = await fromPoller(served, query.get('name')?.[0]);
      return cacheDetail(query, detailSource(query), from);
    }),
    open('/api/cache-history', async ({ query }) =>
      cacheHistory(query, served.recent, cdnHistory, await fromPoller(served, query.get('cache')?.[0])),
    ),
    open('/api/cache-index', () => json(index.current())),
    open('/api/delivery-services', () => json(services.current())),
    open('/api/places', () => json(places.current())),
    open('/api/reach', () => json(reach.current())),
    ...historyRoutes(served, cached, version),
  ];
}

/** The normal time between two versions grows with the CDN: 10 s for 10,000 caches. */
const INTERVAL_MS_PER_CACHE = 1;
const MIN_INTERVAL_MS = 1000;

/**
 * Changed verdicts can trigger this many early versions after a quiet time, a quarter of the interval apart.
 */
const EARLY_VERSIONS = 3;
const EARLY_SHARE = 0.25;

/**
 * Decides when to rebuild the tables and counts of the web UI. A larger CDN gets fewer versions, so the web
 * UI takes about the same share of the CPU in any CDN.
 */
export class TableThrottle {
  #version = 0;
  #builtMs = Number.NEGATIVE_INFINITY;
  #verdicts = -1;
  /** The early versions left after the last rebuild. Each interval earns one more. */
  #credit = EARLY_VERSIONS;

  /**
   * Starts a new version if one is due, and returns the one to serve.
   *
   * @param verdicts a revision that changes with any verdict
   * @param nowMs a monotonic time
   */
  advance(caches: number, verdicts: number, nowMs: number): number {
    const intervalMs = Math.max(1, caches * INTERVAL_MS_PER_CACHE);
    const ageMs = nowMs - this.#builtMs;
    const credit = Math.min(EARLY_VERSIONS, this.#credit + ageMs / intervalMs);
    const isEarly = verdicts !== this.#verdicts && credit >= 1 && ageMs >= intervalMs * EARLY_SHARE;
    if (!isEarly && ageMs < Math.max(MIN_INTERVAL_MS, intervalMs)) return this.#version;
    this.#credit = isEarly ? credit - 1 : credit;
    this.#builtMs = nowMs;
    this.#verdicts = verdicts;
    return ++this.#version;
  }
}
