import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { AvailabilityEvent } from './events.ts';
import type { MonitoredCache } from './monitored-cache.ts';

/** Tracks which delivery services are available as caches go up and down. */
export interface DeliveryServiceAvailability {
  /** Recounts from the full list of available caches. */
  apply(ids: readonly DeliveryServiceId[], available: readonly MonitoredCache[], nowMs: number): void;
  /** Counts a cache that went up or down. Only called for actual changes. */
  cacheChanged(cache: MonitoredCache, isAvailable: boolean, timeMs: number): void;
  isAvailable(id: DeliveryServiceId): boolean;
  /** The delivery services, sorted by name. */
  readonly sorted: readonly DeliveryServiceId[];
}

const NONE: readonly DeliveryServiceId[] = [];

/**
 * The availability of delivery services when stat polling is off: up while any assigned cache is up. The Go
 * monitor reports them all down in that case (D44), which sends all traffic to the bypass destinations.
 */
export class DeliveryServiceStates implements DeliveryServiceAvailability {
  /** The number of available caches per list of delivery services. Many caches share one list. */
  readonly #cachesPerList = new Map<readonly DeliveryServiceId[], number>();
  /** The number of those lists that contain each delivery service. */
  readonly #listsPerService = new Map<DeliveryServiceId, number>();
  /** The available caches, each with the delivery services it is counted for. */
  readonly #counted = new Map<CacheName, readonly DeliveryServiceId[]>();
  /** The configured delivery services and their availability. */
  #published = new Map<DeliveryServiceId, boolean>();
  #sorted: readonly DeliveryServiceId[] = [];
  readonly #onEvent: (event: AvailabilityEvent) => void;

  constructor(onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
  }

  apply(ids: readonly DeliveryServiceId[], available: readonly MonitoredCache[], nowMs: number): void {
    this.#counted.clear();
    this.#cachesPerList.clear();
    this.#listsPerService.clear();
    for (const { name, deliveryServices } of available) this.#count(name, deliveryServices);
    const before = this.#published;
    this.#published = new Map(ids.map((id) => [id, before.get(id) ?? false]));
    this.#sorted = [...this.#published.keys()].sort();
    this.#publish(ids, nowMs);
  }

  cacheChanged({ name, deliveryServices }: MonitoredCache, isAvailable: boolean, timeMs: number): void {
    this.#count(name, isAvailable ? deliveryServices : NONE);
    this.#publish(deliveryServices, timeMs);
  }

  isAvailable(id: DeliveryServiceId): boolean {
    return this.#published.get(id) ?? false;
  }

  get sorted(): readonly DeliveryServiceId[] {
    return this.#sorted;
  }

  /** Replaces the delivery services that a cache is counted for. */
  #count(name: CacheName, ids: readonly DeliveryServiceId[]): void {
    const before = this.#counted.get(name) ?? NONE;
    if (ids.length === 0) this.#counted.delete(name);
    else this.#counted.set(name, ids);
    this.#countList(ids, 1);
    this.#countList(before, -1);
  }

  #countList(list: readonly DeliveryServiceId[], by: 1 | -1): void {
    if (list.length === 0) return;
    const isFirstOrLast = add(this.#cachesPerList, list, by) === (by === 1 ? 1 : 0);
    if (isFirstOrLast) for (const id of list) add(this.#listsPerService, id, by);
  }

  #publish(ids: readonly DeliveryServiceId[], timeMs: number): void {
    for (const id of ids) {
      const isAvailable = this.#listsPerService.has(id);
      if (this.#published.get(id) !== !isAvailable) continue;
      this.#published.set(id, isAvailable);
      this.#emitEvent(id, isAvailable, timeMs);
    }
  }

  /** The event texts are the Go monitor's. */
  #emitEvent(id: DeliveryServiceId, isAvailable: boolean, timeMs: number): void {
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

/** Changes a count, removes it at 0, and returns it. */
function add<Key>(counts: Map<Key, number>, key: Key, by: number): number {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
  return count;
}
