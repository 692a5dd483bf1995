/** Creates the stages of `Monitoring`, and says where the results of each one go. */

import type { MonitorName } from '../common/ids.ts';
import { monotonicNow } from '../common/time.ts';
import type { MonitorContext, MonitorParts } from './fleet/context.ts';
import type { DistributedMode } from './fleet/distributed-mode.ts';
import { ExtraPolls } from './fleet/extra-polls.ts';
import { Peering } from './fleet/peering/peering.ts';
import type { Plan } from './fleet/plans/plan.ts';
import { SnapshotSync } from './fleet/snapshot-sync/snapshot-sync.ts';
import { sampleTrial } from './fleet/snapshot-sync/trial-polls.ts';
import { trafficOf } from './fleet/values/polled-values.ts';
import { USUAL_PACE } from './fleet/verdicts/pace.ts';
import type { CdnHistory } from './history/cdn-history.ts';
import type { CauseRecorder } from './history/recording/cause-recorder.ts';
import { CombinedStates } from './peers/combined-states.ts';
import type { Decider } from './peers/decider.ts';
import { OlderPeers } from './peers/older-peers.ts';
import { PeerRule } from './peers/peer-rule.ts';
import type { ReadinessGate } from './peers/readiness-gate.ts';
import { PollProcessor } from './pipeline/poll-processor.ts';
import { StatDemand } from './pipeline/stat-demand.ts';
import { SwitchedServices } from './stats/switched-services.ts';

interface Parts extends MonitorParts {
  readonly self: MonitorName;
  readonly distributed: DistributedMode | null;
  readonly decider: Decider;
  readonly gate: ReadinessGate;
  readonly history: CdnHistory;
  readonly causes: CauseRecorder;
  readonly applied: Pick<Plan, 'caches'> | null;
  notifyPeers(): void;
  applyAgain(): void;
}

export const newPolling = (context: MonitorContext, parts: Parts): PollProcessor =>
  new PollProcessor({
    ...context,
    seed: context.self,
    states: parts.states,
    statistics: parts.statistics,
    decider: parts.decider,
    gate: parts.gate,
    onError: (message) => context.onError('poll', message),
    onWarning: (message) => context.logs.for('config').warning(message),
  });

type SyncOptions = Pick<
  ConstructorParameters<typeof SnapshotSync>[0],
  'addresses' | 'fetchSnapshot' | 'onProgress'
> &
  Required<Pick<Parameters<typeof sampleTrial>[0], 'fill'>>;

export function newSnapshotSync(context: MonitorContext, parts: Parts, options: SyncOptions): SnapshotSync {
  const { settings, secureContext, logs, userAgent, onFault } = context;
  const { site, distributedPolling: isDistributed } = settings().monitor;
  const { links, decider, stalls } = parts;
  const { fill, ...own } = options;
  return new SnapshotSync({
    links,
    decider,
    moved: parts.moved,
    isDistributed,
    ...own,
    onFault,
    log: logs.for('config'),
    self: site ? `${site.name}/${parts.self}` : parts.self,
    trySample: sampleTrial({
      userAgent,
      secureContext,
      stalls,
      fill,
      settings: () => settings().monitor,
    }),
    awaitsAssignment: () => parts.distributed?.sources.waitingReason != null,
    reportedDateMs: () => parts.distributed?.reports.statuses.origin?.dateMs,
    pollSoon: (cache, family) => parts.polling.pollSoon(cache, family),
    pace: () => parts.distributed?.known.pace ?? USUAL_PACE,
    onChange: () => parts.applyAgain(),
    onMoved: () => {
      parts.peering.dropOutdated();
      parts.notifyPeers();
    },
  });
}

export const newStatDemand = ({ settings, logs }: MonitorContext, parts: Parts): StatDemand =>
  new StatDemand({
    settings: () => settings().monitor,
    log: logs.for('config'),
    onLackOfMemory: () => parts.applyAgain(),
  });

export const newExtraPolls = (context: MonitorContext, parts: Parts): ExtraPolls =>
  new ExtraPolls({
    ...context,
    gzip: parts.polling.gzip,
    stalls: parts.stalls,
    cutOffReason: () => parts.distributed?.cutOffReason ?? null,
    pathTo: (cache) => parts.decider.pathTo(cache),
    cacheNamed: (cache) => parts.states.get(cache)?.monitored,
  });

export function newPeering(context: MonitorContext, parts: Parts): Peering {
  return new Peering({
    ...context,
    fitted: (answer, peer) => {
      const last = parts.peering.states.get(peer)?.answer;
      const caches = parts.distributed
        ? parts.moved.fitted(answer.caches)
        : parts.moved.bridged(answer.caches, last === answer ? null : (last?.caches ?? null), monotonicNow());
      return caches === answer.caches ? answer : { ...answer, caches };
    },
    seed: `${context.self} peer`,
    sendsReports: (peer) => parts.distributed !== null && parts.links.sendsReports(peer),
    onChange: (change, timeMs) =>
      parts.decider instanceof PeerRule && parts.decider.peersChanged(change, timeMs),
    onResult: (polled) => {
      const { stays, isOlder } = polled.outcome.kind === 'answer' ? polled.outcome.answer : {};
      if (isOlder) parts.olderPeers.review(polled.monotonicMs);
      if (stays !== undefined) parts.combined.reviewMinimums(polled.endMs, stays);
      parts.distributed?.memberPolled(polled);
    },
    onCaches: (peer, caches, _timeMs, sentMs) => {
      parts.states.adoptHoldsOf(caches);
      parts.distributed?.memberReported(peer, caches, sentMs);
    },
    onEtag: (peer, etag, timeMs) => {
      // In distributed mode, reports have the start and the version.
      if (parts.distributed === null) parts.causes.starts.receiveEtag(peer, etag, timeMs);
    },
    onNews: parts.onNews,
  });
}

export const newOlderPeers = ({ logs }: MonitorContext, parts: Parts): OlderPeers =>
  new OlderPeers({
    answering: () => [...parts.peering.states.older, ...(parts.distributed?.peering.olderMembers ?? [])],
    onChange: () => parts.applyAgain(),
    log: logs.for('config'),
  });

export function newCombinedStates({ onEvent }: MonitorContext, parts: Parts): CombinedStates {
  const hasStatPolls = (): boolean => parts.applied?.caches.settings.statPolling === true;
  const { states, statistics, peering, history } = parts;
  return new CombinedStates({
    deliveryServices: new SwitchedServices(statistics.services, onEvent, hasStatPolls),
    onEvent,
    onChange: (cache, timeMs) => history.cacheChanged(cache, peering.states.available, timeMs),
    endHold: (cache, timeMs) => states.endHold(cache, 'overload', timeMs),
    measure: (caches) => {
      const values = parts.distributed?.values ?? null;
      values?.watch();
      return caches.map(({ state }) => trafficOf(values, state));
    },
  });
}
