import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { Ownership, PollEffect, PollingRules, ReceivedVerdict, SharedTimes } from './cache-inputs.ts';
import {
  type CacheState,
  hasOwnVerdict,
  isKnown,
  isPolledLocally,
  needsMorePolls,
  type VerdictSource,
} from './cache-state.ts';
import type { ResponseCounts } from './error-window.ts';
import type { AvailabilityEvent } from './events.ts';
import { findingsOf } from './findings.ts';
import type { ErrorShares, Hold, HoldReason } from './hold.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { TrackedCache } from './tracked-cache.ts';
import type { Verdict } from './verdict.ts';

/** The part of a snapshot that the health protocol needs. */
export interface HealthConfig extends Pick<PollingRules, 'protocol' | 'gatedBy'> {
  /** See `PollingRules`. Defaults to false. */
  readonly isShared?: boolean;
  /** The new name of each renamed cache, keyed by its old one. */
  readonly newNames?: ReadonlyMap<CacheName, CacheName>;
  readonly monitoredCaches: readonly MonitoredCache[];
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** Caches that should be polled but cannot be, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** Caches that other monitors poll and report. Empty in legacy mode. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
}

/**
 * Holds the local verdict on every cache, before it is combined with those of peers. A verdict has one of
 * three sources: a poll (`record`), the rule of distributed mode (`receive`), or the
 * config (`apply`). A poll only touches the state of its own cache.
 */
export class CacheStates {
  #states = new Map<CacheName, TrackedCache>();
  #sorted: readonly TrackedCache[] = [];
  #polledLocally: readonly CacheState[] = [];
  #configured: readonly CacheState[] = [];
  #rules: PollingRules;
  #unpollable: ReadonlyMap<CacheName, string> = new Map();
  #unknownCount = 0;
  #unpolledCount = 0;
  #isConfigured = false;
  #polls = 0;
  #revision = 0;
  #verdictRevision = 0;
  #pollersRevision = 0;
  #changeRevision = 0;
  #lastPollMs = 0;
  readonly #changed = new Set<CacheState>();
  #lastReceived: Extract<VerdictSource, { kind: 'received' }> | null = null;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onVerdict: (state: CacheState, timeMs: number) => void;
  readonly #onProgress: () => void;

  /**
   * @param onVerdict called when `record` or `receive` changes a verdict, but not when `apply` does
   * @param onProgress called when a poll or a report leaves the readiness gate less to wait for
   * @param hasAskedPeers see `PollingRules`
   * @param isFullOnPeer see `PollingRules`
   */
  constructor(
    onEvent: (event: AvailabilityEvent) => void,
    onVerdict: (state: CacheState, timeMs: number) => void,
    onProgress: () => void = () => {},
    hasAskedPeers: () => boolean = () => true,
    isFullOnPeer: (cache: CacheName) => boolean = () => false,
  ) {
    this.#rules = { protocol: 'both', gatedBy: 'health', isShared: false, hasAskedPeers, isFullOnPeer };
    this.#onEvent = onEvent;
    this.#onVerdict = onVerdict;
    this.#onProgress = onProgress;
  }

  /**
   * Records a poll and updates the verdict. Polls of caches that this monitor does not poll are ignored.
   *
   * @returns true if the cache went up or down, or the network path to it was lost or restored
   */
  record(poll: ParsedPoll): boolean {
    const cache = this.#states.get(poll.cache);
    if (cache?.acceptsPolls !== true) return false;
    this.#polls++;
    this.#lastPollMs = poll.endMs;
    return this.#change(cache, poll.endMs, () => cache.record(poll, this.#rules));
  }

  /** Takes the verdict from the polls of all monitors. Returns the same as `record`. */
  receive(name: CacheName, received: ReceivedVerdict): boolean {
    const cache = this.#states.get(name);
    if (cache === undefined || cache.phase === 'online') return false;
    return this.#change(cache, received.receivedMs, () =>
      cache.receive(received, this.#receivedSource(received), this.#rules),
    );
  }

  /** Sets the times of all caches that have received their verdicts with this object. */
  renew(
    times: SharedTimes,
    { receivedMs, lastPollMs }: Pick<SharedTimes, 'receivedMs' | 'lastPollMs'>,
  ): void {
    Object.assign(times, { receivedMs, lastPollMs });
    this.#revision++;
  }

  /**
   * Applies a new config. Caches that remain keep their state, also under a new name. A cache that is
   *
   * - removed, OFFLINE or of unknown status is dropped (D72);
   * - ONLINE is up;
   * - ADMIN_DOWN goes down immediately, without waiting for a poll;
   * - unpollable is down, and does not block the readiness gate (D5), unless another monitor polls it;
   * - handed to another monitor keeps its verdict until that monitor reports one.
   */
  apply(config: HealthConfig, nowMs: number): void {
    const { protocol, gatedBy, polledElsewhere, isShared = false } = config;
    const states = new Map<CacheName, TrackedCache>();
    const offline: CacheState[] = [];
    this.#rules = { ...this.#rules, protocol, gatedBy, isShared };
    this.#unpollable = config.unpollable;
    const renamed = new Map([...(config.newNames ?? [])].map(([old, name]) => [name, this.#states.get(old)]));
    for (const monitored of config.monitoredCaches) {
      const { name, status } = monitored;
      if (status === 'OFFLINE' || status === 'invalid') {
        offline.push(new TrackedCache(monitored));
        continue;
      }
      const cache = this.#states.get(name) ?? renamed.get(name) ?? new TrackedCache(monitored);
      states.set(name, cache);
      const event = cache.configure(monitored, this.#ownership(name, polledElsewhere), protocol, nowMs);
      if (event !== null) this.#onEvent(event);
    }
    this.#states = states;
    this.#sorted = [...states.values()].sort(byName);
    this.#configured = offline.length === 0 ? this.#sorted : [...this.#sorted, ...offline].sort(byName);
    this.#isConfigured = true;
    this.#pollersChanged();
  }

  /** Ends the wait for the first result from a cache's new address or port. Returns the same as `record`. */
  dropUnproven(name: CacheName, nowMs: number): boolean {
    const cache = this.#states.get(name);
    if (cache === undefined || cache.unproven.length === 0) return false;
    return this.#change(cache, nowMs, () => cache.dropUnproven(this.#rules, nowMs));
  }

  /** Changes which caches other monitors poll, under the same config. Verdicts stay until new ones arrive. */
  setPolledElsewhere(polledElsewhere: ReadonlySet<CacheName>): void {
    for (const cache of this.#sorted) cache.assign(this.#ownership(cache.monitored.name, polledElsewhere));
    this.#pollersChanged();
  }

  /** Notes that a cache has had enough successful stat polls for a local verdict. */
  markPolled(name: CacheName): void {
    const cache = this.#states.get(name);
    if (cache === undefined) return;
    const { phase, verdict } = cache;
    cache.markPolled(this.#rules);
    this.#countProgress(cache, { phase, verdict });
  }

  /** Continues a hold from before this monitor's start, if it has no verdict of its own on the cache yet. */
  adoptHold(name: CacheName, hold: Hold | null): void {
    const cache = this.#states.get(name);
    if (cache !== undefined && needsMorePolls(cache)) this.#changeHold(cache, () => cache.adoptHold(hold));
  }

  /** Like `adoptHold`, for the holds in another monitor's verdicts. */
  adoptHoldsOf(verdicts: Iterable<readonly [CacheName, Verdict]>): void {
    if (this.isLocalComplete) return;
    for (const [name, verdict] of verdicts)
      if (!verdict.isAvailable) this.adoptHold(name, findingsOf(verdict.cause).hold ?? null);
  }

  /** Adds the response counters that a stat poll has summed over the delivery services. */
  countResponses(name: CacheName, counts: ResponseCounts, monotonicMs: number): void {
    const cache = this.#states.get(name);
    if (cache !== undefined && cache.polls.stat.last !== null)
      cache.polls.countResponses('stat', counts, monotonicMs);
  }

  /** Restarts the measurement of a cache's share of 5xx. */
  forgetErrors(name: CacheName): void {
    const polls = this.#states.get(name)?.polls;
    if (polls?.errors) polls.errors = null;
  }

  /** Holds a cache for the finding `errors`, if this monitor's polls decide on it. */
  eject(name: CacheName, errors: ErrorShares, nowMs: number): void {
    const cache = this.#states.get(name);
    if (cache !== undefined && hasOwnVerdict(cache))
      this.#changeHold(cache, () => cache.eject(errors, nowMs));
  }

  /** Ends a cache's hold from its next poll on, if it has this reason. It still counts as a repeat. */
  endHold(name: CacheName, reason: HoldReason, nowMs: number): void {
    const cache = this.#states.get(name);
    if (cache !== undefined) this.#changeHold(cache, () => cache.endHold(reason, nowMs));
  }

  /** Returns the caches whose config, phase, verdicts or hold may have changed since the last call. */
  takeChanges(): readonly CacheState[] {
    const changed = [...this.#changed];
    if (changed.length > 0) this.#changed.clear();
    return changed;
  }

  get(name: CacheName): CacheState | undefined {
    return this.#states.get(name);
  }

  /** All caches in the config, sorted by name. Includes those that are OFFLINE or of unknown status. */
  get configured(): readonly CacheState[] {
    return this.#configured;
  }

  /** The caches that this monitor polls, sorted by name. */
  get polledLocally(): readonly CacheState[] {
    return this.#polledLocally;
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

  /** Increases when the config, phase, verdicts or hold of any cache may have changed. */
  get changeRevision(): number {
    return this.#changeRevision;
  }

  /** The end of the latest poll, in ms since the epoch, or 0 if there was none. */
  get lastPollMs(): number {
    return this.#lastPollMs;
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
  get isLocalComplete(): boolean {
    return this.#isConfigured && this.#unpolledCount === 0;
  }

  /** Returns up to `limit` caches that keep `isComplete` false. */
  unknown(limit: number): readonly CacheName[] {
    return namesOf(this.#sorted, (cache) => !isKnown(cache), limit);
  }

  /** Returns up to `limit` caches that keep `isLocalComplete` false. */
  unpolled(limit: number): readonly CacheName[] {
    return namesOf(this.#polledLocally, needsMorePolls, limit);
  }

  #ownership(name: CacheName, polledElsewhere: ReadonlySet<CacheName>): Ownership {
    return { isPolledHere: !polledElsewhere.has(name), problem: this.#unpollable.get(name) ?? null };
  }

  #pollersChanged(): void {
    this.#polledLocally = this.#sorted.filter(isPolledLocally);
    this.#unknownCount = this.#sorted.filter((cache) => !isKnown(cache)).length;
    this.#unpolledCount = this.#polledLocally.filter(needsMorePolls).length;
    this.#revision++;
    this.#verdictRevision++;
    this.#pollersRevision++;
    this.#changeRevision++;
    this.#changed.clear();
    for (const cache of this.#sorted) this.#markChanged(cache);
  }

  #change(cache: CacheState, timeMs: number, apply: () => PollEffect): boolean {
    const { phase, verdict, decided, hold } = cache;
    const { event, hasChanged } = apply();
    if (event !== null) this.#onEvent(event);
    this.#revision++;
    if (cache.verdict !== verdict || cache.decided !== decided) {
      this.#verdictRevision++;
      this.#markChanged(cache);
      this.#onVerdict(cache, timeMs);
    }
    if (cache.hold !== hold) this.#markChanged(cache);
    this.#countProgress(cache, { phase, verdict });
    return hasChanged;
  }

  #markChanged(cache: CacheState): void {
    this.#changed.add(cache);
    this.#changeRevision++;
  }

  #changeHold(cache: CacheState, change: () => void): void {
    change();
    this.#markChanged(cache);
  }

  /** Polls and reports only ever make a cache known, or end its need for polls. */
  #countProgress(cache: CacheState, before: Pick<CacheState, 'phase' | 'verdict'>): void {
    const isNewlyKnown = isKnown(cache) !== isKnown(before);
    if (cache.phase === before.phase && !isNewlyKnown) return;
    this.#markChanged(cache);
    if (isNewlyKnown) this.#unknownCount--;
    if (needsMorePolls(cache) !== needsMorePolls(before)) this.#unpolledCount--;
    this.#onProgress();
  }

  /** One response reports thousands of caches, which share one source object to save memory. */
  #receivedSource({ from, receivedMs, lastPollMs, sharedTimes }: ReceivedVerdict): VerdictSource {
    if (sharedTimes !== undefined) return Object.assign(sharedTimes, { from, receivedMs, lastPollMs });
    const last = this.#lastReceived;
    if (last?.from === from && last.receivedMs === receivedMs) return last;
    this.#lastReceived = { kind: 'received', from, receivedMs };
    return this.#lastReceived;
  }
}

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
