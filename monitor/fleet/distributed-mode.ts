import { randomBytes } from 'node:crypto';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { monotonicNow } from '../../common/time.ts';
import type { ReachMatrix } from '../api/map-routes.ts';
import { hasOwnVerdict } from '../health/cache-state.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { GroupsView } from '../peers/groups-view.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import type { PeerContact, PeerStates, PolledPeer } from '../peers/peer-states.ts';
import type { Assignment } from './assignment/offers.ts';
import { AssignmentSources } from './assignment/sources.ts';
import { OlderMonitors } from './compat/older-monitors.ts';
import type { DistributedOptions, MonitorContext, MonitorParts } from './context.ts';
import { newExchanges } from './exchanges.ts';
import { groupsView } from './groups-view.ts';
import { MemberAddresses } from './links/member-addresses.ts';
import { MemberReporter } from './member-reporter.ts';
import { CacheOwnership } from './ownership/cache-ownership.ts';
import { overdueWarning, takeoverWarnings } from './ownership/ownership-warnings.ts';
import type { GroupNews } from './ownership/takeovers.ts';
import { GroupPeering } from './peering/group-peering.ts';
import type { GroupPlan } from './plans/group-plan.ts';
import type { VerdictsPlan } from './plans/verdicts-plan.ts';
import { reachMatrix } from './reach-matrix.ts';
import type { SiteSplit } from './reports/other-sites.ts';
import { ReportExchange } from './reports/report-exchange.ts';
import type { Report, ReportRequest } from './reports/report-format.ts';
import type { Sender } from './reports/senders.ts';
import { Sites } from './sites/sites.ts';
import type { StatisticsExchange } from './statistics/statistics-exchange.ts';
import type { RemoteDetails } from './values/remote-details.ts';
import { ValuesExchange } from './values/values-exchange.ts';
import { type Actors, VerdictLoop } from './verdict-loop.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import { StateMachine } from './verdicts/state-machine.ts';
import { TICK_MS } from './verdicts/timing.ts';

/** The interval at which unreachable groups and overdue handovers are looked for. */
const TICK_INTERVAL_MS = 1000;

/** Creates and connects the parts that distributed mode adds. See docs/concepts/distributed-mode.md. */
export class DistributedMode implements GroupNews {
  readonly sources: AssignmentSources;
  readonly addresses: MemberAddresses;
  readonly ownership: CacheOwnership;
  readonly verdicts: VerdictLoop;
  readonly reports: ReportExchange;
  readonly peering: GroupPeering;
  /** The exchange of statistics, or null on a developer's monitor. */
  readonly exchange: StatisticsExchange | null;
  readonly values: ValuesExchange;
  readonly details: RemoteDetails;
  readonly #context: MonitorContext;
  readonly #parts: MonitorParts;
  readonly #options: DistributedOptions;
  readonly #log: Log;
  readonly #sites: Sites | null;
  readonly #older: OlderMonitors;
  #timers: readonly NodeJS.Timeout[] = [];
  #assignment: Assignment | null = null;

  constructor(context: MonitorContext, parts: MonitorParts, options: DistributedOptions) {
    this.#context = context;
    this.#parts = parts;
    this.#options = options;
    const { self, settings, siteFiles } = context;
    const { states, combined, moved } = parts;
    const log = context.logs.for('groups');
    const isDeveloperMonitor = settings().monitor.developerCaches.length > 0;
    const verdicts = this.#newVerdicts(!isDeveloperMonitor);
    const older = new OlderMonitors({ verdicts, moved, isDeveloperMonitor });
    this.#log = log;
    this.#older = older;
    this.verdicts = verdicts;
    const extraPolls = {
      get withOpinions() {
        return parts.extraPolls.withOpinions;
      },
      opinionsOf: (cache: CacheName) => parts.extraPolls.opinionsOf(cache),
    };
    this.values = new ValuesExchange({
      self,
      links: parts.links,
      states,
      verdicts,
      extraPolls,
      now: monotonicNow,
    });
    this.reports = new ReportExchange({
      key: randomBytes(12).toString('base64url'),
      verdicts,
      older,
      states,
      combined,
      moved,
      values: this.values,
      ownCaches: () => (options.servesOwnVerdicts() ? this.ownCaches : null),
      olderMembers: () => parts.peering.states.older,
      unreachedGroups: () => this.peering.unreachedGroups(),
      onStatuses: (group) => this.#statusesChanged(group),
    });
    this.addresses = new MemberAddresses({
      template: () => settings().monitor.memberHostName,
      answersAt: (member, url) => this.peering.answersAt(member, url),
      log,
    });
    this.peering = this.#newPeering(isDeveloperMonitor);
    this.ownership = new CacheOwnership({ self, states, members: parts.peering.states, news: this });
    const { takeovers } = this.ownership;
    this.#sites =
      siteFiles && new Sites({ siteFiles, log, takeovers, groups: this.peering, news: this.reports.sites });
    this.sources = this.#newSources();
    const { exchange, details } = newExchanges(context, parts, this);
    this.exchange = exchange;
    this.details = details;
  }

  async start(): Promise<void> {
    const every = (ms: number, tick: () => void): NodeJS.Timeout =>
      setInterval(() => {
        try {
          tick();
        } catch (error) {
          this.#context.onFault(error);
        }
      }, ms);
    const tickVerdicts = (): void => {
      this.verdicts.run({ kind: 'tick', newsDelayMs: this.peering.newsDelayMs });
      // The gate must stay open once the waits for second opinions have ended, because new ones may begin.
      this.#options.onProgress();
    };
    this.#timers = [every(TICK_INTERVAL_MS, () => this.#tick()), every(TICK_MS, tickVerdicts)];
    await this.sources.watch();
  }

  /** Exchanges observations and statistics with the groups of this plan from now on. */
  apply(
    { assignment, sites, otherGroups, parameters, peerOptions }: GroupPlan,
    verdicts: VerdictsPlan,
    newNames: ReadonlyMap<CacheName, CacheName>,
  ): void {
    const { document } = assignment;
    this.#assignment = assignment;
    this.verdicts.configure(verdicts, newNames);
    this.reports.senders.apply(otherGroups);
    if (sites !== null) this.#sites?.apply(sites);
    this.peering.apply(
      otherGroups,
      document.groups.find(({ name }) => name === document.group) ?? null,
      peerOptions,
    );
    this.exchange?.apply(document, peerOptions, parameters, verdicts.config.hasStatPolls);
    this.values.apply({ ...parameters, document, site: sites?.split.own ?? null });
  }

  /** Returns what the readiness gate waits for, or null. */
  waitingReason(): string | null {
    return (
      this.peering.waitingReason() ?? this.exchange?.waitingReason() ?? this.known.caches.waitingReason()
    );
  }

  get hasAskedGroups(): boolean {
    return this.peering.waitingReason() === null;
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.peering.stop();
    this.addresses.stop();
    this.exchange?.stop();
    await this.sources.stop();
  }

  /** Updates the liveness of a member of this monitor's group. */
  memberPolled({ peer, outcome }: PolledPeer<MonitorName>): void {
    if (outcome.kind === 'error') this.addresses.failed(peer);
    const failure = outcome.kind === 'error' && outcome.isStarting ? 'starting' : 'failed';
    this.verdicts.run({
      kind: 'member-polled',
      member: peer,
      outcome: outcome.kind === 'answer' ? 'answered' : failure,
    });
  }

  /** Records the caches that a member of this monitor's group reports. */
  memberReported(name: MonitorName, caches: PeerAnswer['caches'], sentMs: number): void {
    const group = this.#assignment?.document.group;
    if (group !== undefined && !this.#parts.links.sendsReports(name))
      this.#older.receive(group, name, caches, sentMs);
    if (this.ownership.recordReport({ kind: 'member', name }, caches.keys())) this.#ownershipChanged();
  }

  get known(): Verdicts['known'] {
    return this.verdicts.known;
  }

  silenceMs(group: GroupName): number {
    return monotonicNow() - this.known.roster.group(group).heardMs;
  }

  hasAsked(site: GroupName): boolean {
    return this.hasAskedGroups && this.states.get(site)?.lastMs != null;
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

  /** The reason why this monitor counts as cut off from the caches, or null if it does not. */
  get cutOffReason(): string | null {
    return this.known.network.cutOffReason(monotonicNow());
  }

  get blindness(): Verdicts['known']['blindness'] {
    return this.known.blindness;
  }

  /** A monitor that is cut off cannot take over the caches of others. */
  get isCutOff(): boolean {
    return this.cutOffReason !== null;
  }

  /** Answers a request to `/api/observations`. Returns null until there is a plan. */
  report(request: ReportRequest, sender?: Sender): Report | null {
    return this.reports.answer(request, sender);
  }

  /** Returns true if no monitor can confirm the verdict on a cache now. */
  isUnknown(cache: CacheName): boolean {
    return this.known.caches.isUnknown(cache);
  }

  /** Returns true if the members of this monitor's group disagree on a cache. */
  isDisputed(cache: CacheName): boolean {
    return this.known.caches.isDisputed(cache, this.known.self.group);
  }

  /** The caches that this monitor reports in `?raw`. A last state or a poll that measures less must not override another's. */
  get ownCaches(): readonly CacheView[] {
    const [{ caches }, { views }] = [this.known, this.verdicts];
    return views.states.polledLocally.flatMap(({ monitored: { name } }) => {
      const view = views.get(name);
      const isSure =
        view?.isKnown && hasOwnVerdict(view) && !caches.isUnknown(name) && !caches.cannotMeasureVerdict(name);
      return isSure ? view : [];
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

  /** Returns which group polls what, or null if no assignment is applied yet. */
  view(nowMs: number): { view: GroupsView; groupOf: (cache: CacheView) => GroupName | null } | null {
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
    const cachegroup = this.#parts.states.get(cache)?.monitored.server.cachegroup;
    const [owner = null] =
      cachegroup === undefined ? [] : (this.ownership.responsibility?.ownersOf(cachegroup) ?? []);
    return owner !== null && this.reports.sites.has(owner) ? (this.pollersOf(cache)[0] ?? null) : owner;
  }

  pollersOf(cache: CacheName): readonly GroupName[] {
    const cachegroup = this.#parts.states.get(cache)?.monitored.server.cachegroup;
    return cachegroup === undefined ? [] : (this.ownership.responsibility?.groupsOf(cachegroup) ?? []);
  }

  #newVerdicts(isShared: boolean): VerdictLoop {
    const { states, stalls, combined } = this.#parts;
    const redistribute = (): void => {
      this.ownership.distribute();
      this.#ownershipChanged();
    };
    const findActors = (): Actors => {
      const { polling, extraPolls } = this.#parts;
      return {
        ...this.#context,
        polling,
        extraPolls,
        redistribute,
        groups: this.peering,
        log: this.#log,
      };
    };
    return new VerdictLoop({
      machine: new StateMachine(this.#context.self),
      combined,
      onEvent: this.#context.onEvent,
      notifyPeers: this.#context.notifyPeers,
      isShared,
      states,
      stalls,
      findActors,
    });
  }

  #newPeering(isDeveloperMonitor: boolean): GroupPeering {
    return new GroupPeering({
      ...this.#context,
      isDeveloperMonitor,
      log: this.#log,
      links: this.#parts.links,
      addresses: this.addresses,
      verdicts: this.verdicts,
      reports: this.reports,
      values: this.values,
      older: this.#older,
      onMember: (...result) => this.#parts.peering.reported(...result),
      onNews: this.#parts.onNews,
      onProgress: this.#options.onProgress,
      onOlder: () => this.#parts.olderPeers.review(monotonicNow()),
      onAnswer: (name, caches) => {
        if (this.ownership.recordReport({ kind: 'group', name }, caches)) this.#ownershipChanged();
      },
    });
  }

  #newSources(): AssignmentSources {
    const { settings, onError } = this.#context;
    const reporter = new MemberReporter(this, this.#parts.states, this.#sites);
    return new AssignmentSources({
      ...this.#context,
      log: this.#log,
      onError: (message) => onError('groups', message),
      settings: () => settings().monitor,
      cdn: this.#options.cdn,
      onAccepted: () => {
        this.#options.onPlanChange();
        this.sources.reportNow();
      },
      report: () => reporter.report(this.#assignment?.document.revision, this.#options.ownReport),
    });
  }

  #statusesChanged(group: GroupName): void {
    this.#log.info(
      `group ${group} has a newer snapshot: its status applies to ${this.reports.statuses.size} caches until this monitor has it too`,
    );
    this.#options.onPlanChange();
  }

  #ownershipChanged(): void {
    this.values.refresh();
    this.#options.onOwnershipChange();
  }

  #tick(): void {
    const nowMs = Date.now();
    if (this.addresses.hasChanges) this.#options.onPlanChange();
    this.peering.states.expire(monotonicNow(), nowMs);
    this.#sites?.logChanges(nowMs);
    if (this.isCutOff) return;
    const before = this.ownership.takeovers.current;
    const { hasChanged, overdue } = this.ownership.tick();
    if (overdue.length > 0) this.#log.warning(overdueWarning(overdue));
    if (!hasChanged) return;
    const { takeovers, responsibility } = this.ownership;
    const group = this.#assignment?.document.group;
    for (const warning of takeoverWarnings(group, before, takeovers.current, responsibility))
      this.#log.warning(warning);
    this.#ownershipChanged();
  }
}
