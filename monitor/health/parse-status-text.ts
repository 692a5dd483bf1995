/** Reads status texts, which is all that Go monitors, earlier releases and their stored files deliver. */

import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { withBitRates } from './bandwidth-text.ts';
import { type Cause, type Findings, HEALTHY, NO_CAUSE } from './cause.ts';
import { type Explanation, lastKnown, seenBy, setTo, withNote } from './explanation.ts';
import { described, measurementFor } from './findings.ts';
import { type ErrorShares, type Hold, ORDINALS } from './hold.ts';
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

const FETCH_ERROR = /^REPORTED - (?:down from (?:[^:(]|\(site\))+: )?(id \S+ url \S+ fetch error: [^;]*)/;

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

/** Applied in this order. The cache's name and URL are shown next to the reason or in its details. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^id \S+ url \S+ (?:fetch error: )?/, ''],
  [/^health\.service\.url: ([^;]*)/, '$1 at health.service.url'],
  [/^(?:Get "[^"]*": )?(?:dial tcp ?\S*: )?(?:connect: |read: |socket: )?/, ''],
  [/^net\/http: (?:HTTP\/1\.x transport connection broken: )?/, ''],
  [/^context deadline exceeded \(Client\.Timeout exceeded[^)]*\)/, 'timeout waiting for a response'],
  [/^reading body: context deadline exceeded \([^)]*\)/, 'timeout reading the response'],
  // "Peer" means another monitor everywhere else.
  [/^connection reset by peer/, 'connection reset'],
  [/^EOF\b/, 'connection closed (EOF)'],
];

/** Shortens the error of a request, which has the Go monitor's wording. */
export const shortError = (error: string): string =>
  error.startsWith(UNMEASURED)
    ? `no usable payload: ${reworded(error.slice(UNMEASURED.length))}; the service URL passes`
    : reworded(error);

const reworded = (error: string): string =>
  REWORDINGS.reduce((text, [from, to]) => text.replace(from, to), error);

const PROTECTION = /^(?:kept available: ([^;]+)|no longer kept available); /;
const NOTE =
  /; (last known state, (?:the cache does not answer|no answer from) ([^;]+)|(?:reported by|overloaded on|serving on) [^;]+)$/;
const OPINIONS =
  /^(?:([a-z ]+ when it last answered); )?down from ([^:]+?)(?:, up from ([^:]+)|, unhealthy from ([^:(]+?(?: \(site\))*) \((.+?)\))?: (.*)$/s;
const BAD_INTERFACE = /^available; ([^;]+): (not found in polled data|maximum bandwidth exceeded)/;
const MISSING_INTERFACES = /(?:; \S+: not found in polled data)+$/;

/** Any other status of a REPORTED cache is a problem. */
const GOOD_NEWS = /^(?:available\b(?!; \S+:)|no longer kept available; it passes)/;

/** Bounds the time that the patterns above take. */
const MAX_EXPLAINED_LENGTH = 2000;

/** Accepts any text. What it does not recognize stays as it is. */
export function explainText(status: string): Explanation {
  const [prefix = '', word] = /^([A-Z_]+) - /.exec(status) ?? [];
  const text = status.slice(prefix.length, MAX_EXPLAINED_LENGTH);
  if (word === 'REPORTED')
    return { ...explainReason(text), ...(!GOOD_NEWS.test(text) && { isProblem: true }) };
  if (word !== undefined && /^(?:un)?available/.test(text)) return setTo(word, text.startsWith('available'));
  return /^(?:Peer|Distributed peer group) is reachable$/.test(text) ? { summary: '' } : explainReason(text);
}

/** Adds the cause to a record that has only its text. */
export const explained = <T extends { reason: string; cause?: Explanation | undefined }>(record: T) => ({
  ...record,
  cause: record.cause ?? explainText(record.reason),
});

function explainReason(text: string): Explanation {
  const [protection, keptBecause] = PROTECTION.exec(text) ?? [];
  if (protection !== undefined) {
    const inner = explainReason(text.slice(protection.length));
    return keptBecause ? { ...inner, keptBecause } : withNote(inner, 'no longer kept available');
  }
  const [ending, note = '', silent] = NOTE.exec(text) ?? [];
  if (ending !== undefined) {
    const inner = explainReason(text.slice(0, -ending.length));
    return silent ? lastKnown(inner, silent.split(', ')) : withNote(inner, note);
  }
  const [, earlier, failing, reaching, by = reaching, finding, error = ''] = OPINIONS.exec(text) ?? [];
  if (failing !== undefined) {
    const answer = by ? { by, problem: finding ? explainText(finding).summary : null } : undefined;
    const seen = seenBy(failing.split(', '), explainText(error).summary, answer);
    return earlier ? withNote(seen, earlier) : seen;
  }
  // The server passed, but an interface takes the cache down.
  if (BAD_INTERFACE.test(text)) return { summary: text.replace(BAD_INTERFACE, '$2: interface $1') };
  return { summary: withBitRates(shortError(text.replace(MISSING_INTERFACES, ''))) };
}
