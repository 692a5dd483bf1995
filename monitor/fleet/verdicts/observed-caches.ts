import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { movedFamilies } from '../../../common/snapshot/cache-identity.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import {
  type Address,
  type CachePolling,
  type LocalState,
  newAddress,
  type ObservedCache,
} from './address.ts';
import { FAMILIES, hasPoller } from './families.ts';
import { Layout } from './layout.ts';
import { cannotMeasure, isAnswer, isSlow, type Observation } from './observation.ts';
import { NEVER } from './timing.ts';

export interface CachesPlan {
  readonly states: readonly LocalState[];
  readonly polling: ReadonlyMap<CacheName, CachePolling>;
  /** The new name of each renamed cache, keyed by its old one. */
  readonly newNames: ReadonlyMap<CacheName, CacheName>;
}

/** Holds the observations of all caches. */
export class ObservedCaches {
  /** The addresses that are not settled. */
  readonly doubts = new Set<Address>();
  /** The caches that do not rest. */
  readonly awake = new Set<ObservedCache>();
  /** Those of them that this group observes or that have news. Unless it relays, a report has rows on no others. */
  readonly notable = new Set<ObservedCache>();
  readonly unpollable: ObservedCache[] = [];
  /** The addresses on which a scheduled poll of this process has had an answer in time. */
  readonly reached = new WeakSet<Address>();
  /** The caches that this monitor has stopped polling since the last tick. */
  readonly handedOver = new Set<CacheName>();
  layout = new Layout([]);
  #caches = new Map<CacheName, ObservedCache>();
  #byCachegroup = new Map<CachegroupName, ObservedCache[]>();

  /** Follows the caches of `CacheStates`. An address that remains keeps its observations. No cache may be resting. */
  apply({ states, polling, newNames }: CachesPlan, nowMs: number): void {
    const before = this.#caches;
    const renamed = new Map(Array.from(newNames, ([old, name]) => [name, before.get(old)]));
    this.#caches = new Map();
    this.#byCachegroup = new Map();
    this.unpollable.length = 0;
    this.awake.clear();
    this.notable.clear();
    for (const state of states) {
      if (state.phase === 'online') continue;
      const { name, hasIpv4 } = state.monitored;
      const unpollable = { timeoutMs: 0, families: [hasIpv4 ? 'ipv4' : 'ipv6'] } as const;
      const known = before.get(name) ?? renamed.get(name);
      const cache = this.#follow(state, polling.get(name) ?? unpollable, known, nowMs);
      this.#noteHandover(known?.state ?? state, state);
      if (!polling.has(name)) this.unpollable.push(cache);
      this.#caches.set(cache.name, cache);
      this.awake.add(cache);
      this.notable.add(cache);
      this.#byCachegroup.getOrInsertComputed(cache.cachegroup, () => []).push(cache);
    }
    this.layout = new Layout(this.#byCachegroup.values());
    for (const address of this.doubts)
      if (this.#caches.get(address.cache.name)?.addresses.includes(address) !== true)
        this.doubts.delete(address);
  }

  update(cache: ObservedCache, state: LocalState): void {
    this.#noteHandover(cache.state, state);
    cache.state = state;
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

  inCachegroup(cachegroup: CachegroupName): readonly ObservedCache[] {
    return this.#byCachegroup.get(cachegroup) ?? [];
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
    const addresses = this.#addressesOf(name);
    return addresses.some(({ decision: { by } }) => by !== null && isAnswer(by));
  }

  /** Returns true if deputies have found a cache dead, and no poller is left to say that its traffic has ended. */
  hasDiedUnpolled(name: CacheName): boolean {
    const addresses = this.#addressesOf(name);
    return (
      addresses.some(({ decision }) => decision.row === 'down') &&
      !addresses.some(hasPoller) &&
      !this.restsOnAnswer(name)
    );
  }

  /** Returns true if a cache of this monitor's group answers another monitor, while this one keeps failing or does not poll it. */
  reliesOnOthers(group: GroupName): boolean {
    const isGroupsPoll = (one: Observation): boolean =>
      one.isScheduled && isAnswer(one) && one.observer.group === group;
    const isMissed = ({ cache, observations, own, lostPaths }: Address): boolean =>
      isPolledLocally(cache.state)
        ? own !== null && lostPaths.includes(own)
        : observations.some(isGroupsPoll);
    return [...this.all].some(({ addresses }) => addresses.some(isMissed));
  }

  /** Returns a cache's address in a family. It is added if only other monitors poll over that family. */
  ensureAddress(cache: ObservedCache, family: Family, nowMs: number): Address {
    let address = cache.addresses.find((one) => one.family === family);
    if (address === undefined) {
      address = newAddress(cache, family, nowMs);
      (cache.addresses as Address[]).push(address);
    }
    return address;
  }

  find(name: CacheName, family: Family): Address | undefined {
    return this.#addressesOf(name).find((one) => one.family === family);
  }

  /** Returns true if the verdict on a cache is only its last state, which no monitor can confirm now. */
  isUnknown(name: CacheName): boolean {
    const addresses = this.#addressesOf(name);
    return (
      addresses.some(({ isUnknown, decision }) => isUnknown || decision.row === 'waiting') &&
      !addresses.some(({ decision }) => decision.row === 'owner')
    );
  }

  /** Returns true if an own poll of a cache has failed, and this monitor's network may explain that. */
  hasUnconfirmedFailure(name: CacheName): boolean {
    return this.#addressesOf(name).some(({ own }) => own?.result === 'failed' && !own.isConfirmed);
  }

  /** Returns true if the verdict on a cache only repeats the verdicts of other groups than this one. */
  isSecondHand(name: CacheName, own: GroupName): boolean {
    const deciding = this.#addressesOf(name).flatMap(({ decision }) => decision.by ?? []);
    return (
      deciding.length > 0 &&
      deciding.every((one) => one.isVerdict && isAnswer(one) && one.observer.group !== own)
    );
  }

  /** Returns true if the finding in another monitor's verdict decides, and this one's polls cannot measure it yet. */
  cannotMeasureVerdict(name: CacheName): boolean {
    return this.#addressesOf(name).some(
      ({ own, decision: { by } }) => own !== null && by?.isVerdict && cannotMeasure(own, by),
    );
  }

  /** Returns true if the own polls of a cache fail, are slow or measure too little, so that the decision says more. */
  lacksOwnResult(name: CacheName): boolean {
    const addresses = this.#addressesOf(name);
    // Monitors that send verdicts read the own one, so theirs must never become a part of it.
    if (addresses.some(({ decision: { by } }) => by?.isVerdict && isAnswer(by))) return false;
    return addresses.some(
      ({ own, lostPaths, decision }) =>
        (lostPaths.length > 0 && decision.row !== 'owner') ||
        (own !== null && (!isAnswer(own) || isSlow(own) || cannotMeasure(own, decision.by))),
    );
  }

  /** Returns true if the members of a group get answers from a cache, and disagree on its availability. */
  isDisputed(name: CacheName, group: GroupName): boolean {
    return this.#addressesOf(name).some(({ observations }) => {
      const answers = observations.filter(
        (one) => one.isScheduled && isAnswer(one) && one.observer.group === group,
      );
      return answers.some(({ result }) => result !== answers[0]?.result);
    });
  }

  /** Returns true if the latest poll of any monitor was answered. */
  isAnswering(name: CacheName): boolean {
    return this.#addressesOf(name).some(({ observations }) => observations.some(isAnswer));
  }

  /** Prolongs the waits that had not ended at `fromMs`. */
  extendWaits(fromMs: number, byMs: number): void {
    for (const address of this.doubts)
      if (address.isWaiting(fromMs)) address.moveDeadline(address.deadlineMs + byMs);
  }

  #noteHandover(before: LocalState, next: LocalState): void {
    if (isPolledLocally(before) && !isPolledLocally(next)) this.handedOver.add(next.monitored.name);
  }

  #follow(
    state: LocalState,
    polling: CachePolling,
    known: ObservedCache | undefined,
    nowMs: number,
  ): ObservedCache {
    const { name, server } = state.monitored;
    const { timeoutMs, families } = polling;
    const cache = {
      timeoutMs,
      families,
      name,
      cachegroup: server.cachegroup,
      state,
      addresses: [] as readonly Address[],
      index: 0,
      isResting: false,
    };
    const moved = known === undefined ? [] : movedFamilies(known.state.monitored.server, server);
    const hasLeft = known !== undefined && known.cachegroup !== server.cachegroup;
    for (const family of FAMILIES) {
      const hasMoved = hasLeft || moved.includes(family);
      const kept = hasMoved ? undefined : known?.addresses.find((one) => one.family === family);
      const hasFamily = family === 'ipv4' ? state.monitored.hasIpv4 : state.monitored.hasIpv6;
      if (!polling.families.includes(family) && (kept === undefined || !hasFamily)) continue;
      const path = this.inCachegroup(cache.cachegroup)[0]?.addresses.find(
        (one) => one.family === family,
      )?.path;
      const address = kept ?? newAddress(cache, family, nowMs, path);
      address.follow(cache, nowMs);
      // Reports leave out the polls of an old address or port, but not those from an old cachegroup.
      if (hasMoved) address.endState(hasLeft ? nowMs : NEVER);
      // `push` would make V8 reserve 17 elements.
      cache.addresses = cache.addresses.concat(address);
    }
    return cache;
  }

  /** Returns true if a wait for second opinions that began by this time still keeps a last state. */
  awaitsOpinions(beganByMs: number): boolean {
    for (const { decision, doubtMs } of this.doubts)
      if (decision.row === 'waiting' && (doubtMs ?? NEVER) <= beganByMs) return true;
    return false;
  }

  /** Returns what the readiness gate waits for, or null. Another monitor's last state may be long outdated. */
  waitingReason(): string | null {
    for (const { decision, answeredMs, cache } of this.doubts)
      if (decision.row === 'waiting' && decision.by !== null && answeredMs === NEVER)
        return `the last state of ${cache.name} is not checked yet`;
    return null;
  }

  #addressesOf(name: CacheName): readonly Address[] {
    return this.get(name)?.addresses ?? [];
  }
}
