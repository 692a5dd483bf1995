/** Sorts the rows of a table. */

import type { Since } from './types.ts';

const compare = (a: string | number, b: string | number) => (a < b ? -1 : a > b ? 1 : 0);

/** Ties are sorted by name. Unknown values come last in both directions. */
export function sortedBy<T>(
  items: readonly T[],
  valueFor: (item: T) => string | number | null,
  descending: boolean,
  nameOf: (item: T) => string,
) {
  const sign = descending ? -1 : 1;
  return items.toSorted((a, b) => {
    const [x, y] = [valueFor(a), valueFor(b)];
    const order = x === null || y === null ? Number(x === null) - Number(y === null) : sign * compare(x, y);
    return order || compare(nameOf(a), nameOf(b));
  });
}

/** Sorts by the time in a state, the shortest first. A state without a known start is the oldest. */
export const ageRank = (since: Since | null | undefined) =>
  since == null ? null : since.isLonger ? Number.MAX_VALUE : -since.timeMs;
