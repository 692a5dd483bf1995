import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { NO_OTHERS, type Others, type Ownership, type PollingRules } from './cache-inputs.ts';
import { type CacheState, hasOwnVerdict, isPolledLocally, needsMorePolls } from './cache-state.ts';
import type { ResponseCounts } from './error-window.ts';
import { findingsOf } from './findings.ts';
import type { ErrorShares, Hold, HoldReason } from './hold.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { TrackedCache } from './tracked-cache.ts';
import type { Verdict } from './verdict.ts';

/** The part of a snapshot that the health protocol needs. */
export interface HealthConfig extends Pick<PollingRules, 'protocol' | 'gatedBy'> {
  readonly others?: Others;
  /** The new name of each renamed cache, keyed by its old one. */
  readonly newNames?: ReadonlyMap<CacheName, CacheName>;
  readonly monitoredCaches: readonly MonitoredCache[];
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** Caches that should be polled but cannot be, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** Caches that other monitors poll and report. Empty in legacy mode. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
}

/** Holds the own verdict on every cache. It comes from a poll or from the config, and a poll touches only its cache. */
export class CacheStates {
  #states = new Map<CacheName, TrackedCache>();
  #sorted: readonly TrackedCache[] = [];
  #polledLocally: readonly CacheState[] = [];
  #configured: readonly CacheState[] = [];
  #unpollable: ReadonlyMap<CacheName, string> = new Map();
  #unpolledCount = 0;
  #isConfigured = false;
  #polls = 0;
  #revision = 0;
  #verdictRevision = 0;
  #pollersRevision = 0;
  #changeRevision = 0;
  #lastPollMs = 0;
  readonly #changed = new Set<CacheState>();

  /** Records a poll and updates the own verdict. Polls of caches that this monitor does not poll are ignored. */
  record(poll: ParsedPoll): void {
    const cache = this.#states.get(poll.cache);
    if (cache?.acceptsPolls !== true) return;
    this.#polls++;
    this.#revision++;
    this.#lastPollMs = poll.endMs;
    this.#change(cache, () => cache.record(poll));
  }

  /**
   * Applies a new config. Caches that remain keep their state, also under a new name. A cache that is
   *
   * - removed, OFFLINE or of unknown status is dropped (D72);
   * - ONLINE is up;
   * - ADMIN_DOWN goes down immediately, without waiting for a poll;
   * - unpollable is down, and does not block the readiness gate (D5), unless another monitor polls it.
   */
  apply(config: HealthConfig): void {
    const { protocol, gatedBy, polledElsewhere, others = NO_OTHERS } = config;
    const states = new Map<CacheName, TrackedCache>();
    const offline: CacheState[] = [];
    const rules = { protocol, gatedBy, others };
    this.#unpollable = config.unpollable;
    const renamed = new Map([...(config.newNames ?? [])].map(([old, name]) => [name, this.#states.get(old)]));
    for (const monitored of config.monitoredCaches) {
      const { name, status } = monitored;
      if (status === 'OFFLINE' || status === 'invalid') {
        offline.push(new TrackedCache(monitored, rules));
        continue;
      }
      const cache = this.#states.get(name) ?? renamed.get(name) ?? new TrackedCache(monitored, rules);
      states.set(name, cache);
      cache.configure(monitored, this.#ownership(name, polledElsewhere), rules);
    }
    this.#states = states;
    this.#sorted = [...states.values()].sort(byName);
    this.#configured = offline.length === 0 ? this.#sorted : [...this.#sorted, ...offline].sort(byName);
    this.#isConfigured = true;
    this.#pollersChanged();
  }

  /** Ends the wait for the first result from a cache's new address or port. */
  dropUnproven(name: CacheName): void {
    const cache = this.#states.get(name);
    if (cache !== undefined) this.#change(cache, () => cache.dropUnproven());
  }

  /** Changes which caches other monitors poll, under the same config. */
  setPolledElsewhere(polledElsewhere: ReadonlySet<CacheName>): void {
    for (const cache of this.#sorted) cache.assign(this.#ownership(cache.monitored.name, polledElsewhere));
    this.#pollersChanged();
  }

  /** Notes that a cache has had enough successful stat polls for a local verdict. */
  markPolled(name: CacheName): void {
    const cache = this.#states.get(name);
    if (cache !== undefined) this.#change(cache, () => cache.markPolled());
  }

  /** Keeps the hold in the verdict of the monitors that measure a cache. Like all holds, it affects only later polls. */
  followHold(name: CacheName, verdict: Verdict): void {
    const cache = this.#states.get(name);
    if (cache !== undefined) this.#change(cache, () => cache.followHold(verdict));
  }

  /** Continues a hold from before this monitor's start, if it has no verdict of its own on the cache yet. */
  adoptHold(name: CacheName, hold: Hold | null): void {
    const cache = this.#states.get(name);
    if (cache !== undefined && needsMorePolls(cache)) this.#change(cache, () => cache.adoptHold(hold));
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
    if (cache !== undefined && hasOwnVerdict(cache)) this.#change(cache, () => cache.eject(errors, nowMs));
  }

  /** Ends a cache's hold from its next poll on, if it has this reason. It still counts as a repeat. */
  endHold(name: CacheName, reason: HoldReason, nowMs: number): void {
    const cache = this.#states.get(name);
    if (cache !== undefined) this.#change(cache, () => cache.endHold(reason, nowMs));
  }

  /** Returns the caches whose config, phase, own verdict or hold may have changed since the last call. */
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

  /** Increases with every poll and config. */
  get revision(): number {
    return this.#revision;
  }

  /** Increases when an own verdict or its reason changes. */
  get verdictRevision(): number {
    return this.#verdictRevision;
  }

  /** Increases when caches are added, removed or handed over. */
  get pollersRevision(): number {
    return this.#pollersRevision;
  }

  /** Increases when the config, phase, own verdict or hold of any cache may have changed. */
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

  /** True once there is a config and every cache that this monitor polls has a local verdict. */
  get isLocalComplete(): boolean {
    return this.#isConfigured && this.#unpolledCount === 0;
  }

  #ownership(name: CacheName, polledElsewhere: ReadonlySet<CacheName>): Ownership {
    return { isPolledHere: !polledElsewhere.has(name), problem: this.#unpollable.get(name) ?? null };
  }

  #pollersChanged(): void {
    this.#polledLocally = this.#sorted.filter(isPolledLocally);
    this.#unpolledCount = this.#polledLocally.filter(needsMorePolls).length;
    this.#revision++;
    this.#verdictRevision++;
    this.#pollersRevision++;
    this.#changeRevision++;
    this.#changed.clear();
    for (const cache of this.#sorted) this.#markChanged(cache);
  }

  #change(cache: CacheState, change: () => void): void {
    const { phase, own, hold } = cache;
    change();
    if (cache.own !== own) this.#verdictRevision++;
    // Only the end of the first polls changes the phase here.
    if (cache.phase !== phase) this.#unpolledCount--;
    if (cache.own !== own || cache.hold !== hold || cache.phase !== phase) this.#markChanged(cache);
  }

  #markChanged(cache: CacheState): void {
    this.#changed.add(cache);
    this.#changeRevision++;
  }
}

const byName = (a: CacheState, b: CacheState): number => (a.monitored.name < b.monitored.name ? -1 : 1);
