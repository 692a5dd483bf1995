import { described } from '../../health/findings.ts';
import { DOWN } from '../../health/verdict.ts';
import type { Address } from './address.ts';
import { isAnswer, isServing, type Observation } from './observation.ts';
import type { ObservedCaches } from './observed-caches.ts';
import { isFailingOn, type Paths } from './paths.ts';
import { NEVER } from './timing.ts';

/** This many caches stand for their cachegroup. */
const SAMPLE_CACHES = 3;

/** Decides a cachegroup as a whole once a few of its caches have gone down, and none has answered any monitor since. */
export class DeadCachegroups {
  readonly #paths: Paths;
  /** The failure of each cache that has gone down since its cachegroup last answered. Keyed by path. */
  readonly #deaths = new Map<string, Map<Address, Observation>>();
  #changes = new Set<string>();

  constructor(paths: Paths) {
    this.#paths = paths;
  }

  /** Forgets the cachegroups that have lost one of these caches, or have left the CDN. */
  keepOnly(caches: ObservedCaches): void {
    const isCurrent = (one: Address): boolean => caches.find(one.cache.name, one.family) === one;
    for (const [path, deaths] of this.#deaths)
      if (![...deaths.keys()].every(isCurrent)) this.#deaths.delete(path);
  }

  /** Notes that a failure has taken a healthy cache down. A dead exporter says nothing about the other caches. */
  add(address: Address, failure: Observation): void {
    const { path, cache } = address;
    const deaths = this.#deaths.get(path) ?? new Map<Address, Observation>();
    if (deaths.size >= SAMPLE_CACHES || isServing(failure) || !this.#isUnrefuted(failure, path)) return;
    const cause = described(`no cache of cachegroup ${cache.cachegroup} answers`);
    this.#deaths.set(path, deaths.set(address, { ...failure, verdict: { ...DOWN, cause } }));
    if (deaths.size === SAMPLE_CACHES) this.#changes.add(path);
  }

  /** Returns the failure that stands for the whole cachegroup of an address, or null if there is none yet. */
  failureFor(address: Address, nowMs: number): Observation | null {
    return nowMs >= this.dueMs(address) ? this.#sampleFor(address) : null;
  }

  /** Returns the time from which that failure decides the address, or infinity if there is none. */
  dueMs(address: Address): number {
    const failure = this.#sampleFor(address);
    if (failure === null) return Number.POSITIVE_INFINITY;
    if (address.observations.some((one) => one.isScheduled && one.isConfirmed)) return NEVER;
    // Errors come back faster than answers, so a cache that has failed no poller gets the time for two polls.
    return (failure.sinceMs ?? failure.atMs) + 2 * address.cache.timeoutMs;
  }

  /** Returns the paths that have died or come back since the last call. */
  takeChanges(): ReadonlySet<string> {
    const changes = this.#changes;
    this.#changes = new Set();
    for (const [path, deaths] of this.#deaths) {
      const isDead = ([{ observations }, failure]: [Address, Observation]): boolean =>
        this.#isUnrefuted(failure, path) &&
        !observations.some((one) => isAnswer(one) && one.atMs > failure.atMs);
      if ([...deaths].every(isDead)) continue;
      this.#deaths.delete(path);
      changes.add(path);
    }
    return changes;
  }

  #sampleFor({ needsDeputies, path }: Address): Observation | null {
    const deaths = needsDeputies ? this.#deaths.get(path) : undefined;
    return deaths?.size === SAMPLE_CACHES ? (deaths.values().next().value ?? null) : null;
  }

  #isUnrefuted({ observer, sinceMs, atMs }: Observation, path: string): boolean {
    return isFailingOn(observer, path) && this.#paths.lastAnswerMs(path) < (sinceMs ?? atMs);
  }
}
