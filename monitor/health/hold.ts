/** Keeps a cache out for a while after it was overloaded or served errors. */
import type { CacheName } from '../../common/ids.ts';
import { stableHash } from '../../common/strings.ts';
import type { Protection } from './protection.ts';

/** The latest of a series of holds. Times are in ms since the epoch. */
export interface Hold {
  /** The finding about 5xx responses, or null if the cache is held for overload. */
  readonly errors: ErrorShares | null;
  /** The number of holds in the series, and the start of the first. */
  readonly count: number;
  readonly firstMs: number;
  readonly untilMs: number;
}

/** The shares of 5xx at an ejection, from 0 to 1. An ejected cache has no traffic to measure them again. */
export interface ErrorShares {
  readonly share: number;
  /** The median of the other caches in its cachegroup. */
  readonly typicalShare: number;
  readonly limitPercent: number;
}

export type HoldReason = 'overload' | 'errors';

export const reasonOf = ({ errors }: Hold): HoldReason => (errors === null ? 'overload' : 'errors');

/** A series ends when the cache has been back for this long. */
const FORGET_MS = 10 * 60_000;

const FIRST_OVERLOAD_HOLD_MS = 15_000;
const FIRST_ERROR_HOLD_MS = 30_000;

/** The limit for holds after errors if `health.hold.max.ms` is not set. */
const MAX_ERROR_HOLD_MS = 300_000;

export const isActive = (hold: Hold | null, nowMs: number): hold is Hold =>
  hold !== null && nowMs < hold.untilMs;

export const isEjected = (hold: Hold | null, nowMs: number): boolean =>
  isActive(hold, nowMs) && hold.errors !== null;

/** Returns the longest hold of this kind, or 0 if the profile has none. */
function limitMs(errors: Hold['errors'], { maxHoldMs, maxErrorPercent }: Protection): number {
  if (errors === null) return maxHoldMs;
  return maxErrorPercent === 0 ? 0 : maxHoldMs || MAX_ERROR_HOLD_MS;
}

/** Returns the hold after a new finding. A finding during a hold prolongs it, and one after it is a repeat. */
export function nextHold(
  before: Hold | null,
  errors: Hold['errors'],
  { name, protection }: { readonly name: CacheName; readonly protection: Protection },
  nowMs: number,
): Hold {
  const series = before !== null && (before.errors === null) === (errors === null) ? before : null;
  const count = (series?.count ?? 0) + (isActive(series, nowMs) ? 0 : 1);
  const limit = limitMs(errors, protection);
  // A low limit still leaves room for three repeats.
  const firstMs = errors === null ? Math.min(FIRST_OVERLOAD_HOLD_MS, limit / 8) : FIRST_ERROR_HOLD_MS;
  // The name spreads the returns of a cachegroup, and gives all monitors the same time.
  const spread = errors === null ? 1 - stableHash(name) / 2 ** 33 : 1;
  const durationMs = spread * Math.min(limit, firstMs * 2 ** (count - 1));
  return { errors, count, firstMs: series?.firstMs ?? nowMs, untilMs: nowMs + Math.round(durationMs) };
}

/**
 * Returns what is left of a hold, or null if its series has ended. It never outlasts the limit, even if that
 * was lowered, the clock was set back, or the hold comes from a monitor with another time.
 */
export function remainingHold(hold: Hold, protection: Protection, nowMs: number): Hold | null {
  const limit = limitMs(hold.errors, protection);
  if (limit === 0 || nowMs - hold.untilMs > FORGET_MS) return null;
  return hold.untilMs > nowMs + limit ? { ...hold, untilMs: nowMs + limit } : hold;
}

const ORDINALS = 'first second third fourth fifth sixth seventh eighth ninth tenth'.split(' ');

/** Returns a text such as `held until 03:12:45 UTC, third overload in 10 min`. */
export function holdText({ errors, count, firstMs, untilMs }: Hold, nowMs: number): string {
  const noun = errors === null ? 'overload' : 'ejection';
  const nth = count <= ORDINALS.length ? `${ORDINALS[count - 1]} ${noun}` : `${noun} ${count}`;
  const span = count === 1 ? '' : ` in ${Math.max(1, Math.ceil((nowMs - firstMs) / 60_000))} min`;
  return `${heldUntilText(untilMs)}${nth}${span}`;
}

/** Returns the start of `holdText`. A cache that is available all the same has the text without it. */
export const heldUntilText = (untilMs: number): string =>
  `held until ${new Date(Math.round(untilMs / 1000) * 1000).toISOString().slice(11, 19)} UTC, `;

const percent = (share: number): string => `${Number((100 * share).toFixed(1))} %`;

/** Returns a text such as `share of 5xx too high (42 % > 10 %, cachegroup 0.1 %)`. */
export const errorsText = ({ share, limitPercent, typicalShare }: ErrorShares): string =>
  `share of 5xx too high (${percent(share)} > ${limitPercent} %, cachegroup ${percent(typicalShare)})`;
