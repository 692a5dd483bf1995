/** See "A restart during a fault" in docs/internals/own-network.md. */

import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { HEALTHY } from '../../health/cause.ts';
import { isUpOver } from '../../health/family-events.ts';
import { described } from '../../health/findings.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { Address, ObservedCache } from './address.ts';
import { FAMILIES } from './families.ts';
import type { KnownCachegroup, KnownCachegroups } from './messages.ts';
import type { Observation } from './observation.ts';
import { pathKey } from './paths.ts';
import type { Records } from './records.ts';
import { FORGET_MS, NEVER } from './timing.ts';
import type { Uplink } from './uplink.ts';

const WAS_DOWN = described('REPORTED - unavailable');

/** Keeps what was known before the start, so that a monitor that starts without its uplink does not believe the silence. */
export class Memory {
  readonly #known: Records & { readonly uplink: Uplink };
  #cachegroups: KnownCachegroups = new Map();
  #presumed = new Set<CachegroupName>();
  #startedMs = NEVER;

  constructor(known: Records & { readonly uplink: Uplink }) {
    this.#known = known;
  }

  /** Call it after the first config. With nothing stored, a cachegroup in another city may have been alive until now. */
  start(stored: KnownCachegroups): void {
    const { self, paths, caches, uplink, nowMs } = this.#known;
    this.#cachegroups = stored;
    this.#startedMs = nowMs;
    // Otherwise a firewall that has always been there is likelier.
    const mayBeLost = (name: CachegroupName): boolean => uplink.isFar(name) === true;
    if (stored.size === 0) this.#presumed = new Set(caches.byCachegroup.keys().filter(mayBeLost));
    for (const [name, { reached, roundTripMs, available }] of stored) {
      if (!caches.byCachegroup.has(name) || available.ipv4.size + available.ipv6.size === 0) continue;
      if (roundTripMs !== null) uplink.recall(name, roundTripMs);
      for (const family of reached)
        paths.mergePath(self, pathKey(family, name), { answeredMs: nowMs - FORGET_MS });
    }
  }

  /** Returns true if a cachegroup may have answered before the start, for all that this monitor knows. */
  presumes(cachegroup: CachegroupName): boolean {
    return this.#presumed.has(cachegroup);
  }

  /** Call it when a cachegroup answers or refuses a connection. */
  stopPresuming(cachegroup: CachegroupName): void {
    this.#presumed.delete(cachegroup);
  }

  /** Returns the verdict on a cache from before the start, or null if there is none or that was long ago. */
  verdictOn({ name, cachegroup }: ObservedCache): Verdict | null {
    const { available } = this.#cachegroups.get(cachegroup) ?? {};
    if (available === undefined || this.#known.nowMs - this.#startedMs > FORGET_MS) return null;
    const [ipv4Available, ipv6Available] = [available.ipv4.has(name), available.ipv6.has(name)];
    const isAvailable = ipv4Available || ipv6Available;
    return { isAvailable, ipv4Available, ipv6Available, cause: isAvailable ? HEALTHY : WAS_DOWN };
  }

  /** The same as a last state. It is so old that any other monitor's replaces it. */
  lastStateOf({ cache, family, hasEnded }: Address): Observation | null {
    const verdict = hasEnded ? null : this.verdictOn(cache);
    if (verdict === null) return null;
    const result = isUpOver(verdict, family) ? 'healthy' : 'unhealthy';
    return {
      ...{ observer: this.#known.self, result, verdict, pollsBoth: cache.families.length > 1 },
      ...{ isScheduled: true, isConfirmed: false, sinceMs: null, lastPollMs: null },
      ...{ atMs: this.#startedMs - FORGET_MS, sequence: 0, changedMs: NEVER },
    };
  }

  /** Returns what to store for the next start. */
  collect(verdicts: Iterable<readonly [CacheName, CachegroupName, Verdict | null]>): KnownCachegroups {
    const { self, paths, uplink } = this.#known;
    const all = new Map<CachegroupName, KnownCachegroup & { available: Record<Family, Set<CacheName>> }>();
    for (const [cache, cachegroup, verdict] of verdicts) {
      const { available } = all.getOrInsertComputed(cachegroup, () => ({
        reached: FAMILIES.filter((family) => paths.hasReached(self, pathKey(family, cachegroup))),
        roundTripMs: uplink.roundTripTo(cachegroup),
        available: { ipv4: new Set(), ipv6: new Set() },
      }));
      for (const family of FAMILIES)
        if (verdict?.isAvailable && isUpOver(verdict, family)) available[family].add(cache);
    }
    return all;
  }
}
