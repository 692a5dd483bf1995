import { cacheName } from '../../../common/ids.ts';
import type { Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { CachedResponse, type Prepared } from '../http/cached-response.ts';
import type { Query } from '../http/query.ts';
import { json } from '../http/reply.ts';
import { answerSlicer } from '../http/stream-pieces.ts';
import { bytesOf } from '../http/text-pieces.ts';
import type { Served } from '../served.ts';
import { cacheDetail, cacheHistory } from './cache-detail.ts';
import { cacheIndexParts } from './cache-index.ts';
import { type CacheTableSource, cacheTableParts } from './cache-table.ts';
import { changesReply, incidentsReply, latestIncidents, trendsText } from './history-routes.ts';
import { type CacheCounts, countCaches, overviewText } from './overview.ts';
import { serviceTableParts } from './service-table.ts';
import { kbpsElsewhere, type SharedFigures, totalsOf } from './shared-figures.ts';
import { TablePace } from './table-pace.ts';

export type { SharedFigures } from './shared-figures.ts';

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
