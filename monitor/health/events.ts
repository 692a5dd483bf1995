import type { CacheType } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Cause } from './cause.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { statusText } from './status-text.ts';
import { DOWN, type Verdict } from './verdict.ts';

export type EventType = CacheEventType | 'DELIVERYSERVICE' | 'PEER' | 'DISTRIBUTED_PEER';
export type CacheEventType = 'EDGE' | 'MID' | 'INVALIDCACHETYPE';

/** A change of availability, as shown in the event log. */
export interface AvailabilityEvent {
  /** The time in ms since the epoch. */
  readonly timeMs: number;
  readonly description: string;
  /** Set if `description` has the status of a cache. */
  readonly cause?: Cause;
  /** The name of the cache, delivery service, peer or group. */
  readonly name: string;
  readonly type: EventType;
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
}

export interface NumberedEvent extends AvailabilityEvent {
  /** Counts from 0 for the lifetime of the process. */
  readonly index: number;
}

export const eventTypeOf = (type: CacheType): CacheEventType =>
  type === 'invalid' ? 'INVALIDCACHETYPE' : type;

/** Keeps the latest `limit` events. The Go monitor keeps one fewer (D68). */
export class EventRing {
  #newestFirst: NumberedEvent[] = [];
  #next = 0;
  #limit: number;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(event: AvailabilityEvent): NumberedEvent {
    const numbered = { ...event, index: this.#next++ };
    this.#newestFirst.unshift(numbered);
    this.setLimit(this.#limit);
    return numbered;
  }

  /** Drops the oldest events if there are more than `limit`. */
  setLimit(limit: number): void {
    this.#limit = limit;
    if (this.#newestFirst.length > limit) this.#newestFirst.length = limit;
  }

  get newestFirst(): readonly NumberedEvent[] {
    return this.#newestFirst;
  }

  /** Increases with each event. */
  get revision(): number {
    return this.#next;
  }
}

/** Builds the event for a poll that changed availability. The trailing space is the Go monitor's. */
export function pollEvent(
  monitored: MonitoredCache,
  { family, endMs }: { readonly family: Family; readonly endMs: number },
  verdict: Verdict,
): AvailabilityEvent {
  const { isAvailable, ipv4Available, ipv6Available } = verdict;
  const protocol = family === 'ipv4' ? 'IPv4' : 'IPv6';
  return {
    timeMs: endMs,
    description: `Protocol (${protocol}) ${statusText(verdict)} (health) `,
    cause: verdict.cause,
    name: monitored.name,
    type: eventTypeOf(monitored.type),
    isAvailable,
    ipv4Available,
    ipv6Available,
  };
}

/** Builds the event for a change that no poll has caused. */
export function cacheEvent(
  monitored: MonitoredCache,
  verdict: Verdict | null,
  cause: Cause | string,
  timeMs: number,
): AvailabilityEvent {
  const { isAvailable, ipv4Available, ipv6Available } = verdict ?? DOWN;
  return {
    timeMs,
    ...(typeof cause === 'string' ? { description: cause } : { description: statusText({ cause }), cause }),
    name: monitored.name,
    type: eventTypeOf(monitored.type),
    isAvailable,
    ipv4Available,
    ipv6Available,
  };
}
