import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { Since, Stay } from '../api/shared-schemas.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { Cause } from '../health/cause.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import { type AvailabilityEvent, eventTypeOf } from '../health/events.ts';
import { noted } from '../health/explain.ts';
import { findingsOf } from '../health/findings.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { isUnmeasured } from '../health/overload.ts';
import { statusText } from '../health/status-text.ts';
import { DOWN, sameVerdict, type Verdict } from '../health/verdict.ts';
import { clearedText, combine, detectedText, isDisputed, withOverrideCause } from './combine.ts';
import { KeptVerdict, type Measure, Minimums, verdictIfKept } from './minimum.ts';
import type { PeerAnswer, PeerVerdict } from './peer-answer.ts';
import type { PeerChange, PeerStates } from './peer-states.ts';

/** The window and the upper limit of `recentChanges`. */
const RECENT_MS = 15 * 60_000;
const MAX_RECENT_CHANGES = 16;

/** The time that the pollers of a cache get to end its hold. They may not have seen the same minimum. */
const MAX_RELEASE_MS = 20_000;

const NO_TIMES: readonly number[] = [];

/** The combined view that this monitor and its peers have of one cache. */
export class CombinedCache {
  readonly state: CacheState;
  /** The combined verdict, or null if no monitor has polled the cache yet. */
  agreed: Verdict | null = null;
  /** Its verdict if a minimum applies, or null unless it is merely overloaded. */
  ifKept: Verdict | null = null;
  /** Set while a minimum keeps it available. */
  kept: KeptVerdict | null = null;
  /** The availability that routers get. */
  isAvailable = false;
  /** The time of the last change of availability, or null while there is no verdict. */
  since: Since | null = null;
  /** True if peers have overridden the local verdict. */
  isOverridden = false;
  /** True if this monitor and its peers do not all agree on the availability. */
  isDisputed = false;
  /** The number of availability changes, not counting the first verdict. */
  changes = 0;
  #changeTimes = NO_TIMES;

  constructor(state: CacheState) {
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
  get verdict(): Verdict | null {
    return this.kept?.verdict ?? this.agreed;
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
  readonly peers: PeerStates<string>;
  /** Uses statistics if stat polling is on, and only the availability of caches otherwise (D44). */
  readonly deliveryServices: DeliveryServiceAvailability;
  /** True if the peers are members of one group, each polling a part of the CDN. */
  readonly isDistributed: boolean;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called when a combined verdict, its reason or `isDisputed` changes. */
  readonly onChange?: (cache: CombinedCache, timeMs: number) => void;
  /** Called to end the hold of a cache that passes its thresholds when a minimum stops keeping it. */
  readonly endHold?: (cache: CacheName, timeMs: number) => void;
  /** Called only while a cache is overloaded. Without it, the minimums count only caches. */
  readonly measure?: Measure<CombinedCache>;
}

/**
 * Holds the combined states, which are published to routers. A change in the local verdict or in a peer's
 * opinion recombines only the affected cache. Only `apply` iterates over all caches. The minimums come last, so
 * they never change the verdicts that peers get.
 */
export class CombinedStates {
  /** The availability of delivery services, combined with that of the peers. */
  readonly deliveryServices: CombinedServices;
  /** The local availability of delivery services. */
  readonly localServices: DeliveryServiceAvailability;
  readonly #peers: PeerStates<string>;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onChange: CombinedOptions['onChange'];
  readonly #endHold: CombinedOptions['endHold'];
  readonly #measure: Measure<CombinedCache> | null;
  #caches = new Map<CacheName, CombinedCache>();
  #sorted: readonly CombinedCache[] = [];
  #minimums = new Minimums<CombinedCache>([], null, null);
  #protocol: HealthProtocol = 'optimistic';
  #revision = 0;
  #batch: Set<CacheName> | null = null;
  /** The held caches that stay available after their minimum has ended, each with the end of that wait. */
  readonly #releasing = new Map<CacheName, number>();

  constructor(options: CombinedOptions) {
    const { peers, deliveryServices, isDistributed, onEvent, onChange, endHold, measure = null } = options;
    this.#peers = peers;
    this.localServices = deliveryServices;
    this.#onEvent = onEvent;
    this.#onChange = onChange;
    this.#endHold = endHold;
    this.#measure = measure;
    this.deliveryServices = new CombinedServices(deliveryServices, peers, isDistributed);
  }

  /** Applies a new config: recombines every cache in `locals` with the peers' current opinions. */
  apply(
    locals: readonly CacheState[],
    deliveryServices: readonly DeliveryServiceId[],
    protocol: HealthProtocol,
    nowMs: number,
  ): void {
    this.#protocol = protocol;
    this.deliveryServices.apply(protocol);
    this.#sorted = locals.map((state) => {
      const known = this.#caches.get(state.monitored.name);
      return known?.state === state ? known : new CombinedCache(state);
    });
    this.#caches = new Map(this.#sorted.map((cache) => [cache.monitored.name, cache]));
    keepOnly(this.#releasing, this.#caches);
    this.#minimums = new Minimums(this.#sorted, this.#minimums, this.#measure);
    this.#update(this.#sorted, nowMs);
    const available = this.#sorted.filter(({ isAvailable }) => isAvailable).map(({ monitored }) => monitored);
    this.localServices.apply(deliveryServices, available, nowMs);
    this.#revision++;
  }

  /** Recombines a cache whose local verdict has changed. */
  localChanged({ monitored: { name } }: CacheState, timeMs: number): void {
    if (this.#batch === null) this.#recombine([name], timeMs);
    else this.#batch.add(name);
  }

  /** Applies the minimums once to all verdicts that `change` sets, so that they see no state in between. */
  inBatch(change: () => void, timeMs: number): void {
    const names = new Set<CacheName>();
    this.#batch = names;
    try {
      change();
    } finally {
      this.#batch = null;
      this.#recombine([...names], timeMs);
    }
  }

  /** Recombines the caches on which a peer's opinion has changed. */
  peersChanged({ caches, deliveryServices }: PeerChange, timeMs: number): void {
    this.#recombine(caches, timeMs);
    if (deliveryServices.length > 0) this.#revision++;
  }

  /** Ends the minimums whose time is up, and adopts those that stay in force on another monitor. */
  reviewMinimums(nowMs: number, stays: readonly Stay[] = []): void {
    const caches = this.#minimums.review(stays, nowMs);
    this.#recombine([...caches.map(({ monitored }) => monitored.name), ...this.#releasing.keys()], nowMs);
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

  #recombine(names: readonly CacheName[], timeMs: number): void {
    const caches = names.flatMap((name) => this.#caches.get(name) ?? []);
    for (const { monitored, isAvailable } of this.#update(caches, timeMs))
      this.localServices.cacheChanged(monitored, isAvailable, timeMs);
  }

  /** Combines all caches before it applies the minimums. Returns the caches whose availability has changed. */
  #update(caches: readonly CombinedCache[], timeMs: number): readonly CombinedCache[] {
    const changed = new Set(caches.filter((cache) => this.#combine(cache, timeMs)));
    const crossing = this.#minimums.update(caches, timeMs);
    // One report brings the first verdicts on thousands of caches.
    const first = { timeMs, isLonger: true };
    return [...caches, ...crossing].filter((cache) => {
      const wasAvailable = cache.isAvailable;
      const hasChanged = this.#keep(cache, timeMs) || changed.has(cache);
      changed.delete(cache);
      cache.isAvailable = cache.kept !== null || cache.agreed?.isAvailable === true;
      if (cache.agreed !== null && (cache.since === null || cache.isAvailable !== wasAvailable))
        cache.markChange(cache.since === null ? first : { timeMs, isLonger: false });
      if (hasChanged) this.#onChange?.(cache, timeMs);
      return cache.isAvailable !== wasAvailable;
    });
  }

  /** Applies the minimums to a cache. Returns true if that changes its verdict. */
  #keep(cache: CombinedCache, timeMs: number): boolean {
    const { ifKept, kept: before } = cache;
    let keeper = this.#minimums.keeperOf(cache);
    // It has passed with its traffic, so it stays until the monitors that poll it have ended their holds.
    const { name } = cache.monitored;
    const untilMs = this.#releasing.get(name) ?? timeMs + MAX_RELEASE_MS;
    if (
      keeper === null &&
      before !== null &&
      findingsOf(ifKept?.cause).overload === 'held' &&
      timeMs < untilMs
    ) {
      keeper = before;
      this.#releasing.set(name, untilMs);
      this.#endHold?.(name, timeMs);
    } else this.#releasing.delete(name);
    cache.kept = keeper === null || ifKept === null ? null : new KeptVerdict(keeper, ifKept);
    if (cache.kept === before) return false;
    this.#revision++;
    const { cause } = cache.verdict ?? DOWN;
    if (before === null) this.#emit(cache, cache.verdict, cause, timeMs);
    else if (cache.kept === null)
      this.#emit(cache, cache.verdict, noted(cause, 'no longer kept available'), timeMs);
    return true;
  }

  /** Returns true if the combined verdict or `isDisputed` has changed. */
  #combine(cache: CombinedCache, timeMs: number): boolean {
    const { state } = cache;
    const local = state.verdict;
    // Traffic Ops decides whether a cache is in service, and peers may have an older snapshot.
    const isInService = state.monitored.status === 'REPORTED';
    const { name } = state.monitored;
    const opinions = isInService ? this.#peers.opinions(name) : [];
    // In distributed mode, the rule has counted the polls of the peers already.
    const [base, counted] = state.decided === null ? [local, opinions] : [state.decided, []];
    const reporterOf = (opinion: PeerVerdict): string | null => this.#peers.reporterOf(name, opinion);
    const agreed =
      state.decided === null
        ? combine(local, opinions, this.#protocol, reporterOf)
        : withOverrideCause(state.decided, local, opinions, reporterOf);
    const ifKept = verdictIfKept({ monitored: state.monitored, agreed }, base, counted, this.#protocol);
    // A good payload over one IP family measures the whole cache. Otherwise exporters that listen only on IPv4
    // would keep a minimum in force for ever.
    const isMeasured = ifKept !== null && agreed?.isAvailable === true && isUnmeasured(ifKept.cause);
    const verdict = isMeasured ? ifKept : agreed;
    const before = cache.agreed;
    if (!sameVerdict(before ?? DOWN, verdict ?? DOWN)) {
      cache.agreed = verdict;
      this.#revision++;
    } else cache.agreed ??= verdict;
    cache.ifKept = isMeasured ? null : ifKept;
    this.#setOverridden(cache, local !== null && verdict?.isAvailable !== local.isAvailable, timeMs);
    const wasDisputed = cache.isDisputed;
    cache.isDisputed = isDisputed(local, opinions);
    return cache.agreed !== before || cache.isDisputed !== wasDisputed;
  }

  /**
   * Logs the start or end of an override. Peers that agree (D49) or an unpolled cache are not an override.
   */
  #setOverridden(cache: CombinedCache, isOverridden: boolean, timeMs: number): void {
    if (cache.isOverridden === isOverridden) return;
    cache.isOverridden = isOverridden;
    const view = { cache: cache.monitored.name, local: cache.state.verdict, peers: this.#peers.available };
    const text = isOverridden ? detectedText(view, this.#protocol) : clearedText(view, this.#protocol);
    this.#emit(cache, cache.agreed, text, timeMs);
  }

  #emit({ monitored }: CombinedCache, verdict: Verdict | null, cause: Cause | string, timeMs: number): void {
    const { isAvailable, ipv4Available, ipv6Available } = verdict ?? DOWN;
    this.#onEvent({
      timeMs,
      ...(typeof cause === 'string' ? { description: cause } : { description: statusText({ cause }), cause }),
      name: monitored.name,
      type: eventTypeOf(monitored.type),
      isAvailable,
      ipv4Available,
      ipv6Available,
    });
  }
}

/**
 * Combines the availability of delivery services. Optimistic: up here or at any available peer. Pessimistic:
 * up here and at every available peer that knows the delivery service. Distributed mode ignores peers,
 * because this monitor knows the traffic of the whole CDN, and a starting or older member does not.
 */
class CombinedServices {
  readonly #local: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>;
  readonly #peers: PeerStates<string>;
  readonly #isDistributed: boolean;
  readonly #hasServiceStates = new WeakMap<PeerAnswer, boolean>();
  #protocol: HealthProtocol = 'optimistic';

  constructor(
    local: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>,
    peers: PeerStates<string>,
    isDistributed: boolean,
  ) {
    this.#local = local;
    this.#peers = peers;
    this.#isDistributed = isDistributed;
  }

  apply(protocol: HealthProtocol): void {
    this.#protocol = protocol;
  }

  isAvailable(id: DeliveryServiceId): boolean {
    const local = this.#local.isAvailable(id);
    const { available } = this.#peers;
    if (this.#isDistributed) return local;
    if (this.#protocol === 'optimistic')
      return local || available.some(({ answer }) => answer.deliveryServices.get(id) ?? false);
    if (!local) return false;
    return available.every(
      ({ answer }) => !this.#reportsServices(answer) || (answer.deliveryServices.get(id) ?? true),
    );
  }

  /** The locally configured delivery services, sorted by name. */
  get sorted(): readonly DeliveryServiceId[] {
    return this.#local.sorted;
  }

  /** Returns false for a Go monitor without stat polling, which reports every delivery service down (D44). */
  #reportsServices(answer: PeerAnswer): boolean {
    let reports = this.#hasServiceStates.get(answer);
    if (reports === undefined) {
      const caches = [...answer.caches.values()];
      reports =
        [...answer.deliveryServices.values()].includes(true) || !caches.some((cache) => cache.isAvailable);
      this.#hasServiceStates.set(answer, reports);
    }
    return reports;
  }
}
