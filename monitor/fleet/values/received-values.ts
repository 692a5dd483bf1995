import type { CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import { type CacheValues, isAnswered, NO_VALUES, withCapacityOf } from './cache-values.ts';
import type { Poller, ValuesRow } from './values-format.ts';

export interface ReceivedRow extends ValuesRow {
  /** The other group or site, or the member of this group, that has measured the values. */
  readonly source: string;
  /** The URL of the monitor that sent them. */
  readonly via: string;
}

/** The best values that other monitors have reported for each cache. Rows taken before `oldestMs` have expired. */
export class ReceivedValues {
  readonly #rows = new Map<CacheName, ReceivedRow>();

  record({ cache, values, origin }: ValuesRow, source: string, via: string, oldestMs: number): void {
    const before = this.#rows.get(cache);
    const row = { cache, values: withCapacityOf(values, before?.values ?? NO_VALUES), origin, source, via };
    if (before === undefined || before.origin.takenMs < oldestMs || replaces(row, before))
      this.#rows.set(cache, row);
  }

  /** Returns the row of a cache, or null if there is none or it has expired. */
  current(cache: CacheName, oldestMs: number): ReceivedRow | null {
    const row = this.#rows.get(cache);
    return row !== undefined && row.origin.takenMs >= oldestMs ? row : null;
  }

  /** Returns the caches whose rows are from these pollers. */
  cachesFrom(isWanted: (poller: Poller) => boolean): CacheName[] {
    const caches: CacheName[] = [];
    for (const { cache, origin } of this.#rows.values()) if (isWanted(origin)) caches.push(cache);
    return caches;
  }

  /** Only the capacities remain of expired values. */
  valuesOf(cache: CacheName, oldestMs: number): CacheValues {
    const row = this.#rows.get(cache);
    if (row === undefined) return NO_VALUES;
    return row.origin.takenMs >= oldestMs ? row.values : withCapacityOf(NO_VALUES, row.values);
  }

  keepOnly(caches: { has(cache: CacheName): boolean }): void {
    keepOnly(this.#rows, caches);
  }
}

/** If two sources poll a cache, an answer outranks a failure. Otherwise the newer row wins. */
const replaces = (row: ReceivedRow, before: ReceivedRow): boolean =>
  row.source !== before.source && isAnswered(row.values) !== isAnswered(before.values)
    ? isAnswered(row.values)
    : row.origin.takenMs >= before.origin.takenMs;
