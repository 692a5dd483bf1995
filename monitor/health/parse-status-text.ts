/** Reads the status texts of Go monitors, which send nothing else. */

import { withBitRates } from './bandwidth-text.ts';
import { type Cause, HEALTHY, NO_CAUSE } from './cause.ts';
import { type Explanation, setTo } from './explanation.ts';
import { described, measurementFor } from './findings.ts';
import { AVAILABLE, UNMEASURED } from './status-text.ts';

/** Reads the status text of another monitor. Call it only where that monitor's response enters. */
export function parseStatusText(text: string): Cause {
  if (text === '') return NO_CAUSE;
  if (text === AVAILABLE) return HEALTHY;
  const stats = [...text.matchAll(VIOLATED_STAT)].map(([, stat = '']) => stat);
  return described(text, {
    overload: OVERLOAD.test(text) ? 'limit' : undefined,
    needs: measurementFor(stats, text.includes(': maximum bandwidth exceeded')),
  });
}

export const isAdminDown = (text: string): boolean => text.startsWith('ADMIN_DOWN');

/** Returns the error in the status of a cache that could not be fetched, or null for any other status. */
export const fetchErrorIn = (text: string): string | null => FETCH_ERROR.exec(text)?.[1] ?? null;

/** The groups come first if the verdict is that of a monitor with second opinions. */
const FETCH_ERROR = /^REPORTED - (?:down from (?:[^:(]|\(site\))+: )?(id \S+ url \S+ fetch error: [^;]*)/;

const VIOLATED_STAT = / ([\w.:]+) (?:too high|too low|not equal) \(/g;

const THRESHOLD = String.raw`\S+ (?:too high|too low|not equal) \([^()]*\)`;
const FULL_INTERFACE = '; [^; ]+(?: [^;: ]+)*: maximum bandwidth exceeded';

/** It is anchored, because the error of a failed poll may quote the cache's response. */
const OVERLOAD = new RegExp(`^REPORTED - (?:${THRESHOLD}|available${FULL_INTERFACE})(?:${FULL_INTERFACE})*$`);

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

const BAD_INTERFACE = /^available; ([^;]+): (not found in polled data|maximum bandwidth exceeded)/;
const MISSING_INTERFACES = /(?:; \S+: not found in polled data)+$/;

/** Any other status of a REPORTED cache is a problem. */
const GOOD_NEWS = /^available\b(?!; \S+:)/;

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
  // The server passed, but an interface takes the cache down.
  if (BAD_INTERFACE.test(text)) return { summary: text.replace(BAD_INTERFACE, '$2: interface $1') };
  return { summary: withBitRates(shortError(text.replace(MISSING_INTERFACES, ''))) };
}
