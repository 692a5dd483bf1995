import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { Since, Stay } from '../api/shared-schemas.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import { type AvailabilityEvent, cacheEvent } from '../health/events.ts';
import { noted } from '../health/explain.ts';
import { findingsOf } from '../health/findings.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { DOWN, sameVerdict, type Verdict } from '../health/verdict.ts';
import type { CacheView } from './cache-view.ts';
import type { Decided } from './combine.ts';
import { KeptVerdict, type Measure, Minimums } from './minimum.ts';
import { PeerServices } from './peer-services.ts';

/** The window and the upper limit of `recentChanges`. */
const RECENT_MS = 15 * 60_000;
const MAX_RECENT_CHANGES = 16;

/** The time that the pollers of a cache get to end its hold. They may not have seen the same minimum. */
const MAX_RELEASE_MS = 20_000;

const NO_TIMES: readonly number[] = [];

/** What a `Decider` has made of the verdicts on one cache. */
export interface Decision extends Decided {
  readonly state: CacheView;
  /** True if this monitor and its peers do not all agree on the availability. With groups it is never set. */
  readonly isDisputed: boolean;
}

/** The decided and the served verdict on one cache. */
export class CombinedCache {
  readonly state: CacheView;
  /** These two are as in the last `Decision`. */
  decided: Verdict | null = null;
  despiteOverload: Verdict | null = null;
  /** Set while a minimum keeps it available. */
  kept: KeptVerdict | null = null;
  /** The availability that routers get. */
  isAvailable = false;
  /** The time of the last change of availability, or null while there is no verdict. */
  since: Since | null = null;
  /** True if this monitor and its peers do not all agree on the availability. */
  isDisputed = false;
  /** The number of availability changes, not counting the first verdict. */
  changes = 0;
  #changeTimes = NO_TIMES;

  constructor(state: CacheView) {
    this.state = state;
  }

  get monitored(): MonitoredCache {
    return this.state.monitored;
  }

  /** The time of the poll behind the local verdict (D50). */
  get lastPollMs(): number | null {
    return this.state.lastPollMs;
  }

  /** The verdict that routers get, or null if no monitor has polled the cache yet. */
  get served(): Verdict | null {
    return this.kept?.verdict ?? this.decided;
  }

  /** True if other monitors have overridden the local verdict. */
  get isOverridden(): boolean {
    const { verdict } = this.state;
    return verdict !== null && this.decided?.isAvailable !== verdict.isAvailable;
  }

  /** Returns the number of availability changes in the last 15 minutes, up to 16. */
  recentChanges(nowMs: number): number {
    return this.#changeTimes.filter((timeMs) => nowMs - timeMs < RECENT_MS).length;
  }

  /** Records a change of availability, or the first verdict. */
  markChange(since: Since): void {
    this.since = since;
    if (since.isLonger) return;
    this.changes++;
    this.#changeTimes = this.#changeTimes.slice(1 - MAX_RECENT_CHANGES).concat(since.timeMs);
  }
}

export interface CombinedOptions {
  /** Uses statistics if stat polling is on, and only the availability of caches otherwise (D44). */
  readonly deliveryServices: DeliveryServiceAvailability;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called when a combined verdict, its reason or `isDisputed` changes. */
  readonly onChange?: (cache: CombinedCache, timeMs: number) => void;
  /** Called to end the hold of a cache that passes its thresholds when a minimum stops keeping it. */
  readonly endHold?: (cache: CacheName, timeMs: number) => void;
  /** Called only while a cache is overloaded. Without it, the minimums count only caches. */
  readonly measure?: Measure<CombinedCache>;
}

/**
 * Applies the minimums to the decided verdicts, and holds the result for routers. A decision touches only its own
 * cache, unless a minimum begins or ends by it.
 */
export class CombinedStates {
  /** The availability of delivery services that routers get. */
  readonly deliveryServices: PeerServices;
  /** The local availability of delivery services. */
  readonly localServices: DeliveryServiceAvailability;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onChange: CombinedOptions['onChange'];
  readonly #endHold: CombinedOptions['endHold'];
  readonly #measure: Measure<CombinedCache> | null;
  #caches = new Map<CacheName, CombinedCache>();
  #sorted: readonly CombinedCache[] = [];
  #minimums = new Minimums<CombinedCache>([], null, null);
  #revision = 0;
  /** The held caches that stay available after their minimum has ended, each with the end of that wait. */
  readonly #releasing = new Map<CacheName, number>();

  constructor(options: CombinedOptions) {
    const { deliveryServices, onEvent, onChange, endHold, measure = null } = options;
    this.localServices = deliveryServices;
    this.#onEvent = onEvent;
    this.#onChange = onChange;
    this.#endHold = endHold;
    this.#measure = measure;
    this.deliveryServices = new PeerServices(deliveryServices);
  }

  /** Takes the decisions on all caches of a new plan, sorted by name. */
  apply(decisions: readonly Decision[], deliveryServices: readonly DeliveryServiceId[], nowMs: number): void {
    this.#sorted = decisions.map(({ state }) => {
      const known = this.#caches.get(state.monitored.name);
      return known?.state === state ? known : new CombinedCache(state);
    });
    this.#caches = new Map(this.#sorted.map((cache) => [cache.monitored.name, cache]));
    keepOnly(this.#releasing, this.#caches);
    this.#minimums = new Minimums(this.#sorted, this.#minimums, this.#measure);
    this.#update(this.#sorted, nowMs, this.#take(decisions));
    const available = this.#sorted.filter(({ isAvailable }) => isAvailable).map(({ monitored }) => monitored);
    this.localServices.apply(deliveryServices, available, nowMs);
    this.#revision++;
  }

  /** Takes decisions that belong together, so that the minimums see no state in between. */
  update(decisions: readonly Decision[], timeMs: number): void {
    const names = decisions.map(({ state }) => state.monitored.name);
    this.#serve(names, timeMs, this.#take(decisions));
  }

  /** Notes that a peer has changed the availability of a delivery service. */
  servicesChanged(): void {
    this.#revision++;
  }

  /** Ends the minimums whose time is up, and adopts those that stay in force on another monitor. */
  reviewMinimums(nowMs: number, stays: readonly Stay[] = []): void {
    const caches = this.#minimums.review(stays, nowMs);
    this.#serve([...caches.map(({ monitored }) => monitored.name), ...this.#releasing.keys()], nowMs);
  }

  /** Returns the minimums that stay in force after relapses or a lack of room. Normally there are none. */
  stays(nowMs: number): readonly Stay[] {
    return this.#minimums.stays(nowMs);
  }

  get(name: CacheName): CombinedCache | undefined {
    return this.#caches.get(name);
  }

  /** All published caches, sorted by name. */
  get sorted(): readonly CombinedCache[] {
    return this.#sorted;
  }

  /** Increases when a combined verdict or a peer's opinion on a delivery service changes. */
  get revision(): number {
    return this.#revision;
  }

  /** Returns the caches whose decided verdict or `isDisputed` has changed. */
  #take(decisions: readonly Decision[]): Set<CombinedCache> {
    const changed = new Set<CombinedCache>();
    for (const { state, verdict, despiteOverload, isDisputed } of decisions) {
      const cache = this.#caches.get(state.monitored.name);
      if (cache === undefined) continue;
      const before = cache.decided;
      if (!sameVerdict(before ?? DOWN, verdict ?? DOWN)) {
        cache.decided = verdict;
        this.#revision++;
      } else cache.decided ??= verdict;
      if (cache.decided !== before || cache.isDisputed !== isDisputed) changed.add(cache);
      cache.despiteOverload = despiteOverload;
      cache.isDisputed = isDisputed;
    }
    return changed;
  }

  #serve(names: readonly CacheName[], timeMs: number, changed = new Set<CombinedCache>()): void {
    const caches = names.flatMap((name) => this.#caches.get(name) ?? []);
    for (const { monitored, isAvailable } of this.#update(caches, timeMs, changed))
      this.localServices.cacheChanged(monitored, isAvailable, timeMs);
  }

  /** Applies the minimums. Returns the caches whose availability has changed. */
  #update(
    caches: readonly CombinedCache[],
    timeMs: number,
    changed: Set<CombinedCache>,
  ): readonly CombinedCache[] {
    const crossing = this.#minimums.update(caches, timeMs);
    // One report brings the first verdicts on thousands of caches.
    const first = { timeMs, isLonger: true };
    return [...caches, ...crossing].filter((cache) => {
      const wasAvailable = cache.isAvailable;
      const hasChanged = this.#keep(cache, timeMs) || changed.has(cache);
      changed.delete(cache);
      cache.isAvailable = cache.kept !== null || cache.decided?.isAvailable === true;
      if (cache.decided !== null && (cache.since === null || cache.isAvailable !== wasAvailable))
        cache.markChange(cache.since === null ? first : { timeMs, isLonger: false });
      if (hasChanged) this.#onChange?.(cache, timeMs);
      return cache.isAvailable !== wasAvailable;
    });
  }

  /** Applies the minimums to a cache. Returns true if that changes its verdict. */
  #keep(cache: CombinedCache, timeMs: number): boolean {
    const { despiteOverload, kept: before } = cache;
    let keeper = this.#minimums.keeperOf(cache);
    // It has passed with its traffic, so it stays until the monitors that poll it have ended their holds.
    const { name } = cache.monitored;
    const untilMs = Math.min(this.#releasing.get(name) ?? Infinity, timeMs + MAX_RELEASE_MS);
    if (
      keeper === null &&
      before !== null &&
      findingsOf(despiteOverload?.cause).overload === 'held' &&
      timeMs < untilMs
    ) {
      keeper = before;
      this.#releasing.set(name, untilMs);
      this.#endHold?.(name, timeMs);
    } else this.#releasing.delete(name);
    cache.kept =
      keeper === null || despiteOverload === null ? null : new KeptVerdict(keeper, despiteOverload);
    if (cache.kept === before) return false;
    this.#revision++;
    const { monitored, served } = cache;
    const { cause } = served ?? DOWN;
    if (before === null) this.#onEvent(cacheEvent(monitored, served, cause, timeMs));
    else if (cache.kept === null)
      this.#onEvent(cacheEvent(monitored, served, noted(cause, 'no longer kept available'), timeMs));
    return true;
  }
}
