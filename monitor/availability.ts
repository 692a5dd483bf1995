import { type CacheName, type MonitorName, monitorName } from '../common/ids.ts';
import { monotonicNow } from '../common/monotonic-clock.ts';
import type { Snapshot } from '../common/traffic-ops/monitoring.ts';
import type { Work } from '../common/work.ts';
import type { Settings } from './config/settings.ts';
import { shortHostname } from './config/short-hostname.ts';
import { legacyView } from './groups/legacy-view.ts';
import { CacheStates } from './health/cache-states.ts';
import { DeliveryServiceStates } from './health/delivery-service-states.ts';
import type { AvailabilityEvent } from './health/events.ts';
import { type GateScope, ReadinessGate } from './health/gate.ts';
import { IsolationDetector } from './health/isolation-detector.ts';
import { CdnHistory } from './history/cdn-history.ts';
import { DistributedPolling } from './intake/distributed-polling.ts';
import type { AppliedConfig } from './intake/health-config.ts';
import { Peering } from './intake/peering.ts';
import { StatisticsExchange } from './intake/statistics-exchange.ts';
import type { MonitorLogs } from './log/logs.ts';
import { CombinedStates } from './peers/combined-states.ts';
import { planPeers } from './poll/peer-targets.ts';
import type { PollingParameters } from './poll/polling-parameters.ts';
import { type Identity, userAgentOf } from './serve/identity.ts';
import type { ServedGroupsView } from './serve/served.ts';
import type { Statistics } from './stats/statistics.ts';

export interface AvailabilityOptions {
  readonly identity: Identity;
  readonly settings: () => Settings;
  readonly logs: MonitorLogs;
  readonly statistics: Statistics;
  /** Why routers should not be sent here; null: they should. */
  readonly notReadyBecause: () => string | null;
  /** Why this monitor cannot follow Traffic Ops; null: it can, or the problem is new. */
  readonly trafficOpsProblem: () => string | null;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** The group knows something new, or the gate has opened: other monitors should ask. */
  readonly onNews: () => void;
  readonly onError: (component: string, message: string) => void;
  /** A fault of this program in taking in what others say. */
  readonly onFault: (error: unknown) => void;
  /** The snapshot is to be applied again: another assignment is in force. */
  readonly onAssignment: () => void;
  /** This monitor polls other caches than before, under the same assignment. */
  readonly onDuties: () => void;
}

/** A snapshot, and what was made of it. */
export interface AppliedSnapshot {
  readonly snapshot: Snapshot;
  readonly config: AppliedConfig;
  readonly parameters: PollingParameters;
}

const NONE: ReadonlySet<CacheName> = new Set();

/**
 * health → peers → groups: what this monitor sees of the caches, what its peers and the other groups report,
 * and whether it knows enough to answer requests.
 */
export class Availability {
  readonly states: CacheStates;
  readonly contact = new IsolationDetector();
  readonly peering: Peering;
  readonly combined: CombinedStates;
  readonly history = new CdnHistory();
  /** null: legacy mode. */
  readonly distributed: DistributedPolling | null;
  /** null: legacy mode, no statistics, or a developer's monitor. */
  readonly exchange: StatisticsExchange | null;
  readonly #gate: ReadinessGate;
  readonly #options: AvailabilityOptions;
  #hasServices = false;
  /** Whether the states are partly those of the previous snapshot or assignment. */
  #isApplying = false;

  constructor(options: AvailabilityOptions) {
    this.#options = options;
    const { statistics, settings, onEvent, onFault } = options;
    const { statPolling, distributedPolling, developerCaches } = settings().monitor;
    this.states = new CacheStates(onEvent, (state, timeMs) => this.combined.localChanged(state, timeMs));
    this.peering = new Peering({
      userAgent: userAgentOf(options.identity),
      seed: `${this.self} peer`,
      onEvent,
      onChange: (change, timeMs) => {
        // Verdicts taken over from members must be in place before the caches are combined.
        this.distributed?.membersChanged(change.caches, timeMs);
        this.combined.peersChanged(change, timeMs);
        // Other groups may ask any member, so also this monitor, for what the group knows.
        if (this.distributed !== null && change.caches.length > 0) options.onNews();
      },
      onResult: (polled) => this.distributed?.memberPolled(polled),
      onCaches: (peer, caches, timeMs) => this.distributed?.memberReported(peer, caches, timeMs),
      onFault,
    });
    this.combined = new CombinedStates({
      peers: this.peering.states,
      deliveryServices: statPolling ? statistics.services : new DeliveryServiceStates(onEvent),
      isDistributed: distributedPolling,
      onEvent,
      onChange: (cache, timeMs) => this.history.cacheChanged(cache, this.peering.states.available, timeMs),
    });
    this.distributed = distributedPolling ? this.#newDistributed() : null;
    const exchanges = statPolling && developerCaches.length === 0;
    this.exchange = this.distributed !== null && exchanges ? this.#newExchange(this.distributed) : null;
    this.#gate = new ReadinessGate(
      this.states,
      () =>
        this.#hasServices
          ? (this.peering.unasked() ?? this.exchange?.unasked() ?? null)
          : 'the first snapshot is being applied',
      () => this.contact.lostBecause(monotonicNow()),
      options.onNews,
    );
  }

  /** The name of this monitor. */
  get self(): MonitorName {
    return monitorName(shortHostname(this.#options.settings()));
  }

  /** Caches that other monitors poll; none in legacy mode. */
  get elsewhere(): ReadonlySet<CacheName> {
    return this.distributed?.elsewhere ?? NONE;
  }

  /**
   * Takes over a snapshot. Call `applyServices` afterwards.
   *
   * @param beforeChange called when it is certain that the snapshot is applied, before the states change
   * @returns warnings for people
   * @throws AssignmentMissing if it is not known who polls what; then everything stays as it is
   */
  *apply(
    { snapshot, config, parameters }: AppliedSnapshot,
    beforeChange: () => void,
  ): Work<readonly string[]> {
    const choice = this.distributed === null ? null : yield* this.distributed.choose(snapshot);
    yield;
    const nowMs = Date.now();
    beforeChange();
    this.#isApplying = true;
    try {
      if (choice !== null) this.distributed?.configure(choice, config.health.subjects, parameters, nowMs);
      const { elsewhere } = this;
      yield;
      yield* this.states.applyInSteps({ ...config.health, polledElsewhere: elsewhere }, nowMs);
      if (this.elsewhere !== elsewhere) this.states.setPolledElsewhere(this.elsewhere);
    } finally {
      this.#isApplying = false;
    }
    const warnings = this.#applyPeers(snapshot, parameters);
    yield;
    yield* this.combined.applyCaches(
      this.states.sorted,
      this.#options.settings().monitor.healthProtocol,
      nowMs,
    );
    return warnings;
  }

  /** Counts the caches of the delivery services. The gate does not open before this has ended once. */
  *applyServices({ config }: AppliedSnapshot): Work {
    yield* this.combined.applyServices(config.health.deliveryServices, Date.now());
    this.#hasServices = true;
  }

  /** Takes over which caches this monitor polls now, under the same snapshot and assignment. */
  applyDuties(): void {
    // Otherwise `apply` does it when it is done.
    if (!this.#isApplying) this.states.setPolledElsewhere(this.elsewhere);
  }

  /** Why requests about these caches get 503 now, for people; null: they are answered. */
  closedBecause(scope: GateScope = 'all'): string | null {
    const closed = this.#gate.closedBecause(scope);
    return closed !== null && !this.states.isConfigured
      ? (this.distributed?.sources.waitsFor ?? closed)
      : closed;
  }

  /** Who polls what, for people. @param snapshot the one in force */
  groupsView(snapshot: Snapshot | null, nowMs: number): ServedGroupsView {
    const view = this.distributed?.view(nowMs);
    if (view !== undefined && view !== null) return view;
    const { cdn = null, monitoring = null } = snapshot ?? {};
    return {
      view: legacyView(cdn, monitoring, this.self, this.peering.states, nowMs),
      groupOf: () => null,
    };
  }

  /** Stops asking other monitors. */
  async stop(): Promise<void> {
    this.peering.stop();
    await this.distributed?.stop();
    await this.exchange?.stop();
  }

  /** Whom to ask for verdicts: peers, and in distributed mode other groups. @returns warnings for people */
  #applyPeers({ monitoring }: Snapshot, parameters: PollingParameters): readonly string[] {
    const { monitor } = this.#options.settings();
    const { peers, warnings } = this.distributed?.memberPlan ?? planPeers(monitoring, this.self);
    const manner = {
      accept: monitor.httpPollingFormat,
      maxBodyBytes: monitor.maxBodyBytes,
      intervalMs: parameters.peerIntervalMs,
      timeoutMs: monitor.httpTimeoutMs,
      keepAlive: parameters.peerKeepAlive,
    };
    this.peering.apply({
      targets: peers,
      manner,
      pollIntervalMs: parameters.healthIntervalMs,
      quorumMin: monitor.peerOptimisticQuorumMin,
    });
    this.distributed?.askGroups(manner);
    const assignment = this.distributed?.assignment ?? null;
    if (assignment !== null) this.exchange?.ask(assignment.document, manner, parameters);
    return warnings;
  }

  #newDistributed(): DistributedPolling {
    const { identity, settings, logs, notReadyBecause, trafficOpsProblem } = this.#options;
    const { onError, onFault, onEvent, onAssignment, onDuties } = this.#options;
    return new DistributedPolling({
      self: this.self,
      settings,
      userAgent: userAgentOf(identity),
      startedMs: identity.startedMs,
      notReadyBecause,
      trafficOpsProblem,
      log: logs.for('groups'),
      onError: (message) => onError('groups', message),
      onFault,
      onEvent,
      states: this.states,
      isApplying: () => this.#isApplying,
      contact: this.contact,
      members: this.peering.states,
      onAssignment,
      onDuties,
    });
  }

  #newExchange(groups: DistributedPolling): StatisticsExchange {
    const { identity, logs, statistics, onFault } = this.#options;
    return new StatisticsExchange({
      self: this.self,
      userAgent: userAgentOf(identity),
      statistics,
      log: logs.for('statistics'),
      isGroupsWord: (cache) => groups.isGroupsWord(cache),
      groupOf: (cache) => groups.groupOf(cache) ?? 'unknown',
      onFault,
    });
  }
}
