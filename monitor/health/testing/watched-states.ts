import { type DeciderKind, TestStates } from '../../testing/test-states.ts';
import { DeliveryServiceStates } from '../delivery-service-states.ts';
import { configOf, goodPoll, monitoredCache, SECOND } from './builders.ts';

/** Cache states without peers, the delivery services that follow them, and the events of both. */
export class WatchedStates extends TestStates {
  readonly deliveryServices: DeliveryServiceStates;

  constructor(kind?: DeciderKind) {
    const deliveryServices = new DeliveryServiceStates((event) => this.events.push(event));
    super(kind, { deliveryServices });
    this.deliveryServices = deliveryServices;
  }

  /** Returns the events since the last call, as `name: description`. */
  drainEvents(): string[] {
    return this.events.splice(0).map(({ name, description }) => `${name}: ${description}`);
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
