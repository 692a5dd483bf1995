import type { CacheReach } from '../../../common/assignment/reach.ts';
import type { CachegroupName, CacheName, CdnName, GroupName } from '../../../common/ids.ts';
import { cdnName, groupName } from '../../../common/ids.ts';
import { getOrCreate, keepOnly } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { stableHash } from '../../../common/strings.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { PollReview, Response } from '../../pipeline/poll-review.ts';
import { PathTime } from '../../poll/path-time.ts';
import { isOlderVerdict, OlderMonitors } from '../compat/older-monitors.ts';
import { NewestStatuses } from '../reports/newest-statuses.ts';
import { OtherSites } from '../reports/other-sites.ts';
import { ReportExchange } from '../reports/report-exchange.ts';
import type { Knowledge } from '../reports/report-reader.ts';
import { Blindness } from './blindness.ts';
import { cacheReach, showsReach } from './cache-reach.ts';
import { CheckRequests } from './check-requests.ts';
import { Checker } from './checker.ts';
import { Checks } from './checks.ts';
import { cannotMeasure, isAnswer, NEVER, type Observer } from './observation.ts';
import type { Address, CachePolling } from './observed-cache.ts';
import { ObservedCaches } from './observed-caches.ts';
import { Observers } from './observers.ts';
import { OwnNetwork } from './own-network.ts';
import { type OwnPoll, OwnPolls } from './own-polls.ts';
import { scheduledResult } from './poll-results.ts';
import { Probes } from './probes.ts';
import type { CdnVerdictsOptions, VerdictsConfig } from './verdicts-config.ts';
import { wantedChecks } from './wanted-checks.ts';

/** Call `tick` this often. */
export const TICK_MS = 100;

/** Probes and expiry need no finer steps. */
const SLOW_TICK_MS = 500;

/** More concurrent checks would delay the polls of this monitor's own caches. */
const MAX_CHECKS = 400;

/** Connects the parts of this folder. It does no I/O, so the simulation runs it as it is. */
export class CdnVerdicts implements PollReview {
  readonly statuses = new NewestStatuses();
  readonly network = new OwnNetwork((beganByMs) => this.#caches.awaitsChecks(beganByMs));
  readonly blindness = new Blindness(this.network, () => this.knowledge);
  readonly #observers = new Observers();
  readonly sites = new OtherSites(this.#observers, this.network);
  readonly #options: CdnVerdictsOptions;
  readonly #caches: ObservedCaches;
  readonly #own: OwnPolls;
  readonly #probes: Probes;
  readonly #checks: Checks;
  readonly #requests: CheckRequests;
  readonly older: OlderMonitors;
  readonly reports: ReportExchange;
  readonly #paths = new Map<CachegroupName, PathTime>();
  #config: VerdictsConfig | null = null;
  #self: Observer;
  #pollersRevision = 0;
  #tickedMs = NEVER;
  #slowTickedMs = NEVER;

  constructor(options: CdnVerdictsOptions) {
    this.#options = options;
    const { states, minimums, ownersOf, now, wallNow, opinions, notifyPeers, pollMonitors } = options;
    const { network } = this;
    const observers = this.#observers;
    const self = (): Observer => this.#self;
    const intervalMs = (): number => this.#config?.intervalMs ?? 0;
    this.#self = observers.get(groupName(''), options.self);
    const caches = new ObservedCaches({
      ...{ states, minimums, observers, self, ownersOf, wallNow },
      roundTripMs: () => network.roundTripMs,
      stretch: options.stretch,
      newsDelayMs: options.newsDelayMs,
      placeOf: (monitor) => this.sites.placeOf(monitor),
      givesOpinions: (group) => opinions.groups().includes(group),
      onChange: notifyPeers,
    });
    this.#caches = caches;
    this.#requests = new CheckRequests(caches);
    this.reports = new ReportExchange({
      ...{ ...options, network, statuses: this.statuses, sites: this.sites, requests: this.#requests },
      config: () => this.#config,
      isUnsure: () => this.#own.isUnsure,
      knowledge: (nowMs) => {
        this.#updateSelf(nowMs);
        return this.knowledge;
      },
    });
    this.older = new OlderMonitors({
      ...{ self, observers, caches, ownersOf, opinions, now, wallNow },
      canCheck: () => this.#config?.usesNetwork === true,
      onChange: notifyPeers,
    });
    this.#probes = new Probes(
      {
        ...{ self, caches, observers, network, now, intervalMs, stretch: options.stretch },
        onlineCaches: () => this.#config?.onlineCaches ?? [],
        send: (poll, done) => poll.family !== this.#config?.missingFamily && options.sendPoll(poll, done),
      },
      stableHash(options.self),
    );
    this.#own = new OwnPolls({
      ...{ self, observers, network, now, intervalMs, stretch: options.stretch },
      blindness: this.blindness,
      testNetwork: (address) => {
        this.#probes.testNetwork(address);
        pollMonitors();
      },
      pollNeighbour: (address) => this.#probes.pollNeighbour(address),
      pollAgain: (address) => {
        if (isPolledLocally(address.cache.state)) options.pollSoon(address.cache.name, address.family);
        else this.#checks.repeat(address);
      },
      onObservation: (address, observation) => {
        const isChange = address.add(observation, this.#self.group, now());
        caches.review([address.cache], now());
        if (isChange) notifyPeers();
      },
    });
    const checker = new Checker({
      ...options,
      own: this.#own,
      probes: this.#probes,
      pathTo: (cache) => this.pathTo(cache),
      config: () => this.#config,
      isCurrent: (address) => this.#addressOf(address.cache.name, address.family) === address,
      onResponse: (address, poll, isUsable) => this.#recordResponse(address, poll, isUsable),
    });
    this.#checks = new Checks({
      maxRunning: () => Math.floor(MAX_CHECKS / options.stretch()),
      start: (address, done) => checker.start(address, done),
    });
  }

  /** Follows the caches of `CacheStates`, which must have their new config already. */
  apply(config: VerdictsConfig, polling: ReadonlyMap<CacheName, CachePolling>): void {
    const nowMs = this.#options.now();
    this.#config = config;
    this.#self = this.#observers.get(config.group, this.#options.self);
    this.#self.takesOver = config.groupFailoverMs > 0;
    this.#updateSelf(nowMs);
    this.network.configure(config, config.otherGroups, config.usesNetwork, nowMs);
    this.network.cachegroups = config.cachegroups;
    if (config.sites) this.sites.apply(config.sites, config.peerIntervalMs);
    this.sites.tick(this.#self);
    this.#caches.apply(config, polling, nowMs);
    keepOnly(this.#paths, this.#caches.byCachegroup);
    this.#observers.prune(this.#caches.byCachegroup, nowMs);
  }

  pathTo(cache: CacheName): PathTime | undefined {
    const cachegroup = this.#caches.get(cache)?.cachegroup;
    if (cachegroup === undefined) return undefined;
    const toOwnerMs = (): number =>
      Math.max(0, ...this.#options.ownersOf(cachegroup).map((owner) => this.network.roundTripTo(owner)));
    return getOrCreate(this.#paths, cachegroup, () => new PathTime(toOwnerMs));
  }

  isDead(cache: CacheName): boolean {
    const deciding = this.#caches.get(cache)?.addresses.flatMap(({ decision }) => decision.by ?? []) ?? [];
    return !deciding.some(isAnswer);
  }

  measured(name: CacheName): void {
    const cache = this.#caches.get(name);
    if (cache !== undefined) this.#own.release(cache);
  }

  retried(cache: CacheName, family: Family): void {
    const address = this.#addressOf(cache, family);
    if (address === undefined || family === this.#config?.missingFamily) return;
    if (!address.cache.state.toleratesFailure(family)) this.#own.retried(address);
  }

  polled(poll: ParsedPoll, response: Response): void {
    const { family, outcome, durationMs, monotonicMs: endMs } = poll;
    const address = this.#addressOf(poll.cache, family);
    if (address === undefined || this.#config === null) return;
    this.#recordResponse(address, { response, durationMs, endMs }, outcome.kind === 'sample');
    address.isReached ||= showsReach(address.cache.state.monitored, poll);
    const result = scheduledResult(address, poll, this.#config);
    if (result !== null)
      this.#own.record(address, { ...result, isScheduled: true, response, durationMs, endMs });
    else if (outcome.kind === 'sample' && poll.poller === 'health') this.#own.forgetFailures(address);
    this.#own.release(address.cache);
  }

  /** Ends waits that are over, and starts the checks and probes that are due. */
  tick(): void {
    const config = this.#config;
    if (config === null) return;
    const nowMs = this.#options.now();
    // Answers may be waiting in the sockets after this process was stalled.
    const stalledMs = nowMs - this.#tickedMs - 2 * TICK_MS;
    if (stalledMs > TICK_MS && this.#tickedMs > NEVER) this.#caches.extendWaits(this.#tickedMs, stalledMs);
    this.#tickedMs = nowMs;
    const isSlowTick = nowMs - this.#slowTickedMs >= SLOW_TICK_MS;
    this.#updateSelf(nowMs);
    this.#caches.deputies.reset();
    this.blindness.reset();
    this.#retractPolls();
    this.#own.tick(this.#caches.doubts, nowMs);
    const paths = this.#observers.takeChanges(nowMs);
    this.#caches.reviewDue(isSlowTick, paths, nowMs);
    this.reports.announcePaths(paths, nowMs);
    if (isSlowTick) {
      this.#slowTickedMs = nowMs;
      this.sites.tick(this.#self);
      this.#reportUnpollable(config, nowMs);
      if (config.usesNetwork) this.#probes.tick(nowMs);
      // A 503 must also end after a snapshot that leaves nothing to poll.
      if (config.usesNetwork || this.blindness.reason !== null) this.blindness.review(config, nowMs);
    }
    if (config.usesNetwork) this.#runChecks(config, isSlowTick, nowMs);
  }

  get cdn(): CdnName {
    return this.#config?.cdn ?? cdnName('');
  }

  /** Returns the time since the latest news of a group, which may have come through another one. */
  silenceMs(group: GroupName): number {
    const heard = this.#observers.heardSince(NEVER).filter((monitor) => monitor.group === group);
    return this.#options.now() - Math.max(NEVER, ...heard.map(({ heardMs }) => heardMs));
  }

  /** Returns true if the verdict on a cache is only its last state, which no monitor can confirm now. */
  isUnknown(cache: CacheName): boolean {
    const addresses = this.#caches.get(cache)?.addresses ?? [];
    return (
      addresses.some(({ isUnknown, decision }) => isUnknown || decision.row === 'waiting') &&
      !addresses.some(({ decision }) => decision.row === 'owner')
    );
  }

  /** Returns true if the verdict on a cache only repeats that of older monitors in other groups. */
  isSecondHand(cache: CacheName): boolean {
    const deciding = this.#caches.get(cache)?.addresses.flatMap(({ decision }) => decision.by ?? []) ?? [];
    return (
      deciding.length > 0 &&
      deciding.every((one) => isOlderVerdict(one) && isAnswer(one) && one.observer.group !== this.#self.group)
    );
  }

  /** Returns true if an older monitor's finding decides, and this monitor's polls cannot measure it yet. */
  cannotMeasureOlderFinding(cache: CacheName): boolean {
    return (this.#caches.get(cache)?.addresses ?? []).some(
      ({ own, decision: { by } }) =>
        own !== null && by !== null && isOlderVerdict(by) && cannotMeasure(own, by),
    );
  }

  /** Returns true if the latest poll or check by any monitor was answered. */
  isAnswering(cache: CacheName): boolean {
    return (
      this.#caches.get(cache)?.addresses.some(({ observations }) => observations.some(isAnswer)) ?? false
    );
  }

  /** Returns the cachegroups that a group, or without one this monitor, fails to reach while another does. */
  unreachableCachegroups(group?: GroupName): readonly CachegroupName[] {
    const heard = this.#observers.heardSince(this.#options.now() - 10 * (this.#config?.peerIntervalMs ?? 0));
    return this.#observers.unreachableFrom(
      heard.filter((one) => (group ? one.group === group : one === this.#self)),
    );
  }

  /** Compares this monitor's polls with those of the others. It visits every cache. */
  cacheReach(): CacheReach {
    return cacheReach(this.#caches.all, this.#self);
  }

  get knowledge(): Knowledge {
    return { self: this.#self, observers: this.#observers, caches: this.#caches, older: this.older };
  }

  #updateSelf(nowMs: number): void {
    const self = this.#self;
    self.heardMs = nowMs;
    self.respondedMs = this.network.respondedMs();
    self.isStarting = !this.#options.states.isLocalComplete;
    if (self.isStarting) this.#observers.noteStarting(self.group, nowMs);
  }

  #addressOf(cache: CacheName, family: Family): Address | undefined {
    return this.#caches.get(cache)?.addresses.find((address) => address.family === family);
  }

  #recordResponse(
    { cache, path }: Address,
    poll: Pick<OwnPoll, 'response' | 'durationMs' | 'endMs'>,
    isUsable: boolean,
  ): void {
    const { endMs } = poll;
    this.network.cachePolled(cache.cachegroup, poll, isUsable, endMs, this.#options.now());
    if (isUsable) this.#observers.mergePath(this.#self, path, { answeredMs: endMs });
  }

  /** After a handover, this monitor's last polls must not look like those of an owner. */
  #retractPolls(): void {
    const { pollersRevision } = this.#options.states;
    if (pollersRevision === this.#pollersRevision) return;
    this.#pollersRevision = pollersRevision;
    for (const { state, addresses } of this.#caches.all)
      if (!isPolledLocally(state)) for (const address of addresses) this.#own.stopped(address);
  }

  /** A cache that cannot be polled has a verdict from the config, which the other monitors need too. */
  #reportUnpollable({ intervalMs }: VerdictsConfig, nowMs: number): void {
    for (const {
      state,
      addresses: [address],
    } of this.#caches.unpollable) {
      const { phase, verdict } = state;
      if (phase !== 'unpollable' || verdict === null || address === undefined) continue;
      if (nowMs - (address.own?.atMs ?? NEVER) < intervalMs) continue;
      const poll = { isScheduled: true, response: 'unsent', durationMs: 0, lastPollMs: null } as const;
      this.#own.record(address, { ...poll, endMs: nowMs, result: 'unhealthy', verdict });
    }
  }

  #runChecks(config: VerdictsConfig, isSlowTick: boolean, nowMs: number): void {
    // In an outage, most doubts are decided already.
    const isUrgent = (address: Address): boolean =>
      address.own?.isConfirmed === false ||
      address.isWaiting(nowMs) ||
      nowMs - address.checksSinceMs < SLOW_TICK_MS;
    const doubts = [...this.#caches.doubts].filter((address) => isSlowTick || isUrgent(address));
    const requested = [...this.#requests.wanted(nowMs)];
    const rules = { ...config, isShortOfCpu: this.#options.stretch() > 1 };
    const { own, older, samples, awaited } = wantedChecks(this.knowledge, doubts, requested, rules, nowMs);
    const isBehind = this.#checks.run(own, config.intervalMs, nowMs);
    if (isBehind || rules.isShortOfCpu) this.#self.busyMs = nowMs;
    for (const sample of samples) this.#probes.sample(sample, nowMs);
    this.older.ask(older, config.intervalMs, nowMs);
    if (awaited === null || this.#own.isUnsure) this.#options.pollMonitors();
    else if (awaited.size > 0) this.#options.pollMonitors(awaited);
  }
}
