import { type CacheName, type MonitorName, monitorName } from '../common/ids.ts';
import type { MonitoringConfig } from '../common/snapshot/monitoring.ts';
import type { Family } from '../common/snapshot/polling-protocols.ts';
import { warningText } from '../common/snapshot/warning.ts';
import { monotonicNow, systemTimers } from '../common/time.ts';
import { shortHostname } from './config/settings.ts';
import type { MonitorContext, MonitorParts, OwnReport } from './fleet/context.ts';
import { DistributedMode } from './fleet/distributed-mode.ts';
import type { ExtraPolls } from './fleet/extra-polls.ts';
import { Links } from './fleet/links/links.ts';
import { MonitorFacts } from './fleet/monitor-facts.ts';
import type { Peering } from './fleet/peering/peering.ts';
import { MissingAssignmentError, markFarTargets } from './fleet/plans/group-plan.ts';
import type { Plan } from './fleet/plans/plan.ts';
import { AnsweringCaches } from './fleet/snapshot-sync/answering-caches.ts';
import type { SnapshotSync } from './fleet/snapshot-sync/snapshot-sync.ts';
import { CacheStates } from './health/cache-states.ts';
import type { AvailabilityEvent } from './health/events.ts';
import { CdnHistory } from './history/cdn-history.ts';
import { CauseRecorder } from './history/recording/cause-recorder.ts';
import { MonitorNews } from './history/recording/monitor-news.ts';
import type { CombinedStates } from './peers/combined-states.ts';
import type { Decider } from './peers/decider.ts';
import { legacyView } from './peers/groups-view.ts';
import { lostFamily } from './peers/lost-family.ts';
import { MovedCaches } from './peers/moved-caches.ts';
import type { OlderPeers } from './peers/older-peers.ts';
import { PeerRule } from './peers/peer-rule.ts';
import { type GateScope, ReadinessGate } from './peers/readiness-gate.ts';
import type { CachePlan } from './pipeline/cache-plan.ts';
import type { FollowedNames } from './pipeline/followed-names.ts';
import { HoldFile } from './pipeline/hold-file.ts';
import { familiesOfHost } from './pipeline/host-families.ts';
import type { PollProcessor } from './pipeline/poll-processor.ts';
import { ProtectionLoop } from './pipeline/protection-loop.ts';
import type { StatDemand } from './pipeline/stat-demand.ts';
import { type PlanInput, planMonitoring } from './planning/plan.ts';
import { EventLoopStalls } from './poll/event-loop-stalls.ts';
import { type PollTarget, planTargets } from './poll/poll-targets.ts';
import type { ServedGroupsView } from './serve/served.ts';
import type { Statistics } from './stats/statistics.ts';
import { growIfLarge, scheduleGc } from './v8-tuning.ts';
import {
  newCombinedStates,
  newExtraPolls,
  newOlderPeers,
  newPeering,
  newPolling,
  newSnapshotSync,
  newStatDemand,
} from './wiring.ts';

/** A snapshot, with the parts of its documents that a plan needs. */
export type ReceivedSnapshot = Pick<PlanInput, 'snapshot' | 'crConfigServices'>;

export interface MonitoringOptions {
  readonly version: string;
  readonly statistics: Statistics;
  readonly names: Pick<FollowedNames, 'caches' | 'followHosts'>;
  /** Adds the addresses and passwords that only this monitor has. */
  readonly fill: (config: MonitoringConfig) => MonitoringConfig;
  readonly ownReport: () => OwnReport;
  /** Asks Traffic Ops early. */
  readonly fetchSnapshot: () => void;
}

const NONE: ReadonlySet<CacheName> = new Set();

/** Connects poll → parse → health → peers, and applies each snapshot to them in one step. */
export class Monitoring implements MonitorParts {
  readonly statistics: Statistics;
  readonly polling: PollProcessor;
  readonly statDemand: StatDemand;
  readonly states: CacheStates;
  readonly moved: MovedCaches;
  readonly peering: Peering;
  readonly olderPeers: OlderPeers;
  readonly decider: Decider;
  readonly combined: CombinedStates;
  readonly protectionLoop: ProtectionLoop;
  readonly history = new CdnHistory();
  readonly causes: CauseRecorder;
  readonly news = new MonitorNews(
    () => this.self,
    () => this.causes.starts,
  );
  readonly facts = new MonitorFacts({
    self: () => this.self,
    site: () => this.distributed?.known.config.sites.own ?? '',
    links: () => this.links.all,
  });
  /** The parts of distributed mode, or null in legacy mode. */
  readonly distributed: DistributedMode | null;
  readonly extraPolls: ExtraPolls;
  readonly links: Links;
  readonly snapshots: SnapshotSync;
  readonly answering: AnsweringCaches;
  /** Measured only in distributed mode. */
  readonly stalls = new EventLoopStalls(systemTimers);
  readonly gate: ReadinessGate;
  readonly #context: MonitorContext;
  readonly #fill: MonitoringOptions['fill'];
  readonly #names: MonitoringOptions['names'];
  #applied: Pick<Plan, 'snapshot' | 'caches'> | null = null;
  /** The latest snapshot received. In distributed mode it is applied only once an assignment exists. */
  #latest: ReceivedSnapshot | null = null;
  #warned: ReadonlySet<string> = new Set();
  /** The last result of `lostFamily`, which each report for the operator needs. */
  #lost: { readonly revision: number; readonly family: Family | null } = { revision: 0, family: null };
  #isStopped = false;

  constructor(context: MonitorContext, options: MonitoringOptions) {
    const { version, statistics, ownReport, fetchSnapshot } = options;
    const { self, userAgent, startedMs, settings, siteFiles, logs, onEvent, onFault } = context;
    this.#context = context;
    this.#fill = options.fill;
    this.#names = options.names;
    this.statistics = statistics;
    this.links = new Links({
      self,
      userAgent,
      sitePem: siteFiles ? () => siteFiles.current.pem : undefined,
      failuresOf: (member) => this.distributed?.known.roster.member(member).failures ?? 0,
      onTimed: (group, durationMs) => this.distributed?.verdicts.run({ kind: 'timed', group, durationMs }),
    });
    this.states = new CacheStates();
    this.moved = new MovedCaches(this.states);
    this.answering = new AnsweringCaches(this, fetchSnapshot);
    this.peering = newPeering(context, this);
    this.olderPeers = newOlderPeers(context, this);
    this.combined = newCombinedStates(context, this);
    const holdFile = new HoldFile(() => settings().monitor.tmConfigBackupFile, logs.for('poll'));
    const intervalMs = (): number => this.#applied?.caches.parameters.healthIntervalMs ?? 0;
    this.protectionLoop = new ProtectionLoop(
      this.states,
      this.combined,
      holdFile,
      intervalMs,
      this.olderPeers,
    );
    this.distributed = settings().monitor.distributedPolling ? this.#newDistributed(ownReport) : null;
    const audience = { onEvent, notifyPeers: () => this.notifyPeers() };
    this.decider =
      this.distributed?.verdicts ?? new PeerRule(this.states, this.peering.states, this.combined, audience);
    this.snapshots = newSnapshotSync(context, this, {
      addresses: options.names.caches,
      fill: options.fill,
      fetchSnapshot,
      onProgress: () => this.gate.update(),
    });
    this.causes = new CauseRecorder({
      own: { name: self, startedMs, version, site: settings().monitor.site?.name ?? '' },
      add: (change) => this.history.log.add(change),
      recorded: this.history.log,
      distributed: this.distributed,
      onFault,
    });
    this.statDemand = newStatDemand(context, this);
    this.gate = new ReadinessGate(
      this.decider.views,
      () =>
        this.peering.waitingReason() ?? this.distributed?.waitingReason() ?? this.snapshots.waitingReason(),
      () => this.distributed?.cutOffReason ?? null,
      () => {
        this.notifyPeers();
        this.answering.gateOpened();
      },
    );
    this.polling = newPolling(context, this);
    this.extraPolls = newExtraPolls(context, this);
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
    const plan = this.#isStopped ? null : this.#plan();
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
    return this.distributed?.sources.waitingReason ?? reason;
  }

  /** Returns the IP family over which all available caches of this monitor are down, or null. */
  lostFamily(): Family | null {
    const { states, combined } = this;
    const revision = states.changeRevision + combined.revision;
    const protocol = this.#context.settings().monitor.cachePollingProtocol;
    if (revision !== this.#lost.revision)
      this.#lost = { revision, family: lostFamily(this.decider.views.sorted, combined, protocol) };
    return this.#lost.family;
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

  /** Call it before the first snapshot. */
  async start(): Promise<void> {
    this.causes.starts.started();
    if (this.distributed !== null) this.stalls.start();
    await this.protectionLoop.start();
    await this.distributed?.start();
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

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.stalls.stop();
    this.polling.stop();
    this.statDemand.stop();
    this.extraPolls.stop();
    this.peering.stop();
    this.snapshots.stop();
    await this.distributed?.stop();
    await this.links.client.close();
    await this.protectionLoop.stop();
  }

  #newDistributed(ownReport: () => OwnReport): DistributedMode {
    return new DistributedMode(this.#context, this, {
      cdn: () => this.#latest?.snapshot.cdn ?? null,
      ownReport,
      servesOwnVerdicts: () => this.gateClosedReason('local') === null,
      onPlanChange: () => this.applyAgain(),
      onOwnershipChange: () => this.#updateOwnership(),
      onProgress: () => this.gate.update(),
    });
  }

  get #polledElsewhere(): ReadonlySet<CacheName> {
    return this.distributed?.ownership.polledElsewhere ?? NONE;
  }

  /** Returns null while there is no snapshot, or no usable assignment. */
  #plan(): Plan | null {
    if (this.#latest === null) return null;
    const { onError } = this.#context;
    try {
      const { snapshot } = this.#latest;
      const followed = this.snapshots.follow(snapshot);
      const current = this.distributed?.reports.statuses.apply(followed) ?? followed;
      const monitoring = this.#fill(current.monitoring);
      const plan = planMonitoring({
        ...this.#latest,
        snapshot: monitoring === current.monitoring ? current : { ...current, monitoring },
        settings: this.statDemand.settingsFor(monitoring),
        self: this.self,
        hostFamilies: familiesOfHost(),
        olderPeers: this.olderPeers.names,
        assignment: this.distributed?.addresses.apply(this.distributed.sources) ?? null,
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
    const { snapshot, caches, targets, peers, groups } = plan;
    const [health, { settings }] = [this.statDemand.applying(caches), caches];
    const nowMs = Date.now();
    this.causes.applying(plan, nowMs);
    this.gate.update();
    this.#applied = { snapshot, caches };
    if (groups !== null) this.distributed?.ownership.configure(groups.ownership);
    this.causes.reviewOwnership(nowMs);
    const newNames = this.snapshots.applying(plan);
    this.states.apply({ ...health, others: this.decider, newNames, polledElsewhere: this.#polledElsewhere });
    this.peering.apply(peers);
    const warnings = this.#applyPolls(caches, targets);
    this.extraPolls.apply(caches);
    // This recounts the delivery services, so the statistics must have their config by now.
    this.decider.apply({ health, settings }, nowMs);
    if (groups !== null) this.distributed?.apply(groups, groups.verdicts, newNames);
    this.snapshots.connect(plan);
    this.#followHosts(caches, targets);
    this.gate.update();
    return warnings;
  }

  #applyPolls(caches: CachePlan, targets: readonly PollTarget[]): readonly string[] {
    const elsewhere = this.#polledElsewhere;
    const own = targets.filter(({ cache }) => !elsewhere.has(cache));
    const others = targets.filter(({ cache }) => elsewhere.has(cache));
    growIfLarge(own.length, caches.parameters.healthIntervalMs, caches.settings.statPolling);
    this.protectionLoop.restoreHolds();
    return this.polling.apply(caches, { own, others });
  }

  #followHosts({ monitoring }: CachePlan, targets: readonly PollTarget[]): void {
    const exporters = targets.filter(
      ({ cache }) => monitoring.caches.get(cache)?.managementAddress && !this.#polledElsewhere.has(cache),
    );
    const urls = exporters.flatMap(({ probes: [probe] }) => (probe?.kind === 'http' ? probe.url : []));
    this.#names.followHosts([...this.snapshots.monitorUrls, ...urls]);
  }

  /** Moves caches between this monitor and others under the same plan, after a failover or a handover. */
  #updateOwnership(): void {
    if (this.#applied === null || this.#isStopped) return;
    const { caches } = this.#applied;
    this.causes.reviewOwnership(Date.now());
    this.gate.update();
    this.states.setPolledElsewhere(this.#polledElsewhere);
    this.gate.update();
    const { targets } = planTargets(caches.monitoring, caches.settings.cachePollingProtocol);
    this.#applyPolls(caches, markFarTargets(targets, caches.health.monitoredCaches));
    this.#followHosts(caches, targets);
  }
}
