import { randomBytes } from 'node:crypto';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { monotonicNow } from '../../common/time.ts';
import type { ReachMatrix } from '../api/map-routes.ts';
import { hasOwnVerdict } from '../health/cache-state.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { PeerContact, PeerStates } from '../peers/peer-states.ts';
import type { Traffic } from '../peers/room.ts';
import type { Assignment } from './assignment/offers.ts';
import { AssignmentSources } from './assignment/sources.ts';
import { OlderMonitors } from './compat/older-monitors.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import { groupsView } from './groups-view.ts';
import { Links } from './links/links.ts';
import { MemberAddresses } from './links/member-addresses.ts';
import { MemberReporter } from './member-reporter.ts';
import { Members } from './members.ts';
import type { Mode, ShownGroups } from './mode.ts';
import { CacheOwnership } from './ownership/cache-ownership.ts';
import { overdueWarning, takeoverWarnings } from './ownership/ownership-warnings.ts';
import type { GroupNews } from './ownership/takeovers.ts';
import { GroupPeering } from './peering/group-peering.ts';
import type { LinkPoller } from './peering/link-poller.ts';
import type { Plan } from './plans/plan.ts';
import { reachMatrix } from './reach-matrix.ts';
import type { SiteSplit } from './reports/other-sites.ts';
import { ReportExchange } from './reports/report-exchange.ts';
import type { Report, ReportRequest } from './reports/report-format.ts';
import type { Sender } from './reports/senders.ts';
import { Sites } from './sites/sites.ts';
import { StatisticsExchange } from './statistics/statistics-exchange.ts';
import { trafficOf } from './values/polled-values.ts';
import { RemoteDetails } from './values/remote-details.ts';
import { ValuesExchange } from './values/values-exchange.ts';
import { type Actors, VerdictLoop } from './verdict-loop.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { Pace } from './verdicts/pace.ts';
import { StateMachine } from './verdicts/state-machine.ts';
import { TICK_MS } from './verdicts/timing.ts';

/** The interval at which unreachable groups and overdue handovers are looked for. */
const TICK_INTERVAL_MS = 1000;

/** Creates and connects the parts that distributed mode adds. See docs/concepts/distributed-mode.md. */
export class DistributedMode implements Mode, GroupNews, Actors {
  readonly decider: VerdictLoop;
  readonly verdicts: VerdictLoop;
  readonly links: Links;
  readonly sources: AssignmentSources;
  readonly addresses: MemberAddresses;
  readonly ownership: CacheOwnership;
  readonly reports: ReportExchange;
  readonly peering: GroupPeering;
  /** The exchange of statistics, or null on a developer's monitor. */
  readonly exchange: StatisticsExchange | null;
  readonly values: ValuesExchange;
  readonly details: RemoteDetails;
  readonly parts: MonitorParts;
  readonly log: Log;
  readonly #context: MonitorContext;
  readonly #sites: Sites | null;
  #assignment: Assignment | null = null;

  constructor(context: MonitorContext, parts: MonitorParts) {
    const { self, settings, siteFiles, logs, lifetime } = context;
    const { states, combined, stalls, delay, moved, statistics } = parts;
    const isDeveloperMonitor = settings().monitor.developerCaches.length > 0;
    const log = logs.for('groups');
    const machine = new StateMachine(self);
    const verdicts = new VerdictLoop({
      ...{ ...context, states, combined, stalls, delay, machine },
      isShared: !isDeveloperMonitor,
      actors: this,
    });
    const older = new OlderMonitors({ verdicts, moved, isDeveloperMonitor });
    const links = new Links({
      ...context,
      failuresOf: (member) => machine.known.roster.member(member).failures,
      onTimed: (group, durationMs) => verdicts.run({ kind: 'timed', group, durationMs }),
    });
    this.#context = context;
    this.parts = parts;
    this.log = log;
    this.decider = this.verdicts = verdicts;
    this.links = lifetime.own(links);
    this.values = new ValuesExchange({ self, links, parts, verdicts, now: monotonicNow });
    this.reports = new ReportExchange({
      ...{ states, combined, moved },
      key: randomBytes(12).toString('base64url'),
      verdicts,
      older,
      values: this.values,
      members: parts.peering.states,
      unreachedGroups: () => this.peering.unreachedGroups(),
      onStatuses: (group) => this.#statusesChanged(group),
    });
    this.addresses = new MemberAddresses({
      template: () => settings().monitor.memberHostName,
      answersAt: (member, url) => this.peering.answersAt(member, url),
      log,
    });
    const { addresses, reports, values } = this;
    this.peering = new GroupPeering({
      ...{ ...context, isDeveloperMonitor, log, parts, links, addresses, verdicts, reports, values, older },
      members: new Members(parts, verdicts, older),
      onAnswer: (reporter, caches) => {
        if (this.ownership.recordReport(reporter, caches)) this.#ownershipChanged();
      },
    });
    this.ownership = new CacheOwnership({ self, states, members: parts.peering.states, news: this });
    const { takeovers } = this.ownership;
    this.#sites =
      siteFiles && new Sites({ siteFiles, log, takeovers, groups: this.peering, news: reports.sites });
    this.sources = lifetime.own(this.#newSources());
    for (const part of [addresses, this.poller]) lifetime.own(part);
    this.details = new RemoteDetails({
      client: links.client,
      now: monotonicNow,
      wallNow: Date.now,
      cdn: () => machine.known.config.cdn,
      pathsTo: (cache) => values.pathsTo(cache, this.pollersOf(cache)),
    });
    const sources = { links, statistics, observed: machine.known.caches, log: logs.for('statistics') };
    this.exchange = isDeveloperMonitor ? null : new StatisticsExchange({ ...sources, mode: this });
    if (this.exchange !== null) this.poller.add(this.exchange);
  }

  async start(): Promise<void> {
    const { lifetime } = this.#context;
    lifetime.every(TICK_INTERVAL_MS, () => this.#tick());
    lifetime.every(TICK_MS, () => {
      this.decider.run({ kind: 'tick', newsDelayMs: this.poller.newsDelayMs });
      // The gate must stay open once the waits for second opinions have ended, because new ones may begin.
      this.parts.gate.update();
    });
    await this.sources.watch();
  }

  prepare(snapshot: Snapshot): ReturnType<Mode['prepare']> {
    return {
      snapshot: this.reports.statuses.apply(snapshot),
      assignment: this.addresses.apply(this.sources),
    };
  }

  divide({ groups }: Plan): void {
    if (groups !== null) this.ownership.configure(groups.ownership);
  }

  apply({ caches, groups }: Plan, newNames: ReadonlyMap<CacheName, CacheName>, nowMs: number): void {
    if (groups === null) return;
    const { assignment, sites, otherGroups, parameters, peerOptions, verdicts } = groups;
    const { document } = assignment;
    this.decider.apply(caches, nowMs);
    this.#assignment = assignment;
    this.decider.configure(verdicts, newNames);
    this.reports.senders.apply(otherGroups);
    if (sites !== null) this.#sites?.apply(sites);
    const own = document.groups.find(({ name }) => name === document.group) ?? null;
    this.values.apply({ ...parameters, document, site: sites?.split.own ?? null });
    this.peering.apply(otherGroups, own, peerOptions);
    this.exchange?.apply(document, peerOptions, parameters, verdicts.config.hasStatPolls);
  }

  restsOnOldResultOf(): boolean {
    return false;
  }

  moveEnded(): void {
    this.parts.notifyPeers();
  }

  redistribute(): void {
    this.ownership.distribute();
    this.#ownershipChanged();
  }

  trafficOf(caches: readonly CacheView[]): readonly Traffic[] {
    this.values.watch();
    return caches.map((cache) => trafficOf(this.values, cache));
  }

  get poller(): LinkPoller {
    return this.peering.poller;
  }

  get pace(): Pace {
    return this.known.pace;
  }

  get polledElsewhere(): ReadonlySet<CacheName> {
    return this.ownership.polledElsewhere;
  }

  get assignmentReason(): string | null {
    return this.sources.waitingReason;
  }

  get reportedDateMs(): number | undefined {
    return this.reports.statuses.origin?.dateMs;
  }

  get olderMonitors(): readonly string[] {
    return [...new Set([...this.parts.peering.states.older, ...this.peering.olderMembers])];
  }

  get failoverMs(): number {
    const { groupFailoverMs, site } = this.#context.settings().monitor;
    return Math.max(groupFailoverMs, site?.failoverMs ?? 0);
  }

  waitingReason(): string | null {
    return (
      this.peering.waitingReason() ?? this.exchange?.waitingReason() ?? this.known.caches.waitingReason()
    );
  }

  get known(): Verdicts['known'] {
    return this.decider.known;
  }

  silenceMs(group: GroupName): number {
    return monotonicNow() - this.known.roster.group(group).heardMs;
  }

  hasAsked(site: GroupName): boolean {
    return this.peering.hasAsked && this.states.get(site)?.lastMs != null;
  }

  splitOf(site: GroupName): SiteSplit | null {
    return this.reports.sites.splitOf(site, monotonicNow());
  }

  /** The other groups, with their last answers. */
  get states(): PeerStates<GroupName> {
    return this.peering.states;
  }

  /** Returns the result of the last request to a member of another group, if there was one. */
  memberContact(member: MonitorName): PeerContact | undefined {
    return this.peering.member(member).contact;
  }

  get refusals(): number {
    return this.sources.refusals;
  }

  get leaving(): number {
    return this.ownership.leaving;
  }

  /** The groups of which this one has taken over any cachegroup. */
  get relievedGroups(): ReadonlySet<GroupName> {
    const { takeovers, responsibility } = this.ownership;
    return new Set(
      [...takeovers.current.keys()].flatMap((one) =>
        responsibility?.isPolledHere(one) ? responsibility.ownersOf(one) : [],
      ),
    );
  }

  get cutOffReason(): string | null {
    return this.known.network.cutOffReason(monotonicNow());
  }

  get refusal(): string | null {
    return this.known.blindness.reason;
  }

  get uplinkProblem(): string | null {
    return this.known.blindness.uplinkProblem;
  }

  get isImpaired(): boolean {
    return (this.cutOffReason ?? this.refusal ?? this.uplinkProblem) !== null;
  }

  /** Answers a request to `/api/observations`. Returns null until there is a plan. */
  report(request: ReportRequest, sender?: Sender): Report | null {
    return this.reports.answer(request, sender);
  }

  isUnknown(cache: CacheName): boolean {
    return this.known.caches.isUnknown(cache);
  }

  /** Returns true if the members of this monitor's group disagree on a cache. */
  isDisputed(cache: CacheName): boolean {
    return this.known.caches.isDisputed(cache, this.known.self.group);
  }

  /** The caches in `?raw`. A last state, an unconfirmed failure or a poll that measures less must not override another's. */
  get ownCaches(): readonly CacheView[] {
    const [{ caches }, { views }] = [this.known, this.decider];
    return views.states.polledLocally.flatMap(({ monitored: { name } }) => {
      const view = views.get(name);
      if (!view?.isKnown || !hasOwnVerdict(view)) return [];
      const isInDoubt = view.verdict?.isAvailable === false && caches.hasUnconfirmedFailure(name);
      return isInDoubt || caches.isUnknown(name) || caches.cannotMeasureVerdict(name) ? [] : view;
    });
  }

  /** Returns true if this monitor's group has a verdict on the cache to report in `?local`. */
  hasGroupVerdict(cache: CacheName): boolean {
    return this.isMonitoredByGroup(cache) && !this.known.caches.isSecondHand(cache, this.known.self.group);
  }

  isMonitoredByGroup(cache: CacheName): boolean {
    // A stand-in's last state would overwrite the owner's verdict on a Go monitor.
    return (
      this.ownership.hasGroupVerdict(cache) &&
      (!this.isUnknown(cache) || this.groupOf(cache) === this.#assignment?.document.group)
    );
  }

  view(nowMs: number): ShownGroups | null {
    if (this.#assignment === null) return null;
    const view = groupsView(this.#assignment, this.#context.self, this, nowMs);
    return {
      view: this.#sites?.addTo(view, nowMs) ?? view,
      groupOf: ({ monitored }) => this.groupOf(monitored.name),
    };
  }

  reachMatrix(): ReachMatrix {
    return reachMatrix(this.#assignment?.document.groups ?? [], this.known, (one) =>
      this.reports.unreachedBy(one),
    );
  }

  /** Returns the group that owns a cache, or the stand-in of another site. Null if the cache is unknown. */
  groupOf(cache: CacheName): GroupName | null {
    const cachegroup = this.parts.states.get(cache)?.monitored.server.cachegroup;
    const [owner = null] =
      cachegroup === undefined ? [] : (this.ownership.responsibility?.ownersOf(cachegroup) ?? []);
    return owner !== null && this.reports.sites.has(owner) ? (this.pollersOf(cache)[0] ?? null) : owner;
  }

  pollersOf(cache: CacheName): readonly GroupName[] {
    const cachegroup = this.parts.states.get(cache)?.monitored.server.cachegroup;
    return cachegroup === undefined ? [] : (this.ownership.responsibility?.groupsOf(cachegroup) ?? []);
  }

  #newSources(): AssignmentSources {
    const { settings, onError } = this.#context;
    const reporter = new MemberReporter(this, this.parts.states, this.#sites);
    return new AssignmentSources({
      ...this.#context,
      log: this.log,
      onError: (message) => onError('groups', message),
      settings: () => settings().monitor,
      cdn: () => this.parts.cdn,
      onAccepted: () => {
        this.parts.applyAgain();
        this.sources.reportNow();
      },
      report: () => reporter.report(this.#assignment?.document.revision, () => this.parts.ownReport()),
    });
  }

  #statusesChanged(group: GroupName): void {
    this.log.info(
      `group ${group} has a newer snapshot: its status applies to ${this.reports.statuses.size} caches until this monitor has it too`,
    );
    this.parts.applyAgain();
  }

  #ownershipChanged(): void {
    this.values.refresh();
    this.parts.updateOwnership();
  }

  #tick(): void {
    const nowMs = Date.now();
    if (this.addresses.hasChanges) this.parts.applyAgain();
    this.peering.states.expire(monotonicNow(), nowMs);
    this.parts.peering.expire();
    this.#sites?.logChanges(nowMs);
    // A monitor that is cut off cannot take over the caches of others.
    if (this.cutOffReason !== null) return;
    const before = this.ownership.takeovers.current;
    const { hasChanged, overdue } = this.ownership.tick();
    if (overdue.length > 0) this.log.warning(overdueWarning(overdue));
    if (!hasChanged) return;
    const { takeovers, responsibility } = this.ownership;
    const group = this.#assignment?.document.group;
    for (const warning of takeoverWarnings(group, before, takeovers.current, responsibility))
      this.log.warning(warning);
    this.#ownershipChanged();
  }
}
