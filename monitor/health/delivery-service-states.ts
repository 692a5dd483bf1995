import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { finish, type Work } from '../../common/work.ts';
import type { AvailabilityEvent } from './events.ts';
import type { MonitoredCache } from './monitored-cache.ts';

/** The caches of a config, with their availability at the moment at which each is read. */
export type CountedCaches = ReadonlyMap<
  CacheName,
  { readonly subject: MonitoredCache; readonly isAvailable: boolean }
>;

/** Decides which delivery services are available as caches come and go. */
export interface DeliveryServiceAvailability {
  /** Counts again, from all available caches. */
  apply(ids: readonly DeliveryServiceId[], available: readonly MonitoredCache[], nowMs: number): void;
  /** The same in steps. Until the last one, the delivery services and their availability stay as they were. */
  applyInSteps(ids: readonly DeliveryServiceId[], caches: CountedCaches, nowMs: number): Work;
  /** A cache has become available or unavailable; called for changes only. */
  cacheChanged(cache: MonitoredCache, isAvailable: boolean, timeMs: number): void;
  isAvailable(id: DeliveryServiceId): boolean;
  /** By name. */
  readonly sorted: readonly DeliveryServiceId[];
}

const NONE: readonly DeliveryServiceId[] = [];

/**
 * Availability of delivery services without statistics: up while any assigned cache is up. Without stat
 * polls, the Go monitor leaves them all down (D44), which sends all traffic of the CDN to its bypass.
 */
export class DeliveryServiceStates implements DeliveryServiceAvailability {
  /** How many available caches have each list of delivery services. Many caches share one. */
  readonly #users = new Map<readonly DeliveryServiceId[], number>();
  /** In how many of those lists each delivery service is. */
  readonly #counts = new Map<DeliveryServiceId, number>();
  /** The available caches, and the delivery services for which they are counted. */
  readonly #counted = new Map<CacheName, readonly DeliveryServiceId[]>();
  /** The configured delivery services, and whether each is available. */
  #published = new Map<DeliveryServiceId, boolean>();
  #isApplying = false;
  #sorted: readonly DeliveryServiceId[] = [];
  readonly #onEvent: (event: AvailabilityEvent) => void;

  constructor(onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
  }

  apply(ids: readonly DeliveryServiceId[], available: readonly MonitoredCache[], nowMs: number): void {
    const caches = new Map(available.map((subject) => [subject.name, { subject, isAvailable: true }]));
    finish(this.applyInSteps(ids, caches, nowMs));
  }

  *applyInSteps(ids: readonly DeliveryServiceId[], caches: CountedCaches, nowMs: number): Work {
    this.#isApplying = true;
    for (const [name, { subject, isAvailable }] of caches) {
      this.#count(name, isAvailable ? subject.deliveryServices : NONE);
      yield;
    }
    for (const name of this.#counted.keys()) {
      if (!caches.has(name)) this.#count(name, NONE);
      yield;
    }
    this.#isApplying = false;
    const before = this.#published;
    this.#published = new Map(ids.map((id) => [id, before.get(id) ?? false]));
    this.#sorted = [...this.#published.keys()].sort();
    this.#publish(ids, nowMs);
  }

  cacheChanged({ name, deliveryServices }: MonitoredCache, isAvailable: boolean, timeMs: number): void {
    this.#count(name, isAvailable ? deliveryServices : NONE);
    if (!this.#isApplying) this.#publish(deliveryServices, timeMs);
  }

  isAvailable(id: DeliveryServiceId): boolean {
    return this.#published.get(id) ?? false;
  }

  get sorted(): readonly DeliveryServiceId[] {
    return this.#sorted;
  }

  /** Counts a cache for these delivery services, instead of those that it was counted for. */
  #count(name: CacheName, ids: readonly DeliveryServiceId[]): void {
    const before = this.#counted.get(name) ?? NONE;
    if (ids.length === 0) this.#counted.delete(name);
    else this.#counted.set(name, ids);
    this.#use(ids, 1);
    this.#use(before, -1);
  }

  #use(list: readonly DeliveryServiceId[], by: 1 | -1): void {
    if (list.length === 0) return;
    const isFirstOrLast = add(this.#users, list, by) === (by === 1 ? 1 : 0);
    if (isFirstOrLast) for (const id of list) add(this.#counts, id, by);
  }

  #publish(ids: readonly DeliveryServiceId[], timeMs: number): void {
    for (const id of ids) {
      const isAvailable = this.#counts.has(id);
      if (this.#published.get(id) !== !isAvailable) continue;
      this.#published.set(id, isAvailable);
      this.#tell(id, isAvailable, timeMs);
    }
  }

  /** Reference 8.5. */
  #tell(id: DeliveryServiceId, isAvailable: boolean, timeMs: number): void {
    this.#onEvent({
      timeMs,
      description: isAvailable ? 'Available caches' : 'Unavailable',
      name: id,
      type: 'DELIVERYSERVICE',
      isAvailable,
      ipv4Available: false,
      ipv6Available: false,
    });
  }
}

/** Changes a count, and removes it at 0. @returns the new count */
function add<Key>(counts: Map<Key, number>, key: Key, by: number): number {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
  return count;
}
