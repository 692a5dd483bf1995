import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { CombinedStates } from '../../peers/combined-states.ts';
import {
  Deputies,
  type DeputiesOptions,
  haveMostChecksFailed,
  isFailingOn,
  isSettledFor,
  silentSinceMs,
} from './deputies.ts';
import { decidingParts, hasPoller, isUnpolled } from './families.ts';
import { Layout } from './layout.ts';
import { isAnswer, NEVER, type Observation, type Observer } from './observation.ts';
import { Address, type CachePolling, isRoutine, type ObservedCache } from './observed-cache.ts';
import type { Observers } from './observers.ts';
import { type PublishOptions, publish } from './publish.ts';
import { type AddressVerdict, addressVerdict } from './published-verdict.ts';
import { decide, type Facts, isOvertaken } from './rule.ts';
import {
  freshMs,
  MAX_WAIT_MS,
  newsMs,
  POLLS_TO_MEASURE_LOAD,
  patienceMs,
  usesSecondOpinions,
  type VerdictRules,
  waitMs,
} from './timing.ts';

export interface ObservedCachesOptions extends PublishOptions, Pick<DeputiesOptions, 'placeOf'> {
  readonly states: Pick<CacheStates, 'sorted' | 'receive' | 'adoptHoldsOf'>;
  readonly minimums: Pick<CombinedStates, 'inBatch'>;
  readonly observers: Observers;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  readonly roundTripMs: () => number;
  /** Returns true if a group of older monitors can be asked to poll a cache. */
  readonly givesOpinions: (group: GroupName) => boolean;
  /** Returns how much longer than usual the news of other groups takes. */
  readonly newsDelayMs: () => number;
  /** As in `EventLoopStalls`. */
  readonly stretch: () => number;
}

/** A wait is prolonged in steps of this length, so that it ends soon after its reason. */
const WAIT_STEP_MS = 500;

/** Holds the observations of all caches, applies the rule to them, and gives the results to `CacheStates`. */
export class ObservedCaches {
  /** The addresses that are in doubt or need checks. */
  readonly doubts = new Set<Address>();
  /** The caches that this group observes or that have news. Unless it relays, a report has no others. */
  readonly notable = new Set<ObservedCache>();
  readonly unpollable: ObservedCache[] = [];
  readonly deputies: Deputies;
  layout = new Layout([]);
  readonly #options: ObservedCachesOptions;
  #rules: VerdictRules | null = null;
  /** No address needs a review before this time. */
  #firstReviewMs = NEVER;
  #caches = new Map<CacheName, ObservedCache>();
  #byCachegroup = new Map<CachegroupName, ObservedCache[]>();

  constructor(options: ObservedCachesOptions) {
    this.#options = options;
    this.deputies = new Deputies({
      ...options,
      cachesOf: (cachegroup) => this.#byCachegroup.get(cachegroup) ?? [],
      heard: (cache) => this.#heard(cache),
      isOwner: ({ group }, { cachegroup }) => options.ownersOf(cachegroup).includes(group),
    });
  }

  /** Follows the caches of `CacheStates`. Those that remain keep their observations. */
  apply(rules: VerdictRules, polling: ReadonlyMap<CacheName, CachePolling>, nowMs: number): void {
    const before = this.#caches;
    this.#rules = rules;
    this.#caches = new Map();
    this.#byCachegroup = new Map();
    this.unpollable.length = 0;
    this.notable.clear();
    this.#firstReviewMs = NEVER;
    for (const state of this.#options.states.sorted) {
      if (state.phase === 'online') continue;
      const { name, hasIpv4 } = state.monitored;
      const unpollable = { timeoutMs: 0, families: [hasIpv4 ? 'ipv4' : 'ipv6'] } as const;
      const cache = this.#follow(state, polling.get(name) ?? unpollable, before.get(name), nowMs);
      if (!polling.has(name)) this.unpollable.push(cache);
      this.#caches.set(cache.name, cache);
      this.notable.add(cache);
      getOrCreate(this.#byCachegroup, cache.cachegroup, () => []).push(cache);
    }
    this.layout = new Layout(this.#byCachegroup.values());
    for (const address of this.doubts)
      if (this.#caches.get(address.cache.name)?.addresses.includes(address) !== true)
        this.doubts.delete(address);
  }

  get(name: CacheName): ObservedCache | undefined {
    return this.#caches.get(name);
  }

  get all(): Iterable<ObservedCache> {
    return this.#caches.values();
  }

  get byCachegroup(): ReadonlyMap<CachegroupName, readonly ObservedCache[]> {
    return this.#byCachegroup;
  }

  /** Returns the cachegroups that answer the scheduled polls of these groups. */
  polledBy(groups: readonly GroupName[]): readonly CachegroupName[] {
    const isTheirs = (one: Observation): boolean =>
      one.isScheduled && isAnswer(one) && groups.includes(one.observer.group);
    const answers = ({ addresses }: ObservedCache): boolean =>
      addresses.some(({ observations }) => observations.some(isTheirs));
    return [...this.#byCachegroup].flatMap(([name, caches]) => (caches.some(answers) ? name : []));
  }

  /** Returns true if the verdict on a cache rests on an answer, over any IP family. */
  restsOnAnswer(name: CacheName): boolean {
    const addresses = this.#caches.get(name)?.addresses ?? [];
    return addresses.some(({ decision: { by } }) => by !== null && isAnswer(by));
  }

  /** Returns true if this monitor keeps failing to poll any cache that answers another. */
  hasLostOwnPath(): boolean {
    for (const { addresses } of this.#caches.values())
      if (addresses.some(({ own, lostPaths }) => own !== null && lostPaths.includes(own))) return true;
    return false;
  }

  /** Returns a cache's address in a family. It is added if only other monitors poll over that family. */
  addressOf(cache: ObservedCache, family: Family, nowMs: number): Address {
    let address = cache.addresses.find((one) => one.family === family);
    if (address === undefined) {
      address = new Address(cache, family, nowMs);
      (cache.addresses as Address[]).push(address);
    }
    return address;
  }

  adoptHoldOf({ name }: ObservedCache, { verdict }: Observation): void {
    this.#options.states.adoptHoldsOf([[name, verdict]]);
  }

  /** Applies the rule to these caches, and publishes the results together. */
  review(caches: Iterable<ObservedCache>, nowMs: number): void {
    const { minimums, wallNow } = this.#options;
    const rules = this.#rules;
    if (rules === null) return;
    minimums.inBatch(() => {
      for (const cache of caches) this.#review(cache, rules, nowMs);
    }, wallNow());
  }

  /** Reviews the waits that have ended or have news of their paths, and with `all` also expired observations. */
  reviewDue(all: boolean, changedPaths: { has(path: string): boolean }, nowMs: number): void {
    const due = new Set<ObservedCache>();
    for (const { cache, reviewMs, deadlineMs, path } of this.doubts)
      if (reviewMs <= nowMs || (nowMs < deadlineMs && changedPaths.has(path))) due.add(cache);
    if (all && nowMs >= this.#firstReviewMs) {
      this.#firstReviewMs = Number.POSITIVE_INFINITY;
      for (const cache of this.#caches.values())
        for (const { reviewMs } of cache.addresses)
          if (reviewMs <= nowMs) due.add(cache);
          else this.#firstReviewMs = Math.min(this.#firstReviewMs, reviewMs);
    }
    if (due.size > 0) this.review(due, nowMs);
  }

  #review(cache: ObservedCache, rules: VerdictRules, nowMs: number): void {
    for (const address of cache.addresses) this.#expire(address, rules, nowMs);
    const parts: AddressVerdict[] = [];
    for (const address of cache.addresses) {
      if (isUnpolled(address)) {
        this.#clear(address, nowMs);
        continue;
      }
      this.#decide(address, rules, nowMs);
      const part = addressVerdict(address, usesSecondOpinions(rules));
      if (part === null) continue;
      parts.push(part);
      // An older owner may only have lost its path, so its last finding stays until the checks have had their time.
      const keepsFinding = address.last?.result === 'unhealthy' && address.isWaiting(nowMs);
      if (address.decision.row === 'down' && !keepsFinding)
        address.keepLastState({ ...part.by, result: 'unhealthy', verdict: part.verdict });
    }
    publish(this.#options, cache, decidingParts(parts), nowMs);
    for (const { reviewMs } of cache.addresses) this.#firstReviewMs = Math.min(this.#firstReviewMs, reviewMs);
    const { group } = this.#options.self();
    const isNotable = ({ observations, decision, changedMs, needsChecks }: Address): boolean =>
      decision.row !== 'owner' ||
      needsChecks ||
      decision.by?.result !== 'healthy' ||
      nowMs - changedMs <= newsMs(rules) ||
      observations.some((one) => one.observer.group === group || !isRoutine(one));
    this.notable[cache.addresses.some(isNotable) ? 'add' : 'delete'](cache);
  }

  /** Prolongs the waits that had not ended at `fromMs`. */
  extendWaits(fromMs: number, byMs: number): void {
    for (const address of this.doubts) if (address.deadlineMs > fromMs) address.deadlineMs += byMs;
  }

  #follow(
    state: CacheState,
    polling: CachePolling,
    known: ObservedCache | undefined,
    nowMs: number,
  ): ObservedCache {
    const { name, server } = state.monitored;
    const addresses: Address[] = [];
    const cache = { ...polling, name, cachegroup: server.cachegroup, state, addresses, index: 0 };
    for (const family of ['ipv4', 'ipv6'] as const) {
      const kept = known?.state === state ? known.addresses.find((one) => one.family === family) : undefined;
      const hasFamily = family === 'ipv4' ? state.monitored.hasIpv4 : state.monitored.hasIpv6;
      if (!polling.families.includes(family) && (kept === undefined || !hasFamily)) continue;
      const address = kept ?? new Address(cache, family, nowMs);
      address.follow(cache, nowMs);
      addresses.push(address);
    }
    return cache;
  }

  /** Returns true if a wait for checks that began by this time still keeps a last state. */
  awaitsChecks(beganByMs: number): boolean {
    return [...this.doubts].some(
      ({ decision, doubtMs }) => decision.row === 'waiting' && (doubtMs ?? NEVER) <= beganByMs,
    );
  }

  /** Returns what the readiness gate waits for, or null. Another monitor's last state may be long outdated. */
  waitingReason(): string | null {
    for (const { decision, answeredMs, cache } of this.doubts)
      if (decision.row === 'waiting' && decision.by !== null && answeredMs === NEVER)
        return `the last state of ${cache.name} is not checked yet`;
    return null;
  }

  #expire(address: Address, rules: VerdictRules, nowMs: number): void {
    const { addresses, timeoutMs } = address.cache;
    const maxAgeMs = freshMs(rules, addresses.length, timeoutMs, this.#options.stretch());
    const isFresh = ({ atMs }: Observation): boolean => nowMs - atMs < maxAgeMs;
    if (!address.observations.every(isFresh)) address.observations = address.observations.filter(isFresh);
    address.reviewMs = Number.POSITIVE_INFINITY;
    const usualMs = freshMs(rules, addresses.length, timeoutMs, 1);
    for (const { atMs } of address.observations) address.reviewAt(atMs + usualMs, atMs + maxAgeMs, nowMs);
  }

  #clear(address: Address, nowMs: number): void {
    address.clear(nowMs);
    this.doubts.delete(address);
  }

  #decide(address: Address, rules: VerdictRules, nowMs: number): void {
    let facts = this.#factsOf(address, rules, nowMs);
    this.#updateDoubt(address, facts, rules, nowMs);
    if (facts.isOverdue !== address.isOverdue(nowMs)) facts = { ...facts, isOverdue: !facts.isOverdue };
    address.decision = decide(facts);
    const { row, by } = address.decision;
    if (by !== null && row !== 'no-state' && isAnswer(by)) address.keepLastState(by);
    else if (row === 'status' && by?.isConfirmed && facts.isWitness(by.observer))
      address.endLastState(by.atMs);
    if (isSettledFor(this.#options.self(), address)) address.checkedMs = nowMs;
    address.findLostPaths(address.cache.addresses.length * rules.intervalMs + rules.peerIntervalMs);
    if (address.doubtMs !== null || address.needsChecks) this.doubts.add(address);
    else this.doubts.delete(address);
  }

  /** Starts or ends the wait for other monitors, and decides whether they have to check the cache. */
  #updateDoubt(address: Address, facts: Facts, rules: VerdictRules, nowMs: number): void {
    const { observers, ownersOf, stretch } = this.#options;
    const { observations, status } = facts;
    const standing = observations.filter((one) => isAnswer(one) && !isOvertaken(one, facts));
    // A check cannot see an overload, so it must not keep the old answer of a dead monitor in force.
    const hasScheduled = standing.some(
      ({ isScheduled, observer }) => isScheduled && (!observer.isOlder || facts.isOwner(observer)),
    );
    const isHealthy = (one: Observation): boolean =>
      one.result === 'healthy' && (one.isScheduled || !hasScheduled);
    const isInDoubt =
      status === 'REPORTED' &&
      !standing.some(isHealthy) &&
      (standing.length === 0 ? observations.length > 0 : observations.some(isHealthy));
    const { row, by } = address.decision;
    // Prolonging a wait that has ended would bring the overtaken answer back.
    const isDecided = row === 'down' || (standing.length > 0 && by?.result === 'unhealthy');
    if (!isInDoubt) address.endDoubt();
    else if (address.doubtMs === null) address.startDoubt(this.#waitMs(address, rules), nowMs);
    else if (!isDecided) this.#adjustWait(address, address.doubtMs, rules, nowMs);
    if (nowMs < address.deadlineMs) address.reviewMs = Math.min(address.reviewMs, address.deadlineMs);

    const isPolled = hasPoller(address);
    if (isPolled) address.wasReported = true;
    if (isPolled) address.reportedMs = nowMs;
    for (const owner of address.wasReported ? [] : ownersOf(address.cache.cachegroup))
      address.reportedMs = Math.max(address.reportedMs, observers.startingMs(owner));
    const checkMs = address.reportedMs + patienceMs(rules, address.wasReported, stretch());
    if (!isPolled && nowMs < checkMs)
      address.reviewAt(address.reportedMs + patienceMs(rules, address.wasReported, 1), checkMs, nowMs);
    if (!address.needsChecks) address.checksSinceMs = nowMs;
    address.needsChecks =
      status === 'REPORTED' && (isPolled ? facts.usesSecondOpinions && !hasScheduled : nowMs >= checkMs);
  }

  #waitMs({ cache, path }: Address, rules: VerdictRules, delayMs = this.#options.newsDelayMs()): number {
    const probeMs = Math.max(0, ...this.#heard(cache).map(({ paths }) => paths.get(path)?.probeMs ?? 0));
    return waitMs(rules, cache.timeoutMs, this.#options.roundTripMs() + delayMs, probeMs);
  }

  /**
   * Prolongs a wait while news is slow, or a deputy that reaches the cachegroup may not have got to its check yet.
   * The last deputy gets only the usual time, or one busy monitor would delay every verdict.
   */
  #adjustWait(address: Address, sinceMs: number, rules: VerdictRules, nowMs: number): void {
    const { observations, path, deadlineMs } = address;
    if (haveMostChecksFailed(address)) {
      address.deadlineMs = Math.min(deadlineMs, sinceMs + this.#waitMs(address, rules, 0));
      return;
    }
    if (nowMs < deadlineMs) return;
    const pending = this.deputies
      .of(address)
      .filter((one) => !isFailingOn(one, path) && !observations.some(({ observer }) => observer === one));
    const busyMs = Math.max(
      this.#options.newsDelayMs() > 0 ? sinceMs : NEVER,
      ...pending.map((one) => one.busyMs),
    );
    const untilMs = Math.min(busyMs + this.#waitMs(address, rules), sinceMs + MAX_WAIT_MS);
    if (untilMs > nowMs) address.deadlineMs = Math.min(untilMs, nowMs + WAIT_STEP_MS);
  }

  /** Returns the monitors that this one hears, including itself, and the older groups that give opinions. */
  #heard({ timeoutMs }: ObservedCache): readonly Observer[] {
    const { observers, self, givesOpinions, stretch } = this.#options;
    return observers
      .heardSince(this.#rules === null ? 0 : self().heardMs - freshMs(this.#rules, 0, timeoutMs, stretch()))
      .filter(({ isOlder, name, group }) => !isOlder || (name === '' && givesOpinions(group)));
  }

  #awaited(address: Address): readonly Observer[] {
    const [deputies, candidates] = [this.deputies.of(address), this.deputies.candidates(address)];
    const isSilent = silentSinceMs(address) !== null;
    return this.#heard(address.cache).filter((one) => {
      if (!candidates.includes(one)) return true;
      if (!isSilent) return deputies.includes(one);
      // A busy deputy lets its probe stand for the whole cachegroup.
      return (
        !isFailingOn(one, address.path) || (deputies.includes(one) && one.busyMs < (address.doubtMs ?? 0))
      );
    });
  }

  #factsOf(address: Address, rules: VerdictRules, nowMs: number): Facts {
    const { observers, ownersOf } = this.#options;
    const { cache, last, answeredMs } = address;
    const asks = usesSecondOpinions(rules);
    const isOwner = ({ group }: Observer): boolean => ownersOf(cache.cachegroup).includes(group);
    return {
      status: cache.state.monitored.status,
      observations: address.observations,
      last,
      answeredMs,
      overloadsSinceMs: nowMs - POLLS_TO_MEASURE_LOAD * rules.intervalMs,
      renewedMs: nowMs - freshMs(rules, cache.addresses.length, cache.timeoutMs, 1) + rules.peerIntervalMs,
      protocol: rules.protocol,
      usesSecondOpinions: asks,
      isOverdue: address.isOverdue(nowMs),
      isOwner,
      isWitness: (one) => {
        // Its answers are from another cachegroup, so it has moved before this monitor got its first snapshot.
        if (answeredMs > NEVER && cache.addresses.every(({ path }) => observers.isUnreached(path)))
          return true;
        // The paths of older monitors and those to a new cachegroup are unknown, but an owner should reach its caches.
        if (one.isOlder || observers.isUnreached(address.path))
          return isOwner(one) && !cache.addresses.some(({ path }) => observers.hasLost(one, path));
        return asks ? observers.isWitness(one, address.path) : observers.hasReached(one, address.path);
      },
      awaited: () => this.#awaited(address),
      otherFamily: () => {
        const other = cache.addresses.find((one) => one !== address);
        return other === undefined ? null : this.#factsOf(other, rules, nowMs);
      },
    };
  }
}
