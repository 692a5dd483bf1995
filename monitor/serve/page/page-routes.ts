import type { Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { type Prepared, PreparedBody } from '../http/prepared-body.ts';
import { json } from '../http/reply.ts';
import { answerSlicer } from '../http/stream-pieces.ts';
import { bytesOf } from '../http/text-pieces.ts';
import type { Served } from '../served.ts';
import { cacheDetail, cacheHistory } from './cache-detail.ts';
import { cacheIndexParts } from './cache-index.ts';
import { type CacheTableSource, cacheTableParts } from './cache-table.ts';
import { changesReply, incidentsReply, trendsText } from './history-routes.ts';
import { type CacheCounts, countCaches, overviewText } from './overview.ts';
import { serviceTableParts } from './service-table.ts';
import { kbpsElsewhere, type SharedFigures, totalsOf } from './shared-figures.ts';

export type { SharedFigures } from './shared-figures.ts';

/**
 * How long a table may lag behind, for each cache in it, so that open pages take about the same share of the CPU
 * in any CDN. With 10,000 caches, measured values lag by up to 10 s, and verdicts by up to 5 s.
 */
const LAG_MS_PER_CACHE = { values: 1, verdicts: 0.5 };
const LEAST_VALUE_LAG_MS = 1000;

/** Routes for the web UI, in addition to those of the Go monitor; docs/page.md. Other programs may use them. */
export function pageRoutes(served: Served, figures: SharedFigures): readonly Route[] {
  const { identity, states, combined, statistics, cdnHistory } = served;
  const { isAvailable, capacityOf: capacityKbps } = figures;
  const boot = `p${identity.startedMs.toString(36)}`;
  const isDisputed = ({ subject }: CacheState): boolean => combined.get(subject.name)?.isDisputed ?? false;
  const verdictRevision = (): number =>
    states.verdictRevision + combined.revision + served.events.revision + cdnHistory.log.revision;
  const verdictLagMs = (): number => states.sorted.length * LAG_MS_PER_CACHE.verdicts;
  const valueLagMs = (): number =>
    Math.max(LEAST_VALUE_LAG_MS, states.sorted.length * LAG_MS_PER_CACHE.values);
  const ofStates = (parts: () => Iterable<string>): (() => Prepared) => {
    const body = new PreparedBody({
      urgent: verdictRevision,
      urgentSpacingMs: verdictLagMs,
      revision: () => states.revision,
      build: () => bytesOf(parts()),
      settleMs: valueLagMs,
      boot,
    });
    return () => body.current(performance.now());
  };
  /** A body that is built again only when `revision` changes. */
  const kept = (revision: () => number, build: () => string | Work<Buffer>): (() => Prepared) => {
    const body = new PreparedBody({ urgent: revision, revision, build, settleMs: () => 0, boot });
    return () => body.current(performance.now());
  };
  const tableSource = (): CacheTableSource => ({
    caches: states.configured,
    isAvailable,
    isDisputed,
    sinceOf: ({ subject }) => combined.get(subject.name)?.since ?? null,
    capacityKbps,
    kbpsElsewhere: (state) => kbpsElsewhere(served, state),
  });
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
  let counted: { counts: Promise<CacheCounts>; revision: number; atMs: number } | null = null;
  /** All pages share one count, which lags like the tables. */
  const sharedCounts = (): Promise<CacheCounts> => {
    const [revision, atMs] = [verdictRevision(), performance.now()];
    if (
      counted === null ||
      atMs - counted.atMs >= (revision === counted.revision ? valueLagMs() : verdictLagMs())
    )
      counted = { counts: answerSlicer.run(count()), revision, atMs };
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
    open('/api/overview', async () => json(overview(await sharedCounts()))),
    open('/api/caches', () => json(caches())),
    open('/api/cache', ({ query }) => cacheDetail(query, tableSource())),
    open('/api/cache-history', ({ query }) => cacheHistory(query, served.recent, cdnHistory.trends)),
    open('/api/cache-index', () => json(index())),
    open('/api/delivery-services', () => json(services())),
    open('/api/incidents', ({ query }) => incidentsReply(query, cdnHistory.log)),
    open('/api/changes', ({ query }) => changesReply(query, cdnHistory.log)),
    open('/api/trends', () => json(trends())),
  ];
}
