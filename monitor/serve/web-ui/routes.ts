import { cacheName } from '../../../common/ids.ts';
import type { Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { CachedResponse, type Prepared } from '../http/cached-response.ts';
import { answerSlicer, bytesOf } from '../http/pieces.ts';
import { json } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { kbpsElsewhere, type SharedFigures, totalsOf } from '../totals.ts';
import {
  type CacheTableSource,
  cacheDetail,
  cacheHistory,
  cacheIndexParts,
  cacheTableParts,
} from './caches.ts';
import { serviceTableParts } from './delivery-services.ts';
import { changesReply, incidentsReply, latestIncidents, trendsText } from './history.ts';
import { type CacheCounts, countCaches, overviewText } from './overview.ts';

/** Routes for the web UI, in addition to those of the Go monitor; docs/page.md. Other programs may use them. */
export function pageRoutes(served: Served, figures: SharedFigures): readonly Route[] {
  const { identity, states, combined, statistics, cdnHistory } = served;
  const { isAvailable, capacityOf: capacityKbps } = figures;
  const boot = `p${identity.startedMs.toString(36)}`;
  const isDisputed = ({ subject }: CacheState): boolean => combined.get(subject.name)?.isDisputed ?? false;
  const pace = new TablePace();
  const version = (): number => {
    const verdicts =
      states.verdictRevision + combined.revision + served.events.revision + cdnHistory.log.revision;
    return pace.version(states.sorted.length, verdicts, performance.now());
  };
  /** A body that is built again only when `revision` changes. */
  const kept = (revision: () => number, build: () => string | Work<Buffer>): (() => Prepared) => {
    const body = new CachedResponse({ urgent: revision, revision, build, settleMs: () => 0, boot });
    return () => body.current(performance.now());
  };
  const ofStates = (parts: () => Iterable<string>): (() => Prepared) => kept(version, () => bytesOf(parts()));
  const tableSource = (): CacheTableSource => ({
    caches: states.configured,
    isAvailable,
    isDisputed,
    sinceOf: ({ subject }) => combined.get(subject.name)?.since ?? null,
    capacityKbps,
    kbpsElsewhere: (state) => kbpsElsewhere(served, state),
  });
  /** Avoids a search through all caches. OFFLINE ones have no state to look up. */
  const detailSource = (query: Query): CacheTableSource => {
    const state = states.get(cacheName(query.get('name')?.[0] ?? ''));
    return state === undefined ? tableSource() : { ...tableSource(), caches: [state] };
  };
  const caches = ofStates(() => cacheTableParts(tableSource()));
  const services = ofStates(() =>
    serviceTableParts({
      ids: combined.deliveryServices.sorted,
      caches: states.sorted,
      isCacheAvailable: isAvailable,
      isAvailable: (id) => combined.deliveryServices.isAvailable(id),
      sinceOf: (id) => cdnHistory.serviceSince(id, combined.deliveryServices.isAvailable(id), Date.now()),
      statistics: (id) => (served.settings().monitor.statPolling ? statistics.services.get(id) : undefined),
    }),
  );
  const incidents = kept(version, () => latestIncidents(cdnHistory.log));
  const index = kept(
    () => states.pollersRevision,
    () => bytesOf(cacheIndexParts(states.configured)),
  );
  const trends = kept(
    () => cdnHistory.trends.points.at(-1)?.timeMs ?? 0,
    () => trendsText(cdnHistory.trends),
  );
  function* count(): Work<CacheCounts> {
    const { kbps: bandwidthKbps, capacityKbps } = yield* totalsOf(figures);
    const source = { caches: states.sorted, isAvailable, isDisputed, nowMs: Date.now() };
    return yield* countCaches({ ...source, bandwidthKbps, capacityKbps });
  }
  let counted: { readonly counts: Promise<CacheCounts>; readonly version: number } | null = null;
  /** All pages share one count for each version of the tables. */
  const sharedCounts = (): Promise<CacheCounts> => {
    const current = version();
    if (counted?.version !== current) counted = { counts: answerSlicer.run(count()), version: current };
    return counted.counts;
  };
  const overview = (counts: CacheCounts): string =>
    overviewText(
      {
        identity,
        monitor: served.monitorName(),
        settings: served.settings(),
        snapshot: served.snapshot(),
        trafficOps: served.trafficOps(),
        closedBecause: served.closedBecause(),
        quorumProblem: served.peering.quorumProblem(),
        healthIntervalMs: served.healthIntervalMs(),
        nowMs: Date.now(),
      },
      counts,
    );
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  return [
    // It is too short to be worth compressing.
    open('/api/overview', async () => ({ ...json(overview(await sharedCounts())), isPlain: true })),
    open('/api/caches', () => json(caches())),
    open('/api/cache', ({ query }) => cacheDetail(query, detailSource(query))),
    open('/api/cache-history', ({ query }) => cacheHistory(query, served.recent, cdnHistory.trends)),
    open('/api/cache-index', () => json(index())),
    open('/api/delivery-services', () => json(services())),
    open('/api/incidents', ({ query }) =>
      query.size === 0 ? json(incidents()) : incidentsReply(query, cdnHistory.log),
    ),
    open('/api/changes', ({ query }) => changesReply(query, cdnHistory.log)),
    open('/api/trends', () => json(trends())),
  ];
}

/** The usual time between two versions, for each cache: 10 s for 10,000 caches. */
const INTERVAL_MS_PER_CACHE = 1;
const LEAST_INTERVAL_MS = 1000;

/** After a quiet time, changed verdicts get this many versions early, each a quarter of the interval after the last. */
const EARLY_VERSIONS = 3;
const EARLY_SHARE = 0.25;

/**
 * Decides when the tables and counts of the web UI are made again. Making them takes time for each cache, so a
 * larger CDN gets fewer versions, and open pages take about the same share of the CPU in any CDN.
 */
export class TablePace {
  #version = 0;
  #madeMs = Number.NEGATIVE_INFINITY;
  #verdicts = -1;
  /** Early versions that were left after the last version. One more is earned in each interval. */
  #credit = EARLY_VERSIONS;

  /**
   * The version to serve now.
   *
   * @param verdicts changes when a verdict does
   * @param nowMs by a steady clock
   */
  version(caches: number, verdicts: number, nowMs: number): number {
    const intervalMs = Math.max(1, caches * INTERVAL_MS_PER_CACHE);
    const ageMs = nowMs - this.#madeMs;
    const credit = Math.min(EARLY_VERSIONS, this.#credit + ageMs / intervalMs);
    const isEarly = verdicts !== this.#verdicts && credit >= 1 && ageMs >= intervalMs * EARLY_SHARE;
    if (!isEarly && ageMs < Math.max(LEAST_INTERVAL_MS, intervalMs)) return this.#version;
    this.#credit = isEarly ? credit - 1 : credit;
    this.#madeMs = nowMs;
    this.#verdicts = verdicts;
    return ++this.#version;
  }
}
