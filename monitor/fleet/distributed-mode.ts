import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { someNames } from '../../common/message-text.ts';
import { monotonicNow } from '../../common/time.ts';
import { type CacheState, hasOwnVerdict, isKnown } from '../health/cache-state.ts';
import { takeoverText } from '../history/causes/who-polls.ts';
import type { GroupsView } from '../peers/groups-view.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import type { PeerContact, PeerStates, PolledPeer } from '../peers/peer-states.ts';
import type { PollReview } from '../pipeline/poll-review.ts';
import type { MemberReport } from './assignment/member-lease.ts';
import type { Assignment } from './assignment/offers.ts';
import { AssignmentSources } from './assignment/sources.ts';
import { OpinionClient } from './compat/opinion-client.ts';
import type { DistributedOptions } from './distributed-options.ts';
import { groupsView } from './groups-view.ts';
import { CacheOwnership } from './ownership/cache-ownership.ts';
import { longestFailoverMs } from './ownership/failover.ts';
import { PollProgress } from './ownership/handover.ts';
import { outcomeOf } from './ownership/member-liveness.ts';
import { membersOf } from './ownership/responsibility.ts';
import type { GroupNews } from './ownership/takeovers.ts';
import { GroupPeering } from './peering/group-peering.ts';
import type { GroupPlan } from './plans/group-plan.ts';
import type { VerdictsPlan } from './plans/verdicts-plan.ts';
import type { Report, ReportRequest } from './reports/report-format.ts';
import { Sites } from './sites/sites.ts';
import { StatisticsExchange } from './statistics/statistics-exchange.ts';
import { RemoteDetails } from './values/remote-details.ts';
import { ValuesExchange } from './values/values-exchange.ts';
import { CdnVerdicts, TICK_MS } from './verdicts/cdn-verdicts.ts';

/** The interval of the check for unreachable groups and overdue handovers. */
const TICK_INTERVAL_MS = 1000;

/** Creates and connects the parts that distributed mode adds. See docs/distributed.md. */
export class DistributedMode {
  readonly sources: AssignmentSources;
  readonly ownership: CacheOwnership;
  readonly verdicts: CdnVerdicts;
  /** Null on a developer's monitor: its few caches may all be down, so its failed polls always count. */
  readonly review: PollReview | null;
  /** The exchange of statistics, or null without stat polling and on a developer's monitor. */
  readonly exchange: StatisticsExchange | null;
  readonly values: ValuesExchange;
  readonly details: RemoteDetails;
  readonly #options: DistributedOptions;
  readonly #log: Log;
  readonly #groups: GroupPeering;
  readonly #sites: Sites | null;
  readonly #opinions: OpinionClient;
  readonly #progress = new PollProgress();
  #timers: readonly NodeJS.Timeout[] = [];
  #assignment: Assignment | null = null;

  constructor(options: DistributedOptions) {
    this.#options = options;
    const { self, settings, states, members, userAgent, links, logs, onFault, siteFiles } = options;
    const log = logs.for('groups');
    const isDeveloperMonitor = settings().monitor.developerCaches.length > 0;
    this.#log = log;
    this.#opinions = new OpinionClient({ ...options, isOlder: (name) => this.isOlder(name) });
    this.verdicts = new CdnVerdicts({
      ...options,
      ownersOf: (cachegroup) => this.ownership.responsibility?.ownersOf(cachegroup) ?? [],
      now: monotonicNow,
      wallNow: Date.now,
      newsDelayMs: () => this.#groups.newsDelayMs,
      pollMonitors: (groups) => this.#groups.pollEarly(groups),
      opinions: {
        groups: () => this.#opinions.groups(),
        ask: (group, { cache, family }, done) =>
          void this.#opinions.ask(group, cache.name, family, cache.timeoutMs).then(done).catch(onFault),
      },
      onStatuses: (group) => {
        const { size } = this.verdicts.statuses;
        log.info(
          `group ${group} has a newer snapshot: its status applies to ${size} caches until this monitor has it too`,
        );
        options.onStatuses();
      },
    });
    this.review = isDeveloperMonitor ? null : this.verdicts;
    this.#groups = new GroupPeering({
      ...{ ...options, isDeveloperMonitor, log },
      verdicts: this.verdicts,
      onAnswer: (name, caches, timeMs) => {
        if (this.ownership.recordReport({ kind: 'group', name }, caches, timeMs)) this.#ownershipChanged();
      },
    });
    const news: GroupNews = {
      knowledge: () => this.verdicts.knowledge,
      silenceMs: (group) => this.verdicts.silenceMs(group),
      hasAsked: (site) => this.hasAskedGroups && this.states.get(site)?.lastMs != null,
      splitOf: (site) => this.verdicts.sites.splitOf(site, monotonicNow()),
    };
    this.ownership = new CacheOwnership({ self, states, members, news });
    const { takeovers } = this.ownership;
    this.#sites = siteFiles
      ? new Sites({ siteFiles, log, takeovers, groups: this.#groups, news: this.verdicts.sites })
      : null;
    this.sources = new AssignmentSources({
      self,
      userAgent,
      startedMs: options.startedMs,
      log,
      onError: (message) => options.onError('groups', message),
      settings: () => settings().monitor,
      cdn: options.cdn,
      onAccepted: () => {
        options.onAssignment();
        this.sources.reportNow();
      },
      report: () => this.#memberReport(),
    });
    this.exchange =
      settings().monitor.statPolling && !isDeveloperMonitor
        ? new StatisticsExchange({
            ...options,
            log: logs.for('statistics'),
            hasGroupVerdict: (cache) => this.#isMonitoredByGroup(cache),
            groupOf: (cache) => this.groupOf(cache) ?? 'unknown',
            failoverMs: () => longestFailoverMs(settings().monitor),
            observed: this.verdicts.knowledge.caches,
          })
        : null;
    this.values = new ValuesExchange({
      ...{
        links,
        now: monotonicNow,
        self,
        isDeveloperMonitor,
        states,
        log,
        checksOf: options.checksOf,
        stretch: options.stretch,
      },
      isAnswering: (cache) => this.verdicts.isAnswering(cache),
    });
    this.details = new RemoteDetails({
      client: links.client,
      now: monotonicNow,
      wallNow: Date.now,
      cdn: () => this.verdicts.cdn,
      pathsTo: (cache) => this.values.pathsTo(cache, this.#pollersOf(cache)),
    });
  }

  async start(): Promise<void> {
    const every = (ms: number, tick: () => void): NodeJS.Timeout =>
      setInterval(() => {
        try {
          tick();
        } catch (error) {
          this.#options.onFault(error);
        }
      }, ms);
    const tickVerdicts = (): void => {
      this.verdicts.tick();
      // The gate must stay open once the waits for checks have ended, because new ones may begin.
      this.#options.onProgress();
    };
    this.#timers = [every(TICK_INTERVAL_MS, () => this.#tick()), every(TICK_MS, tickVerdicts)];
    await this.sources.watch();
  }

  /** Exchanges observations and statistics with the groups of this plan from now on. */
  apply(
    { assignment, sites, otherGroups, parameters, peerOptions }: GroupPlan,
    { config, polling }: VerdictsPlan,
  ): void {
    const { document } = assignment;
    this.#assignment = assignment;
    this.verdicts.apply(config, polling);
    if (sites !== null) this.#sites?.apply(sites);
    this.#groups.apply(
      otherGroups,
      document.groups.find(({ name }) => name === document.group) ?? null,
      peerOptions,
    );
    this.exchange?.apply(document, peerOptions, parameters);
    this.values.apply({
      document,
      site: sites?.split.own ?? null,
      peerIntervalMs: parameters.peerIntervalMs,
    });
  }

  /** Returns what the readiness gate waits for, or null. */
  waitingReason(): string | null {
    return (
      this.#groups.waitingReason() ??
      this.exchange?.waitingReason() ??
      this.verdicts.knowledge.caches.waitingReason()
    );
  }

  get hasAskedGroups(): boolean {
    return this.#groups.waitingReason() === null;
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.#groups.stop();
    this.exchange?.stop();
    this.values.stop();
    await this.sources.stop();
  }

  /** Updates the liveness of a member of this monitor's group. */
  memberPolled({ peer, endMs, outcome }: PolledPeer<MonitorName>): void {
    if (this.isCutOff || !this.ownership.memberPolled(peer, outcomeOf(outcome), endMs)) return;
    const change = this.ownership.liveness.isLive(peer)
      ? 'is back: it polls its share of the caches again'
      : 'is down: the other members take over its caches';
    this.#log.info(`member ${peer} of this group ${change}`);
    this.#ownershipChanged();
  }

  /** Records the caches that a member of this monitor's group reports. */
  memberReported(name: MonitorName, caches: PeerAnswer['caches'], timeMs: number, sentMs: number): void {
    const group = this.#assignment?.document.group;
    if (group !== undefined && this.isOlder(name)) this.verdicts.older.receive(group, name, caches, sentMs);
    if (this.ownership.recordReport({ kind: 'member', name }, caches.keys(), timeMs))
      this.#ownershipChanged();
  }

  /** Returns true if a monitor has been found to send no reports. */
  isOlder(monitor: MonitorName): boolean {
    return this.#groups.isOlder(monitor);
  }

  /** The other groups, with their last answers. */
  get states(): PeerStates<GroupName> {
    return this.#groups.states;
  }

  /** Returns the result of the last request to a member of another group, if there was one. */
  memberContact(member: MonitorName): PeerContact | undefined {
    return this.#groups.memberContact(member);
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
    return this.verdicts.network.cutOffReason(monotonicNow());
  }

  get blindReason(): string | null {
    return this.verdicts.blindness.reason;
  }

  /** A monitor that is cut off cannot take over the caches of others. */
  get isCutOff(): boolean {
    return this.cutOffReason !== null;
  }

  /** Answers a request to `/api/observations`. Returns null until there is a plan. */
  report(request: ReportRequest): Report | null {
    return this.verdicts.reports.report(request);
  }

  /** Returns true if no monitor can confirm the verdict on a cache now. */
  isUnknown(cache: CacheName): boolean {
    return this.verdicts.isUnknown(cache);
  }

  /** Returns true if this monitor reports a cache in `?raw`. A last state or a poll that measures less must not override another's. */
  hasOwnVerdict(cache: CacheName): boolean {
    const state = this.#options.states.get(cache);
    if (state === undefined || !hasOwnVerdict(state) || !isKnown(state)) return false;
    return !this.isUnknown(cache) && !this.verdicts.cannotMeasureOlderFinding(cache);
  }

  /** Returns true if this monitor's group has a verdict on the cache to report in `?local`. */
  hasGroupVerdict(cache: CacheName): boolean {
    return this.#isMonitoredByGroup(cache) && !this.verdicts.isSecondHand(cache);
  }

  #isMonitoredByGroup(cache: CacheName): boolean {
    // A stand-in's last state would overwrite the owner's verdict on a Go monitor.
    return (
      this.ownership.hasGroupVerdict(cache) &&
      (!this.isUnknown(cache) || this.groupOf(cache) === this.#assignment?.document.group)
    );
  }

  /** Returns which group polls what, or null if no assignment is applied yet. */
  view(nowMs: number): { view: GroupsView; groupOf: (cache: CacheState) => GroupName | null } | null {
    if (this.#assignment === null) return null;
    const { liveness } = this.ownership;
    const groups = this.#groups;
    const own = new Set(membersOf(this.#assignment.document).map(({ name }) => name));
    const view = groupsView(
      this.#assignment,
      this.#options.self,
      {
        isLive: (name) => (own.has(name) ? liveness.isLive(name) : this.#options.links.isAnswering(name)),
        lastSeenMs: (name) => (own.has(name) ? liveness.lastSeenMs(name) : groups.memberLastAnswerMs(name)),
        isReachable: (name) => groups.states.get(name)?.isAvailable ?? false,
        lastAnswerMs: (name) => groups.lastAnswerMs(name),
        unreachableCachegroups: (name) => this.verdicts.unreachableCachegroups(name),
      },
      this.sources.lastRefusal,
      nowMs,
    );
    return {
      view: this.#sites?.addTo(view, nowMs) ?? view,
      groupOf: ({ monitored }) => this.groupOf(monitored.name),
    };
  }

  /** Returns the group that owns a cache, or the stand-in of another site. Null if the cache is unknown. */
  groupOf(cache: CacheName): GroupName | null {
    const cachegroup = this.#options.states.get(cache)?.monitored.server.cachegroup;
    const [owner = null] =
      cachegroup === undefined ? [] : (this.ownership.responsibility?.ownersOf(cachegroup) ?? []);
    return owner !== null && this.verdicts.sites.has(owner) ? (this.#pollersOf(cache)[0] ?? null) : owner;
  }

  #pollersOf(cache: CacheName): readonly GroupName[] {
    const cachegroup = this.#options.states.get(cache)?.monitored.server.cachegroup;
    return cachegroup === undefined ? [] : (this.ownership.responsibility?.groupsOf(cachegroup) ?? []);
  }

  #ownershipChanged(): void {
    this.values.pollSoon();
    this.#options.onOwnershipChange();
  }

  /** Returns the report for the operator, or null if there is no assignment document yet. */
  #memberReport(): MemberReport | null {
    const document = this.sources.current?.document;
    if (document === undefined) return null;
    const appliedRevision = this.#assignment?.document.revision;
    const { states, notReadyReason, trafficOpsProblem, reach } = this.#options;
    return {
      cdn: document.cdn,
      group: document.group,
      appliedRevision: appliedRevision ?? 0,
      ...this.#progress.update(document, appliedRevision === document.revision ? states.sorted : null),
      unreachable: this.verdicts.unreachableCachegroups(),
      ...(this.#sites && { site: this.#sites.status(Date.now()) }),
      notReadyReason: notReadyReason(),
      trafficOpsProblem: trafficOpsProblem(),
      reach: { ...reach(), caches: this.verdicts.cacheReach() },
    };
  }

  #tick(): void {
    const nowMs = Date.now();
    this.#groups.states.expire(monotonicNow(), nowMs);
    this.#sites?.logChanges(nowMs);
    this.values.tick().catch(this.#options.onFault);
    if (this.isCutOff) return;
    const before = this.ownership.takeovers.current;
    const { hasChanged, overdue } = this.ownership.tick(nowMs);
    if (overdue.length > 0) {
      this.#log.warning(
        `this monitor still polls caches of another group, because that group does not report them: ${someNames(overdue)}; check that group's monitors`,
      );
    }
    if (!hasChanged) return;
    for (const [cachegroup, takeover] of this.ownership.takeovers.current) {
      const { standIn } = takeover;
      if (standIn !== this.#assignment?.document.group || before.get(cachegroup)?.standIn === standIn)
        continue;
      const cause = takeoverText(
        takeover,
        `group ${this.ownership.responsibility?.ownersOf(cachegroup).join(', ')}`,
      );
      this.#log.warning(
        `this group takes over cachegroup ${cachegroup}: ${cause}; check that group's monitors and network`,
      );
    }
    this.#ownershipChanged();
  }
}
