const NAMED_FLOATS: ReadonlyMap<string, number> = new Map([
  ['nan', Number.NaN],
  ['inf', Infinity],
  ['+inf', Infinity],
  ['-inf', -Infinity],
  ['infinity', Infinity],
  ['+infinity', Infinity],
  ['-infinity', -Infinity],
]);
const MAX_NAME_LENGTH = '-infinity'.length;

export const INT64_LIMIT = 2 ** 63;
const UINT64_RANGE = 2 ** 64;

/** Restores the sign of an integer: Traffic Server prints -1 as 18446744073709551615. */
export const withSign = (value: number): number =>
  value >= UINT64_RANGE / 2 && value <= UINT64_RANGE ? value - UINT64_RANGE : value;

const MAX_DIGITS = '18446744073709551615'.length;
const MAX_UINT64 = 2n ** 64n - 1n;
const MAX_INT64 = 2n ** 63n - 1n;

/**
 * Reads a decimal number as Go does: no spaces; optional sign, fraction and exponent; `NaN` and `Inf` in any
 * case. Returns undefined for anything else, including `1e999` and hexadecimal floats, which no cache writes.
 */
export function floatFromText(text: string): number | undefined {
  if (!isDecimal(text))
    return text.length <= MAX_NAME_LENGTH ? NAMED_FLOATS.get(text.toLowerCase()) : undefined;
  const value = Number(text);
  return Number.isFinite(value) ? value : undefined;
}

/** Reads an unsigned 64-bit integer exactly. Returns undefined for anything else. */
export function uint64FromText(text: string): bigint | undefined {
  if (text === '' || digitsEnd(text, 0) < text.length) return undefined;
  // BigInt takes more than linear time for long strings, so they must not reach it.
  const digits = text.length <= MAX_DIGITS ? text : withoutLeadingZeros(text);
  if (digits.length > MAX_DIGITS) return undefined;
  const value = BigInt(digits);
  return value <= MAX_UINT64 ? value : undefined;
}

/** Reads a signed 64-bit integer exactly. Returns undefined for anything else. */
export function int64FromText(text: string): bigint | undefined {
  const negative = text.startsWith('-');
  const magnitude = uint64FromText(negative || text.startsWith('+') ? text.slice(1) : text);
  if (magnitude === undefined) return undefined;
  if (negative) return magnitude <= MAX_INT64 + 1n ? -magnitude : undefined;
  return magnitude <= MAX_INT64 ? magnitude : undefined;
}

/** Returns the index of the first non-digit at or after `from`. */
export function digitsEnd(text: string, from: number): number {
  let at = from;
  while (at < text.length && isDigit(text.charCodeAt(at))) at++;
  return at;
}

function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

/** Avoids a regular expression, so that it takes linear time for any input. */
function isDecimal(text: string): boolean {
  const start = isSign(text[0]) ? 1 : 0;
  let at = digitsEnd(text, start);
  let digits = at - start;
  if (text[at] === '.') {
    const fraction = at + 1;
    at = digitsEnd(text, fraction);
    digits += at - fraction;
  }
  if (digits === 0) return false;
  if (text[at] === 'e' || text[at] === 'E') {
    const exponent = isSign(text[at + 1]) ? at + 2 : at + 1;
    at = digitsEnd(text, exponent);
    if (at === exponent) return false;
  }
  return at === text.length;
}

function isSign(character: string | undefined): boolean {
  return character === '+' || character === '-';
}

function withoutLeadingZeros(digits: string): string {
  let at = 0;
  while (at < digits.length - 1 && digits[at] === '0') at++;
  return digits.slice(at);
}
