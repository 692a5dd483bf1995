import { isDeepStrictEqual } from 'node:util';
import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { PollingProtocol } from '../../common/traffic-ops/cache-probes.ts';
import {
  type CacheState,
  FROM_CONFIG,
  forgetPolls,
  forgetRates,
  forgetUnpolledPaths,
  NO_LOST_PATH,
  newCacheState,
  type ParsedPoll,
  type PollerName,
  setDirect,
  setOnline,
  type VerdictSource,
} from './cache-state.ts';
import { type AvailabilityEvent, pollEvent } from './events.ts';
import { familyChange } from './family-events.ts';
import { isSameMachine, type MonitoredCache } from './monitored-cache.ts';
import {
  defersToHealthPolls,
  evaluatePoll,
  hasEnoughPolls,
  isFailedFirstPoll,
  isOutdated,
  isWaitingForRates,
  lastEvaluation,
  startOf,
  storePoll,
  updateUpFrom,
  withHealthVitals,
} from './poll-evaluation.ts';
import {
  judge,
  outOfService,
  type PollEvaluation,
  sameVerdict,
  sharedVerdict,
  type Verdict,
} from './verdict.ts';

/** The part of a snapshot that the health protocol needs. */
export interface HealthConfig {
  readonly monitoredCaches: readonly MonitoredCache[];
  readonly deliveryServices: readonly DeliveryServiceId[];
  readonly protocol: PollingProtocol;
  /** The poller that the readiness gate waits for: `stat` if stat polling is on. */
  readonly gatedBy: PollerName;
  /** Caches that should be polled but cannot be, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** Caches that other monitors poll and report. Empty in legacy mode. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
}

/** Another monitor's verdict on a cache. Times are in ms since the epoch. */
export interface ReceivedVerdict {
  readonly verdict: Verdict;
  readonly lastPollMs: number | null;
  /** The name of the monitor or group. */
  readonly from: string;
  readonly receivedMs: number;
}

const FROM_POLL: VerdictSource = { kind: 'poll' };

/**
 * Holds the local verdict on every cache, before it is combined with those of peers. A verdict has one of
 * three sources: a poll (`record`), the monitor that polls the cache in distributed mode (`receive`), or the
 * config (`apply`). A poll only touches the state of its own cache.
 */
export class CacheStates {
  #states = new Map<CacheName, CacheState>();
  #sorted: readonly CacheState[] = [];
  #direct: readonly CacheState[] = [];
  #configured: readonly CacheState[] = [];
  #protocol: PollingProtocol = 'both';
  #unpollable: ReadonlyMap<CacheName, string> = new Map();
  #unknownCount = 0;
  #gatedBy: PollerName = 'health';
  /** True once other monitors have polled any cache. A takeover of all caches does not reset it. */
  #hasSharedPolling = false;
  #isConfigured = false;
  #polls = 0;
  #revision = 0;
  #verdictRevision = 0;
  #pollersRevision = 0;
  #lastReceived: Extract<VerdictSource, { kind: 'received' }> | null = null;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onVerdict: (state: CacheState, timeMs: number) => void;

  /** @param onVerdict called when `record` or `receive` changes a verdict, but not when `apply` does */
  constructor(
    onEvent: (event: AvailabilityEvent) => void,
    onVerdict: (state: CacheState, timeMs: number) => void,
  ) {
    this.#onEvent = onEvent;
    this.#onVerdict = onVerdict;
  }

  /**
   * Records a poll and updates the verdict. Polls of caches that this monitor does not poll are ignored.
   *
   * @returns true if the cache went up or down, or the network path to it was lost or restored
   */
  record(poll: ParsedPoll): boolean {
    const { cache, poller } = poll;
    const state = this.#states.get(cache);
    if (state === undefined || !state.isDirect || this.#unpollable.has(cache)) return false;
    this.#polls++;

    // Every poll is stored, and counts toward readiness.
    const evaluation = evaluatePoll(state, poll);
    const needsSecondPoll = this.#hasSharedPolling && isFailedFirstPoll(state, poller, evaluation);
    storePoll(state, poll, evaluation);
    if (!needsSecondPoll && hasEnoughPolls(state, poller, evaluation, this.#gatedBy)) this.#setPolled(state);

    // The verdict stays if there is a better source: a newer poll, the previous owner, or the health poller.
    const outdated = isOutdated(state, poll);
    if (poller === 'health') state.wasOutdated = outdated;
    const keepsReceivedVerdict = !state.polled && state.source?.kind === 'received';
    const effective = withHealthVitals(state, poller, evaluation);
    if (outdated || keepsReceivedVerdict || defersToHealthPolls(state, poller, effective)) {
      this.#revision++;
      return false;
    }

    if (poll.isOvertaken !== true)
      state.lastPollMs = evaluation.kind === 'vitals' ? evaluation.vitals.timeMs : poll.endMs;
    return this.#judgePoll(state, poll, effective);
  }

  #judgePoll(state: CacheState, poll: ParsedPoll, evaluation: PollEvaluation): boolean {
    const verdict = judge(state.monitored, poll.family, evaluation, state.verdict, this.#protocol);
    state.source = FROM_POLL;
    state.judgedBy = poll.poller;
    state.judgedPollStartMs[poll.family] = startOf(poll);
    // A lost path gets an event too: the cache stays up, but the network needs fixing.
    const hasPathChanged = updateUpFrom(state, poll.family, evaluation);
    const hasChanged = hasPathChanged || isAvailable(state) !== verdict.isAvailable;
    const eventOf = (): AvailabilityEvent => pollEvent(state.monitored, poll, verdict);
    const { loss, event } = familyChange(state.familyLoss, poll.family, state.verdict, verdict, eventOf);
    state.familyLoss = loss;
    if (hasChanged) this.#onEvent(eventOf());
    else if (event !== null) this.#onEvent(event);
    this.#setVerdict(state, verdict, poll.endMs);
    return hasChanged;
  }

  /**
   * Adopts another monitor's verdict, unless local polls or the config already decide. A cache that Traffic
   * Ops has taken out of service stays down, even if the other monitor has not seen that change yet.
   */
  receive(name: CacheName, { verdict, lastPollMs, from, receivedMs }: ReceivedVerdict): void {
    const state = this.#states.get(name);
    if (state === undefined || state.monitored.status === 'ONLINE') return;
    if (state.isDirect && (state.polled || this.#unpollable.has(name))) return;
    state.source = this.#receivedSource(from, receivedMs);
    // An earlier config may have set this flag, for example while the cache was ONLINE.
    state.polled = false;
    state.judgedBy = null;
    state.lastPollMs = lastPollMs;
    const isInService = state.monitored.status === 'REPORTED';
    const adopted = isInService ? sharedVerdict(verdict) : outOfService(state.monitored, verdict);
    this.#setVerdict(state, adopted, receivedMs);
    this.#setKnown(state);
  }

  /**
   * Applies a new config. Caches that remain keep their state. A cache that is
   *
   * - removed, OFFLINE or of unknown status is dropped (D72);
   * - ONLINE is up;
   * - ADMIN_DOWN goes down immediately, without waiting for a poll;
   * - unpollable is down, and does not block the readiness gate (D5), unless another monitor polls it;
   * - handed to another monitor keeps its verdict until that monitor reports one.
   */
  apply(config: HealthConfig, nowMs: number): void {
    const states = new Map<CacheName, CacheState>();
    const offline: CacheState[] = [];
    this.#protocol = config.protocol;
    this.#gatedBy = config.gatedBy;
    if (config.polledElsewhere.size > 0) this.#hasSharedPolling = true;
    this.#unpollable = config.unpollable;
    for (const monitored of config.monitoredCaches) {
      if (monitored.status === 'OFFLINE' || monitored.status === 'invalid')
        offline.push(newCacheState(monitored));
      else states.set(monitored.name, this.#applyCache(monitored, config, nowMs));
    }
    const all = [...states.values()].sort(byName);
    this.#configured = offline.length === 0 ? all : [...all, ...offline].sort(byName);
    this.#states = states;
    this.#sorted = all;
    this.#unknownCount = all.reduce((count, { isKnown }) => count + (isKnown ? 0 : 1), 0);
    this.#isConfigured = true;
    this.#pollersChanged();
  }

  #applyCache(monitored: MonitoredCache, config: HealthConfig, nowMs: number): CacheState {
    const state = this.#states.get(monitored.name) ?? newCacheState(monitored);
    if (!isSameMachine(state.monitored, monitored)) forgetRates(state);
    // Failing stat polls would never clear a violation of the old thresholds.
    if (
      state.rawViolation !== null &&
      !isDeepStrictEqual(state.monitored.rawThresholds, monitored.rawThresholds)
    )
      state.rawViolation = null;
    state.monitored = monitored;
    setDirect(state, !config.polledElsewhere.has(monitored.name));
    if (state.upFrom !== NO_LOST_PATH) forgetUnpolledPaths(state, config.protocol);

    const unpollableReason = state.isDirect ? config.unpollable.get(monitored.name) : undefined;
    if (monitored.status === 'ONLINE') setOnline(state);
    else if (unpollableReason !== undefined) this.#setUnpollable(state, unpollableReason, nowMs);
    else if (monitored.status === 'ADMIN_DOWN' && isAvailable(state))
      this.#setDownByConfig(state, lastEvaluation(state), nowMs);
    return state;
  }

  /** Changes which caches other monitors poll, under the same config. Verdicts stay until new ones arrive. */
  setPolledElsewhere(polledElsewhere: ReadonlySet<CacheName>): void {
    if (polledElsewhere.size > 0) this.#hasSharedPolling = true;
    for (const state of this.#sorted) {
      setDirect(state, !polledElsewhere.has(state.monitored.name));
      // An unpollable cache keeps its last verdict, so that the gate does not wait for a new one.
      if (state.isDirect && this.#unpollable.has(state.monitored.name)) this.#setPolled(state);
    }
    this.#pollersChanged();
  }

  /** Notes that a cache has had enough successful stat polls for a local verdict. */
  markPolled(name: CacheName): void {
    const state = this.#states.get(name);
    if (state !== undefined && !isWaitingForRates(state)) this.#setPolled(state);
  }

  get(name: CacheName): CacheState | undefined {
    return this.#states.get(name);
  }

  /** All caches in the config, sorted by name. Includes those that are OFFLINE or of unknown status. */
  get configured(): readonly CacheState[] {
    return this.#configured;
  }

  /** The caches that this monitor polls, sorted by name. */
  get direct(): readonly CacheState[] {
    return this.#direct;
  }

  /** The caches that are published, sorted by name. */
  get sorted(): readonly CacheState[] {
    return this.#sorted;
  }

  /** Increases with every poll, received verdict and config. */
  get revision(): number {
    return this.#revision;
  }

  /** Increases when a verdict or its reason changes. */
  get verdictRevision(): number {
    return this.#verdictRevision;
  }

  /** Increases when caches are added, removed or handed over. */
  get pollersRevision(): number {
    return this.#pollersRevision;
  }

  /** The number of polls recorded so far. */
  get polls(): number {
    return this.#polls;
  }

  get isConfigured(): boolean {
    return this.#isConfigured;
  }

  /** True once there is a config and every cache in it has a verdict to publish. */
  get isComplete(): boolean {
    return this.#isConfigured && this.#unknownCount === 0;
  }

  /** True once there is a config and every cache that this monitor polls has a local verdict. */
  get isDirectComplete(): boolean {
    return this.#isConfigured && this.#direct.every(({ polled }) => polled);
  }

  /** Returns up to `limit` caches that keep `isComplete` false. */
  unknown(limit: number): readonly CacheName[] {
    return namesOf(this.#sorted, ({ isKnown }) => !isKnown, limit);
  }

  /** Returns up to `limit` caches that keep `isDirectComplete` false. */
  unpolled(limit: number): readonly CacheName[] {
    return namesOf(this.#direct, ({ polled }) => !polled, limit);
  }

  #pollersChanged(): void {
    this.#direct = this.#sorted.filter(({ isDirect }) => isDirect);
    this.#revision++;
    this.#verdictRevision++;
    this.#pollersRevision++;
  }

  /** One response reports thousands of caches, which share one source object to save memory. */
  #receivedSource(from: string, receivedMs: number): VerdictSource {
    const last = this.#lastReceived;
    if (last?.from === from && last.receivedMs === receivedMs) return last;
    this.#lastReceived = { kind: 'received', from, receivedMs };
    return this.#lastReceived;
  }

  /** Keeps the old object if nothing changed, so that JSON rendered from it can be reused. */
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
    this.#unknownCount--;
  }

  #setUnpollable(state: CacheState, reason: string, nowMs: number): void {
    this.#setDownByConfig(state, { kind: 'error', reason }, nowMs);
    forgetPolls(state);
    state.source = FROM_CONFIG;
    state.polled = true;
    state.isKnown = true;
  }

  #setDownByConfig(state: CacheState, evaluation: PollEvaluation, nowMs: number): void {
    const { monitored } = state;
    const wasAvailable = isAvailable(state);
    const family = monitored.hasIpv4 ? 'ipv4' : 'ipv6';
    state.verdict = judge(monitored, family, evaluation, null, this.#protocol);
    if (wasAvailable)
      this.#onEvent(pollEvent(monitored, { family, poller: 'health', endMs: nowMs }, state.verdict));
  }
}

const isAvailable = ({ verdict }: CacheState): boolean => verdict?.isAvailable ?? false;

const byName = (a: CacheState, b: CacheState): number => (a.monitored.name < b.monitored.name ? -1 : 1);

function namesOf(
  states: readonly CacheState[],
  matches: (state: CacheState) => boolean,
  limit: number,
): readonly CacheName[] {
  const names: CacheName[] = [];
  for (const state of states) {
    if (names.length === limit) break;
    if (matches(state)) names.push(state.monitored.name);
  }
  return names;
}
