import { type CdnName, type MonitorName, monitorName } from '../common/ids.ts';
import type { Family } from '../common/snapshot/polling-protocols.ts';
import { warningText } from '../common/snapshot/warning.ts';
import { monotonicNow, systemTimers } from '../common/time.ts';
import { type MonitorSettings, shortHostname } from './config/settings.ts';
import type { MonitorContext, MonitorParts, OwnReport } from './fleet/context.ts';
import { DistributedMode } from './fleet/distributed-mode.ts';
import { ExtraPolls } from './fleet/extra-polls.ts';
import { LegacyMode } from './fleet/legacy-mode.ts';
import { MemoryFile, SAVE_MS } from './fleet/memory-file.ts';
import type { Mode, ShownGroups } from './fleet/mode.ts';
import { MonitorFacts } from './fleet/monitor-facts.ts';
import { Peering } from './fleet/peering/peering.ts';
import { MissingAssignmentError, markFarTargets } from './fleet/plans/group-plan.ts';
import type { Plan } from './fleet/plans/plan.ts';
import { AnsweringCaches } from './fleet/snapshot-sync/answering-caches.ts';
import { sampleTrial } from './fleet/snapshot-sync/trial-polls.ts';
import { SnapshotSync } from './fleet/snapshot-sync.ts';
import { CacheStates } from './health/cache-states.ts';
import type { AvailabilityEvent } from './health/events.ts';
import { CdnHistory } from './history/cdn-history.ts';
import { CauseRecorder } from './history/recording/cause-recorder.ts';
import { MonitorNews } from './history/recording/monitor-news.ts';
import { CombinedStates } from './peers/combined-states.ts';
import { legacyView } from './peers/groups-view.ts';
import { lostFamily } from './peers/lost-family.ts';
import { MovedCaches } from './peers/moved-caches.ts';
import { OlderPeers } from './peers/older-peers.ts';
import { type GateScope, ReadinessGate } from './peers/readiness-gate.ts';
import type { CacheAccess } from './pipeline/cache-access.ts';
import type { CachePlan } from './pipeline/cache-plan.ts';
import { HoldFile } from './pipeline/hold-file.ts';
import { PollProcessor } from './pipeline/poll-processor.ts';
import { ProtectionLoop } from './pipeline/protection-loop.ts';
import { StatDemand } from './pipeline/stat-demand.ts';
import { type PlanInput, planMonitoring } from './planning/plan.ts';
import { EventLoopStalls } from './poll/event-loop-stalls.ts';
import { OwnDelay } from './poll/own-delay.ts';
import { type PollTarget, planTargets } from './poll/poll-targets.ts';
import type { Statistics } from './stats/statistics.ts';
import { SwitchedServices } from './stats/switched-services.ts';
import { growIfLarge, scheduleGc } from './v8-tuning.ts';

/** A snapshot, with the parts of its documents that a plan needs. */
export type ReceivedSnapshot = Pick<PlanInput, 'snapshot' | 'crConfigServices'>;

export interface MonitoringOptions {
  readonly version: string;
  readonly statistics: Statistics;
  /** Has the addresses and passwords that only this monitor knows. */
  readonly access: Pick<CacheAccess, 'names' | 'fill'>;
  readonly host: { readonly families: ReadonlySet<Family> };
  readonly ownReport: () => OwnReport;
  /** Asks Traffic Ops early. */
  readonly fetchSnapshot: () => void;
}

/** Connects poll → parse → own → decided → served, and applies each snapshot to them in one step. */
export class Monitoring implements MonitorParts {
  readonly states = new CacheStates();
  readonly moved = new MovedCaches(this.states);
  readonly history = new CdnHistory();
  readonly answering = new AnsweringCaches(this);
  readonly stalls: EventLoopStalls;
  readonly delay: OwnDelay;
  readonly statistics: Statistics;
  readonly peering: Peering;
  readonly olderPeers: OlderPeers;
  readonly combined: CombinedStates;
  readonly protectionLoop: ProtectionLoop;
  readonly mode: Mode;
  /** The same object as `mode`, for the routes and the history. Null in legacy mode. */
  readonly distributed: DistributedMode | null;
  readonly gate: ReadinessGate;
  readonly polling: PollProcessor;
  readonly extraPolls: ExtraPolls;
  readonly statDemand: StatDemand;
  readonly snapshots: SnapshotSync;
  readonly causes: CauseRecorder;
  readonly news: MonitorNews;
  readonly facts: MonitorFacts;
  readonly #memory: MemoryFile;
  readonly #context: MonitorContext;
  readonly #options: MonitoringOptions;
  #applied: Pick<Plan, 'snapshot' | 'caches'> | null = null;
  /** The latest snapshot received. In distributed mode it is applied only once an assignment exists. */
  #latest: ReceivedSnapshot | null = null;
  #warned: ReadonlySet<string> = new Set();
  /** The last result of `lostFamily`, which each report for the operator needs. */
  #lost: { readonly revision: number; readonly family: Family | null } = { revision: 0, family: null };

  constructor(context: MonitorContext, options: MonitoringOptions) {
    const { version, statistics, access } = options;
    const { self, startedMs, logs, lifetime, onEvent, onFault } = context;
    const { states, history } = this;
    const settings = (): MonitorSettings => context.settings().monitor;
    this.#context = context;
    this.#options = options;
    this.statistics = statistics;
    this.stalls = lifetime.own(new EventLoopStalls(systemTimers));
    this.delay = lifetime.own(new OwnDelay());
    this.peering = new Peering(onEvent);
    this.olderPeers = new OlderPeers(this, logs.for('config'));
    this.combined = this.#newCombined();
    const holdFile = new HoldFile(() => settings().tmConfigBackupFile, logs.for('poll'));
    const intervalMs = (): number => this.#applied?.caches.parameters.healthIntervalMs ?? 0;
    this.protectionLoop = lifetime.own(
      new ProtectionLoop(states, this.combined, holdFile, intervalMs, this.olderPeers),
    );

    this.distributed = settings().distributedPolling ? new DistributedMode(context, this) : null;
    this.mode = this.distributed ?? new LegacyMode(context, this);
    const { mode, distributed, stalls } = this;

    this.gate = this.#newGate();
    this.#memory = lifetime.own(new MemoryFile(this, () => settings().tmConfigBackupFile, logs.for('poll')));
    this.polling = lifetime.own(this.#newPolling());
    this.extraPolls = lifetime.own(
      new ExtraPolls({ ...context, gzip: this.polling.gzip, stalls, delay: this.delay, states, mode }),
    );
    this.statDemand = lifetime.own(
      new StatDemand({ settings, log: logs.for('config'), onLackOfMemory: () => this.applyAgain() }),
    );
    const trySample = sampleTrial({ ...context, stalls, settings, fill: (config) => access.fill(config) });
    this.snapshots = new SnapshotSync(context, this, access.names.caches, trySample);
    this.causes = new CauseRecorder({
      own: { name: self, startedMs, version, site: settings().site?.name ?? '' },
      add: (change) => history.log.add(change),
      recorded: history.log,
      distributed,
      onFault,
    });
    this.news = new MonitorNews(() => this.self, this.causes.starts);
    const site = (): string => distributed?.known.config.sites.own ?? '';
    this.facts = new MonitorFacts({ self: () => this.self, site, links: mode.links });
  }

  get cdn(): CdnName | null {
    return this.#latest?.snapshot.cdn ?? null;
  }

  ownReport(): OwnReport {
    return this.#options.ownReport();
  }

  fetchSnapshot(): void {
    this.#options.fetchSnapshot();
  }

  /** It does nothing while the gate is closed, because a monitor that polled this one would only get a 503. */
  notifyPeers(): void {
    if (this.gateClosedReason('local') === null) this.#context.notifyPeers();
  }

  readonly onNews = (news: unknown): void => {
    this.news.read(news);
    this.facts.read(news, monotonicNow());
  };

  /** The name of this monitor. */
  get self(): MonitorName {
    return monitorName(shortHostname(this.#context.settings()));
  }

  /** The plan in force, or null if there is none yet. */
  get applied(): Pick<Plan, 'snapshot' | 'caches'> | null {
    return this.#applied;
  }

  /** Applies a snapshot, and keeps it for new settings and assignments. */
  receive(received: ReceivedSnapshot): void {
    this.#latest = received;
    this.applyLatest();
  }

  /** Applies the latest snapshot with the current settings and assignment. */
  applyLatest(): void {
    const plan = this.#context.lifetime.disposed ? null : this.#plan();
    if (plan === null) return;
    const warnings = [...plan.warnings, ...this.#apply(plan)].map(warningText);
    scheduleGc();
    const log = this.#context.logs.for('config');
    // A warning is logged when it appears, not with every snapshot that still has the problem.
    for (const warning of warnings) if (!this.#warned.has(warning)) log.warning(warning);
    this.#warned = new Set(warnings);
    const { cdn, source } = plan.snapshot;
    const intervalMs = Math.round(plan.caches.parameters.healthIntervalMs);
    log.info(
      `applied a snapshot of CDN ${cdn} from ${source}: ${this.polling.size} caches to poll every ${intervalMs} ms`,
    );
  }

  /** Like `applyLatest`, but reports a fault instead of throwing it. */
  applyAgain(): void {
    try {
      this.applyLatest();
    } catch (error) {
      this.#context.onFault(error);
    }
  }

  /** Returns the reason why data routes answer 503, or null if the readiness gate is open. */
  gateClosedReason(scope: GateScope = 'all'): string | null {
    const reason = this.gate.notReadyReason(scope);
    if (reason === null || this.states.isConfigured) return reason;
    return this.mode.assignmentReason ?? reason;
  }

  /** Returns the IP family over which all available caches of this monitor are down, or null. */
  lostFamily(): Family | null {
    const { states, combined } = this;
    const revision = states.changeRevision + combined.revision;
    const protocol = this.#context.settings().monitor.cachePollingProtocol;
    if (revision !== this.#lost.revision)
      this.#lost = { revision, family: lostFamily(this.mode.decider.views.sorted, combined, protocol) };
    return this.#lost.family;
  }

  /** Returns which group polls what, for `/api/monitor-groups`. */
  groupsView(nowMs: number): ShownGroups {
    const { cdn = null, monitoring = null } = this.#applied?.snapshot ?? {};
    return (
      this.mode.view(nowMs) ?? {
        view: legacyView(cdn, monitoring, this.self, this.peering.states, nowMs),
        groupOf: () => null,
      }
    );
  }

  /** Call it before the first snapshot. */
  async start(): Promise<void> {
    this.causes.starts.started();
    await this.protectionLoop.start(this.#context.lifetime);
    await this.#memory.read();
    this.#context.lifetime.every(SAVE_MS, () => void this.#memory.save());
    this.stalls.start();
    this.delay.start();
    await this.mode.start();
  }

  /** Adds an event to the timeline, unless the clean stop of a peer or of a whole group is there already. */
  recordEvent(event: AvailabilityEvent): void {
    const { type, name, isAvailable, timeMs } = event;
    const wasStopped = (monitor: { name: string }): boolean =>
      this.causes.starts.wasStopped(monitor.name, timeMs);
    if (!isAvailable && type === 'PEER' && wasStopped({ name })) return;
    if (!isAvailable && type === 'DISTRIBUTED_PEER') {
      const { members = [] } = this.groupsView(timeMs).view.groups.find((group) => group.name === name) ?? {};
      if (members.length > 0 && members.every(wasStopped)) return;
    }
    this.history.recordEvent(event);
  }

  /** Adds this monitor's shutdown to the timeline. Call it before the drain. */
  recordStop(): void {
    this.causes.starts.stopped(Date.now());
  }

  #newCombined(): CombinedStates {
    const { onEvent } = this.#context;
    const hasStatPolls = (): boolean => this.#applied?.caches.settings.statPolling === true;
    return new CombinedStates({
      deliveryServices: new SwitchedServices(this.statistics.services, onEvent, hasStatPolls),
      onEvent,
      onChange: (cache, timeMs) => this.history.cacheChanged(cache, this.peering.states.available, timeMs),
      endHold: (cache, timeMs) => this.states.endHold(cache, 'overload', timeMs),
      measure: (caches) => this.mode.trafficOf(caches.map(({ state }) => state)),
    });
  }

  #newGate(): ReadinessGate {
    const { mode, peering } = this;
    return new ReadinessGate(
      mode.decider.views,
      () => peering.waitingReason() ?? mode.waitingReason() ?? this.snapshots.waitingReason(),
      () => mode.cutOffReason,
      () => {
        this.notifyPeers();
        this.answering.gateOpened();
      },
    );
  }

  #newPolling(): PollProcessor {
    const [context, { states, statistics, gate, delay }] = [this.#context, this];
    return new PollProcessor({
      ...{ ...context, seed: context.self, states, statistics, gate, delay, decider: this.mode.decider },
      onError: (message) => context.onError('poll', message),
      onWarning: (message) => context.logs.for('config').warning(message),
    });
  }

  /** Returns null while there is no snapshot, or no usable assignment. */
  #plan(): Plan | null {
    if (this.#latest === null) return null;
    const { onError } = this.#context;
    try {
      const { snapshot } = this.#latest;
      const { snapshot: current, assignment } = this.mode.prepare(this.snapshots.follow(snapshot));
      const monitoring = this.#options.access.fill(current.monitoring);
      const plan = planMonitoring({
        ...this.#latest,
        snapshot: monitoring === current.monitoring ? current : { ...current, monitoring },
        settings: this.statDemand.settingsFor(monitoring),
        self: this.self,
        hostFamilies: this.#options.host.families,
        olderPeers: this.olderPeers.names,
        assignment,
      });
      // The routes serve the documents as Traffic Ops sent them.
      return { ...plan, snapshot };
    } catch (error) {
      if (!(error instanceof MissingAssignmentError)) throw error;
      onError('groups', `the snapshot is not applied: ${error.message}; keeping the previous state`);
      this.causes.notApplied(this.#latest.snapshot, error.message);
      return null;
    }
  }

  /** Gives each part its piece of the plan. Returns the warnings of the statistics. */
  #apply(plan: Plan): readonly string[] {
    const { snapshot, caches, targets, peers } = plan;
    const [{ mode }, health] = [this, this.statDemand.applying(caches)];
    const nowMs = Date.now();
    this.causes.applying(plan, nowMs);
    this.gate.update();
    this.#applied = { snapshot, caches };
    mode.divide(plan);
    this.causes.reviewOwnership(nowMs);
    const newNames = this.snapshots.applying(plan);
    this.states.apply({ ...health, others: mode.decider, newNames, polledElsewhere: mode.polledElsewhere });
    this.peering.apply(peers);
    const warnings = this.#applyPolls(caches, targets);
    this.extraPolls.apply(caches);
    // This recounts the delivery services, so the statistics must have their config by now.
    mode.apply(plan, newNames, nowMs);
    this.#memory.restore();
    this.snapshots.connect(plan);
    this.#followHosts(caches, targets);
    this.gate.update();
    return warnings;
  }

  #applyPolls(caches: CachePlan, targets: readonly PollTarget[]): readonly string[] {
    const elsewhere = this.mode.polledElsewhere;
    const own = targets.filter(({ cache }) => !elsewhere.has(cache));
    const others = targets.filter(({ cache }) => elsewhere.has(cache));
    growIfLarge(own.length, caches.parameters.healthIntervalMs, caches.settings.statPolling);
    this.protectionLoop.restoreHolds();
    return this.polling.apply(caches, { own, others });
  }

  #followHosts({ monitoring }: CachePlan, targets: readonly PollTarget[]): void {
    const exporters = targets.filter(
      ({ cache }) => monitoring.caches.get(cache)?.managementAddress && !this.mode.polledElsewhere.has(cache),
    );
    const urls = exporters.flatMap(({ probes: [probe] }) => (probe?.kind === 'http' ? probe.url : []));
    this.#options.access.names.followHosts([...this.snapshots.monitorUrls, ...urls]);
  }

  /** Moves caches between this monitor and others under the same plan, after a failover or a handover. */
  updateOwnership(): void {
    if (this.#applied === null || this.#context.lifetime.disposed) return;
    const { caches } = this.#applied;
    this.causes.reviewOwnership(Date.now());
    this.gate.update();
    this.states.setPolledElsewhere(this.mode.polledElsewhere);
    this.gate.update();
    const { targets } = planTargets(caches.monitoring, caches.settings.cachePollingProtocol);
    this.#applyPolls(caches, markFarTargets(targets, caches.health.monitoredCaches));
    this.#followHosts(caches, targets);
  }
}
