import os from 'node:os';
import { type CacheName, cdnName, monitorName } from '../../../common/ids.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { withoutCredentials } from '../../../common/url-credentials.ts';
import { FINDINGS_HEADER, OBSERVATIONS_ROUTE, SECOND_OPINION_ROUTE } from '../../api/paths.ts';
import { queueReport } from '../../fleet/peering/report-queue.ts';
import type { Sender } from '../../fleet/reports/senders.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { PeerState } from '../../peers/peer-states.ts';
import { apiDescriptionRoute } from '../api-description.ts';
import { cacheHealthRoute } from '../cache-health.ts';
import { cacheStatusParts } from '../cache-statuses.ts';
import { shownValues, watchingValues } from '../cache-values.ts';
import { configDoc, monitorConfigParts } from '../config-documents.ts';
import { type CrStatesView, CrStatesWriter } from '../cr-states.ts';
import { crStatesViews } from '../cr-states-views.ts';
import { eventLog } from '../events.ts';
import { detailsRoute } from '../fleet/details-route.ts';
import { observationsReply } from '../fleet/observations.ts';
import { secondOpinionReply } from '../fleet/second-opinion.ts';
import { snapshotStateRoute } from '../fleet/snapshot-state.ts';
import type { Route } from '../http/app.ts';
import {
  type BodySource,
  CachedResponse,
  documentBody,
  pendingBody,
  type ResponseBody,
} from '../http/cached-response.ts';
import { encodeInSlices } from '../http/pieces.ts';
import { json, type Reply, unavailable } from '../http/reply.ts';
import { versionText } from '../identity.ts';
import { monitorGroups, withContacts } from '../monitor-groups.ts';
import { peerStates } from '../peer-states.ts';
import { processStats } from '../process-stats.ts';
import { marksOf } from '../protection-marks.ts';
import { refusalOf } from '../refusal.ts';
import type { Served } from '../served.ts';
import { servedCache } from '../statistics/cache-document.ts';
import { type StatisticsServed, siteStatisticsRoute, statisticsRoutes } from '../statistics/routes.ts';
import { targetsRoute } from '../targets.ts';
import { availableCount, cacheCount, downCount, sharedValues } from '../totals.ts';
import { webUiRoutes } from '../web-ui/routes.ts';

const GROUPS_SETTLE_MS = 1000;

/** New times alone rebuild CrStates less often in a larger CDN: every 10 s if other monitors poll 20,000 caches. */
const SETTLE_MS_PER_OTHER_CACHE = 0.5;

/** Returns the data routes. The busiest come first, because Express tries them in order. */
export function createRoutes(served: Served): readonly Route[] {
  const { identity, states, views, combined, peering } = served;
  const boot = identity.startedMs.toString(36);
  const settleMs = (): number => served.settings().monitor.healthFlushIntervalMs;
  /** Caches a body until the state of a cache changes. */
  const stateBody = (
    build: BodySource['build'],
    revision = () => views.revision,
    settle = settleMs,
  ): CachedResponse => {
    // Thresholds can change a delivery service without a new verdict, but never without an event.
    const urgent = (): number => states.verdictRevision + combined.revision + served.events.revision;
    return new CachedResponse({ urgent, revision, build, settleMs: settle, boot });
  };
  const values = sharedValues(served);
  const routersSettleMs = (): number => {
    const others = served.groups === null ? 0 : views.sorted.length - states.polledLocally.length;
    return Math.max(settleMs(), SETTLE_MS_PER_OTHER_CACHE * others);
  };
  const crStatesBody = (view: CrStatesView, hasFindings = false): CachedResponse => {
    const writer = new CrStatesWriter(view, hasFindings, () => served.snapshot()?.cdn);
    return stateBody(() => writer.write(), undefined, view === crStates.all ? routersSettleMs : settleMs);
  };
  // Traffic Router cannot use the CrConfig of a CDN file, so no client lags behind its names.
  const crStates = crStatesViews(
    views,
    combined,
    served.groups,
    () => (served.snapshot()?.monitoring.isFromFile ? [] : served.moved.newNames),
    served.moved.movingFrom,
    served.legacy,
  );
  const bodiesOf = (hasFindings: boolean) => ({
    all: crStatesBody(crStates.all, hasFindings),
    raw: crStatesBody(crStates.raw, hasFindings),
    local: crStatesBody(crStates.local, hasFindings),
  });
  const [plain, withFindings] = [bodiesOf(false), bodiesOf(true)];
  const statusesBody = stateBody(
    () =>
      encodeInSlices(
        cacheStatusParts(
          views.configured,
          (state) => shownValues(served, state),
          (state) => marksOf(served, state),
        ),
      ),
    () => views.revision + (served.groups?.values.revision ?? 0),
  );
  const events = new CachedResponse({
    urgent: () => served.events.revision,
    revision: () => served.events.revision,
    build: () => eventLog(served.events.newestFirst),
    settleMs,
    boot,
  });
  const groupsBody = (caches: () => readonly CacheView[]): CachedResponse =>
    new CachedResponse({
      urgent: () => states.pollersRevision,
      // The ages keep growing, so the document is rebuilt once a second, however many clients request it.
      revision: () => Date.now(),
      build: () => {
        const nowMs = Date.now();
        const { view, groupOf } = served.groupsView(nowMs);
        const isUnknown = (cache: CacheName): boolean => served.network.isUnknown(cache);
        return monitorGroups(
          withContacts(view, served),
          caches(),
          groupOf,
          served.monitorName(),
          nowMs,
          isUnknown,
        );
      },
      settleMs: () => GROUPS_SETTLE_MS,
      boot,
    });
  const groups = { whole: groupsBody(() => views.sorted), brief: groupsBody(() => []) };
  const documents = snapshotBodies(boot);

  const text = (path: string, contentType: string, body: () => string): Route => ({
    path,
    answer: () => ({ status: 200, contentType, body: body() }),
  });
  const number = (path: string, body: () => string): Route => text(path, 'application/json', body);

  const peerStatesOf =
    (peers: () => readonly PeerState<string>[]): Route['answer'] =>
    ({ query, argument }) => {
      const typeOf = (name: CacheName) => views.get(name)?.monitored.type;
      return peerStates(query, argument, { peers: peers(), typeOf, nowMs: Date.now() });
    };

  return [
    {
      path: '/publish/CrStates',
      isUrgent: true,
      answer: ({ query, headers = {} }) => {
        const { all, raw, local } = FINDINGS_HEADER in headers ? withFindings : plain;
        if (FINDINGS_HEADER in headers) served.legacy?.askedBy(String(headers[FINDINGS_HEADER]));
        // This monitor's own verdicts need no quorum.
        if (query.has('raw')) return json(raw.current());
        const body = query.has('local') && served.groups !== null ? local : all;
        const problem = query.has('local')
          ? (peering.quorumProblem() ?? (body === all ? served.network.refusal : null))
          : (refusalOf(served)?.reason ?? null);
        return problem === null ? json(body.current()) : unavailable(problem);
      },
    },
    { path: '/publish/CrConfig', isUrgent: true, answer: () => crConfig(served, documents) },
    cacheHealthRoute(served),
    ...statisticsRoutes(statisticsOf(served)),
    { path: '/publish/PeerStates', isForWebUi: true, answer: peerStatesOf(() => peering.states.sorted) },
    {
      path: '/publish/DistributedPeerStates',
      isForWebUi: true,
      answer: peerStatesOf(() => served.groups?.states.sorted ?? []),
    },
    { path: '/publish/EventLog', answer: () => json(events.current()) },
    number('/publish/Stats', () =>
      processStats(identity, processState(served), views.sorted, peering.states.sorted),
    ),
    number('/publish/ConfigDoc', () => {
      const { cdn, usingDummyTo } = served.trafficOps();
      const { ops } = served.settings();
      return configDoc(ops, cdn ?? ops.cdnName, usingDummyTo);
    }),
    { path: '/api/cache-statuses', answer: watchingValues(served, () => json(statusesBody.current())) },
    number('/api/cache-count', () => cacheCount(views.sorted)),
    number('/api/cache-available-count', () => availableCount(views.sorted)),
    number('/api/cache-down-count', () => downCount(views.sorted)),
    number('/api/bandwidth-kbps', () => values.bandwidthKbps()),
    number('/api/bandwidth-capacity-kbps', () => values.goCapacityKbps()),
    text('/api/version', 'text/plain', () => versionText(identity)),
    text('/api/traffic-ops-uri', 'text/uri-list', () => withoutCredentials(served.settings().ops.url)),
    { path: '/api/monitor-config', answer: () => json(documents.monitoring(requireSnapshot(served))) },
    number('/api/crconfig-history', () => JSON.stringify(served.history())),
    {
      path: '/api/monitor-groups',
      isForWebUi: true,
      isUngated: true,
      answer: ({ query }) => json((query.has('brief') ? groups.brief : groups.whole).current()),
    },
    {
      path: SECOND_OPINION_ROUTE,
      isUrgent: true,
      isUngated: true,
      answer: ({ query }) => secondOpinionReply(query, served.secondOpinions),
    },
    observationsRoute(served),
    snapshotStateRoute(served),
    targetsRoute(served),
    detailsRoute(served),
    ...webUiRoutes(served, values).map((route): Route => ({ ...route, isForWebUi: true })),
    apiDescriptionRoute(boot),
  ];
}

/** Returns the only data routes of the site port. */
export const createSiteRoutes = (served: Served): readonly Route[] => [
  observationsRoute(served, 'site port'),
  snapshotStateRoute(served),
  siteStatisticsRoute(statisticsOf(served)),
  detailsRoute(served),
];

const observationsRoute = ({ groups }: Served, sender?: Sender): Route => ({
  path: OBSERVATIONS_ROUTE,
  isUrgent: true,
  isUngated: true,
  answer: ({ query, address = '' }) =>
    queueReport(() => observationsReply(query, groups, sender ?? { address })),
});

const statisticsOf = (served: Served): StatisticsServed => ({
  statistics: served.statistics,
  caches: () => served.combined.sorted.map((cache) => servedCache(cache.state, cache.isAvailable)),
  lagMs: () => {
    const { statBufferIntervalMs, statFlushIntervalMs } = served.settings().monitor;
    return statBufferIntervalMs + statFlushIntervalMs;
  },
  boot: served.identity.startedMs.toString(36),
  self: () => monitorName(served.monitorName()),
  cdn: () => cdnName(served.trafficOps().cdn ?? served.settings().ops.cdnName),
  get others() {
    return served.otherMonitors;
  },
});

/** Caches the bodies of the Traffic Ops documents until a new snapshot replaces them. */
function snapshotBodies(boot: string) {
  const cached = <D extends object>(prepare: (document: D, etag: string) => ResponseBody) => {
    const bodies = new WeakMap<D, ResponseBody>();
    let version = 0;
    return (document: D): ResponseBody =>
      bodies.getOrInsertComputed(document, () => prepare(document, `W/"${boot}-${++version}"`));
  };
  const crConfigBody = cached<Snapshot['crConfig']>(({ document }, etag) => documentBody(document, etag));
  const monitoringBody = cached<Snapshot['monitoring']>((config, etag) =>
    pendingBody(encodeInSlices(monitorConfigParts(config)), etag),
  );
  return {
    crConfig: (snapshot: Snapshot) => crConfigBody(snapshot.crConfig),
    monitoring: (snapshot: Snapshot) => monitoringBody(snapshot.monitoring),
  };
}

/**
 * Serves the bytes from Traffic Ops unchanged. `Age` is the time since they were last accepted, if that is
 * known.
 */
function crConfig(served: Served, documents: ReturnType<typeof snapshotBodies>): Reply {
  const snapshot = requireSnapshot(served);
  const { acceptedAt } = served.trafficOps();
  const age =
    acceptedAt === null ? {} : { Age: String(Math.max(0, Math.round((Date.now() - acceptedAt) / 1000))) };
  return json(documents.crConfig(snapshot), age);
}

function requireSnapshot({ snapshot }: Served): Snapshot {
  const current = snapshot();
  if (current === null) throw new Error('no snapshot has been accepted yet');
  return current;
}

function processState(served: Served): Parameters<typeof processStats>[1] {
  const { heapUsed, heapTotal, rss } = process.memoryUsage();
  const uptimeMs = Date.now() - served.identity.startedMs;
  const { lastMs, totalMs } = served.garbageCollection();
  return {
    collectedMs: lastMs,
    collectingShare: uptimeMs > 0 ? Math.min(1, totalMs / uptimeMs) : 0,
    nowMs: Date.now(),
    uptimeSeconds: uptimeMs / 1000,
    heapUsedBytes: heapUsed,
    heapTotalBytes: heapTotal,
    residentBytes: rss,
    freeMemoryBytes: os.freemem(),
    errors: served.errors(),
    polls: served.states.polls,
    targetIntervalMs: served.healthIntervalMs(),
    activeResources: process.getActiveResourcesInfo().length,
  };
}
