/** The periods in which cachegroups were nearly full, or had unconfirmed caches. */

import type { FullPeriod } from '../api/moment-route.ts';
import type { Period } from './watched-time.ts';

export const PERIOD_KINDS = ['full', 'unconfirmed'] as const;
export type PeriodKind = (typeof PERIOD_KINDS)[number];

export interface CachegroupPeriod {
  readonly cachegroup: string;
  readonly fromMs: number;
  /** Its end, or while it lasts its latest check. */
  readonly toMs: number;
  /** The highest value, such as the share of the capacity in use. */
  readonly peak: number;
  readonly peakMs: number;
}

/** Enough for 1,000 cachegroups that are full every night of the week. */
export const MAX_CACHEGROUP_PERIODS = 10_000;

/** A cachegroup that is full again within this time stays in the same period, also across a restart. */
export const FULL_PAUSE_MS = 300_000;

/** The periods of one kind. Its cost follows the number of affected cachegroups, so a calm CDN has none. */
export class CachegroupPeriods {
  /** Increases with each new period. */
  revision = 0;
  readonly #maxPauseMs: number;
  /** Each list is ordered oldest first. */
  #byCachegroup = new Map<string, CachegroupPeriod[]>();
  #count = 0;
  /** The cachegroups that the last check found affected. */
  #affected: ReadonlyMap<string, number> = new Map();
  #checkedMs = 0;

  /** @param maxPauseMs periods that are at most this far apart are joined */
  constructor(maxPauseMs: number) {
    this.#maxPauseMs = maxPauseMs;
  }

  /** Takes the cachegroups that are affected now, with their values. Without them, nothing has changed. */
  record(nowMs: number, affected = this.#affected): void {
    const [fromMs, toMs] = [Math.min(this.#checkedMs, nowMs), nowMs];
    for (const [cachegroup, peak] of this.#affected)
      this.#add({ cachegroup, fromMs, toMs, peak, peakMs: fromMs });
    for (const [cachegroup, peak] of affected)
      this.#add({ cachegroup, fromMs: nowMs, toMs, peak, peakMs: nowMs });
    [this.#affected, this.#checkedMs] = [affected, nowMs];
    this.#limit();
  }

  /** Ends the periods that last, at the time until which the monitor was watching. */
  pause(lastMs: number): void {
    this.record(lastMs, new Map());
  }

  get all(): readonly CachegroupPeriod[] {
    return [...this.#byCachegroup.values()].flat();
  }

  /** The time before which periods may have made room for newer ones, or 0. */
  get completeFromMs(): number {
    return this.#count < 0.9 * MAX_CACHEGROUP_PERIODS ? 0 : Math.min(...this.all.map(({ toMs }) => toMs));
  }

  /** Returns the periods that overlap a span. */
  within([fromMs, toMs]: Period): readonly CachegroupPeriod[] {
    return this.all.filter((one) => one.fromMs <= toMs && (one.toMs >= fromMs || this.lasts(one)));
  }

  lasts({ cachegroup, fromMs, toMs }: CachegroupPeriod): boolean {
    return this.#affected.has(cachegroup) && fromMs <= this.#checkedMs && this.#checkedMs <= toMs;
  }

  /** Adds the periods of another monitor or of an earlier run, unless this monitor has watched all of one. */
  inherit(periods: readonly CachegroupPeriod[], watched: readonly Period[]): void {
    for (const one of periods)
      if (!watched.some(([fromMs, toMs]) => fromMs <= one.fromMs && one.toMs <= toMs)) this.#add(one);
    this.#limit();
  }

  keepWithin([fromMs, toMs]: Period): void {
    const isKept = (one: CachegroupPeriod): boolean => one.toMs >= fromMs && one.fromMs <= toMs;
    const { all } = this;
    if (!all.every(isKept)) this.#replace(all.filter(isKept));
  }

  #add(period: CachegroupPeriod): void {
    const list = this.#byCachegroup.getOrInsertComputed(period.cachegroup, (): CachegroupPeriod[] => []);
    const start = list.findLastIndex(({ toMs }) => toMs + this.#maxPauseMs < period.fromMs) + 1;
    const end = list.findLastIndex(({ fromMs }) => fromMs - this.#maxPauseMs <= period.toMs) + 1;
    const near = list.slice(start, end);
    list.splice(start, near.length, [...near, period].reduce(joined));
    this.#count += 1 - near.length;
    if (near.length === 0) this.revision++;
  }

  /** Makes room for a tenth, which keeps `record` cheap. */
  #limit(): void {
    if (this.#count <= MAX_CACHEGROUP_PERIODS) return;
    this.#replace(this.all.toSorted((a, b) => a.toMs - b.toMs).slice(-0.9 * MAX_CACHEGROUP_PERIODS));
  }

  #replace(periods: readonly CachegroupPeriod[]): void {
    this.#byCachegroup = Map.groupBy(periods, ({ cachegroup }) => cachegroup);
    this.#count = periods.length;
  }
}

const joined = (a: CachegroupPeriod, b: CachegroupPeriod): CachegroupPeriod => ({
  ...(b.peak > a.peak ? b : a),
  fromMs: Math.min(a.fromMs, b.fromMs),
  toMs: Math.max(a.toMs, b.toMs),
});

/** Returns the periods that overlap a span, as routes serve them. */
export const fullPeriodsIn = (full: CachegroupPeriods, span: Period): FullPeriod[] =>
  full.within(span).map((period) => {
    const { cachegroup, fromMs, toMs, peak, peakMs } = period;
    return { cachegroup, fromMs, toMs: full.lasts(period) ? null : toMs, peakUse: peak, peakMs };
  });
