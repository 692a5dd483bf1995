/**
 * Converts and formats numbers the way Go does. Go clients reject a whole document if a single integer field
 * has a fraction or an exponent.
 */

/** The largest double below 2^63. JSON writes it without an exponent. */
const MAX_INT64 = 2 ** 63 - 1024;

/** Converts to an int64: truncates, clamps to 64 bits, and turns NaN into 0. */
export const int64 = (value: number): number =>
  Number.isNaN(value) ? 0 : Math.trunc(Math.min(Math.max(value, -MAX_INT64), MAX_INT64));

/** Converts to a uint64: like `int64`, but negative values become 0. */
export const uint64 = (value: number): number => Math.max(0, int64(value));

/** Converts to a float64 that JSON can hold: clamps infinities and turns NaN into 0. */
export const float64 = (value: number): number =>
  Number.isNaN(value) ? 0 : Math.min(Math.max(value, -Number.MAX_VALUE), Number.MAX_VALUE);

/**
 * Formats a number like `%.2f` in C and Go. Exact ties round to the even digit, whereas `toFixed` rounds them
 * up, and large values never get an exponent.
 */
export function twoDecimals(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  if (Math.abs(value) >= 1e21) return `${BigInt(value)}.00`;
  const whole = Math.trunc(value);
  const decimals = tieDecimals.get(Math.abs(value - whole));
  if (decimals === undefined) return value.toFixed(2);
  return `${value < 0 ? '-' : ''}${Math.abs(whole)}.${decimals}`;
}

/** A tie at the third decimal is exact only for odd multiples of 1/8. */
const tieDecimals: ReadonlyMap<number, string> = new Map([
  [0.125, '12'],
  [0.375, '38'],
  [0.625, '62'],
  [0.875, '88'],
]);

/**
 * Formats a value as the Go monitor does in CacheStats. Payload numbers are printed as floats in their
 * shortest exact form, with an exponent from one million up and below 0.0001 (D58).
 */
export function valueText(value: number | string | boolean | null | bigint): string {
  if (typeof value === 'number') return floatText(value);
  return value === null ? '<nil>' : String(value);
}

const MIN_WITH_EXPONENT = 1e6;
const MIN_WITHOUT_EXPONENT = 1e-4;

export function floatText(value: number): string {
  const size = Math.abs(value);
  if (size < MIN_WITH_EXPONENT && size >= MIN_WITHOUT_EXPONENT) return String(value);
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  if (Number.isNaN(value)) return 'NaN';
  if (size === Number.POSITIVE_INFINITY) return value > 0 ? '+Inf' : '-Inf';
  const text = value.toExponential();
  // Go prints at least two exponent digits: 1e+06.
  return text.at(-3) === 'e' ? `${text.slice(0, -1)}0${text.at(-1)}` : text;
}

const MAX_LOSSY = 83_886_079;

/** Formats a number as in the Go monitor's StatSummary: up to six decimals, but large numbers unchanged. */
export function lossyNumber(value: number): string {
  const size = Math.abs(value);
  if (size > MAX_LOSSY || Number.isInteger(value)) return String(value);
  const millionths = Math.floor(size * 1e6 + 0.5);
  const whole = Math.floor(millionths / 1e6);
  const fraction = String(millionths % 1e6)
    .padStart(6, '0')
    .replace(/0+$/, '');
  return `${value < 0 ? '-' : ''}${whole}${fraction === '' ? '' : `.${fraction}`}`;
}
