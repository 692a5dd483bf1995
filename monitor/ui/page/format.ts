/** Formats numbers and times for display. */

import { FULL, NEARLY_FULL } from './capacity.ts';
import type { Availability, Since } from './types.ts';

/** Formats a bit rate with three digits and a unit. */
export function bitRate(kbps: number | null) {
  if (kbps === null) return '–';
  if (kbps < 1000) return `${Math.round(kbps)} kbps`;
  const units = ['Mbps', 'Gbps', 'Tbps', 'Pbps'];
  let value = kbps / 1000;
  let unit = 0;
  while (value >= 999.5 && unit < units.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${threeDigits(value)} ${units[unit]}`;
}

/** @param value below 1000 */
function threeDigits(value: number) {
  if (value >= 99.95) return value.toFixed(0);
  return value >= 9.995 ? value.toFixed(1) : value.toFixed(2);
}

/** @param digits after the point */
export const decimal = (value: number | null, digits: number) =>
  value === null ? '–' : value.toFixed(digits);

const whole = new Intl.NumberFormat('en-US');

export const count = (value: number | null) => (value === null ? '–' : whole.format(value));

/** Formats a count with its noun: `1 cache`, `1,200 caches`. */
export const plural = (value: number, noun: string) => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

const MAX_NAMES = 5;

/** Lists the first names, and counts the rest: `a, b and 3 more`. */
export function listOf(first: readonly string[], all: number = first.length) {
  const shown = first.slice(0, MAX_NAMES);
  return shown.join(', ') + (all > shown.length ? ` and ${count(all - shown.length)} more` : '');
}

/** Writes the characters that change the direction of text as escapes, so that a name or reason cannot disguise itself. */
export const visible = (text: string) =>
  text.replace(/\p{Bidi_Control}/gu, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Returns the availability. If the state was unknown for a while, it is a range that begins with the worst case. */
export function shareText({ share, outages, watchedMs, unknownMs = 0 }: Availability) {
  if (share === null) return '–';
  // Rounding down keeps a cache with an outage below 100 %.
  const text = (value: number, isPerfect: boolean) =>
    isPerfect ? '100' : (Math.min(9999, Math.floor(value * 10_000 + 1e-6)) / 100).toFixed(2);
  const best = text(share, share === 1 && outages === 0);
  const worst = unknownMs < 1000 ? best : text((share * watchedMs) / (watchedMs + unknownMs), false);
  return `${worst === best ? '' : `${worst}–`}${best} %`;
}

/** The words of a search, in lower case. */
export const wordsIn = (text: string) => text.toLowerCase().split(/\s+/).filter(Boolean);

/** Never rounds up to a threshold of use: 79.6 % is not nearly full yet. */
export function percent(share: number | null) {
  if (share === null) return '–';
  const next = [NEARLY_FULL, FULL].find((threshold) => share < threshold);
  const value = (next === undefined ? share : Math.min(share, next - 0.01)) * 100;
  return `${value > 0 && value < 10 ? value.toFixed(1) : value.toFixed(0)} %`;
}

/** Formats a duration with its two largest units. */
export function duration(ms: number) {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  const seconds = Math.floor(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min ${seconds % 60} s`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

export function ago(thenMs: number | null, nowMs: number) {
  if (thenMs === null) return 'never';
  return nowMs - thenMs < 1000 ? 'now' : `${duration(nowMs - thenMs)} ago`;
}

/** Formats a duration with one unit, for table columns. */
export const roughly = (ms: number) => duration(Math.max(1000, ms)).split(' ', 2).join(' ');

/**
 * Formats the age of a state: `40 s`, `12 min`, `3 h 12 min`. `>` means that it is older than the
 * history.
 */
export function lastingText({ timeMs, isLonger }: Since, nowMs: number) {
  const ms = nowMs - timeMs;
  return `${isLonger ? '> ' : ''}${ms < 3_600_000 ? roughly(ms) : duration(ms)}`;
}

/** A measured time, such as a poll interval. Unlike `duration` it is rounded: 5,990 ms are `6 s`. */
export function interval(ms: number) {
  if (ms < 999.5) return duration(ms);
  return ms < 9950 ? `${Math.round(ms / 100) / 10} s` : duration(Math.round(ms / 1000) * 1000);
}

/** Time of day in UTC, as logs have it. */
export const timeOfDay = (ms: number) => new Date(ms).toISOString().slice(11, 19);

/** Day and time in UTC: `16 Dec 23:58:01`. */
export const dayAndTime = (ms: number) => `${new Date(ms).toUTCString().slice(5, 11)} ${timeOfDay(ms)}`;

/** Time of day in UTC, with the day if that is not today. */
export const moment = (ms: number, nowMs: number) =>
  Math.floor(ms / 86_400_000) === Math.floor(nowMs / 86_400_000) ? timeOfDay(ms) : dayAndTime(ms);

/** Date and time in UTC. */
export const dateAndTime = (ms: number) => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
