import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { movedFamilies } from '../../../common/snapshot/cache-identity.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { levelOver } from '../../health/overload.ts';
import { sameVerdict } from '../../health/verdict.ts';
import type { Observer } from './observation.ts';
import { cannotMeasure, isAnswer, isServing, isSlow, NEVER, type Observation } from './observation.ts';
import { pathKey } from './observers.ts';
import type { Decision } from './rule.ts';
import { TIME_TOLERANCE_MS } from './rule.ts';

/** How this monitor would poll a cache. */
export interface CachePolling {
  readonly timeoutMs: number;
  readonly families: readonly Family[];
}

/** A cache that some monitor has to poll. */
export interface ObservedCache extends CachePolling {
  readonly name: CacheName;
  readonly cachegroup: CachegroupName;
  readonly state: CacheState;
  readonly addresses: readonly Address[];
  /** Its number in the `Layout`. */
  index: number;
}

const NONE: readonly Observation[] = [];

const NO_STATE: Decision = { row: 'no-state', by: null };

/** After a restart a monitor's sequence may be lower. An observation that is this much newer wins anyway. */
const CLEARLY_NEWER_MS = 5000;

/** A shortage of CPU may end at any time, so a wait that it has prolonged is reviewed, at first after this long. */
const PROLONGED_REVIEW_MS = 2000;

/** One cache over one IP family, with all that is known about it. The rule decides on each address alone. */
export class Address {
  cache: ObservedCache;
  readonly family: Family;
  observations: readonly Observation[] = [];
  decision = NO_STATE;
  /** The observation behind the last state. It stays when it expires. */
  last: Observation | null = null;
  /** The time of the last answer that any monitor got, except for older monitors, which repeat old verdicts. */
  answeredMs = NEVER;
  /** The groups that it has ever answered. */
  answeredGroups: readonly GroupName[] = [];
  /** The start of the wait for other monitors' polls, or null if nothing is in doubt. */
  doubtMs: number | null = null;
  /** The end of that wait. */
  deadlineMs = NEVER;
  /** True if the monitors that should poll it fail or are silent, so that others check it. */
  needsChecks = false;
  /** The time at which the checks became necessary. */
  checksSinceMs = NEVER;
  /** The time of the latest check by any monitor, or the last time at which probes stood in for checks. */
  checkedMs = NEVER;
  /** The time since which a first report under its current status is expected, and whether one has arrived. */
  expectedMs: number;
  wasReported = false;
  /** The time at which the rule must be applied again, even without news. */
  reviewMs = NEVER;
  /** The time of the last change in `observations`. */
  changedMs = NEVER;
  /** The same without a monitor's first routine poll, whose exact time does not matter. */
  eventMs = NEVER;
  /** This monitor's own latest observation, which may have expired. */
  own: Observation | null = null;
  /** True once a scheduled poll of this process has had an answer in time. */
  isReached = false;
  /** The key of its cachegroup in `Observer.paths`. */
  path: string;
  /** The failures of pollers that have failed before and after another monitor's answer. Normally empty. */
  lostPaths: readonly Observation[] = NONE;
  /** The first answer to another monitor during each poller's failures. */
  #refutedMs: Map<Observer, number> | null = null;
  /** No observation up to this time may become the last state. */
  #endedMs = NEVER;
  /** The last answer that had all measurements. */
  #measuredMs = NEVER;
  #monitored: MonitoredCache;

  constructor(cache: ObservedCache, family: Family, nowMs: number) {
    this.cache = cache;
    this.family = family;
    this.expectedMs = nowMs;
    this.path = pathKey(family, cache.cachegroup);
    this.#monitored = cache.state.monitored;
  }

  /** True if the cache's new config has another address or port, of which this object knows nothing. */
  get hasMoved(): boolean {
    return movedFamilies(this.#monitored.server, this.cache.state.monitored.server).includes(this.family);
  }

  /** Applies a new config of the cache. */
  follow(cache: ObservedCache, nowMs: number): void {
    const { monitored } = cache.state;
    if (cache.cachegroup !== this.cache.cachegroup) {
      this.path = pathKey(this.family, cache.cachegroup);
      this.endLastState(nowMs);
    }
    if (monitored.status !== this.#monitored.status) {
      this.wasReported = false;
      this.expectedMs = nowMs;
    }
    this.cache = cache;
    this.#monitored = monitored;
    this.reviewMs = NEVER;
  }

  /** Forgets the state, because no monitor polls over this family. */
  clear(): void {
    this.decision = NO_STATE;
    this.last = null;
    this.lostPaths = NONE;
    this.needsChecks = false;
    this.wasReported = true;
    this.endDoubt();
  }

  /** Makes an observation the last state, unless that has ended since. */
  keepLastState(one: Observation): void {
    this.last = one.atMs > this.#endedMs ? one : null;
  }

  /** Ends the last state, because the cache is in another cachegroup or has failed while it was out of service. */
  endLastState(timeMs: number): void {
    this.#endedMs = Math.max(this.#endedMs, timeMs);
    if (this.last !== null) this.keepLastState(this.last);
  }

  /** Takes another monitor's last state if it is newer than this one's, or has measured more. */
  offerLastState(offered: Observation): void {
    const { last } = this;
    if (
      last === null ||
      offered.atMs > last.atMs + CLEARLY_NEWER_MS ||
      (offered.atMs > this.#measuredMs && cannotMeasure(last, offered))
    )
      this.keepLastState(offered);
  }

  /**
   * Updates `lostPaths`. One failure beside one answer proves nothing: the cache may have died or returned in between.
   *
   * @param olderDelayMs the time for which an older monitor may repeat an outdated failure
   */
  findLostPaths(olderDelayMs: number): void {
    const { observations, answeredMs } = this;
    const before = this.#refutedMs;
    this.#refutedMs = null;
    this.lostPaths = NONE;
    if (this.decision.row === 'down') return;
    for (const one of observations) {
      const beganMs = (one.sinceMs ?? one.atMs) + TIME_TOLERANCE_MS;
      if (isAnswer(one) || !one.isScheduled || answeredMs <= beganMs) continue;
      const knownMs = before?.get(one.observer) ?? NEVER;
      const refutedMs = knownMs > beganMs ? knownMs : answeredMs;
      this.#refutedMs ??= new Map();
      this.#refutedMs.set(one.observer, refutedMs);
      const delayMs = one.observer.isOlder ? olderDelayMs : TIME_TOLERANCE_MS;
      if (one.atMs - this.cache.timeoutMs - delayMs > refutedMs) this.lostPaths = [...this.lostPaths, one];
    }
  }

  /** Checks cover both IP families. So a wait for the other family also counts, if this one has been silent since. */
  startDoubt(waitMs: number, nowMs: number): void {
    const answeredMs = Math.max(
      this.answeredMs,
      ...this.observations.filter(isAnswer).map(({ atMs }) => atMs),
    );
    const running = this.cache.addresses.find(
      ({ needsChecks, doubtMs, deadlineMs }) =>
        needsChecks && nowMs < deadlineMs && answeredMs < (doubtMs ?? NEVER),
    );
    this.doubtMs = running?.doubtMs ?? nowMs;
    this.deadlineMs = running?.deadlineMs ?? nowMs + waitMs;
  }

  /** Asks for a review at the end of a wait, which a shortage of CPU has moved from `usualMs` to `endMs`. */
  reviewAt(usualMs: number, endMs: number, nowMs: number): void {
    const pauseMs = Math.max(PROLONGED_REVIEW_MS, nowMs - usualMs);
    const nextMs = nowMs < usualMs ? usualMs : Math.min(endMs, nowMs + pauseMs);
    this.reviewMs = Math.min(this.reviewMs, nextMs);
  }

  endDoubt(): void {
    this.doubtMs = null;
    this.deadlineMs = NEVER;
  }

  /** Returns true while checks are awaited. An older owner's failure takes the cache down before them. */
  isWaiting(nowMs: number): boolean {
    const { row, by } = this.decision;
    return nowMs < this.deadlineMs && (row !== 'down' || by?.observer.isOlder === true);
  }

  /** True if no monitor can confirm what routers get. A last state that has ended is served until there is a new one. */
  get isUnknown(): boolean {
    const { row, by } = this.decision;
    return (
      row === 'unknown' || (row === 'no-state' && by === null && this.#endedMs > NEVER && this.needsChecks)
    );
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
    if (known === undefined ? this.#isOutdated(next) : !isNewer(next, known)) return false;
    // Repeated failures of a cache that is down must not crowd out the news of others.
    const isChange =
      (isAnswer(next) ? nowMs < this.deadlineMs : this.isWaiting(nowMs)) ||
      (known === undefined
        ? next.observer.group === own || !isRoutine(next)
        : differs(next, known) || this.#hasOtherLevel(next, known));
    next.changedMs = isChange ? nowMs : (known?.changedMs ?? NEVER);
    this.observations =
      known === undefined ? [...this.observations, next] : this.observations.with(index, next);
    if (isAnswer(next) && !next.observer.isOlder) this.answeredMs = Math.max(this.answeredMs, next.atMs);
    if (isAnswer(next) && !this.answeredGroups.includes(next.observer.group))
      this.answeredGroups = this.answeredGroups.concat(next.observer.group);
    if (isRoutine(next)) this.#measuredMs = Math.max(this.#measuredMs, next.atMs);
    if (!next.isScheduled) this.checkedMs = Math.max(this.checkedMs, next.atMs);
    if (isChange) this.changedMs = nowMs;
    if (isChange && (known !== undefined || !isRoutine(next) || this.doubtMs !== null)) this.eventMs = nowMs;
    return isChange;
  }

  /** A monitor that returns from a pause still reports the answers from before the cache went down. */
  #isOutdated({ result, atMs }: Observation): boolean {
    const { row, by } = this.decision;
    return result === 'healthy' && row === 'down' && atMs + TIME_TOLERANCE_MS < (by?.sinceMs ?? NEVER);
  }

  /** Returns true if only one of two unhealthy results is an overload, which a minimum may keep. */
  #hasOtherLevel(a: Observation, b: Observation): boolean {
    const { monitored } = this.cache.state;
    if (a.result !== 'unhealthy' || monitored.protection === undefined) return false;
    return levelOver(a.verdict, this.family, monitored) !== levelOver(b.verdict, this.family, monitored);
  }
}

const isNewer = (next: Observation, known: Observation): boolean =>
  next.observer.isOlder
    ? next.atMs > known.atMs
    : next.sequence > known.sequence || next.atMs > known.atMs + CLEARLY_NEWER_MS;

/** Returns true for a scheduled poll with nothing to report. */
export const isRoutine = ({ result, isScheduled, sinceMs, lacks }: Observation): boolean =>
  result === 'healthy' && lacks === undefined && isScheduled && sinceMs === null;

const differs = (a: Observation, b: Observation): boolean =>
  a.result !== b.result ||
  isServing(a) !== isServing(b) ||
  isSlow(a) !== isSlow(b) ||
  a.isConfirmed !== b.isConfirmed ||
  a.isScheduled !== b.isScheduled ||
  a.lacks?.length !== b.lacks?.length ||
  hasLatePoll(a) !== hasLatePoll(b) ||
  (a.result === 'healthy' &&
    a.verdict !== b.verdict &&
    !sameVerdict({ ...a.verdict, cause: b.verdict.cause }, b.verdict));

const hasLatePoll = ({ sinceMs, atMs }: Observation): boolean => sinceMs !== null && sinceMs > atMs;
