import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { levelOver } from '../../health/overload.ts';
import type { Verdict } from '../../health/verdict.ts';
import { NO_STATE, NONE, noEvidence, noNews } from './address-records.ts';
import {
  cannotMeasure,
  differs,
  isAnswer,
  isNewer,
  isRoutine,
  type Observation,
  startsDoubt,
} from './observation.ts';
import { isFailingOn, pathKey } from './paths.ts';
import type { Observer } from './roster-rows.ts';
import type { Decision } from './rule.ts';
import { HOP_MS, MAX_DELAY_MS, NEVER, REQUEST_MS, roundMs, type VerdictRules } from './timing.ts';

/** How this monitor would poll a cache. */
export interface CachePolling {
  readonly timeoutMs: number;
  readonly families: readonly Family[];
}

/** A copy of what this monitor holds of a cache outside the state machine. */
export interface LocalState extends Pick<CacheState, 'monitored' | 'phase' | 'own' | 'hold'> {
  /** The last verdict of the state machine, or null if there is none since the cache is in service. */
  readonly decided: Verdict | null;
  /** True once routers get any verdict. */
  readonly isKnown: boolean;
}

/** A cache that some monitor has to poll. */
export interface ObservedCache extends CachePolling {
  readonly name: CacheName;
  readonly cachegroup: CachegroupName;
  state: LocalState;
  readonly addresses: readonly Address[];
  /** Its number in the `Layout`. */
  index: number;
  /** Only `RestingCaches` sets it. Nothing may change the addresses of a resting cache. */
  isResting: boolean;
}

const AT_REST = noNews();

const NO_GROUPS: readonly GroupName[] = [];

type Swap = (one: Observation) => Observation;

/**
 * All that is known about one address and port of a cache, in one cachegroup. If any of the three changes, a new object
 * replaces it, so that no old poll counts for the new place. Only its own methods change it.
 */
export type Address = Readonly<TrackedAddress>;

export const newAddress = (
  cache: ObservedCache,
  family: Family,
  nowMs: number,
  path = pathKey(family, cache.cachegroup),
): Address => new TrackedAddress(cache, family, nowMs, path);

class TrackedAddress {
  cache: ObservedCache;
  readonly family: Family;
  /** The key of its cachegroup in `Observer.paths`. */
  readonly path: string;
  /** The time since which a first report under its current status is expected, or null once one has arrived. */
  expectedMs: number | null;
  /** This monitor's own latest observation, which may have expired. */
  own: Observation | null = null;
  #answeredGroups = NO_GROUPS;
  #endedMs: number | null = null;
  #evidence = noEvidence();
  #news = noNews();

  constructor(cache: ObservedCache, family: Family, nowMs: number, path: string) {
    this.cache = cache;
    this.family = family;
    this.expectedMs = nowMs;
    this.path = path;
  }

  /** The start and the end of the wait for other monitors' polls, after a failure or a dispute. A dead cache stays in doubt. */
  get doubtMs(): number | null {
    return this.#news.doubtMs;
  }
  get deadlineMs(): number {
    return this.#news.deadlineMs;
  }

  /** True while its pollers fail or are silent, and the time since which that is so. */
  get needsDeputies(): boolean {
    return this.#news.needsDeputies;
  }
  get deputiesSinceMs(): number {
    return this.#news.deputiesSinceMs;
  }

  /** The time of the latest second opinion by any monitor, or the last time at which probes replaced them. */
  get opinionMs(): number {
    return this.#news.opinionMs;
  }

  /** The time of the last change in `observations`, and the same without a monitor's first routine poll. */
  get changedMs(): number {
    return this.#news.changedMs;
  }
  get eventMs(): number {
    return this.#news.eventMs;
  }

  /** The failures of pollers that have failed before and after another monitor's answer. Normally empty. */
  get lostPaths(): readonly Observation[] {
    return this.#news.lostPaths;
  }

  get observations(): readonly Observation[] {
    return this.#evidence.observations;
  }

  /** The time of the last answer that any monitor got, unless it is undated. */
  get answeredMs(): number {
    return this.#evidence.answeredMs;
  }

  get decision(): Decision {
    return this.#evidence.decision;
  }

  /** The observation behind the last state. It stays when it expires. */
  get last(): Observation | null {
    return this.#evidence.last;
  }

  /** The time at which the rule must be applied again, even without news. */
  get reviewMs(): number {
    return this.#evidence.reviewMs;
  }

  /** Drops the news, and replaces each summary by the object that its renewals change. */
  rest(live: Swap): void {
    this.#news = AT_REST;
    this.#swap(live);
  }

  /** Shares the records of another resting address, if they have the same summaries. */
  share(other: Address | undefined): void {
    const [mine, theirs] = [this.observations, other?.observations];
    if (mine.length !== theirs?.length || !mine.every((one) => theirs.includes(one))) return;
    if (other?.decision.by !== this.decision.by || other.last !== this.last) return;
    const [groups, evidence] = [
      (other as TrackedAddress).#answeredGroups,
      (other as TrackedAddress).#evidence,
    ];
    this.#evidence = evidence;
    if (groups.join() === this.#answeredGroups.join()) this.#answeredGroups = groups;
  }

  /** Replaces this monitor's poll of a resting address by one that is alike. */
  repeat(before: Observation, next: Observation): void {
    this.#swap((one) => (one === before ? next : one));
  }

  /** Undoes `rest` and `share`, and catches up with the renewals since. */
  wake(fixed: Swap): void {
    const evidence = { ...this.#evidence };
    for (const { atMs } of evidence.observations) {
      evidence.answeredMs = Math.max(evidence.answeredMs, atMs);
      evidence.measuredMs = Math.max(evidence.measuredMs, atMs);
    }
    this.#evidence = evidence;
    this.#news = noNews();
    this.#swap(fixed);
  }

  #swap(swap: Swap): void {
    const { observations, decision, last } = this;
    const by = decision.by && swap(decision.by);
    this.#evidence.observations = observations.map(swap);
    this.#evidence.decision = by === decision.by ? decision : { row: decision.row, by };
    this.#evidence.last = last && swap(last);
  }

  /** Applies a new config of the cache, in which this address, its port and its cachegroup are the same. */
  follow(cache: ObservedCache, nowMs: number): void {
    if (cache.state.monitored.status !== this.cache.state.monitored.status) this.expectedMs = nowMs;
    this.cache = cache;
    this.#evidence.reviewMs = NEVER;
  }

  /** Forgets the state, because no monitor polls over this family. */
  clear(): void {
    this.#evidence.decision = NO_STATE;
    this.#evidence.last = null;
    this.#news.lostPaths = NONE;
    this.#news.needsDeputies = false;
    this.markReported();
    this.endDoubt();
  }

  markReported(): void {
    this.expectedMs = null;
  }

  setOwn(own: Observation): void {
    this.own = own;
  }

  /** Drops the observations that have expired. This begins a review, which then sets the time of the next one. */
  expire(isFresh: (one: Observation) => boolean): void {
    if (!this.observations.every(isFresh)) this.#evidence.observations = this.observations.filter(isFresh);
    this.#evidence.reviewMs = Number.POSITIVE_INFINITY;
  }

  setDecision(decision: Decision, self: Observer, rules: VerdictRules, nowMs: number): void {
    this.#evidence.decision = decision;
    if (this.isDownFor(self)) this.#news.opinionMs = nowMs;
    this.#updateLostPaths(rules);
  }

  /** Returns true if a poller has taken the cache down, and a monitor could add nothing to its failing probes. */
  isDownFor(monitor: Observer): boolean {
    const { row, by } = this.decision;
    return row === 'down' && by?.isScheduled === true && isFailingOn(monitor, this.path);
  }

  /** Returns true if the cache has ever answered a group. */
  hasAnswered(group: GroupName): boolean {
    const { last } = this;
    return (
      this.#answeredGroups.includes(group) || (last?.result === 'healthy' && last.observer.group === group)
    );
  }

  /** Forgets the groups that have left. A new one of the same name may be on no access list. */
  keepGroups(groups: { has(group: GroupName): boolean }): void {
    if (!this.#answeredGroups.every((one) => groups.has(one)))
      this.#answeredGroups = this.#answeredGroups.filter((one) => groups.has(one));
  }

  keepLastState(one: Observation): void {
    this.#evidence.last = one;
  }

  /** Ends the state that routers get. Nothing that was known by this time can bring it back. */
  endState(timeMs: number): void {
    this.#endedMs = Math.max(this.#endedMs ?? NEVER, timeMs);
    this.#evidence.observations = this.observations.filter((one) => !this.#isEndedAnswer(one));
    if ((this.last?.atMs ?? NEVER) <= timeMs) this.#evidence.last = null;
  }

  /** True while routers get a state that has ended, because there is no new one yet. */
  get hasEnded(): boolean {
    return this.#endedMs !== null && this.last === null;
  }

  /** Takes another monitor's last state if it is newer than this one's, or has measured more. */
  offerLastState(offered: Observation): void {
    const { last } = this;
    if (this.#isEndedAnswer(offered)) return;
    if (
      last === null ||
      offered.atMs > last.atMs + MAX_DELAY_MS ||
      (offered.atMs > this.#evidence.measuredMs && cannotMeasure(last, offered))
    )
      this.keepLastState(offered);
  }

  /** One failure beside one answer proves nothing: the cache may have died or returned in between. */
  #updateLostPaths(rules: VerdictRules): void {
    const { observations, answeredMs } = this;
    const before = this.#news.refutedMs;
    this.#news.refutedMs = null;
    this.#news.lostPaths = NONE;
    if (this.decision.row === 'down') return;
    for (const one of observations) {
      const beganMs = (one.sinceMs ?? one.atMs) + HOP_MS;
      if (isAnswer(one) || !one.isScheduled || answeredMs <= beganMs) continue;
      const knownMs = before?.get(one.observer) ?? NEVER;
      const refutedMs = knownMs > beganMs ? knownMs : answeredMs;
      this.#news.refutedMs ??= new Map();
      this.#news.refutedMs.set(one.observer, refutedMs);
      // An undated failure is repeated until its monitor has polled again, and has been asked again.
      const delayMs = one.isUndated
        ? roundMs(rules, this.cache.addresses.length) + rules.peerIntervalMs
        : HOP_MS;
      if (one.atMs - this.cache.timeoutMs - delayMs > refutedMs)
        this.#news.lostPaths = [...this.lostPaths, one];
    }
  }

  /** Deputies poll both IP families. So a wait for the other family also counts, if this one has been silent since. */
  startDoubt(waitMs: number, nowMs: number): void {
    const answeredMs = Math.max(
      this.answeredMs,
      ...this.observations.filter(isAnswer).map(({ atMs }) => atMs),
    );
    const running = this.cache.addresses.find(
      ({ needsDeputies, doubtMs, deadlineMs }) =>
        needsDeputies && nowMs < deadlineMs && answeredMs < (doubtMs ?? NEVER),
    );
    this.#news.doubtMs = running?.doubtMs ?? nowMs;
    this.#news.deadlineMs = running?.deadlineMs ?? nowMs + waitMs;
  }

  /** Asks for a review at the end of a wait, which a shortage of CPU has moved from `usualMs` to `endMs`. */
  reviewAt(usualMs: number, endMs: number, nowMs: number): void {
    // The shortage may end at any time.
    const pauseMs = Math.max(REQUEST_MS, nowMs - usualMs);
    const nextMs = nowMs < usualMs ? usualMs : Math.min(endMs, nowMs + pauseMs);
    this.#evidence.reviewMs = Math.min(this.reviewMs, nextMs);
  }

  moveDeadline(deadlineMs: number): void {
    this.#news.deadlineMs = deadlineMs;
  }

  setNeedsDeputies(pollersFail: boolean, nowMs: number): void {
    if (!this.needsDeputies) this.#news.deputiesSinceMs = nowMs;
    this.#news.needsDeputies = pollersFail;
  }

  /** True if other monitors have nothing to do: its pollers agree, or their first report is not due yet. */
  get isSettled(): boolean {
    return this.doubtMs === null && !this.needsDeputies;
  }

  endDoubt(): void {
    this.#news.doubtMs = null;
    this.#news.deadlineMs = NEVER;
  }

  /** Returns true while second opinions are awaited. An owner's undated failure takes the cache down before them. */
  isWaiting(nowMs: number): boolean {
    const { row, by } = this.decision;
    return nowMs < this.deadlineMs && (row !== 'down' || by?.isUndated === true);
  }

  /** True if no monitor can confirm what routers get. A last state that has ended is served until there is a new one. */
  get isUnknown(): boolean {
    const { row, by } = this.decision;
    return row === 'unknown' || (row === 'no-state' && by === null && this.hasEnded && this.needsDeputies);
  }

  isOverdue(nowMs: number): boolean {
    return this.doubtMs !== null && nowMs >= this.deadlineMs;
  }

  /**
   * Stores an observation, unless a newer one of its observer is known. Returns true if it is a change, which early reports include.
   *
   * @param own this monitor's group. The first good polls of other groups are too many to pass on.
   */
  add(next: Observation, own: GroupName, nowMs: number): boolean {
    const index = this.observations.findIndex(({ observer }) => observer === next.observer);
    const known = this.observations[index];
    if (this.#isEndedAnswer(next)) return false;
    if (known === undefined ? this.#isOutdated(next) : !isNewer(next, known)) return false;
    // Repeated failures of a cache that is down must not crowd out the news of others.
    const isChange =
      (isAnswer(next) ? nowMs < this.deadlineMs : this.isWaiting(nowMs)) ||
      (known === undefined ? next.observer.group === own || !isRoutine(next) : this.#isNews(next, known));
    // Many caches may hold the same object, and a change for one of them must stay.
    next.changedMs = Math.max(next.changedMs, isChange ? nowMs : (known?.changedMs ?? NEVER));
    this.#evidence.observations =
      known === undefined ? this.observations.concat(next) : this.observations.with(index, next);
    if (isAnswer(next) && !next.isUndated) this.#evidence.answeredMs = Math.max(this.answeredMs, next.atMs);
    if (isAnswer(next) && !this.#answeredGroups.includes(next.observer.group))
      this.#answeredGroups = this.#answeredGroups.concat(next.observer.group);
    if (isRoutine(next)) this.#evidence.measuredMs = Math.max(this.#evidence.measuredMs, next.atMs);
    if (!next.isScheduled) this.#news.opinionMs = Math.max(this.opinionMs, next.atMs);
    if (isChange) this.#news.changedMs = nowMs;
    if (isChange && (known !== undefined || !isRoutine(next) || this.doubtMs !== null))
      this.#news.eventMs = nowMs;
    return isChange;
  }

  #isEndedAnswer(one: Observation): boolean {
    return isAnswer(one) && one.atMs - (one.isUndated ? MAX_DELAY_MS : 0) <= (this.#endedMs ?? NEVER);
  }

  /** A monitor that returns from a pause still reports the answers from before the cache went down. */
  #isOutdated({ result, atMs }: Observation): boolean {
    const { row, by } = this.decision;
    return result === 'healthy' && row === 'down' && atMs + HOP_MS < (by?.sinceMs ?? NEVER);
  }

  /** Compares two polls of one monitor. The level tells an overload, which a minimum may keep, from a failure. */
  #isNews(next: Observation, known: Observation): boolean {
    const level = ({ verdict }: Observation) => levelOver(verdict, this.family, this.cache.state.monitored);
    return (
      differs(next, known) || level(next) !== level(known) || startsDoubt(next, known, this.observations)
    );
  }
}
