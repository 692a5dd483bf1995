import type { CacheName } from '../../common/ids.ts';
import type { Work } from '../../common/work.ts';
import type { CacheSum, DsStatistics } from './ds-statistics.ts';
import type { CacheReport } from './received-reports.ts';
import type { Contribution } from './reporting-cache.ts';
import { NO_VALUES, type SummedValues, ValueAdder } from './summed-values.ts';

/** Caches of one cachegroup and type, whose delivery service values are known only as a sum. */
export interface SummedReports {
  readonly reports: readonly CacheReport[];
  readonly sum: SummedValues;
}

/** Returns false if a report has no values of its own: they are in a sum, or no poll has succeeded. */
export const hasValues = ({ isSummed, isReporting, deliveryServices }: CacheReport): boolean =>
  isSummed !== true && (isReporting || deliveryServices.length > 0);

/** Sums the reports per cachegroup and type. Reports that cannot be summed are returned as they are. */
export function* sumReports(
  reports: readonly CacheReport[],
  services: DsStatistics,
): Work<readonly (CacheReport | SummedReports)[]> {
  const entries: (CacheReport | SummedReports)[] = [];
  const byPart = Map.groupBy(reports, (report) => (hasValues(report) ? services.partOf(report.cache) : null));
  for (const [part, ofPart] of byPart) {
    const summed = part === null || ofPart.length < 2 ? null : yield* sumOf(ofPart, services);
    entries.push(...(summed === null ? ofPart : [summed]));
  }
  return entries;
}

function* sumOf(reports: readonly CacheReport[], services: DsStatistics): Work<SummedReports | null> {
  const adder = new ValueAdder();
  for (const report of reports) {
    adder.add(report, 1, services.assignedTo(report.cache));
    yield;
  }
  const { values, isCapped } = adder.result();
  yield;
  const bare = reports.map((report): CacheReport => ({ ...report, ...NO_VALUES, isSummed: true }));
  return isCapped ? null : { reports: bare, sum: values };
}

/**
 * Holds the sums from other groups. A cache is in at most one of them, and only while it has no values of its
 * own. When some caches of a sum get newer values, those are subtracted, and the rest stays for the other caches.
 */
export class ReceivedSums {
  readonly #services: DsStatistics;
  readonly #isReporting: (cache: CacheName) => boolean;
  readonly #byCache = new Map<CacheName, CacheSum>();

  /** @param isReporting returns true if the last report on a cache is a success, and has not expired */
  constructor(services: DsStatistics, isReporting: (cache: CacheName) => boolean) {
    this.#services = services;
    this.#isReporting = isReporting;
  }

  /**
   * Counts a sum for `caches`, in place of their earlier values.
   *
   * @param replaced the earlier reports of those that were not in a sum
   * @param own reports that are included in the sum, but count by themselves
   */
  add(
    caches: readonly CacheName[],
    sum: SummedValues,
    { replaced, own }: Readonly<Record<'replaced' | 'own', readonly CacheReport[]>>,
    nowMs: number,
  ): void {
    const values = own.length === 0 ? sum : this.#total([{ ...sum, isReporting: true }], [], own);
    const { old, others } = this.#remove(caches, nowMs);
    if (others.length > 0) {
      const rest = this.#total(old, replaced, [{ ...values, isReporting: true }]);
      this.#hold(others, rest, nowMs);
    }
    this.#hold(caches, values, nowMs);
  }

  /** Call it when the report on a cache has changed. A sum's rates count while any of its caches reports. */
  update(cache: CacheName, report: CacheReport | null, nowMs: number): void {
    const sum = this.#byCache.get(cache);
    if (sum === undefined) return;
    if (report !== null && hasValues(report)) {
      const { old, others } = this.#remove([cache], nowMs);
      if (others.length > 0) this.#hold(others, this.#total(old, [], [report]), nowMs);
    } else if (sum.values.isReporting && !sum.caches.some(this.#isReporting)) {
      this.#remove(sum.caches, nowMs);
      this.#hold(sum.caches, sum.values, nowMs);
    }
  }

  /** Drops a cache that no monitor polls. Its share is unknown, and stays until the next sum arrives. */
  forget(cache: CacheName, nowMs: number): void {
    const { old, others } = this.#remove([cache], nowMs);
    for (const values of old) if (others.length > 0) this.#hold(others, values, nowMs);
  }

  get all(): readonly CacheSum[] {
    return [...new Set(this.#byCache.values())];
  }

  #total(
    sums: readonly Contribution[],
    plus: readonly CacheReport[],
    minus: readonly (Contribution | CacheReport)[],
  ): SummedValues {
    const adder = new ValueAdder();
    const add = (values: Contribution | CacheReport, sign: 1 | -1): void =>
      adder.add(values, sign, 'cache' in values ? this.#services.assignedTo(values.cache) : undefined);
    for (const values of [...sums, ...plus]) add(values, 1);
    for (const values of minus) add(values, -1);
    return adder.result().values;
  }

  /** Removes every sum that has one of these caches. Returns their values, and their other caches. */
  #remove(caches: readonly CacheName[], nowMs: number): { old: Contribution[]; others: CacheName[] } {
    const named = new Set(caches);
    const sums = [...new Set(caches.flatMap((cache) => this.#byCache.get(cache) ?? []))];
    const all = sums.flatMap((sum) => sum.caches);
    for (const sum of sums) this.#services.removeSum(sum, nowMs);
    for (const cache of all) this.#byCache.delete(cache);
    return { old: sums.map(({ values }) => values), others: all.filter((cache) => !named.has(cache)) };
  }

  #hold(caches: readonly CacheName[], values: SummedValues, nowMs: number): void {
    const sum = { caches, values: { ...values, isReporting: caches.some(this.#isReporting) } };
    for (const cache of caches) this.#byCache.set(cache, sum);
    this.#services.addSum(sum, nowMs);
  }
}
