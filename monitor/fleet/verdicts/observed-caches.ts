import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type CacheState, isPolledLocally } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { CombinedStates } from '../../peers/combined-states.ts';
import { DeadCachegroups } from './dead-cachegroups.ts';
import { type Deputies, isSettledFor } from './deputies.ts';
import { decidingParts, hasPoller, isUnpolled } from './families.ts';
import { Layout } from './layout.ts';
import { isAnswer, NEVER, type Observation, type Observer } from './observation.ts';
import { Address, type CachePolling, isRoutine, type ObservedCache } from './observed-cache.ts';
import { type PublishOptions, publish } from './publish.ts';
import { type AddressVerdict, addressVerdict } from './published-verdict.ts';
import { decide, type Facts } from './rule.ts';
import { Silence } from './silence.ts';
import { freshMs, newsMs, POLLS_TO_MEASURE_LOAD, usesSecondOpinions, type VerdictRules } from './timing.ts';
import { Waits, type WaitsOptions } from './waits.ts';

export interface ObservedCachesOptions extends PublishOptions, WaitsOptions {
  readonly states: Pick<CacheStates, 'sorted' | 'receive' | 'adoptHoldsOf'>;
  readonly minimums: Pick<CombinedStates, 'inBatch'>;
}

/** Holds the observations of all caches, applies the rule to them, and gives the results to `CacheStates`. */
export class ObservedCaches {
  /** The addresses that are in doubt or need checks. */
  readonly doubts = new Set<Address>();
  /** The caches that this group observes or that have news. Unless it relays, a report has no others. */
  readonly notable = new Set<ObservedCache>();
  readonly unpollable: ObservedCache[] = [];
  readonly deputies: Deputies;
  readonly silence: Silence;
  layout = new Layout([]);
  readonly #options: ObservedCachesOptions;
  readonly #waits: Waits;
  readonly #dead: DeadCachegroups;
  #rules: VerdictRules | null = null;
  /** No address needs a review before this time. */
  #firstReviewMs = NEVER;
  #caches = new Map<CacheName, ObservedCache>();
  #byCachegroup = new Map<CachegroupName, ObservedCache[]>();

  constructor(options: ObservedCachesOptions) {
    this.#options = options;
    this.silence = new Silence(options.observers);
    this.#dead = new DeadCachegroups(options.observers);
    this.#waits = new Waits(options, this.silence, (cachegroup) => this.#byCachegroup.get(cachegroup) ?? []);
    this.deputies = this.#waits.deputies;
  }

  /** Follows the caches of `CacheStates`. An address that remains keeps its observations. */
  apply(rules: VerdictRules, polling: ReadonlyMap<CacheName, CachePolling>, nowMs: number): void {
    const before = new Map(Array.from(this.all, (cache) => [cache.state, cache]));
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
      const cache = this.#follow(state, polling.get(name) ?? unpollable, before.get(state), nowMs);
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

  /** Returns true if checks have found a cache dead, and no poller is left to say that its traffic has ended. */
  hasDiedUnpolled(name: CacheName): boolean {
    const addresses = this.#caches.get(name)?.addresses ?? [];
    return (
      addresses.some(({ decision }) => decision.row === 'down') &&
      !addresses.some(hasPoller) &&
      !this.restsOnAnswer(name)
    );
  }

  /** Returns true if a cache of this group answers another monitor, while this one keeps failing or does not poll it. */
  reliesOnOthers(): boolean {
    const { group } = this.#options.self();
    const isGroupsPoll = (one: Observation): boolean =>
      one.isScheduled && isAnswer(one) && one.observer.group === group;
    const isMissed = ({ cache, observations, own, lostPaths }: Address): boolean =>
      isPolledLocally(cache.state)
        ? own !== null && lostPaths.includes(own)
        : observations.some(isGroupsPoll);
    return [...this.all].some(({ addresses }) => addresses.some(isMissed));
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
      // A check may end after a snapshot has replaced its address.
      for (const cache of caches)
        if (this.#caches.get(cache.name) === cache) this.#review(cache, rules, nowMs);
    }, wallNow());
  }

  /** Reviews the waits that have ended or have news of their paths, and with `all` also expired observations. */
  reviewDue(all: boolean, changedPaths: { has(path: string): boolean }, nowMs: number): void {
    const due = new Set(this.#ofSilentMonitors(nowMs));
    const deadPaths = this.#dead.takeChanges();
    for (const address of this.doubts) {
      const { cache, reviewMs, path } = address;
      const hasNews = deadPaths.has(path) || (address.isWaiting(nowMs) && changedPaths.has(path));
      if (reviewMs <= nowMs || hasNews) due.add(cache);
    }
    if (all && nowMs >= this.#firstReviewMs) {
      this.#firstReviewMs = Number.POSITIVE_INFINITY;
      for (const cache of this.#caches.values())
        for (const { reviewMs } of cache.addresses)
          if (reviewMs <= nowMs) due.add(cache);
          else this.#firstReviewMs = Math.min(this.#firstReviewMs, reviewMs);
    }
    if (due.size > 0) this.review(due, nowMs);
  }

  /** Returns the caches with polls of the monitors that have just fallen silent. */
  #ofSilentMonitors(nowMs: number): readonly ObservedCache[] {
    const { roundTripMs, stretch } = this.#options;
    const silent =
      this.#rules === null ? [] : this.silence.tick(this.#rules, roundTripMs(), stretch(), nowMs);
    const isTheirs = ({ observations }: Address): boolean =>
      observations.some(({ observer }) => silent.includes(observer));
    return silent.length === 0 ? [] : [...this.all].filter(({ addresses }) => addresses.some(isTheirs));
  }

  #review(cache: ObservedCache, rules: VerdictRules, nowMs: number): void {
    for (const address of cache.addresses) this.#expire(address, rules, nowMs);
    const parts: AddressVerdict[] = [];
    for (const address of cache.addresses) {
      if (isUnpolled(address)) {
        address.clear();
        this.doubts.delete(address);
        continue;
      }
      this.#decide(address, rules, nowMs);
      const part = addressVerdict(address, usesSecondOpinions(rules));
      if (part === null) continue;
      parts.push(part);
      // An older owner may only have lost its path, so its last finding stays until the checks have had their time.
      const keepsFinding = address.last?.result === 'unhealthy' && address.isWaiting(nowMs);
      const hasOwnFailure = address.decision.row === 'down' && address.observations.includes(part.by);
      if (hasOwnFailure && !keepsFinding)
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
    for (const address of this.doubts) if (address.isWaiting(fromMs)) address.deadlineMs += byMs;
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
      const kept = known?.addresses.find((one) => one.family === family && !one.hasMoved);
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
    const isFresh = ({ atMs, observer }: Observation): boolean =>
      nowMs - atMs < maxAgeMs && (rules.groupFailoverMs === 0 || !this.silence.has(observer));
    if (!address.observations.every(isFresh)) address.observations = address.observations.filter(isFresh);
    address.reviewMs = Number.POSITIVE_INFINITY;
    const usualMs = freshMs(rules, addresses.length, timeoutMs, 1);
    for (const { atMs } of address.observations) address.reviewAt(atMs + usualMs, atMs + maxAgeMs, nowMs);
  }

  #decide(address: Address, rules: VerdictRules, nowMs: number): void {
    const deadMs = this.#dead.dueMs(address);
    if (nowMs < deadMs) address.reviewMs = Math.min(address.reviewMs, deadMs);
    let facts = this.#factsOf(address, rules, nowMs);
    this.#waits.update(address, facts, rules, nowMs);
    if (facts.isOverdue !== address.isOverdue(nowMs)) facts = { ...facts, isOverdue: !facts.isOverdue };
    address.decision = decide(facts);
    const { row, by } = address.decision;
    if (by !== null && row === 'down' && address.last?.result === 'healthy') this.#dead.add(address, by);
    if (by !== null && row !== 'no-state' && isAnswer(by)) address.keepLastState(by);
    else if (row === 'status' && by?.isConfirmed && facts.isWitness(by.observer))
      address.endLastState(by.atMs);
    if (isSettledFor(this.#options.self(), address)) address.checkedMs = nowMs;
    address.findLostPaths(address.cache.addresses.length * rules.intervalMs + rules.peerIntervalMs);
    if (address.doubtMs !== null || address.needsChecks) this.doubts.add(address);
    else this.doubts.delete(address);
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
      isUnproven: cache.state.unproven.includes(address.family),
      overloadsSinceMs: nowMs - POLLS_TO_MEASURE_LOAD * rules.intervalMs,
      protocol: rules.protocol,
      usesSecondOpinions: asks,
      isOverdue: address.isOverdue(nowMs),
      cachegroupFailure: this.#dead.failureFor(address, nowMs),
      hasAnswered: (group) =>
        address.answeredGroups.includes(group) ||
        (last?.result === 'healthy' && last.observer.group === group),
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
      awaited: () => this.#waits.awaited(address),
      otherFamily: () => {
        const other = cache.addresses.find((one) => one !== address);
        return other === undefined ? null : this.#factsOf(other, rules, nowMs);
      },
    };
  }
}
