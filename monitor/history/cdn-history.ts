import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { upFromOf } from '../health/cache-state.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { statusText } from '../health/status-text.ts';
import type { CombinedCache } from '../peers/combined-states.ts';
import { type PeerState, type Since, sinceAfter } from '../peers/peer-states.ts';
import type { Availability } from './availability.ts';
import { type ChangeKind, ChangeLog } from './change-log.ts';
import { type CachePoint, Trends } from './trends.ts';

/** The delivery services as published to routers. */
export interface PublishedServices {
  readonly sorted: readonly DeliveryServiceId[];
  isAvailable(id: DeliveryServiceId): boolean;
}

/** The past of one cache. `trend` covers six hours. `week` has the peaks of each hour. */
export interface CachePast {
  readonly trend: { readonly stepMs: number; readonly points: readonly CachePoint[] };
  readonly week: CachePast['trend'];
  readonly availability: { readonly day: Availability; readonly week: Availability };
}

/** The history of the CDN since this monitor started. `ChangeLog` and `Trends` bound its memory. */
export class CdnHistory {
  readonly log = new ChangeLog();
  readonly trends = new Trends();
  /** The last state of each cache that is not simply up. */
  readonly #notUp = new Map<CacheName, ChangeKind>();
  readonly #disputed = new Set<CacheName>();
  readonly #services = new Map<DeliveryServiceId, { readonly isAvailable: boolean; readonly since: Since }>();

  /** Logs changes in the combined state of a cache. `peers` are the available peers. */
  cacheChanged(cache: CombinedCache, peers: readonly PeerState<string>[], timeMs: number): void {
    const { name, server } = cache.monitored;
    const log = (kind: ChangeKind, reason: string): void =>
      this.log.add({ timeMs, subject: 'cache', name, cachegroup: server.cachegroup, kind, reason });
    const kind = kindOf(cache);
    const before = this.#notUp.get(name) ?? 'up';
    if (kind !== null && kind !== before) {
      const isFirst = cache.changes === 0 && !this.#notUp.has(name);
      if (kind === 'up') this.#notUp.delete(name);
      else this.#notUp.set(name, kind);
      const reason = before === 'kept' && kind !== 'out' ? noLongerKept(reasonOf(cache)) : reasonOf(cache);
      if (!isFirst || kind !== 'out') log(isFirst && kind === 'down' ? 'already-down' : kind, reason);
    }
    if (cache.isDisputed === this.#disputed.has(name)) return;
    if (cache.isDisputed) {
      this.#disputed.add(name);
      log('disputed', disputeText(cache, peers));
    } else {
      this.#disputed.delete(name);
      log('agreed', cache.isAvailable ? 'all monitors see it available' : 'all monitors see it down');
    }
  }

  /**
   * Logs peer and group events. Cache and delivery service events are skipped: they are only the local view.
   */
  recordEvent({ timeMs, type, name, isAvailable, description }: AvailabilityEvent): void {
    if (type !== 'PEER' && type !== 'DISTRIBUTED_PEER') return;
    const subject = type === 'PEER' ? 'peer' : 'group';
    const kind = isAvailable ? 'up' : 'down';
    this.log.add({ timeMs, subject, name, cachegroup: null, kind, reason: description });
  }

  /** Logs the delivery services that have changed since the last call. */
  recordServices(
    services: PublishedServices,
    downReason: (id: DeliveryServiceId) => string,
    timeMs: number,
  ): void {
    const { sorted } = services;
    for (const id of sorted) {
      const isAvailable = services.isAvailable(id);
      const known = this.#services.get(id);
      if (known?.isAvailable === isAvailable) continue;
      this.#services.set(id, { isAvailable, since: sinceAfter(known?.since ?? null, true, timeMs) });
      if (known === undefined) continue;
      const [kind, reason] = isAvailable
        ? (['up', 'available'] as const)
        : (['down', downReason(id)] as const);
      this.log.add({ timeMs, subject: 'service', name: id, cachegroup: null, kind, reason });
    }
    if (this.#services.size > sorted.length) keepOnly(this.#services, new Set(sorted));
  }

  /** Returns since when a delivery service has been in the given state, or null if it is not tracked yet. */
  serviceSince(id: DeliveryServiceId, isAvailable: boolean, nowMs: number): Since | null {
    const known = this.#services.get(id);
    return known === undefined ? null : sinceAfter(known.since, known.isAvailable !== isAvailable, nowMs);
  }

  sinceOf(cache: CombinedCache | undefined): Since | null {
    return cache === undefined ? null : (this.keptSince(cache.monitored.name) ?? cache.since);
  }

  ofCache(name: string, _nowMs: number): CachePast {
    const trend = { stepMs: this.trends.cacheStepMs, points: this.trends.ofCache(name) };
    const none = { share: null, outages: 0, downMs: 0, watchedMs: 0 };
    return { trend, week: { stepMs: 3_600_000, points: [] }, availability: { day: none, week: none } };
  }

  /** Returns since when a minimum has kept a cache available, or null if none does. */
  keptSince(name: CacheName): Since | null {
    if (this.#notUp.get(name) !== 'kept') return null;
    const start = this.log.ofCache(name).findLast(({ kind }) => kind === 'kept');
    return start === undefined ? null : { timeMs: start.timeMs, isLonger: false };
  }

  /** Drops all other caches. Their changes stay in the CDN-wide log. */
  keepOnly(caches: { has(name: string): boolean }): void {
    keepOnly(this.#notUp, caches);
    for (const name of this.#disputed) if (!caches.has(name)) this.#disputed.delete(name);
    this.log.keepOnly(caches);
  }
}

/** Returns null if the cache has no verdict. */
function kindOf({ verdict, monitored, state, kept }: CombinedCache): ChangeKind | null {
  if (verdict === null) return null;
  if (kept !== null) return 'kept';
  if (verdict.isAvailable) return upFromOf(state) === null ? 'up' : 'path-lost';
  return monitored.status === 'REPORTED' ? 'down' : 'out';
}

/** A verdict that peers have overridden still carries the local reason, so that text is replaced. */
function reasonOf({ verdict, isAvailable, state, kept }: CombinedCache): string {
  const isPeersVerdict = isAvailable && kept === null && state.verdict?.isAvailable !== true;
  return isPeersVerdict ? 'a peer sees it available' : statusText(verdict);
}

function noLongerKept(reason: string): string {
  const cause = reason.replace(/^REPORTED - /, '');
  return `REPORTED - no longer kept available; ${cause === 'available' ? 'it passes its thresholds' : cause}`;
}

function disputeText({ monitored, state }: CombinedCache, peers: readonly PeerState<string>[]): string {
  const seeing = (isAvailable: boolean): string =>
    [
      ...(state.verdict?.isAvailable === isAvailable ? ['this monitor'] : []),
      ...peers
        .filter(({ answer }) => answer.caches.get(monitored.name)?.isAvailable === isAvailable)
        .map(({ name }) => name),
    ].join(', ');
  return `down for ${seeing(false)}; available for ${seeing(true)}`;
}
