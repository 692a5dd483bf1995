import { unicodeEscaped } from '../../../common/log.ts';

const unsafe = /[<>&\u2028\u2029]/g;

/** Returns a JSON string with the HTML-safe escapes of Go's standard encoder. */
export function htmlSafeString(text: string): string {
  const plain = JSON.stringify(text);
  return unsafe.test(plain) ? plain.replace(unsafe, unicodeEscaped) : plain;
}

const UNSET_TIME = '0001-01-01T00:00:00Z';

/** RFC 3339 has years 0 to 9999. */
const EARLIEST_MS = Date.parse('0000-01-01T00:00:00Z');
const LATEST_MS = Date.parse('9999-12-31T23:59:59.999Z');

/** Formats a time as RFC 3339 in UTC, with milliseconds. Null becomes Go's zero time. */
export function rfc3339(timeMs: number | null): string {
  if (timeMs === null) return UNSET_TIME;
  const wholeMs = Math.trunc(Math.min(Math.max(timeMs, EARLIEST_MS), LATEST_MS));
  const second = Math.floor(wholeMs / 1000);
  let start = secondTexts.get(second);
  if (start === undefined) {
    if (secondTexts.size === MAX_SECONDS) secondTexts.clear();
    start = new Date(wholeMs).toISOString().slice(0, -4);
    secondTexts.set(second, start);
  }
  return `${start}${String(wholeMs - second * 1000).padStart(3, '0')}Z`;
}

/** A cache of formatted seconds: CrStates has thousands of timestamps within a few seconds. */
const secondTexts = new Map<number, string>();
const MAX_SECONDS = 1000;

const days = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** Formats the `date` field of the Go monitor's documents: `Thu May 07 04:05:06 UTC 2026`. */
export function commonDate(timeMs: number): string {
  const date = new Date(timeMs);
  const two = (value: number): string => String(value).padStart(2, '0');
  const clock = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()].map(two).join(':');
  return `${days[date.getUTCDay()]} ${months[date.getUTCMonth()]} ${two(date.getUTCDate())} ${clock} UTC ${date.getUTCFullYear()}`;
}
