import type { DeliveryServiceId } from '../../common/ids.ts';
import {
  type DeliveryServiceAvailability,
  DeliveryServiceStates,
} from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { DsStatistics } from './ds-statistics.ts';

/**
 * Takes the availability of delivery services from the statistics while stat polls run, and otherwise from the caches
 * alone, which needs far less memory. A switch repeats no event.
 */
export class SwitchedServices implements DeliveryServiceAvailability {
  readonly #statistics: DsStatistics;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #hasStatPolls: () => boolean;
  #current: DeliveryServiceAvailability;

  /** @param hasStatPolls read by each `apply` */
  constructor(
    statistics: DsStatistics,
    onEvent: (event: AvailabilityEvent) => void,
    hasStatPolls: () => boolean,
  ) {
    this.#statistics = statistics;
    this.#onEvent = onEvent;
    this.#hasStatPolls = hasStatPolls;
    this.#current = new DeliveryServiceStates(onEvent);
  }

  apply(ids: readonly DeliveryServiceId[], available: readonly MonitoredCache[], nowMs: number): void {
    const before = this.#current;
    if (this.#hasStatPolls()) {
      this.#current = this.#statistics;
      this.#statistics.apply(ids, available, nowMs, (id) => before.isAvailable(id));
    } else if (before === this.#statistics) {
      const repeats = new Set<string>(ids.filter((id) => before.isAvailable(id)));
      this.#current = new DeliveryServiceStates((event) => {
        if (!repeats.has(event.name)) this.#onEvent(event);
      });
      this.#current.apply(ids, available, nowMs);
      repeats.clear();
      before.apply([], [], nowMs);
    } else before.apply(ids, available, nowMs);
  }

  cacheChanged(cache: MonitoredCache, isAvailable: boolean, timeMs: number): void {
    this.#current.cacheChanged(cache, isAvailable, timeMs);
  }

  isAvailable(id: DeliveryServiceId): boolean {
    return this.#current.isAvailable(id);
  }

  get sorted(): readonly DeliveryServiceId[] {
    return this.#current.sorted;
  }
}
