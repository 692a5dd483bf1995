/**
 * Sorts the rows of a table.
 * @import { Since } from '../types.ts'
 */

/** @param {string | number} a @param {string | number} b */
const compare = (a, b) => (a < b ? -1 : a > b ? 1 : 0);

/**
 * Ties are sorted by name. Unknown values come last in both directions.
 * @template T @param {readonly T[]} items @param {(item: T) => string | number | null} valueFor
 * @param {boolean} descending @param {(item: T) => string} nameOf
 */
export function sortedBy(items, valueFor, descending, nameOf) {
  const sign = descending ? -1 : 1;
  return items.toSorted((a, b) => {
    const [x, y] = [valueFor(a), valueFor(b)];
    const order = x === null || y === null ? Number(x === null) - Number(y === null) : sign * compare(x, y);
    return order || compare(nameOf(a), nameOf(b));
  });
}

/** Sorts by the time in a state, the shortest first. A state without a known start is the oldest.
 * @param {Since | null | undefined} since */
export const ageRank = (since) => (since == null ? null : since.isLonger ? Number.MAX_VALUE : -since.timeMs);
