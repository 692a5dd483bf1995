import { INT64_LIMIT, int64FromText } from './numbers.ts';

/** The speed of an interface if the cache reports none, or an invalid one. Linux uses -1 too. */
export const UNKNOWN_SPEED = -1;

/** Traffic Server prints -1 as an unsigned integer. Parsed as a number, it is rounded up. */
const UNSIGNED_MINUS_ONE: ReadonlySet<number | string> = new Set([2 ** 64, '18446744073709551615']);

/** Returns an interface's speed in whole Mbit/s, or `UNKNOWN_SPEED`. */
export const speedOf = (value: unknown): number =>
  (typeof value === 'number' || typeof value === 'string' ? wholeSpeed(value) : undefined) ?? UNKNOWN_SPEED;

/** Returns a speed without its fraction, or undefined if it exceeds 64 bits or is a string but not an integer. */
export function wholeSpeed(value: number | string): number | undefined {
  if (UNSIGNED_MINUS_ONE.has(value)) return UNKNOWN_SPEED;
  if (typeof value === 'number') return Math.abs(value) <= INT64_LIMIT ? Math.trunc(value) : undefined;
  const speed = int64FromText(value);
  return speed === undefined ? undefined : Number(speed);
}
