/** Times in the URL: the filter of the Events view, and the past moment. */

import { dayAndTime, duration, plural } from './format.ts';
import type { PageState, Period } from './types.ts';

export type TimeFilter = Pick<PageState, 'period' | 'from' | 'to'>;

export const allTimes: TimeFilter = { period: '', from: '', to: '' };

/** Both ends are included. Null is an open end. */
export interface TimeRange {
  readonly fromMs: number | null;
  readonly toMs: number | null;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const periodsMs: Partial<Record<Period, number>> = {
  '1h': HOUR_MS,
  '12h': 12 * HOUR_MS,
  '24h': 24 * HOUR_MS,
};

/** Formats a time as the URL and the input fields have it: `2026-12-29T10:20`, in UTC. */
export const minuteText = (ms: number) => new Date(ms).toISOString().slice(0, 16);

/** Returns the start of the minute, or null unless the text is a real time since 1970. */
export function parseMinute(text: string) {
  const ms = Date.parse(`${text}:00Z`);
  return ms >= 0 && minuteText(ms) === text ? ms : null;
}

/** Formats a past moment as the URL and the time picker have it: `2026-12-29T10:20:30`, in UTC. */
export const momentText = (ms: number) => new Date(ms).toISOString().slice(0, 19);

/** Like `parseMinute`, but the text may have seconds, and a `Z` as `status` prints it. */
export function parseMoment(text: string) {
  const [, minute = '', seconds = '0'] = /^(.{16})(?::([0-5]\d))?Z?$/.exec(text) ?? [];
  const ms = parseMinute(minute);
  return ms === null ? null : ms + 1000 * Number(seconds);
}

/** A quick range starts at a whole minute, so that its query stays the same between requests. */
export function rangeOf({ period, from, to }: TimeFilter, nowMs: number): TimeRange {
  if (period === 'custom') {
    const toMs = parseMinute(to);
    return { fromMs: parseMinute(from), toMs: toMs === null ? null : toMs + MINUTE_MS - 1 };
  }
  const lengthMs = periodsMs[period];
  const minuteMs = Math.floor(nowMs / MINUTE_MS) * MINUTE_MS;
  return { fromMs: lengthMs === undefined ? null : minuteMs - lengthMs, toMs: null };
}

/** Returns the filter after a choice in the list. A custom range starts as the range shown before. */
export function choosePeriod(period: Period, before: TimeFilter, nowMs: number): TimeFilter {
  if (period !== 'custom') return { ...allTimes, period };
  const { fromMs, toMs } = rangeOf(before, nowMs);
  return { period, from: minuteText(fromMs ?? nowMs - 24 * HOUR_MS), to: minuteText(toMs ?? nowMs) };
}

/** The minutes in which the effects of a cause show. */
export const aroundCause = (timeMs: number): TimeFilter => ({
  period: 'custom',
  from: minuteText(timeMs - MINUTE_MS),
  to: minuteText(timeMs + 10 * MINUTE_MS),
});

export const overlaps = ({ fromMs, toMs }: TimeRange, firstMs: number, lastMs: number = firstMs) =>
  lastMs >= (fromMs ?? lastMs) && firstMs <= (toMs ?? firstMs);

export const isReversed = ({ fromMs, toMs }: TimeRange) => fromMs !== null && toMs !== null && fromMs > toMs;

/** Returns the parameters for `/api/incidents` and `/api/changes`, each starting with `&`. */
export const rangeQuery = ({ fromMs, toMs }: TimeRange) =>
  (fromMs === null ? '' : `&from=${fromMs}`) + (toMs === null ? '' : `&to=${toMs}`);

/**
 * Says since when events are recorded. `isShort` means that the chosen range starts earlier.
 * @param startMs null if nothing is recorded yet
 */
export function coverageOf(
  source: string,
  startMs: number | null,
  { fromMs, toMs }: TimeRange,
  nowMs: number,
) {
  if (startMs === null) return { text: `${source} has no entries yet.`, isShort: true };
  const start = `${source} starts ${dayAndTime(startMs)} UTC, ${duration(nowMs - startMs)} ago.`;
  if (toMs !== null && toMs < startMs)
    return { text: `Nothing is known about the chosen time. ${start}`, isShort: true };
  const isShort = fromMs !== null && fromMs < startMs;
  return { text: isShort || fromMs === null ? `${start} Anything earlier is unknown.` : start, isShort };
}

export type Gap = readonly [fromMs: number, toMs: number];

/** Describes the longest gap of the history within the range, or returns an empty string. */
export function gapsText(gaps: readonly Gap[], range: TimeRange) {
  const [longest, ...others] = gaps
    .filter(([fromMs, toMs]) => toMs - fromMs >= MINUTE_MS && overlaps(range, fromMs, toMs))
    .sort((a, b) => b[1] - b[0] - (a[1] - a[0]));
  if (longest === undefined) return '';
  const more = others.length === 0 ? '' : `, and in ${plural(others.length, 'shorter period')}`;
  return `The state of the caches is unknown from ${dayAndTime(longest[0])} to ${dayAndTime(longest[1])} UTC${more}.`;
}
