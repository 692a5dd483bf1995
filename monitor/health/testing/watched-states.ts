import { cacheName } from '../../../common/ids.ts';
import type { CacheState } from '../cache-state.ts';
import { CacheStates, type HealthConfig } from '../cache-states.ts';
import { DeliveryServiceStates } from '../delivery-service-states.ts';
import type { AvailabilityEvent } from '../events.ts';
import { configOf, goodPoll, monitoredCache, SECOND } from './builders.ts';

/** Cache states without peers, the delivery services that follow them, and the events of both. */
export class WatchedStates extends CacheStates {
  readonly events: AvailabilityEvent[];
  readonly deliveryServices: DeliveryServiceStates;

  constructor() {
    const events: AvailabilityEvent[] = [];
    const deliveryServices = new DeliveryServiceStates((event) => events.push(event));
    const up = new Set<string>();
    super(
      (event) => events.push(event),
      ({ monitored, verdict }, timeMs) => {
        const isAvailable = verdict?.isAvailable ?? false;
        if (isAvailable === up.has(monitored.name)) return;
        if (isAvailable) up.add(monitored.name);
        else up.delete(monitored.name);
        deliveryServices.cacheChanged(monitored, isAvailable, timeMs);
      },
    );
    this.events = events;
    this.deliveryServices = deliveryServices;
    this.#up = up;
  }

  readonly #up: Set<string>;

  override apply(config: HealthConfig, nowMs: number): void {
    super.apply(config, nowMs);
    const available = this.sorted
      .filter(({ verdict }) => verdict?.isAvailable)
      .map(({ monitored }) => monitored);
    this.#up.clear();
    for (const { name } of available) this.#up.add(name);
    this.deliveryServices.apply(config.deliveryServices, available, nowMs);
  }

  /** Returns the events since the last call, as `name: description`. */
  drainEvents(): string[] {
    return this.events.splice(0).map(({ name, description }) => `${name}: ${description}`);
  }

  /** Throws if there is no such cache. */
  of(name = 'edge-1'): CacheState {
    const state = this.get(cacheName(name));
    if (state === undefined) throw new Error(`no cache ${name}`);
    return state;
  }

  /** Returns the availability of a cache and its families, e.g. `up 4 6`, `down`. */
  flags(name = 'edge-1'): string {
    const { verdict } = this.of(name);
    const ipv4 = (verdict?.ipv4Available ?? false) ? ' 4' : '';
    const ipv6 = (verdict?.ipv6Available ?? false) ? ' 6' : '';
    return `${(verdict?.isAvailable ?? false) ? 'up' : 'down'}${ipv4}${ipv6}`;
  }
}

export const NOW = 50 * SECOND;

/** Returns states configured with these caches, with no pending events. */
export function statesOf(...caches: ReturnType<typeof monitoredCache>[]): WatchedStates {
  const states = new WatchedStates();
  states.apply(configOf(caches), NOW);
  states.drainEvents();
  return states;
}

/** Returns states with one cache that is up over both families. */
export function upStates(changes: Parameters<typeof monitoredCache>[0] = {}): WatchedStates {
  const states = statesOf(monitoredCache(changes));
  for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
  states.drainEvents();
  return states;
}
