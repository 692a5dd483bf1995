import type { CacheName } from '../../../common/ids.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Address, LocalState, ObservedCache } from './address.ts';
import { DeadCachegroups } from './dead-cachegroups.ts';
import { decidingParts, isUnpolled } from './families.ts';
import type { Knowledge } from './knowledge.ts';
import type { ReceivedVerdict } from './messages.ts';
import { isAnswer, isRoutine, type Observation } from './observation.ts';
import type { ObservedCaches } from './observed-caches.ts';
import { verdictToPublish } from './publish.ts';
import { type AddressVerdict, addressVerdict, cacheVerdict } from './published-verdict.ts';
import type { Observer } from './roster-rows.ts';
import { decide, type Facts } from './rule.ts';
import { measuringMs, NEVER, newsMs, usesSecondOpinions } from './timing.ts';
import { awaitedMonitors, updateDoubt } from './waits.ts';

/** Applies the rule to caches: when they have news, and when a wait ends or an observation expires. */
export class Reviews {
  readonly #known: Knowledge;
  readonly #dead: DeadCachegroups;
  /** No address needs a review before this time. */
  #firstReviewMs = NEVER;

  constructor(known: Knowledge) {
    this.#known = known;
    this.#dead = new DeadCachegroups(known.paths);
  }

  /** A new config makes all caches due. */
  configure(): void {
    this.#dead.keepOnly(this.#known.caches);
    this.#firstReviewMs = NEVER;
  }

  /** Takes the states that have changed, and reviews the resting caches that this affects. */
  update(states: readonly LocalState[]): void {
    const { caches, resting } = this.#known;
    const woken = new Set<ObservedCache>();
    for (const state of states) {
      const cache = caches.get(state.monitored.name);
      if (cache === undefined) continue;
      if (cache.isResting && endsRest(cache.state, state)) {
        resting.wake(cache);
        woken.add(cache);
      }
      caches.update(cache, state);
    }
    this.review(woken);
  }

  /** Applies the rule to these caches, and publishes the results together. */
  review(caches: ReadonlySet<ObservedCache>): void {
    const known = this.#known;
    const verdicts = new Map<CacheName, ReceivedVerdict>();
    for (const cache of caches) {
      // A failure may be confirmed after a snapshot has moved its cache, and must not take the new address down.
      if (known.caches.get(cache.name) !== cache) continue;
      known.resting.wake(cache);
      const parts = this.#reviewCache(cache);
      const verdict = verdictToPublish(known, cache, parts);
      if (this.#isCalm(cache) && verdict !== null && known.resting.rest(cache)) {
        const { by } = cacheVerdict(parts).latest ?? {};
        const sharedTimes = by && known.resting.summaryOf(by)?.times;
        verdicts.set(cache.name, sharedTimes ? { ...verdict, sharedTimes } : verdict);
        continue;
      }
      if (verdict !== null) verdicts.set(cache.name, verdict);
      for (const { reviewMs } of cache.addresses)
        this.#firstReviewMs = Math.min(this.#firstReviewMs, reviewMs);
    }
    if (verdicts.size > 0) known.effects.push({ kind: 'publish', verdicts });
  }

  /** Reviews the waits that have ended or have news of their paths, and with `all` also expired observations. */
  reviewDue(all: boolean, changedPaths: { has(path: string): boolean }): void {
    const { caches, resting, roster, network, nowMs } = this.#known;
    const silent = roster.tick(network.isCutOff);
    if (resting.wakeLate()) this.#firstReviewMs = NEVER;
    const expired = all || silent.length > 0 ? resting.expire(silent) : [];
    const due = new Set([...expired, ...observedBy(caches, silent)]);
    const deadPaths = this.#dead.takeChanges();
    for (const address of caches.doubts) {
      const { cache, reviewMs, path } = address;
      const hasNews = deadPaths.has(path) || (address.isWaiting(nowMs) && changedPaths.has(path));
      if (reviewMs <= nowMs || hasNews) due.add(cache);
    }
    if (all && nowMs >= this.#firstReviewMs) {
      this.#firstReviewMs = Number.POSITIVE_INFINITY;
      for (const cache of caches.awake)
        for (const { reviewMs } of cache.addresses)
          if (reviewMs <= nowMs) due.add(cache);
          else this.#firstReviewMs = Math.min(this.#firstReviewMs, reviewMs);
    }
    this.review(due);
  }

  /** Returns true if the owner finds a cache healthy, and reports have no news of it. Sets a review for the end of its news. */
  #isCalm({ addresses }: ObservedCache): boolean {
    const { config, nowMs } = this.#known;
    let calmMs = NEVER;
    for (const address of addresses) {
      const { decision, observations, changedMs } = address;
      const isDecided = observations.length > 0 ? decision.row === 'owner' : isUnpolled(address);
      if (!isDecided || !address.isSettled || !observations.every(isRoutine)) return false;
      calmMs = Math.max(calmMs, changedMs + newsMs(config));
    }
    if (nowMs <= calmMs) addresses[0]?.reviewAt(calmMs + 1, calmMs + 1, nowMs);
    return nowMs > calmMs;
  }

  /** Returns the results that make up the verdict on the cache. */
  #reviewCache(cache: ObservedCache): readonly AddressVerdict[] {
    const { self, caches, config, nowMs } = this.#known;
    for (const address of cache.addresses) this.#expire(address);
    const parts: AddressVerdict[] = [];
    for (const address of cache.addresses) {
      if (isUnpolled(address)) address.clear();
      else this.#decide(address);
      caches.doubts[address.isSettled ? 'delete' : 'add'](address);
      const part = addressVerdict(address, usesSecondOpinions(config));
      if (part === null) continue;
      parts.push(part);
      // The owner may only have lost its path, so its last finding stays until the deputies have had their time.
      const keepsFinding = address.last?.result === 'unhealthy' && address.isWaiting(nowMs);
      // The failure of a whole cachegroup is no last state, or one answer could not bring its other caches back.
      const hasOwnFailure = address.decision.row === 'down' && address.observations.includes(part.by);
      if (hasOwnFailure && !keepsFinding)
        address.keepLastState({ ...part.by, result: 'unhealthy', verdict: part.verdict });
    }
    const isNotable = ({ observations, decision, changedMs }: Address): boolean =>
      decision.row !== 'owner' ||
      nowMs - changedMs <= newsMs(config) ||
      observations.some((one) => one.observer.group === self.group || !isRoutine(one));
    caches.notable[cache.addresses.some(isNotable) ? 'add' : 'delete'](cache);
    return decidingParts(parts);
  }

  #freshness({ addresses, timeoutMs }: ObservedCache): (one: Observation) => boolean {
    const { config, roster, pace, nowMs } = this.#known;
    const maxAgeMs = pace.freshMs(addresses.length, timeoutMs);
    return ({ atMs, observer }) =>
      nowMs - atMs < maxAgeMs && (config.groupFailoverMs === 0 || !roster.isSilent(observer));
  }

  #expire(address: Address): void {
    const { pace, usualPace, nowMs } = this.#known;
    const { addresses, timeoutMs } = address.cache;
    address.expire(this.#freshness(address.cache));
    const usualMs = usualPace.freshMs(addresses.length, timeoutMs);
    const maxAgeMs = pace.freshMs(addresses.length, timeoutMs);
    for (const { atMs } of address.observations) address.reviewAt(atMs + usualMs, atMs + maxAgeMs, nowMs);
  }

  #decide(address: Address): void {
    const { self, config, nowMs } = this.#known;
    const deadMs = this.#dead.dueMs(address);
    let facts = this.#factsOf(address);
    updateDoubt(this.#known, address, facts);
    for (const dueMs of [deadMs, address.deadlineMs])
      if (nowMs < dueMs) address.reviewAt(dueMs, dueMs, nowMs);
    if (facts.isOverdue !== address.isOverdue(nowMs)) facts = { ...facts, isOverdue: !facts.isOverdue };
    address.setDecision(decide(facts), self, config, nowMs);
    const { row, by } = address.decision;
    if (by === null) return;
    // Caches that were down already must not make their cachegroup seem dead.
    if (row === 'down' && address.last?.result === 'healthy') this.#dead.add(address, by);
    if (isAnswer(by)) address.keepLastState(by);
    // A cache that dies while it is drained must not return to service with its old state.
    else if (row === 'status' && by.isConfirmed && facts.normallyReaches(by.observer))
      address.endState(by.atMs);
  }

  #factsOf(address: Address): Facts {
    const known = this.#known;
    const { config, nowMs } = known;
    const { cache } = address;
    return {
      status: cache.state.monitored.status,
      observations: address.observations,
      last: address.last,
      answeredMs: address.answeredMs,
      overloadsSinceMs: nowMs - measuringMs(config),
      protocol: config.protocol,
      usesSecondOpinions: usesSecondOpinions(config),
      isOverdue: address.isOverdue(nowMs),
      cachegroupFailure: this.#dead.failureFor(address, nowMs),
      awaitsOwner: () => address.hasEnded && known.roster.heard().some((one) => known.isOwner(one, cache)),
      hasAnswered: (group) => address.hasAnswered(group),
      isOwner: (monitor) => known.isOwner(monitor, cache),
      normallyReaches: (monitor) => shouldReach(known, monitor, address),
      awaited: () => awaitedMonitors(known, address),
      otherFamily: () => {
        const other = cache.addresses.find((one) => one !== address);
        return other === undefined ? null : this.#factsOf(other);
      },
    };
  }
}

/** The verdict that a cache was published with as it came to rest is no reason to wake it. */
const endsRest = (before: LocalState, next: LocalState): boolean =>
  isPolledLocally(before) !== isPolledLocally(next) || (next.decided ?? next.own)?.isAvailable !== true;

function observedBy({ awake }: ObservedCaches, monitors: readonly Observer[]): readonly ObservedCache[] {
  const isTheirs = ({ observations }: Address): boolean =>
    observations.some(({ observer }) => monitors.includes(observer));
  return monitors.length === 0 ? [] : [...awake].filter(({ addresses }) => addresses.some(isTheirs));
}

function shouldReach(known: Knowledge, monitor: Observer, address: Address): boolean {
  const { cache, path, answeredMs } = address;
  const { paths, config } = known;
  // Its answers are from another cachegroup, so it has moved before this monitor got its first snapshot.
  if (answeredMs > NEVER && cache.addresses.every((one) => paths.isUnreached(one.path))) return true;
  // The path is unknown, as for a new cachegroup, but an owner should reach its caches.
  if (!monitor.sharesPaths || paths.isUnreached(path))
    return known.isOwner(monitor, cache) && !cache.addresses.some((one) => paths.hasLost(monitor, one.path));
  return (
    paths.hasReached(monitor, path) && !(usesSecondOpinions(config) && known.leavesToOthers(monitor, address))
  );
}
