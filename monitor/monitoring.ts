import { type CacheName, type MonitorName, monitorName } from '../common/ids.ts';
import { Slicer } from '../common/slicer.ts';
import type { Snapshot } from '../common/traffic-ops/monitoring.ts';
import { filtered, type Work } from '../common/work.ts';
import { type Settings, shortHostname } from './config/settings.ts';
import { DistributedMode } from './distributed/distributed-mode.ts';
import { GuestPolls } from './distributed/reachability/guest-polls.ts';
import { CacheStates } from './health/cache-states.ts';
import { DeliveryServiceStates } from './health/delivery-service-states.ts';
import type { AvailabilityEvent } from './health/events.ts';
import { type GateScope, ReadinessGate } from './health/readiness-gate.ts';
import { CdnHistory } from './history/cdn-history.ts';
import type { CachePlan } from './intake/cache-plan.ts';
import { CachePolling } from './intake/cache-polling.ts';
import { Peering } from './intake/peering.ts';
import type { MonitorLogs } from './log/logs.ts';
import { CombinedStates } from './peers/combined-states.ts';
import { legacyView } from './peers/groups-view.ts';
import type { Plan } from './plan.ts';
import type { ConnectionOptions } from './poll/cache-connection.ts';
import { type PollTarget, planTargetsInSteps } from './poll/poll-targets.ts';
import { type Identity, userAgentOf } from './serve/identity.ts';
import type { ServedGroupsView } from './serve/served.ts';
import type { Statistics } from './stats/statistics.ts';

export interface MonitoringOptions {
  readonly identity: Identity;
  readonly settings: () => Settings;
  readonly secureContext: ConnectionOptions['secureContext'];
  readonly logs: MonitorLogs;
  readonly statistics: Statistics;
  /** Returns the reason why this monitor is not ready, or null if it is. */
  readonly notReadyReason: () => string | null;
  /** Returns a lasting problem with Traffic Ops, or null if there is none. */
  readonly trafficOpsProblem: () => string | null;
  /** Returns the latest snapshot, even if it is not applied yet. */
  readonly latestSnapshot: () => Snapshot | null;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called when other monitors should poll this one early. */
  readonly onNews: () => void;
  readonly onError: (component: string, message: string) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
  /** Called when a new assignment document needs a new plan. */
  readonly onAssignment: () => void;
}

type ChangeKind = 'plan' | 'ownership';

const NONE: ReadonlySet<CacheName> = new Set();

/** Connects poll → parse → health → peers, and applies each plan to them. */
export class Monitoring {
  readonly polling: CachePolling;
  readonly states: CacheStates;
  readonly peering: Peering;
  readonly combined: CombinedStates;
  readonly history = new CdnHistory();
  /** The parts of distributed mode, or null in legacy mode. */
  readonly distributed: DistributedMode | null;
  readonly guests: GuestPolls;
  /** Runs changes in slices, one after the other. Polls and requests continue between the slices. */
  readonly changes = new Slicer({ isSerial: true });
  readonly #queued = new Map<ChangeKind, Promise<void>>();
  readonly #gate: ReadinessGate;
  readonly #options: MonitoringOptions;
  #applied: Pick<Plan, 'snapshot' | 'caches'> | null = null;
  /** The plan that the pollers follow. It is newer than `#applied` if the last `apply` failed. */
  #polledPlan: CachePlan | null = null;
  #isUpdatingStates = false;
  #isStopped = false;

  constructor(options: MonitoringOptions) {
    this.#options = options;
    const { statistics, settings, secureContext, logs, onEvent, onFault } = options;
    const { statPolling, distributedPolling } = settings().monitor;
    const { self } = this;
    const userAgent = userAgentOf(options.identity);
    // A monitor that polled this one while the gate is closed would only get a 503.
    const onNews = (): void => {
      if (this.gateClosedReason('direct') === null) options.onNews();
    };
    this.states = new CacheStates(onEvent, (state, timeMs) => this.combined.localChanged(state, timeMs));
    this.peering = new Peering({
      userAgent,
      seed: `${self} peer`,
      onEvent,
      onChange: (change, timeMs) => {
        // Combining reads the verdicts that were adopted from the members of the group.
        this.distributed?.ownership.adoptVerdicts(change.caches, timeMs);
        this.combined.peersChanged(change, timeMs);
        // Other groups may poll any member for the verdicts of the whole group.
        if (this.distributed !== null && change.caches.length > 0) onNews();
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
    this.distributed = distributedPolling
      ? new DistributedMode({
          ...options,
          self,
          userAgent,
          startedMs: options.identity.startedMs,
          states: this.states,
          members: this.peering.states,
          onOwnershipChange: () => this.#updateOwnership(),
        })
      : null;
    this.polling = new CachePolling({
      userAgent,
      secureContext,
      seed: self,
      states: this.states,
      statistics,
      review: this.distributed?.review ?? null,
      onNews,
      onError: (message) => options.onError('poll', message),
      onWarning: (message) => logs.for('config').warning(message),
      onFault,
    });
    this.guests = new GuestPolls({
      userAgent,
      secureContext,
      isolation: this.distributed?.isolation ?? null,
      cacheNamed: (cache) => this.states.get(cache)?.monitored,
    });
    this.#gate = new ReadinessGate(
      this.states,
      () =>
        this.#applied === null
          ? 'the first snapshot is being applied'
          : (this.peering.waitingReason() ?? this.distributed?.exchange?.waitingReason() ?? null),
      () => this.distributed?.cutOffReason ?? null,
      onNews,
    );
  }

  /** The name of this monitor. */
  get self(): MonitorName {
    return monitorName(shortHostname(this.#options.settings()));
  }

  /** The last plan that was applied completely, or null if there is none yet. */
  get applied(): Pick<Plan, 'snapshot' | 'caches'> | null {
    return this.#applied;
  }

  /** Queues a change. One of each kind is enough, because `start` reads the latest input when it runs. */
  enqueue(kind: ChangeKind, start: () => Work): Promise<void> {
    const queued = this.#queued.get(kind);
    if (queued !== undefined) return queued;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#queued.set(kind, promise);
    resolve(this.changes.run(this.#runUntilStopped(kind, start)));
    return promise;
  }

  /** Gives each part its piece of the plan. Returns the warnings of the statistics. */
  *apply({ snapshot, caches, targets, peers, groups }: Plan): Work<readonly string[]> {
    const { health, settings } = caches;
    const nowMs = Date.now();
    if (groups !== null) this.distributed?.ownership.configure(groups.ownership, nowMs);
    yield* this.#applyStates(caches, nowMs);
    this.peering.apply(peers);
    if (groups !== null) this.distributed?.apply(groups);
    yield;
    yield* this.combined.applyCaches(this.states.sorted, settings.healthProtocol, nowMs);
    yield;
    this.#polledPlan = caches;
    const warnings = yield* this.#applyPolls(caches, targets);
    // The isolation check is on by now, so a monitor that reaches no cache gives no second opinions.
    this.guests.apply(caches);
    yield* this.combined.applyServices(health.deliveryServices, Date.now());
    this.#applied = { snapshot, caches };
    return warnings;
  }

  /** Returns the reason why data routes answer 503, or null if the readiness gate is open. */
  gateClosedReason(scope: GateScope = 'all'): string | null {
    const reason = this.#gate.notReadyReason(scope);
    if (reason === null || this.states.isConfigured) return reason;
    return this.distributed?.sources.waitingReason ?? reason;
  }

  /** Returns which group polls what, for `/api/monitor-groups`. */
  groupsView(nowMs: number): ServedGroupsView {
    const { cdn = null, monitoring = null } = this.#applied?.snapshot ?? {};
    return (
      this.distributed?.view(nowMs) ?? {
        view: legacyView(cdn, monitoring, this.self, this.peering.states, nowMs),
        groupOf: () => null,
      }
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.polling.stop();
    this.guests.stop();
    this.peering.stop();
    await this.distributed?.stop();
  }

  get #polledElsewhere(): ReadonlySet<CacheName> {
    return this.distributed?.ownership.polledElsewhere ?? NONE;
  }

  *#applyStates({ health }: CachePlan, nowMs: number): Work {
    const polledElsewhere = this.#polledElsewhere;
    this.#isUpdatingStates = true;
    try {
      yield;
      yield* this.states.applyInSteps({ ...health, polledElsewhere }, nowMs);
    } finally {
      this.#isUpdatingStates = false;
    }
    // The ownership may have changed between two steps.
    if (this.#polledElsewhere !== polledElsewhere) this.states.setPolledElsewhere(this.#polledElsewhere);
  }

  *#applyPolls(caches: CachePlan, targets: readonly PollTarget[]): Work<readonly string[]> {
    const elsewhere = this.#polledElsewhere;
    const own = yield* filtered(targets, ({ cache }) => !elsewhere.has(cache));
    const others = yield* filtered(targets, ({ cache }) => elsewhere.has(cache));
    return yield* this.polling.apply(caches, { own, others });
  }

  /** Moves caches between this monitor and others under the same plan, after a failover or a handover. */
  #updateOwnership(): void {
    if (!this.#isUpdatingStates) this.states.setPolledElsewhere(this.#polledElsewhere);
    this.enqueue('ownership', () => this.#updatePolls()).catch(this.#options.onFault);
  }

  *#updatePolls(): Work {
    const caches = this.#polledPlan;
    if (caches === null) return;
    const { targets } = yield* planTargetsInSteps(caches.monitoring, caches.settings.cachePollingProtocol);
    yield* this.#applyPolls(caches, targets);
  }

  *#runUntilStopped(kind: ChangeKind, start: () => Work): Work {
    this.#queued.delete(kind);
    const work = start();
    while (!this.#isStopped && work.next().done !== true) yield;
  }
}
