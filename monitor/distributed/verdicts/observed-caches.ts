import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { type CacheState, hasOwnVerdict } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import { hasSameFamilies } from '../../health/overload.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { CombinedStates } from '../../peers/combined-states.ts';
import { decidingParts, hasPoller, isUnpolled } from './families.ts';
import { isAnswer, isBlindTo, NEVER, type Observation, type Observer } from './observation.ts';
import { Address, type CachePolling, type ObservedCache } from './observed-cache.ts';
import type { Observers } from './observers.ts';
import { type AddressVerdict, addressVerdict, cacheVerdict, unreachedVerdict } from './published-verdict.ts';
import type { Decision } from './rule.ts';
import { decide, type Facts, isOvertaken } from './rule.ts';
import {
  freshMs,
  POLLS_TO_MEASURE_LOAD,
  patienceMs,
  usesSecondOpinions,
  type VerdictRules,
  waitMs,
} from './timing.ts';

export interface ObservedCachesOptions {
  readonly states: Pick<CacheStates, 'sorted' | 'receive' | 'adoptHoldsOf'>;
  readonly minimums: Pick<CombinedStates, 'inBatch'>;
  readonly observers: Observers;
  readonly self: () => Observer;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  readonly roundTripMs: () => number;
  /** Returns true if a group of older monitors can be asked to poll a cache. */
  readonly givesOpinions: (group: GroupName) => boolean;
  /** Returns the time in ms since the epoch. */
  readonly wallNow: () => number;
  /** Called when the rule changes the verdict on a cache that this monitor polls. */
  readonly onChange: () => void;
}

/** Holds the observations of all caches, applies the rule to them, and gives the results to `CacheStates`. */
export class ObservedCaches {
  /** The addresses that are in doubt or need checks. */
  readonly doubts = new Set<Address>();
  readonly unpollable: ObservedCache[] = [];
  readonly #options: ObservedCachesOptions;
  #rules: VerdictRules | null = null;
  #caches = new Map<CacheName, ObservedCache>();
  #byCachegroup = new Map<CachegroupName, ObservedCache[]>();

  constructor(options: ObservedCachesOptions) {
    this.#options = options;
  }

  /** Follows the caches of `CacheStates`. Those that remain keep their observations. */
  apply(rules: VerdictRules, polling: ReadonlyMap<CacheName, CachePolling>, nowMs: number): void {
    const before = this.#caches;
    this.#rules = rules;
    this.#caches = new Map();
    this.#byCachegroup = new Map();
    this.unpollable.length = 0;
    for (const state of this.#options.states.sorted) {
      if (state.phase === 'online') continue;
      const { name, hasIpv4 } = state.monitored;
      const unpollable = { timeoutMs: 0, families: [hasIpv4 ? 'ipv4' : 'ipv6'] } as const;
      const cache = this.#follow(state, polling.get(name) ?? unpollable, before.get(name), nowMs);
      if (!polling.has(name)) this.unpollable.push(cache);
      this.#caches.set(cache.name, cache);
      getOrCreate(this.#byCachegroup, cache.cachegroup, () => []).push(cache);
    }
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

  /** Reviews the caches whose wait has ended, and with `all` also those whose observations have expired. */
  reviewDue(all: boolean, nowMs: number): void {
    const due = new Set<ObservedCache>();
    for (const { cache, reviewMs } of this.doubts) if (reviewMs <= nowMs) due.add(cache);
    for (const cache of all ? this.#caches.values() : [])
      if (cache.addresses.some(({ reviewMs }) => reviewMs <= nowMs)) due.add(cache);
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
      if (address.decision.row === 'down')
        address.keepLastState({ ...part.by, result: 'unhealthy', verdict: part.verdict });
    }
    this.#publish(cache, decidingParts(parts), nowMs);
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
    const cache = { ...polling, name, cachegroup: server.cachegroup, state, addresses };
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
    const maxAgeMs = freshMs(rules, addresses.length, timeoutMs);
    const isFresh = ({ atMs }: Observation): boolean => nowMs - atMs < maxAgeMs;
    if (!address.observations.every(isFresh)) address.observations = address.observations.filter(isFresh);
    address.reviewMs = Number.POSITIVE_INFINITY;
    for (const { atMs } of address.observations)
      address.reviewMs = Math.min(address.reviewMs, atMs + maxAgeMs);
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
    address.findLostPaths(address.cache.addresses.length * rules.intervalMs + rules.peerIntervalMs);
    if (address.doubtMs !== null || address.needsChecks) this.doubts.add(address);
    else this.doubts.delete(address);
  }

  /** Starts or ends the wait for other monitors, and decides whether they have to check the cache. */
  #updateDoubt(address: Address, facts: Facts, rules: VerdictRules, nowMs: number): void {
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
    if (!isInDoubt) address.endDoubt();
    else if (address.doubtMs === null) {
      const probeMs = Math.max(0, ...facts.heard().map(({ paths }) => paths.get(address.path)?.probeMs ?? 0));
      address.startDoubt(waitMs(rules, address.cache.timeoutMs, this.#options.roundTripMs(), probeMs), nowMs);
    }
    if (nowMs < address.deadlineMs) address.reviewMs = Math.min(address.reviewMs, address.deadlineMs);

    const isPolled = hasPoller(address);
    if (isPolled) address.wasReported = true;
    if (isPolled || (!address.wasReported && this.#isOwnerStarting(facts))) address.reportedMs = nowMs;
    const checkMs = address.reportedMs + patienceMs(rules, address.wasReported);
    if (!isPolled && nowMs < checkMs) address.reviewMs = Math.min(address.reviewMs, checkMs);
    if (!address.needsChecks) address.checksSinceMs = nowMs;
    address.needsChecks =
      status === 'REPORTED' && (isPolled ? facts.usesSecondOpinions && !hasScheduled : nowMs >= checkMs);
  }

  #isOwnerStarting({ heard, isOwner }: Facts): boolean {
    return heard().some((monitor) => monitor.isStarting && isOwner(monitor));
  }

  #factsOf(address: Address, rules: VerdictRules, nowMs: number): Facts {
    const { observers, ownersOf, givesOpinions } = this.#options;
    const { cache, last, answeredMs } = address;
    const asks = usesSecondOpinions(rules);
    const isOwner = ({ group }: Observer): boolean => ownersOf(cache.cachegroup).includes(group);
    return {
      status: cache.state.monitored.status,
      observations: address.observations,
      last,
      answeredMs,
      overloadsSinceMs: nowMs - POLLS_TO_MEASURE_LOAD * rules.intervalMs,
      renewedMs: nowMs - freshMs(rules, cache.addresses.length, cache.timeoutMs) + rules.peerIntervalMs,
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
      heard: () =>
        observers
          .heardSince(nowMs - freshMs(rules, 0, cache.timeoutMs))
          .filter(({ isOlder, name, group }) => !isOlder || (name === '' && givesOpinions(group))),
      otherFamily: () => {
        const other = cache.addresses.find((one) => one !== address);
        return other === undefined ? null : this.#factsOf(other, rules, nowMs);
      },
    };
  }

  #publish(cache: ObservedCache, parts: readonly AddressVerdict[], nowMs: number): void {
    const { states, self, wallNow, onChange } = this.#options;
    const { name, state } = cache;
    const { latest, verdict } = cacheVerdict(parts);
    if (latest === null) {
      // The readiness gate must not wait for a cache that is out of service anyway.
      if (state.phase !== 'unreported' || state.monitored.status === 'REPORTED') return;
      states.receive(name, {
        verdict: unreachedVerdict(state.monitored),
        lastPollMs: null,
        from: null,
        receivedMs: wallNow(),
      });
      return;
    }
    if (isTooEarly(cache, parts, verdict)) return;
    const isOld = latest.address.decision.row === 'unknown';
    const { observer, lastPollMs, atMs, errorShare } = latest.by;
    const hasChanged = states.receive(name, {
      verdict,
      lastPollMs,
      from: observer.group === self().group ? observer.name : observer.group,
      receivedMs: isOld && !hasOwnVerdict(state) ? wallNow() - Math.round(nowMs - atMs) : wallNow(),
      errorShare: isOld ? undefined : errorShare,
      replacesOwn: replacesOwn(cache, parts)
        ? { family: latest.address.family, upFrom: upFromOf(parts) }
        : undefined,
    });
    if (hasChanged) onChange();
  }
}

const hasOwnFailure = ({ addresses }: ObservedCache): boolean =>
  addresses.some(({ own }) => own?.result === 'failed');

/** Returns true if the published verdict should stay, because polls that say more are under way. */
function isTooEarly(cache: ObservedCache, parts: readonly AddressVerdict[], verdict: Verdict): boolean {
  const { phase, decided, monitored } = cache.state;
  const has = (row: Decision['row']): boolean => parts.some(({ address }) => address.decision.row === row);
  // An answer from before a move brings no cache back.
  if (
    cache.state.verdict?.isAvailable === false &&
    parts.some(({ address, by }) => by.result === 'healthy' && address.last === null)
  )
    return true;
  if (decided !== null) return has('waiting') && hasSameFamilies(decided, verdict);
  // A starting monitor prefers its own first polls to an old state.
  if (phase === 'starting' && !hasOwnFailure(cache) && (has('unknown') || has('no-state'))) return true;
  // The cache may be up over the other IP family, which has no result yet.
  return (
    monitored.status === 'REPORTED' &&
    parts.length === 1 &&
    !cache.addresses.some(isUnpolled) &&
    parts.every(({ by }) => by.isScheduled && by.pollsBoth && !isAnswer(by))
  );
}

/** Older monitors read the local verdict, so their own must never become a part of it. */
const replacesOwn = (cache: ObservedCache, parts: readonly AddressVerdict[]): boolean =>
  !parts.some(({ by }) => by.observer.isOlder && by.isScheduled && isAnswer(by)) &&
  (hasOwnFailure(cache) ||
    parts.some(
      ({ address: { own }, by, upFrom }) => upFrom !== null || (own !== null && isBlindTo(own, by)),
    ));

function upFromOf(parts: readonly AddressVerdict[]): CacheState['upFrom'] {
  const over = (family: Family): GroupName | null =>
    parts.find(({ address }) => address.family === family && address.own?.result === 'failed')?.upFrom ??
    null;
  return { ipv4: over('ipv4'), ipv6: over('ipv6') };
}
