import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { Mutable } from '../../common/mutable.ts';

/** Clients take a while to move: in this time, a cache's traffic makes 63 % of a change. */
const FOLLOW_MS = 4000;

/** The weights of a cachegroup's first and last cache differ by this much, as with consistent hashing. */
const WEIGHT_SPREAD = 0.035;

/** Returns a cache's link speed in kbps, or 0 if it is dead. */
export type CapacityOf = (cache: CacheName) => number;

export interface RoutedCache {
  readonly name: CacheName;
  /** The router's view, which lags behind the cache. */
  readonly isAvailable: boolean;
  readonly isDead: boolean;
  /** Its current traffic. */
  readonly kbps: number;
  /** Changes of `isAvailable` since the totals were reset. */
  readonly changes: number;
}

/** A cachegroup's caches, and its totals since they were reset. */
export interface CachegroupTraffic {
  readonly cachegroup: CachegroupName;
  readonly caches: readonly RoutedCache[];
  readonly demandBits: number;
  readonly carriedBits: number;
  /** What the live caches could have carried: the demand, up to their link speeds. */
  readonly possibleBits: number;
}

type WeightedCache = Mutable<RoutedCache> & { readonly weight: number };

/** Spreads one cachegroup's demand over its available caches. What they cannot carry is lost. */
export class TrafficModel {
  /** The demand that other cachegroups spill to this one. It counts only as carried. */
  spilledKbps = 0;
  readonly cachegroup: CachegroupName;
  readonly #caches: readonly WeightedCache[];
  readonly #demandKbps: number;
  readonly #capacityOf: CapacityOf;
  #totals = { demandBits: 0, carriedBits: 0, possibleBits: 0 };
  #nowMs: number;

  /** All caches start available, with their share of the demand. */
  constructor(
    cachegroup: { readonly name: CachegroupName; readonly caches: readonly CacheName[] },
    demandKbps: number,
    capacityOf: CapacityOf,
    nowMs: number,
  ) {
    if (!(Number.isFinite(demandKbps) && demandKbps >= 0))
      throw new RangeError(`the demand of ${cachegroup.name} must be zero or more kbps, not ${demandKbps}`);
    this.cachegroup = cachegroup.name;
    this.#demandKbps = demandKbps;
    this.#capacityOf = capacityOf;
    this.#nowMs = nowMs;
    this.#caches = cachegroup.caches.map((name, index, { length }) => {
      const weight = 1 + WEIGHT_SPREAD * (index / Math.max(1, length - 1) - 0.5);
      return { name, weight, isAvailable: true, isDead: false, kbps: 0, changes: 0 };
    });
    this.#follow(1);
  }

  /** A cache that is missing from `states` keeps its last state. */
  setStates(states: ReadonlyMap<string, { readonly isAvailable: boolean }>): void {
    for (const cache of this.#caches) {
      const isAvailable = states.get(cache.name)?.isAvailable ?? cache.isAvailable;
      if (isAvailable !== cache.isAvailable) cache.changes++;
      cache.isAvailable = isAvailable;
    }
  }

  /** Its demand while none of its caches is available, and otherwise 0. */
  get unroutedKbps(): number {
    return this.#caches.some(({ isAvailable }) => isAvailable) ? 0 : this.#demandKbps;
  }

  /** Moves the traffic and adds to the totals. Steps should be well below a second. */
  advance(nowMs: number): void {
    const elapsedMs = nowMs - this.#nowMs;
    this.#nowMs = nowMs;
    this.#follow(1 - Math.exp(-elapsedMs / FOLLOW_MS));
    const capacityKbps = this.#sum(({ name }) => this.#capacityOf(name));
    this.#totals.demandBits += this.#demandKbps * elapsedMs;
    this.#totals.carriedBits += this.#sum(({ kbps }) => kbps) * elapsedMs;
    this.#totals.possibleBits += Math.min(this.#demandKbps, capacityKbps) * elapsedMs;
  }

  report(): CachegroupTraffic {
    const caches = this.#caches.map(({ weight, ...cache }) => cache);
    return { cachegroup: this.cachegroup, caches, ...this.#totals };
  }

  resetTotals(): void {
    this.#totals = { demandBits: 0, carriedBits: 0, possibleBits: 0 };
    for (const cache of this.#caches) cache.changes = 0;
  }

  /** Moves each cache's traffic this fraction of the way to its share. */
  #follow(fraction: number): void {
    const weights = this.#sum(({ isAvailable, weight }) => (isAvailable ? weight : 0));
    for (const cache of this.#caches) {
      const capacityKbps = this.#capacityOf(cache.name);
      const shareKbps = cache.isAvailable
        ? ((this.#demandKbps + this.spilledKbps) * cache.weight) / weights
        : 0;
      const targetKbps = Math.min(shareKbps, capacityKbps);
      cache.kbps = Math.min(cache.kbps + (targetKbps - cache.kbps) * fraction, capacityKbps);
      cache.isDead = capacityKbps === 0;
    }
  }

  #sum(amountOf: (cache: WeightedCache) => number): number {
    return this.#caches.reduce((sum, cache) => sum + amountOf(cache), 0);
  }
}
