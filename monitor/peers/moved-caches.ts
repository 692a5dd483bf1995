import type { CacheName } from '../../common/ids.ts';
import { isEndpointOf } from '../../common/snapshot/cache-identity.ts';
import type { CacheServer } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { PeerAnswer, PeerVerdict } from './peer-answer.ts';

/** A peer may get a snapshot or an address from DNS this long before this monitor does. */
const AHEAD_MS = 10_000;

/** Fits the results of other monitors to the names, addresses and ports of this one. Only `Moves` writes it. */
export class MovedCaches {
  /** The `snapshotId` whose caches this monitor follows. */
  snapshotId = '';
  /** The current name of each cache that was renamed lately, keyed by its former names. A change makes a new map. */
  newNames: ReadonlyMap<CacheName, CacheName> = new Map();
  /** The record that routers still get of each cache that is moving. */
  readonly movingFrom = new Map<CacheName, CacheServer>();
  /** The caches that have just moved. A result that names no endpoint may still be about the old one. */
  readonly recent = new Set<CacheName>();
  /** The latest endpoints that each cache has left. Null with a CDN file, of which each monitor has its own copy. */
  formerEndpoints: ReadonlyMap<CacheName, readonly string[]> | null = null;
  readonly #states: Pick<CacheStates, 'get'>;

  constructor(states: Pick<CacheStates, 'get'>) {
    this.#states = states;
  }

  nameHere(name: CacheName): CacheName {
    return this.newNames.get(name) ?? name;
  }

  /**
   * Returns true if a result is about the address and port that a cache has here. All monitors share one Traffic Ops,
   * so an endpoint that it has never listed here counts too: it is from a snapshot that this monitor is about to get.
   *
   * @param endpoint as from `endpointOf`. Go monitors name none.
   */
  counts(cache: CacheName, endpoint: string | undefined, family?: Family): boolean {
    if (endpoint === undefined) return !this.recent.has(cache);
    const server = this.#states.get(cache)?.monitored.server;
    if (server === undefined || isEndpointOf(server, endpoint, family)) return true;
    if (this.formerEndpoints === null || server.followsDns || this.recent.has(cache)) return false;
    return !this.formerEndpoints.get(cache)?.includes(endpoint);
  }

  /** Returns the verdicts that count, under the names that the caches have here. */
  fitted(caches: PeerAnswer['caches']): PeerAnswer['caches'] {
    return this.#filtered(caches, (name, verdict) =>
      this.counts(name, verdict.endpoint) ? verdict : undefined,
    );
  }

  /**
   * The same for Go's rule, which has no last known states. There, only a peer's verdict may keep a cache up, so it
   * has to last while either monitor moves before the other.
   *
   * @param before the result for the peer's last answer
   * @param nowMs on the monotonic clock
   */
  bridged(
    caches: PeerAnswer['caches'],
    before: PeerAnswer['caches'] | null,
    nowMs: number,
  ): PeerAnswer['caches'] {
    return this.#filtered(caches, (name, verdict) => {
      const [{ endpoint }, from] = [verdict, this.movingFrom.get(name)];
      if (this.counts(name, endpoint) || (from && (!endpoint || isEndpointOf(from, endpoint))))
        return verdict;
      const last = endpoint === undefined ? undefined : before?.get(name);
      const { keptSinceMs = nowMs } = last ?? {};
      return last && nowMs - keptSinceMs < AHEAD_MS ? { ...last, keptSinceMs } : undefined;
    });
  }

  /** Returns the same map if nothing changes, which is the usual case. */
  #filtered(
    caches: PeerAnswer['caches'],
    fit: (name: CacheName, verdict: PeerVerdict) => PeerVerdict | undefined,
  ): PeerAnswer['caches'] {
    const stays = ([name, verdict]: [CacheName, PeerVerdict]): boolean =>
      !this.newNames.has(name) && fit(name, verdict) === verdict;
    if (caches.entries().every(stays)) return caches;
    const fitted = new Map<CacheName, PeerVerdict>();
    for (const [theirName, theirs] of caches) {
      const name = this.nameHere(theirName);
      const verdict = fit(name, theirs);
      if (verdict !== undefined) fitted.set(name, verdict);
    }
    return fitted;
  }
}
