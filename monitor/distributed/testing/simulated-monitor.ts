import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { type CacheName, type GroupName, type MonitorName, monitorName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { type CacheState, hasOwnVerdict, isPolledLocally } from '../../health/cache-state.ts';
import { CacheStates } from '../../health/cache-states.ts';
import { DeliveryServiceStates } from '../../health/delivery-service-states.ts';
import { needsOtherFamily, retryDelayMs } from '../../health/early-polls.ts';
import { LocalPolls } from '../../health/local-polls.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { ReadinessGate } from '../../health/readiness-gate.ts';
import { configOf } from '../../health/testing/builders.ts';
import { DOWN, type Verdict } from '../../health/verdict.ts';
import { CombinedStates } from '../../peers/combined-states.ts';
import { ErrorOutliers, REVIEW_MS } from '../../peers/error-outliers.ts';
import type { PeerAnswer } from '../../peers/peer-answer.ts';
import { PEERS, PeerStates } from '../../peers/peer-states.ts';
import { markFarCaches } from '../group-plan.ts';
import { CacheOwnership } from '../ownership/cache-ownership.ts';
import { SiteTakeover } from '../ownership/site-takeover.ts';
import { CdnVerdicts, TICK_MS } from '../verdicts/cdn-verdicts.ts';
import type { SendPoll } from '../verdicts/probes.ts';
import type { Report } from '../verdicts/report-format.ts';
import { SimulatedLink, SPACING_MS } from './simulated-link.ts';
import { parsedPoll, SimulatedConnection } from './simulated-polls.ts';
import { sitePlanOf } from './simulated-sites.ts';
import { monitoredCachesOf, snapshotOf } from './simulated-snapshot.ts';
import type { SimulatedCache, SimulatedSnapshot, World, WorldMonitor } from './world.ts';

interface Schedule {
  readonly cache: SimulatedCache;
  turn: number;
  isRunning: boolean;
}

/** A monitor without sockets and timers. It connects the real decision code as `DistributedMode` does. */
export class SimulatedMonitor implements WorldMonitor {
  readonly name: MonitorName;
  readonly group: GroupName;
  readonly ownGroup: GroupName;
  readonly startedMs: number;
  isAlive = true;
  /** The last usable answer from each cachegroup. */
  readonly answeredMs = new Map<string, number>();
  /** Caches that were logged because their new owner does not report them. */
  readonly overdue: CacheName[] = [];
  readonly states: CacheStates;
  readonly outliers: ErrorOutliers;
  readonly verdicts: CdnVerdicts;
  readonly ownership: CacheOwnership;
  readonly #cdn: World;
  readonly #members = new PeerStates<MonitorName>(PEERS, () => {});
  readonly #combined: CombinedStates;
  readonly #gate: ReadinessGate;
  readonly #links: readonly SimulatedLink[];
  readonly #schedules = new Map<CacheName, Schedule>();
  readonly #connections = new Map<string, SimulatedConnection>();
  #applyAgain = (): void => {};
  #announcedMs = 0;

  constructor(cdn: World, name: MonitorName, group: GroupName) {
    this.#cdn = cdn;
    this.name = name;
    this.group = group;
    const document = this.#sitesOf(cdn.document)?.document ?? { ...cdn.document, group };
    this.ownGroup = document.group;
    this.startedMs = cdn.clock.nowMs;
    const now = (): number => cdn.clock.nowMs;
    const states = new CacheStates(
      () => {},
      (state, ms) => this.#combined.localChanged(state, ms),
      () => this.#gate.update(),
      () => waiting() === null,
    );
    this.outliers = new ErrorOutliers(states);
    this.states = states;
    this.#combined = new CombinedStates({
      ...{
        peers: this.#members,
        deliveryServices: new DeliveryServiceStates(() => {}),
        isDistributed: true,
        onEvent: () => {},
      },
      onChange: ({ monitored, isAvailable }) => cdn.onVerdict(this, monitored.name, isAvailable),
      endHold: (cache, timeMs) => states.endHold(cache, 'overload', timeMs),
    });
    this.verdicts = new CdnVerdicts({
      ...{ self: name, states, minimums: this.#combined, now, wallNow: now },
      ownersOf: (cachegroup) => this.ownership.responsibility?.groupsOf(cachegroup) ?? [],
      sendPoll: (poll, done) => this.#sendExtra(poll, done),
      pollSoon: (cache, family) => this.#pollSoon(cache, family),
      pollMonitors: () => this.pollMonitors(),
      opinions: { groups: () => [], ask: () => {} },
      notifyPeers: () => this.#announce(),
      onStatuses: () => this.#applyAgain(),
    });
    this.ownership = new CacheOwnership({
      self: name,
      states,
      members: this.#members,
      silenceMs: (one) => this.verdicts.silenceMs(one),
      sites: new SiteTakeover({
        hasAsked: () => waiting() === null,
        splitOf: (site) => this.verdicts.sites.splitOf(site, now()),
        unreachableFrom: (site) => this.verdicts.sites.unreachableFrom(site, now()),
      }),
    });
    this.#links = document.groups.flatMap((one) => {
      const names = one.members.map((member) => member.name).filter((member) => member !== name);
      return (one.name === document.group ? names.map((member) => [member]) : [names]).map(
        (members) => new SimulatedLink(cdn, this, one.name, members, one.isSite),
      );
    });
    const waiting = (): string | null =>
      this.#links.some(({ isFailing }) => isFailing === null) ? 'unasked' : null;
    this.#gate = new ReadinessGate(states, waiting, () => this.#cutOffReason);
    this.apply(cdn.document, cdn.snapshotOf(group));
    for (const cache of cdn.caches) {
      const schedule = { cache, turn: 0, isRunning: false };
      this.#schedules.set(cache.name, schedule);
      this.every(cdn.rules.intervalMs, () => this.#poll(schedule));
    }
    this.every(TICK_MS, () => this.verdicts.tick());
    this.every(1000, () => this.#tick());
    if (cdn.protection)
      this.every(REVIEW_MS, () => this.outliers.review(this.#combined.sorted, now(), now()));
    this.pollMonitors();
  }

  apply(assignment: AssignmentDocument, own: SimulatedSnapshot): void {
    this.#applyAgain = () => this.apply(assignment, own);
    const { rules, clock, families, timeoutMs, caches } = this.#cdn;
    const sites = this.#sitesOf(assignment);
    const document = sites?.document ?? { ...assignment, group: this.group };
    const otherGroups = document.groups.filter(({ isSite }) => !isSite).length - 1;
    const all = monitoredCachesOf(this.#cdn, this.verdicts.statuses.apply(snapshotOf(this.#cdn, own)));
    const monitoredCaches = markFarCaches(all, document);
    const times = {
      startTimeoutMs: 4 * rules.intervalMs,
      handoverTimeoutMs: 30_000,
      sites: sites?.takeover ?? null,
    };
    this.#gate.update();
    this.ownership.configure({ ...rules, ...times, assignment: document, monitoredCaches }, clock.nowMs);
    this.states.apply(
      configOf(monitoredCaches, { polledElsewhere: this.ownership.polledElsewhere }),
      clock.nowMs,
    );
    const members = this.#links.flatMap((link) =>
      link.group === this.ownGroup ? link.members.map(monitorName) : [],
    );
    this.#members.apply(members, 4 * rules.peerIntervalMs);
    this.verdicts.apply(
      {
        ...{
          ...rules,
          cdn: assignment.cdn,
          group: this.ownGroup,
          otherGroups,
          sites: sites?.verdicts ?? null,
        },
        ...{
          pollingProtocol: 'both',
          missingFamily: null,
          unpollable: new Map(),
          usesNetwork: true,
          onlineCaches: [],
        },
      },
      new Map(caches.map(({ name }) => [name, { timeoutMs, families }])),
    );
    this.#combined.apply(this.states.sorted, [], rules.protocol, clock.nowMs);
  }

  /** True if routers get an answer. */
  get answers(): boolean {
    return this.isAlive && this.#gate.notReadyReason() === null;
  }

  /** True until the monitor has had a verdict for every cache. */
  get isStarting(): boolean {
    return this.#gate.notReadyReason()?.startsWith('service still starting') ?? false;
  }

  isAvailable(cache: CacheName): boolean {
    return this.#combined.get(cache)?.isAvailable ?? false;
  }

  verdictOn(cache: CacheName): Verdict {
    return this.#combined.get(cache)?.verdict ?? DOWN;
  }

  polls(cache: CacheName): boolean {
    return this.isAlive && isPolledLocally(this.states.get(cache) ?? { phase: 'unreported' });
  }

  after(ms: number, action: () => void): void {
    this.#cdn.clock.after(ms, () => this.isAlive && action());
  }

  /** Repeats an action, from a random moment within its interval. */
  every(ms: number, action: () => void): void {
    const repeat = (): void => {
      action();
      this.after(ms, repeat);
    };
    this.after(Math.round(ms * this.#cdn.random()), repeat);
  }

  unheardGroups(): readonly string[] {
    return this.#links.filter(({ isFailing }) => isFailing).map(({ group }) => group);
  }

  /** Polls all other monitors early. */
  pollMonitors(): void {
    for (const link of this.#links) link.pollEarly(null);
    this.#gate.update();
  }

  /** Polls a monitor that has announced a change. */
  hasChanged(member: MonitorName): void {
    for (const link of this.#links) link.hasChanged(member);
  }

  /** Returns the answer to `?raw`, or null if the gate is closed. */
  raw(): PeerAnswer | null {
    if (this.#gate.notReadyReason('local') !== null) return null;
    const own = this.states.polledLocally.filter(
      (state) => hasOwnVerdict(state) && !this.verdicts.isUnknown(state.monitored.name),
    );
    const caches = new Map(
      own.map(({ monitored, verdict, lastPollMs }) => [monitored.name, { ...(verdict ?? DOWN), lastPollMs }]),
    );
    return { caches, deliveryServices: new Map() };
  }

  receive(group: GroupName, report: Report, sentMs: number): void {
    const { nowMs } = this.#cdn.clock;
    const known = [...this.verdicts.receive(group, report, sentMs, nowMs)].flatMap(([cache, isKnown]) =>
      isKnown ? [cache] : [],
    );
    if (group !== this.ownGroup && this.ownership.recordReport({ kind: 'group', name: group }, known, nowMs))
      this.#updateOwnership();
    this.#gate.update();
  }

  memberPolled(member: string, raw: PeerAnswer | 'starting' | 'failed'): void {
    const { nowMs } = this.#cdn.clock;
    const peer = monitorName(member);
    const outcome =
      typeof raw === 'string'
        ? ({ kind: 'error', reason: raw } as const)
        : ({ kind: 'answer', answer: raw } as const);
    this.#combined.peersChanged(
      this.#members.record({ peer, endMs: nowMs, monotonicMs: nowMs, outcome }),
      nowMs,
    );
    if (typeof raw !== 'string') this.states.adoptHoldsOf(raw.caches, nowMs);
    const hasMoved =
      this.#cutOffReason === null &&
      this.ownership.memberPolled(peer, typeof raw === 'string' ? raw : 'answered', nowMs);
    const hasEnded =
      typeof raw !== 'string' &&
      this.ownership.recordReport({ kind: 'member', name: peer }, raw.caches.keys(), nowMs);
    if (hasMoved || hasEnded) this.#updateOwnership();
  }

  #sitesOf(assignment: AssignmentDocument): ReturnType<typeof sitePlanOf> | null {
    return this.#cdn.groupsPerSite > 0 ? sitePlanOf(this.#cdn, assignment, this.group, this.name) : null;
  }

  get #cutOffReason(): string | null {
    return this.verdicts.network.cutOffReason(this.#cdn.clock.nowMs);
  }

  #tick(): void {
    this.#combined.reviewMinimums(this.#cdn.clock.nowMs);
    if (this.#cutOffReason !== null) return;
    const { hasChanged, overdue } = this.ownership.tick(this.#cdn.clock.nowMs);
    this.overdue.push(...overdue);
    if (hasChanged) this.#updateOwnership();
  }

  #updateOwnership(): void {
    const before = new Set(this.states.polledLocally);
    this.#gate.update();
    this.states.setPolledElsewhere(this.ownership.polledElsewhere);
    for (const state of this.states.polledLocally)
      if (!before.has(state)) this.#pollSoon(state.monitored.name, 'ipv4');
  }

  /** Tells the monitors that are connected to this one of a change. */
  #announce(): void {
    const cdn = this.#cdn;
    const { nowMs } = cdn.clock;
    if (this.#announcedMs > nowMs) return;
    this.#announcedMs = Math.max(nowMs + 20, this.#announcedMs + SPACING_MS);
    for (const other of cdn.monitors) {
      const afterMs = this.#announcedMs - nowMs + cdn.roundTripMs(this.group, other.group) / 2;
      if (other === this || !cdn.canConnect(other, this)) continue;
      const repeats = cdn.groupsPerSite > 0 && other.group !== this.group ? [0, 1, 2] : [0];
      for (const repeat of repeats)
        other.after(afterMs + repeat * SPACING_MS, () => other.hasChanged(this.name));
    }
  }

  #pollSoon(name: CacheName, family: Family): void {
    const schedule = this.#schedules.get(name);
    if (schedule === undefined) return;
    schedule.turn = this.#cdn.families.indexOf(family);
    this.after(30, () => this.#poll(schedule));
  }

  #poll(schedule: Schedule): void {
    const { cache } = schedule;
    const { families } = this.#cdn;
    if (schedule.isRunning || !this.polls(cache.name)) return;
    const family = families[schedule.turn++ % families.length] ?? 'ipv4';
    const onRetry = (): void => void (this.polls(cache.name) && this.verdicts.retried(cache.name, family));
    schedule.isRunning = true;
    const state = this.states.get(cache.name) as CacheState;
    const retries = state.toleratesFailure(family) ? 'if-silent' : 'if-open';
    this.#connection('poll', cache, family).fetch(retries, onRetry, (result) => {
      schedule.isRunning = false;
      if (!this.polls(cache.name)) return;
      const parsed = parsedPoll(cache, family, result, this.#cdn.clock.nowMs);
      const before = state.verdict;
      const poll: ParsedPoll = this.verdicts.isUndecided(parsed) ? { ...parsed, isUndecided: true } : parsed;
      if (this.states.record(poll)) this.#announce();
      this.verdicts.polled(poll, result.response);
      if (needsOtherFamily(poll, before, state))
        this.#pollSoon(cache.name, family === 'ipv4' ? 'ipv6' : 'ipv4');
      if (state.undecidedFamily === null) return;
      const delayMs = retryDelayMs(state.monitored, this.#cdn.rules.intervalMs, poll.durationMs);
      this.after(delayMs, () => state.undecidedFamily && this.#pollSoon(cache.name, state.undecidedFamily));
    });
  }

  readonly #sendExtra: SendPoll = ({ cache: name, family, isProbe, onRetry = () => {} }, done) => {
    const cache = this.#cdn.caches.find((one) => one.name === name) as SimulatedCache;
    const connection = isProbe
      ? new SimulatedConnection(this.#cdn, this, cache, family)
      : this.#connection('check', cache, family);
    connection.fetch(isProbe ? 'never' : 'always', onRetry, (result) => {
      const monitored = this.states.get(name)?.monitored;
      const seen = result.result === 'full' ? { ...result, result: 'healthy' as const } : result;
      done(
        monitored
          ? {
              ...result,
              evaluation: new LocalPolls().record(
                monitored,
                parsedPoll(cache, family, seen, this.#cdn.clock.nowMs),
              ),
            }
          : null,
      );
    });
  };

  #connection(purpose: string, cache: SimulatedCache, family: Family): SimulatedConnection {
    return getOrCreate(
      this.#connections,
      `${purpose} ${cache.name} ${family}`,
      () => new SimulatedConnection(this.#cdn, this, cache, family),
    );
  }
}
