/** Reads facts from status texts. CrStates has nothing else, and neither have the reports of version 0.2.0. */

import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Findings } from './cause.ts';
import { type Cause, HEALTHY, NO_CAUSE } from './cause.ts';
import { described, measurementFor } from './findings.ts';
import type { ErrorShares, Hold } from './hold.ts';
import { ORDINALS } from './hold.ts';
import { AVAILABLE, UNMEASURED } from './status-text.ts';

/**
 * Reads the status text of another monitor. Call it only where that monitor's response enters.
 *
 * @param wallMs gives the end of a hold its date
 */
export function parseStatusText(text: string, wallMs = 0): Cause {
  if (text === '') return NO_CAUSE;
  if (text === AVAILABLE) return HEALTHY;
  const stats = [...text.matchAll(VIOLATED_STAT)]
    .map(([, stat = '']) => stat)
    .filter((stat) => stat !== '5xx');
  return described(text, {
    overload: overloadIn(text),
    overloadedOn: FAMILIES.exec(text)?.[1]?.toLowerCase().split(' and ') as Family[] | undefined,
    needs: measurementFor(stats, text.includes(': maximum bandwidth exceeded')),
    hold: parseHold(text, wallMs) ?? undefined,
    upFrom: UP_FROM.exec(text)?.[1],
    isLastState: text.includes('; last known state') || undefined,
  });
}

function overloadIn(text: string): Findings['overload'] {
  if (NO_PAYLOAD.test(text)) return 'unmeasured';
  if (!OVERLOAD.test(text)) return undefined;
  return text.startsWith('REPORTED - held until ') ? 'held' : 'limit';
}

export const isAdminDown = (text: string): boolean => text.startsWith('ADMIN_DOWN');

/** Returns the error in the status of a cache that could not be fetched, or null for any other status. */
export const fetchErrorIn = (text: string): string | null => FETCH_ERROR.exec(text)?.[1] ?? null;

const FETCH_ERROR = /^REPORTED - (?:down from [^:(]+: )?(id \S+ url \S+ fetch error: [^;]*)/;

const FAMILIES = /; (?:overloaded|serving) on (IPv4 and IPv6|IPv4|IPv6)/;

const UP_FROM = /^REPORTED - down from [^:]+?, up from ([^:]{1,253}): /;

/** A second opinion puts the reason of each group in parentheses. A series with labels ends in a brace. */
const VIOLATED_STAT = /(?:[ (]([\w.:]+)|\}) (?:too high|too low|not equal) \(/g;

/** The labels of a Prometheus series may have spaces. */
const THRESHOLD = String.raw`(?:[\w:]+ ?\{[^{}]*\}|\S+) (?:too high|too low|not equal) \([^()]*\)`;
const FULL_INTERFACE = '; [^; ]+(?: [^;: ]+)*: maximum bandwidth exceeded';
const HELD = 'held until [^;()]*overload[^;()]*';
const FINDING = `(?:${THRESHOLD}|available${FULL_INTERFACE}|${HELD})(?:${FULL_INTERFACE})*(?:; ${HELD})?`;
const NOTES = '(?:$|; overloaded on |; last known state|; reported by )';
const GROUPS = String.raw`(?:[^:;()]|\(site\))+`;
const SECOND_OPINION = String.raw`down from ${GROUPS}, unhealthy from ${GROUPS} \(${FINDING}(?:\)|; overloaded on )`;

/** It is anchored, because the error of a failed poll may quote the cache's response. */
const OVERLOAD = new RegExp(
  `^REPORTED - (?:${FINDING}${NOTES}|${SECOND_OPINION}|overloaded when it last answered;)`,
);

const NO_PAYLOAD = new RegExp(
  String.raw`^(?:REPORTED - )?(?:down from (?![^:]*, up from )${GROUPS}(?:: |\())?${UNMEASURED}`,
);

const HOLD =
  /^REPORTED - (?:(share of 5xx too high \([^()]{1,80}\)); |(?:[^;]+; )*?)held until (\d\d):(\d\d):(\d\d) UTC, (?:([a-z]+) )?(?:overload|ejection)(?: (\d{1,9}))?(?: in (\d{1,9}) min)?/;

const DAY_MS = 86_400_000;

/** Reads the hold in a status text, or returns null if there is none. */
export function parseHold(status: string, nowMs: number): Hold | null {
  const found = HOLD.exec(status);
  if (found === null) return null;
  const [, errors = null, hours, minutes, seconds, ordinal = '', number, spanMinutes = 0] = found;
  const timeOfDayMs = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  return {
    errors: errors === null ? null : sharesIn(errors),
    count: Math.max(1, Number(number ?? ORDINALS.indexOf(ordinal) + 1)),
    firstMs: nowMs - Number(spanMinutes) * 60_000,
    untilMs: timeOfDayMs + Math.round((nowMs - timeOfDayMs) / DAY_MS) * DAY_MS,
  };
}

const SHARES = /\((\d+(?:\.\d+)?) % > (\d+(?:\.\d+)?) %, cachegroup (\d+(?:\.\d+)?) %\)/;

/** Reads `errorsText`, which is also how the file of holds stores the shares. */
export function sharesIn(errors: string): ErrorShares {
  const [, share = 100, limit = 0, typical = 0] = SHARES.exec(errors) ?? [];
  return { share: Number(share) / 100, typicalShare: Number(typical) / 100, limitPercent: Number(limit) };
}
