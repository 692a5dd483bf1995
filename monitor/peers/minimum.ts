/** The rule of `health.min.available.percent`. */

import { type CachegroupName, cachegroupName } from '../../common/ids.ts';
import type { Stay } from '../api/shared-schemas.ts';
import { explain } from '../health/explain.ts';
import { described, findingsOf } from '../health/findings.ts';
import { heldUntilText } from '../health/hold.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { statusText } from '../health/status-text.ts';
import type { Verdict } from '../health/verdict.ts';
import { MinimumState } from './minimum-state.ts';
import { hasRoom, type Traffic } from './room.ts';

/** Measuring the room takes about a µs per cache, and is repeated no sooner than 50 times that. */
const CACHES_PER_PAUSE_MS = 20;

/** A cache as the rule sees it. */
export interface Member {
  readonly monitored: MonitoredCache;
  /** These two are as in `Decision`. */
  readonly decided: Verdict | null;
  readonly despiteOverload: Verdict | null;
}

/** Returns the current traffic of these caches. */
export type Measure<Cache> = (caches: readonly Cache[]) => readonly Traffic[];

/** The REPORTED caches of a cachegroup, or all REPORTED edge caches of the CDN. */
export class Pool<Cache extends Member = Member> {
  readonly scope: 'cachegroup' | 'cdn';
  readonly caches: Cache[] = [];
  /** Keyed by percent, because its caches may have different profiles. */
  readonly minimums = new Map<number, MinimumState>();
  readonly failing = new Set<Cache>();
  /** Those of `failing` that a minimum would keep. */
  readonly overloaded = new Set<Cache>();
  readonly #measure: Measure<Cache> | null;
  #room = { isEnough: true, measuredMs: Number.NEGATIVE_INFINITY };

  /** @param measure null if only the number of caches counts */
  constructor(scope: Pool['scope'], measure: Measure<Cache> | null = null) {
    this.scope = scope;
    this.#measure = measure;
  }

  get passing(): number {
    return this.caches.length - this.failing.size;
  }

  /** Adds a minimum, with its state from the same pool in the previous snapshot. */
  require(percent: number, before: Pool<Cache> | undefined): void {
    this.minimums.getOrInsertComputed(percent, () => before?.minimums.get(percent) ?? new MinimumState());
  }

  /** Returns true if a minimum has come into force or ended. */
  review(nowMs: number): boolean {
    let hasChanged = false;
    for (const [percent, state] of this.minimums) {
      const isShort = 100 * this.passing < percent * this.caches.length;
      const shortage = isShort ? 'caches' : this.#hasRoom(nowMs) ? null : 'room';
      if (state.update(shortage, this.overloaded.size > 0, nowMs)) hasChanged = true;
    }
    return hasChanged;
  }

  #hasRoom(nowMs: number): boolean {
    const [measure, { caches, failing, overloaded }] = [this.#measure, this];
    if (measure === null || overloaded.size === 0) return true;
    if (Math.abs(nowMs - this.#room.measuredMs) < Math.floor(caches.length / CACHES_PER_PAUSE_MS))
      return this.#room.isEnough;
    const isEnough = hasRoom(
      measure(caches.filter((cache) => !failing.has(cache))),
      measure([...overloaded]),
    );
    this.#room = { isEnough, measuredMs: nowMs };
    return isEnough;
  }
}

/** A minimum that is in force. */
export interface Keeper {
  readonly pool: {
    readonly scope: Pool['scope'];
    readonly passing: number;
    readonly caches: readonly Member[];
  };
  readonly state: MinimumState;
}

/** The verdict on a cache that a minimum keeps available. */
export class KeptVerdict implements Keeper {
  readonly pool: Keeper['pool'];
  readonly state: MinimumState;
  readonly #ifKept: Verdict;
  #verdict: Verdict;
  #passing = -1;
  #shortage: MinimumState['shortage'] = null;

  constructor({ pool, state }: Keeper, ifKept: Verdict) {
    this.pool = pool;
    this.state = state;
    this.#ifKept = this.#verdict = ifKept;
  }

  /** A text such as `only 4 of 8 caches pass their thresholds`. */
  get #text(): string {
    const [{ passing, caches, scope }, { shortage }] = [this.pool, this.state];
    if (shortage === 'room') return 'the other edge caches of the CDN have no room for its traffic';
    const noun = scope === 'cdn' ? 'edge caches of the CDN' : 'caches';
    const share = `${passing} of ${caches.length} ${noun} pass their thresholds`;
    return shortage === 'caches' ? `only ${share}` : `${share}, but too few did in the last 5 min`;
  }

  /** It is built when it is read, because each change in a pool changes the text of all its kept caches. */
  get verdict(): Verdict {
    if (this.#passing !== this.pool.passing || this.#shortage !== this.state.shortage) {
      this.#passing = this.pool.passing;
      this.#shortage = this.state.shortage;
      const { hold } = findingsOf(this.#ifKept.cause);
      const [held, keptBecause] = [hold ? heldUntilText(hold.untilMs) : '', this.#text];
      const text = statusText(this.#ifKept)
        .replace(held, '')
        .replace('REPORTED - ', `REPORTED - kept available: ${keptBecause}; `);
      const inner = explain(this.#ifKept.cause);
      const explanation = { ...inner, summary: inner.summary.replace(held, ''), keptBecause };
      this.#verdict = { ...this.#ifKept, cause: described(text, {}, explanation) };
    }
    return this.#verdict;
  }
}

/** Counts the caches that pass their thresholds, in the CDN and in each cachegroup that has a minimum. */
export class Minimums<Cache extends Member> {
  readonly #cachegroups = new Map<CachegroupName, Pool<Cache>>();
  readonly #cdn: Pool<Cache>;

  /** All caches count as passing until `update` is called for them. */
  constructor(caches: readonly Cache[], before: Minimums<Cache> | null, measure: Measure<Cache> | null) {
    this.#cdn = new Pool('cdn', measure);
    for (const { monitored } of caches) {
      const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
      const { cachegroup } = monitored.server;
      if (minPercent > 0) {
        const pool = this.#cachegroups.getOrInsertComputed(cachegroup, () => new Pool<Cache>('cachegroup'));
        pool.require(minPercent, before === null ? undefined : before.#cachegroups.get(cachegroup));
      }
      if (cdnMinPercent > 0) this.#cdn.require(cdnMinPercent, before === null ? undefined : before.#cdn);
    }
    for (const cache of caches) for (const pool of this.#poolsOf(cache.monitored)) pool.caches.push(cache);
  }

  /** Counts caches whose verdicts have changed. Returns the caches for which a minimum begins or ends by that. */
  update(caches: readonly Cache[], nowMs: number): readonly Cache[] {
    const pools = new Set<Pool<Cache>>();
    for (const cache of caches) {
      // A cache without a verdict counts as passing, or every start would miss the minimum.
      const isFailing = cache.decided?.isAvailable === false || cache.despiteOverload !== null;
      for (const pool of this.#poolsOf(cache.monitored)) {
        pools.add(pool);
        if (isFailing) pool.failing.add(cache);
        else pool.failing.delete(cache);
        if (cache.despiteOverload !== null) pool.overloaded.add(cache);
        else pool.overloaded.delete(cache);
      }
    }
    return reviewed([...pools], nowMs);
  }

  stays(nowMs: number): readonly Stay[] {
    const stays: Stay[] = [];
    for (const [name, { minimums }] of [...this.#cachegroups, ['', this.#cdn] as const])
      for (const [percent, { untilMs }] of minimums)
        if (untilMs > nowMs) stays.push([name, percent, untilMs]);
    return stays;
  }

  /** Takes other monitors' stays. Returns the caches for which a minimum begins by that, or ends by time. */
  review(stays: readonly Stay[], nowMs: number): readonly Cache[] {
    for (const [name, percent, untilMs] of stays) {
      const pool = name === '' ? this.#cdn : this.#cachegroups.get(cachegroupName(name));
      pool?.minimums.get(percent)?.adopt(untilMs, nowMs);
    }
    return reviewed([...this.#cachegroups.values(), this.#cdn], nowMs);
  }

  /** Returns the minimum that keeps a cache available while it is overloaded, or null if there is none. */
  keeperOf({ monitored }: Cache): Keeper | null {
    const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
    for (const pool of this.#poolsOf(monitored)) {
      const state = pool.minimums.get(pool.scope === 'cdn' ? cdnMinPercent : minPercent);
      if (state?.isInForce) return { pool, state };
    }
    return null;
  }

  #poolsOf({ status, type, server }: MonitoredCache): readonly Pool<Cache>[] {
    if (status !== 'REPORTED') return [];
    const cachegroup = this.#cachegroups.get(server.cachegroup);
    return [...(cachegroup === undefined ? [] : [cachegroup]), ...(type === 'EDGE' ? [this.#cdn] : [])];
  }
}

const reviewed = <Cache extends Member>(pools: readonly Pool<Cache>[], nowMs: number): readonly Cache[] =>
  pools.flatMap((pool) => (pool.review(nowMs) ? [...pool.failing] : []));
