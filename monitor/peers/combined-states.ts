import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { finish, type Work } from '../../common/work.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import { type AvailabilityEvent, eventTypeOf } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { DOWN, sameVerdict, type Verdict } from '../health/verdict.ts';
import { combine, isDisputed } from './combine.ts';
import { CombinedServices } from './combined-services.ts';
import { clearedText, detectedText } from './override.ts';
import type { PeerChange, PeerStates } from './peer-states.ts';
import type { Since } from './since.ts';

export type { Since } from './since.ts';

/** `recentChanges` looks back this far, and counts up to this many. */
const RECENT_MS = 15 * 60_000;
const MOST_RECENT_CHANGES = 16;

const NO_TIMES: readonly number[] = [];

/** One cache, as this monitor and its peers together see it. */
export class CombinedCache {
  readonly state: CacheState;
  /** null: nobody has polled it yet. */
  verdict: Verdict | null = null;
  /** null: as long as there is no verdict. */
  since: Since | null = null;
  /** Whether the peers have overruled the local verdict. */
  isOverridden = false;
  /** Whether some monitors, of this one and its peers, see it available and others do not. */
  isDisputed = false;
  /** How often its availability has changed. The first verdict is no change. */
  changes = 0;
  #changeTimes = NO_TIMES;

  constructor(state: CacheState) {
    this.state = state;
  }

  get subject(): MonitoredCache {
    return this.state.subject;
  }

  /** Of the local state (D50). */
  get lastPollMs(): number | null {
    return this.state.lastPollMs;
  }

  get isAvailable(): boolean {
    return this.verdict?.isAvailable ?? false;
  }

  /** How often its availability has changed in the last 15 minutes; 16 at most. */
  recentChanges(nowMs: number): number {
    if (this.changes === 0) return 0;
    return this.#changeTimes.filter((timeMs) => nowMs - timeMs < RECENT_MS).length;
  }

  /** Records a change of its availability, or its first verdict. */
  markChange(timeMs: number, isFirst: boolean): void {
    this.since = { timeMs, isLonger: isFirst };
    if (isFirst) return;
    this.changes++;
    this.#changeTimes = this.#changeTimes.slice(1 - MOST_RECENT_CHANGES).concat(timeMs);
  }
}

export interface CombinedOptions {
  readonly peers: PeerStates<string>;
  /** Statistics, where there are any; otherwise caches alone decide (D44). */
  readonly deliveryServices: DeliveryServiceAvailability;
  /** Whether the peers are members of a group, each of which polls a part of the CDN. */
  readonly isDistributed: boolean;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** The combined verdict on a cache has changed, or its reason, or whether it is disputed. */
  readonly onChange?: (cache: CombinedCache, timeMs: number) => void;
}

/**
 * The combined states: reference 7.3. When the local verdict or a peer's opinion on a cache changes, only
 * this cache is combined again. Only `apply` walks over all caches.
 */
export class CombinedStates {
  /** Available here, or at a peer. */
  readonly deliveryServices: CombinedServices;
  /** Available here. */
  readonly localServices: DeliveryServiceAvailability;
  readonly #peers: PeerStates<string>;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #onChange: CombinedOptions['onChange'];
  #caches = new Map<CacheName, CombinedCache>();
  #sorted: readonly CombinedCache[] = [];
  #protocol: HealthProtocol = 'optimistic';
  #revision = 0;

  constructor({ peers, deliveryServices, isDistributed, onEvent, onChange }: CombinedOptions) {
    this.#peers = peers;
    this.localServices = deliveryServices;
    this.#onEvent = onEvent;
    this.#onChange = onChange;
    this.deliveryServices = new CombinedServices(deliveryServices, peers, isDistributed);
  }

  /** Takes over a new config, after the local states and the peers did. */
  apply(
    locals: readonly CacheState[],
    deliveryServices: readonly DeliveryServiceId[],
    protocol: HealthProtocol,
    nowMs: number,
  ): void {
    finish(this.applyCaches(locals, protocol, nowMs));
    finish(this.applyServices(deliveryServices, nowMs));
  }

  /** The first half of `apply`. Caches are added and removed together, with their verdicts. */
  *applyCaches(locals: readonly CacheState[], protocol: HealthProtocol, nowMs: number): Work {
    this.#protocol = protocol;
    this.deliveryServices.apply(protocol);
    const before = this.#caches;
    const caches = new Map<CacheName, CombinedCache>();
    for (const state of locals) {
      const { name } = state.subject;
      const known = before.get(name);
      const cache = known?.state === state ? known : new CombinedCache(state);
      caches.set(name, cache);
      // From now on it follows changes, although it is not published yet.
      before.set(name, cache);
      this.#combine(cache, nowMs);
      yield;
    }
    this.#caches = caches;
    this.#sorted = [...caches.values()];
    this.#revision++;
  }

  /** The second half of `apply`. Verdicts may change between its steps. */
  *applyServices(deliveryServices: readonly DeliveryServiceId[], nowMs: number): Work {
    yield* this.localServices.applyInSteps(deliveryServices, this.#caches, nowMs);
    this.#revision++;
  }

  /** The local verdict on a cache has changed. */
  localChanged({ subject: { name } }: CacheState, timeMs: number): void {
    this.#combineAnew(name, timeMs);
  }

  /** What peers say has changed. */
  peersChanged({ caches, deliveryServices }: PeerChange, timeMs: number): void {
    for (const name of caches) this.#combineAnew(name, timeMs);
    if (deliveryServices.length > 0) this.#revision++;
  }

  get(name: CacheName): CombinedCache | undefined {
    return this.#caches.get(name);
  }

  /** All caches with a state, by name. */
  get sorted(): readonly CombinedCache[] {
    return this.#sorted;
  }

  /** Changes when a combined verdict does, or what peers say of a delivery service. */
  get revision(): number {
    return this.#revision;
  }

  #combineAnew(name: CacheName, timeMs: number): void {
    const cache = this.#caches.get(name);
    if (cache === undefined) return;
    const wasAvailable = cache.isAvailable;
    this.#combine(cache, timeMs);
    if (cache.isAvailable !== wasAvailable)
      this.localServices.cacheChanged(cache.subject, cache.isAvailable, timeMs);
  }

  #combine(cache: CombinedCache, timeMs: number): void {
    const { state } = cache;
    const local = state.verdict;
    // Traffic Ops decides whether a cache is in service. Peers may not know its newest decision yet.
    const isInService = state.subject.status === 'REPORTED';
    const { name } = state.subject;
    const opinions = isInService ? this.#peers.opinions(name) : [];
    const verdict = combine(local, opinions, this.#protocol, (opinion) =>
      this.#peers.reporterOf(name, opinion),
    );
    const before = cache.verdict;
    if (!sameVerdict(cache.verdict ?? DOWN, verdict ?? DOWN)) {
      cache.verdict = verdict;
      this.#revision++;
    } else cache.verdict ??= verdict;
    if (cache.verdict !== null && cache.isAvailable !== before?.isAvailable)
      cache.markChange(timeMs, before === null);
    this.#setOverridden(cache, local !== null && cache.isAvailable !== local.isAvailable, timeMs);
    const wasDisputed = cache.isDisputed;
    cache.isDisputed = isDisputed(local, opinions);
    if (cache.verdict !== before || cache.isDisputed !== wasDisputed) this.#onChange?.(cache, timeMs);
  }

  /** A cache that is available here anyway is not overridden (D49), nor one that has not been polled yet. */
  #setOverridden(cache: CombinedCache, isOverridden: boolean, timeMs: number): void {
    if (cache.isOverridden === isOverridden) return;
    cache.isOverridden = isOverridden;
    const { subject, verdict } = cache;
    const view = { cache: subject.name, local: cache.state.verdict, peers: this.#peers.available };
    const { isAvailable, ipv4Available, ipv6Available } = verdict ?? DOWN;
    this.#onEvent({
      timeMs,
      description: isOverridden ? detectedText(view, this.#protocol) : clearedText(view, this.#protocol),
      name: subject.name,
      type: eventTypeOf(subject.type),
      isAvailable,
      ipv4Available,
      ipv6Available,
    });
  }
}
