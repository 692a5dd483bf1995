/** The rule of `health.min.available.percent`. It has no memory, so monitors with the same verdicts agree. */
import type { CachegroupName } from '../../common/ids.ts';
import { getOrCreate } from '../../common/maps.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { despiteOverload, hasSameFamilies, isOverload } from '../health/overload.ts';
import { parseStatusText, statusText } from '../health/status-text.ts';
import type { Verdict } from '../health/verdict.ts';
import { combine } from './combine.ts';
import type { PeerOpinion } from './peer-answer.ts';

/** A cache as the rule sees it. */
export interface Member {
  readonly monitored: MonitoredCache;
  /** The combined verdict, or null if there is none yet. */
  readonly agreed: Verdict | null;
  /** The result of `verdictIfKept`. */
  readonly ifKept: Verdict | null;
}

/**
 * Returns the combined verdict that a cache would have if overloads did not count, with the overload as its
 * cause. Returns null if that changes nothing, or if the cache has no minimum.
 */
export function verdictIfKept(
  { monitored, agreed }: Omit<Member, 'ifKept'>,
  local: Verdict | null,
  opinions: readonly PeerOpinion[],
  protocol: HealthProtocol,
): Verdict | null {
  const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
  if (minPercent + cdnMinPercent === 0 || monitored.status !== 'REPORTED' || agreed === null) return null;
  const overloaded = [local, ...opinions].find((one) => one !== null && isOverload(one.cause));
  if (overloaded == null) return null;
  const lenient = opinions.map((one) => despiteOverload(one, monitored));
  const kept = combine(local && despiteOverload(local, monitored), lenient, protocol);
  return kept?.isAvailable && !hasSameFamilies(kept, agreed) ? { ...kept, cause: overloaded.cause } : null;
}

/** The REPORTED caches of a cachegroup, or all REPORTED edge caches of the CDN. */
export class Pool<Cache extends Member = Member> {
  readonly scope: 'cachegroup' | 'cdn';
  size = 0;
  /** The minimums of its caches, which may have different profiles. */
  readonly percents = new Set<number>();
  readonly failing = new Set<Cache>();

  constructor(scope: Pool['scope']) {
    this.scope = scope;
  }

  get passing(): number {
    return this.size - this.failing.size;
  }

  isBelow(percent: number, passing = this.passing): boolean {
    return 100 * passing < percent * this.size;
  }
}

/** The verdict on a cache that a minimum keeps available. */
export class KeptVerdict {
  readonly pool: Pool;
  readonly #ifKept: Verdict;
  #verdict: Verdict;
  #passing = -1;

  constructor(pool: Pool, ifKept: Verdict) {
    this.pool = pool;
    this.#ifKept = this.#verdict = ifKept;
  }

  /** A text such as `kept available: only 4 of 8 caches pass their thresholds`. */
  get text(): string {
    const { passing, size, scope } = this.pool;
    const caches = scope === 'cdn' ? 'edge caches of the CDN' : 'caches';
    return `kept available: only ${passing} of ${size} ${caches} pass their thresholds`;
  }

  /** It is built when it is read, because each change in a pool changes the text of all its kept caches. */
  get verdict(): Verdict {
    if (this.#passing !== this.pool.passing) {
      this.#passing = this.pool.passing;
      const text = statusText(this.#ifKept).replace('REPORTED - ', () => `REPORTED - ${this.text}; `);
      this.#verdict = { ...this.#ifKept, cause: parseStatusText(text) };
    }
    return this.#verdict;
  }
}

/** Counts the caches that pass their thresholds, in each pool that has a minimum. */
export class Minimums<Cache extends Member> {
  readonly #cachegroups = new Map<CachegroupName, Pool<Cache>>();
  readonly #cdn = new Pool<Cache>('cdn');

  /** All caches count as passing until `update` is called for them. */
  constructor(caches: readonly Cache[]) {
    for (const { monitored } of caches) {
      const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
      const create = (): Pool<Cache> => new Pool('cachegroup');
      if (minPercent > 0)
        getOrCreate(this.#cachegroups, monitored.server.cachegroup, create).percents.add(minPercent);
      if (cdnMinPercent > 0) this.#cdn.percents.add(cdnMinPercent);
    }
    for (const { monitored } of caches) for (const pool of this.#poolsOf(monitored)) pool.size++;
  }

  /** Counts caches whose verdicts have changed. Returns the caches of the pools that cross a minimum by that. */
  update(caches: readonly Cache[]): readonly Cache[] {
    if (this.#cachegroups.size + this.#cdn.percents.size === 0) return [];
    const passingBefore = new Map<Pool<Cache>, number>();
    for (const cache of caches) {
      // A cache without a verdict counts as passing, or every start would cross the minimum.
      const isFailing = cache.agreed?.isAvailable === false || cache.ifKept !== null;
      for (const pool of this.#poolsOf(cache.monitored)) {
        getOrCreate(passingBefore, pool, () => pool.passing);
        if (isFailing) pool.failing.add(cache);
        else pool.failing.delete(cache);
      }
    }
    return [...passingBefore].flatMap(([pool, before]) =>
      [...pool.percents].some((one) => pool.isBelow(one) !== pool.isBelow(one, before))
        ? [...pool.failing]
        : [],
    );
  }

  /** Returns the pool whose minimum keeps a cache available, or null if there is none. */
  keeperOf({ monitored, ifKept }: Cache): Pool | null {
    if (ifKept === null) return null;
    const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
    const isBelow = (pool: Pool<Cache>): boolean =>
      pool.isBelow(pool.scope === 'cdn' ? cdnMinPercent : minPercent);
    return this.#poolsOf(monitored).find(isBelow) ?? null;
  }

  #poolsOf({ status, type, server }: MonitoredCache): readonly Pool<Cache>[] {
    if (status !== 'REPORTED') return [];
    const cachegroup = this.#cachegroups.get(server.cachegroup);
    const hasCdn = type === 'EDGE' && this.#cdn.percents.size > 0;
    return [...(cachegroup === undefined ? [] : [cachegroup]), ...(hasCdn ? [this.#cdn] : [])];
  }
}
