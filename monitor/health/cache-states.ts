import { isDeepStrictEqual } from 'node:util';
import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { finish, STEP_ITEMS, sorted, type Work } from '../../common/work.ts';
import type { PollingProtocol } from '../config/polling-protocol.ts';
import {
  type CacheState,
  newCacheState,
  type ParsedPoll,
  type PollerName,
  REACHED,
  type VerdictSource,
} from './cache-state.ts';
import { type AvailabilityEvent, pollEvent } from './events.ts';
import { isSameMachine, type MonitoredCache } from './monitored-cache.ts';
import {
  findingOf,
  isEnough,
  isFailedFirstPoll,
  isLeftToHealth,
  isLoadAwaited,
  isOutdated,
  judgedFinding,
  lastFinding,
  resultTimeOf,
  startOf,
  summarize,
} from './poll-finding.ts';
import {
  BY_CONFIG,
  forgetPolls,
  forgetRates,
  forgetUnpolledPaths,
  setDirect,
  setOnline,
  setUpFrom,
} from './state-changes.ts';
import {
  judge,
  outOfService,
  type PollEvaluation,
  sameVerdict,
  sharedVerdict,
  type Verdict,
} from './verdict.ts';

/** What the health protocol needs from an accepted snapshot. */
export interface HealthConfig {
  readonly subjects: readonly MonitoredCache[];
  readonly deliveryServices: readonly DeliveryServiceId[];
  readonly protocol: PollingProtocol;
  /** Whose polls make a cache known: the stat polls, where there are any. Reference 6.4. */
  readonly gatedBy: PollerName;
  /** Caches that ought to be polled but cannot be, and why. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** Caches that other monitors poll and report; none in legacy mode. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
}

/** The verdict of another monitor on a cache that it polls. */
export interface ReceivedVerdict {
  readonly verdict: Verdict;
  /** ms since the epoch; null: it does not say. */
  readonly lastPollMs: number | null;
  /** Name of the monitor or group. */
  readonly from: string;
  /** ms since the epoch. */
  readonly receivedMs: number;
}

const BY_POLL: VerdictSource = { kind: 'poll' };

/**
 * The local states: this monitor's own verdict on each cache, or the one that it took over from the monitor
 * that polls the cache. A poll changes its own cache only, and never walks over all caches.
 */
export class CacheStates {
  #states = new Map<CacheName, CacheState>();
  #sorted: readonly CacheState[] = [];
  #direct: readonly CacheState[] = [];
  #configured: readonly CacheState[] = [];
  #protocol: PollingProtocol = 'both';
  #unpollable: ReadonlyMap<CacheName, string> = new Map();
  #unknown = 0;
  #gatedBy: PollerName = 'health';
  /** Whether other monitors report caches, too. */
  #hasOthers = false;
  #applied = false;
  #polls = 0;
  #revision = 0;
  #verdictRevision = 0;
  #pollersRevision = 0;
  #lastReceived: Extract<VerdictSource, { kind: 'received' }> | null = null;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onVerdict: (state: CacheState, timeMs: number) => void;

  /** @param onVerdict called when a poll or a received verdict changes a verdict, not when `apply` does */
  constructor(
    onEvent: (event: AvailabilityEvent) => void,
    onVerdict: (state: CacheState, timeMs: number) => void,
  ) {
    this.#onEvent = onEvent;
    this.#onVerdict = onVerdict;
  }

  /**
   * Takes over a new config. Caches that stay keep their state.
   *
   * - Gone, OFFLINE or of unknown status: dropped (D72).
   * - ONLINE: set as configured.
   * - Cannot be polled: down with the reason, and an event. It counts as polled, so that the gate can open
   *   (D5). If other monitors poll it, their verdict counts instead.
   * - Now ADMIN_DOWN: down at once, without waiting for a poll, and an event.
   * - Now polled by another monitor: keeps its verdict until that monitor has one.
   */
  apply(config: HealthConfig, nowMs: number): void {
    finish(this.applyInSteps(config, nowMs));
  }

  /** Updates one cache at a time; the last step adds and removes caches. No `setPolledElsewhere` in between. */
  *applyInSteps(config: HealthConfig, nowMs: number): Work {
    const states = new Map<CacheName, CacheState>();
    const unwatched: CacheState[] = [];
    this.#protocol = config.protocol;
    this.#gatedBy = config.gatedBy;
    if (config.polledElsewhere.size > 0) this.#hasOthers = true;
    this.#unpollable = config.unpollable;
    for (const [index, subject] of config.subjects.entries()) {
      if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
      if (subject.status === 'OFFLINE' || subject.status === 'invalid') {
        unwatched.push(newCacheState(subject));
        continue;
      }
      const state = this.#states.get(subject.name) ?? newCacheState(subject);
      if (!isSameMachine(state.subject, subject)) forgetRates(state);
      // While stat polls fail, nothing else would clear a violation of the old thresholds.
      if (
        state.rawViolation !== null &&
        !isDeepStrictEqual(state.subject.rawThresholds, subject.rawThresholds)
      )
        state.rawViolation = null;
      state.subject = subject;
      setDirect(state, !config.polledElsewhere.has(subject.name));
      if (state.upFrom !== REACHED) forgetUnpolledPaths(state, config.protocol);
      states.set(subject.name, state);
      if (subject.status === 'ONLINE') setOnline(state);
      else {
        const reason = config.unpollable.get(subject.name);
        if (reason !== undefined && state.isDirect) this.#setUnpollable(state, reason, nowMs);
        else if (subject.status === 'ADMIN_DOWN' && isAvailable(state)) {
          this.#setDown(state, lastFinding(state), nowMs);
        }
      }
    }
    const all = yield* sorted([...states.values()], byName);
    this.#configured = unwatched.length === 0 ? all : yield* sorted([...all, ...unwatched], byName);
    this.#states = states;
    this.#sorted = all;
    this.#unknown = all.reduce((count, { isKnown }) => count + (isKnown ? 0 : 1), 0);
    this.#applied = true;
    this.#pollersChanged();
  }

  /** Changes which caches others poll, under the same config. Verdicts stay until there are new ones. */
  setPolledElsewhere(polledElsewhere: ReadonlySet<CacheName>): void {
    // Stays true when this monitor takes over all caches: a first poll over a new path may still fail.
    if (polledElsewhere.size > 0) this.#hasOthers = true;
    for (const state of this.#sorted) {
      setDirect(state, !polledElsewhere.has(state.subject.name));
      // It cannot be polled: its last verdict stays, and the gate does not wait for a better one.
      if (state.isDirect && this.#unpollable.has(state.subject.name)) this.#setPolled(state);
    }
    this.#pollersChanged();
  }

  /**
   * Takes in the result of a poll. Ignores it if this monitor does not poll the cache any more. A received
   * verdict stays until there are enough polls for an own one. A failed stat poll does not change what health
   * polls have found.
   *
   * @returns whether its availability has changed, or the path to it was lost or restored
   */
  record(poll: ParsedPoll): boolean {
    const state = this.#states.get(poll.cache);
    if (state === undefined || !state.isDirect || this.#unpollable.has(poll.cache)) return false;
    this.#polls++;
    const finding = findingOf(state, poll);
    const isDoubtful = this.#hasOthers && isFailedFirstPoll(state, poll.poller, finding);
    summarize(state, poll, finding);
    if (!isDoubtful && isEnough(state, poll.poller, finding, this.#gatedBy)) this.#setPolled(state);
    const keepsReceived = !state.polled && state.source?.kind === 'received';
    const judged = judgedFinding(state, poll.poller, finding);
    const isLate = isOutdated(state, poll);
    if (poll.poller === 'health') state.wasOutdated = isLate;
    if (isLate || keepsReceived || isLeftToHealth(state, poll.poller, judged)) {
      this.#revision++;
      return false;
    }
    state.judgedSince[poll.family] = startOf(poll);
    if (poll.isOvertaken !== true) state.lastPollMs = resultTimeOf(poll, finding);
    const verdict = judge(state.subject, poll.family, judged, state.verdict, this.#protocol);
    state.judgedBy = poll.poller;
    state.source = BY_POLL;
    const hasTurned = isAvailable(state) !== verdict.isAvailable;
    // People have to know that a path is cut, though the cache stays available.
    const hasMoved = setUpFrom(state, poll.family, judged);
    if (hasTurned || hasMoved) this.#onEvent(pollEvent(state.subject, poll, verdict));
    this.#setVerdict(state, verdict, poll.endMs);
    return hasTurned || hasMoved;
  }

  /**
   * Takes over the verdict of another monitor on a cache. Ignored if this monitor has a verdict of its own,
   * or if the config alone decides. A cache that Traffic Ops has taken out of service stays down, even if the
   * other monitor does not know that yet. Reference 7.7.
   */
  receive(name: CacheName, { verdict, lastPollMs, from, receivedMs }: ReceivedVerdict): void {
    const state = this.#states.get(name);
    if (state === undefined || state.subject.status === 'ONLINE') return;
    if (state.isDirect && (state.polled || this.#unpollable.has(name))) return;
    state.source = this.#sourceOf(from, receivedMs);
    // The config may have set it, before others polled the cache.
    state.polled = false;
    state.judgedBy = null;
    state.lastPollMs = lastPollMs;
    const isInService = state.subject.status === 'REPORTED';
    const valid = isInService ? sharedVerdict(verdict) : outOfService(state.subject, verdict);
    this.#setVerdict(state, valid, receivedMs);
    this.#setKnown(state);
  }

  /** Called when statistics have enough good stat polls of a cache: reference 6.4. */
  markPolled(name: CacheName): void {
    const state = this.#states.get(name);
    if (state !== undefined && !isLoadAwaited(state)) this.#setPolled(state);
  }

  get(name: CacheName): CacheState | undefined {
    return this.#states.get(name);
  }

  /** All caches of the config by name, including those without a state because they are OFFLINE. */
  get configured(): readonly CacheState[] {
    return this.#configured;
  }

  /** The caches that this monitor polls, by name. */
  get direct(): readonly CacheState[] {
    return this.#direct;
  }

  /** All caches with a state, by name. */
  get sorted(): readonly CacheState[] {
    return this.#sorted;
  }

  /** Changes with each poll. */
  get revision(): number {
    return this.#revision;
  }

  /** Changes when a verdict or its reason does. */
  get verdictRevision(): number {
    return this.#verdictRevision;
  }

  /** Changes when there are other caches than before, or other monitors poll them. */
  get pollersRevision(): number {
    return this.#pollersRevision;
  }

  /** Polls taken in so far. */
  get polls(): number {
    return this.#polls;
  }

  /** Whether a config is applied. */
  get isConfigured(): boolean {
    return this.#applied;
  }

  /** Whether a config is applied and something is known of each of its caches: reference 6.4. */
  get isComplete(): boolean {
    return this.#applied && this.#unknown === 0;
  }

  /** Whether a config is applied and this monitor has polled all caches that it has to: reference 6.4. */
  get isDirectComplete(): boolean {
    return this.#applied && this.#direct.every(({ polled }) => polled);
  }

  /** Up to `limit` caches of which nothing is known yet, for people. */
  unknown(limit: number): readonly CacheName[] {
    return namesOf(this.#sorted, ({ isKnown }) => !isKnown, limit);
  }

  /** Up to `limit` caches that are this monitor's to poll and have not been polled enough, for people. */
  unpolled(limit: number): readonly CacheName[] {
    return namesOf(this.#direct, ({ polled }) => !polled, limit);
  }

  #pollersChanged(): void {
    this.#direct = this.#sorted.filter(({ isDirect }) => isDirect);
    this.#revision++;
    this.#verdictRevision++;
    this.#pollersRevision++;
  }

  /** One answer reports thousands of caches: they share one source object, to save memory. */
  #sourceOf(from: string, receivedMs: number): VerdictSource {
    const last = this.#lastReceived;
    if (last?.from === from && last.receivedMs === receivedMs) return last;
    this.#lastReceived = { kind: 'received', from, receivedMs };
    return this.#lastReceived;
  }

  /** Keeps the same object while nothing changes, so that text made from it can be reused. */
  #setVerdict(state: CacheState, verdict: Verdict, timeMs: number): void {
    this.#revision++;
    if (state.verdict !== null && sameVerdict(state.verdict, verdict)) return;
    state.verdict = verdict;
    this.#verdictRevision++;
    this.#onVerdict(state, timeMs);
  }

  #setPolled(state: CacheState): void {
    state.polled = true;
    this.#setKnown(state);
  }

  #setKnown(state: CacheState): void {
    if (state.isKnown) return;
    state.isKnown = true;
    this.#unknown--;
  }

  #setUnpollable(state: CacheState, reason: string, nowMs: number): void {
    this.#setDown(state, { kind: 'error', reason }, nowMs);
    forgetPolls(state);
    state.source = BY_CONFIG;
    state.polled = true;
    state.isKnown = true;
  }

  /** Sets a cache down because of the config, not because of a poll. */
  #setDown(state: CacheState, finding: PollEvaluation, nowMs: number): void {
    const { subject } = state;
    const wasAvailable = isAvailable(state);
    const family = firstFamily(subject);
    state.verdict = judge(subject, family, finding, null, this.#protocol);
    if (wasAvailable)
      this.#onEvent(pollEvent(subject, { family, poller: 'health', endMs: nowMs }, state.verdict));
  }
}

function byName(a: CacheState, b: CacheState): number {
  return a.subject.name < b.subject.name ? -1 : 1;
}

function namesOf(
  states: readonly CacheState[],
  fits: (state: CacheState) => boolean,
  limit: number,
): readonly CacheName[] {
  const names: CacheName[] = [];
  for (const state of states) {
    if (names.length === limit) break;
    if (fits(state)) names.push(state.subject.name);
  }
  return names;
}

const isAvailable = ({ verdict }: CacheState): boolean => verdict?.isAvailable ?? false;

const firstFamily = ({ hasIpv4 }: MonitoredCache): Family => (hasIpv4 ? 'ipv4' : 'ipv6');
