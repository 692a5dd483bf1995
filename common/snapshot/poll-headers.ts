/** The request headers that a profile adds to polls. See docs/reference/profile-parameters.md#request-headers. */

import type { PollHeader } from './monitoring.ts';
import { HEADER_PREFIXES } from './parameters.ts';
import { SECRET, SECRET_PREFIX } from './profile-secrets.ts';

/** The monitor's HTTP client depends on these, or they would change how a message is framed. */
const RESERVED: ReadonlySet<string> = new Set([
  'accept-encoding',
  'connection',
  'content-length',
  'expect',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

const HOST_SOURCES = { polling: "the cache's FQDN", service: 'health.service.host' };

/** Returns true if a text has no line break, and no other control character but tabs. */
export const fitsInHeader = (text: string): boolean => !/(?!\t)\p{Cc}/u.test(text);

/**
 * Returns the headers for one of a profile's URLs, sorted by name. A parameter with an empty value is not set.
 * @param hasPassword true if that URL has credentials
 * @param refuse gets each unusable parameter, and a text that follows its name. That text never has the value.
 */
export function readHeaders(
  url: keyof typeof HEADER_PREFIXES,
  parameters: ReadonlyMap<string, unknown>,
  hasPassword: boolean,
  refuse: (parameter: string, problem: string) => void,
): readonly PollHeader[] {
  const headers = new Map<string, PollHeader>();
  for (const [parameter, given] of parameters) {
    if (!parameter.startsWith(HEADER_PREFIXES[url])) continue;
    const name = parameter.slice(HEADER_PREFIXES[url].length);
    const key = name.toLowerCase();
    const value = String(given).trim();
    let problem = nameProblem(key, url) ?? valueProblem(given);
    if (problem === null && value === '') continue;
    if (headers.has(key)) problem ??= 'is set twice, in different letter case; remove one';
    if (key === 'authorization' && hasPassword)
      problem ??= `conflicts with the password in health.${url}.url; remove one`;
    if (problem === null) headers.set(key, { name, value });
    else refuse(parameter, problem);
  }
  return [...headers].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, header]) => header);
}

function nameProblem(name: string, url: keyof typeof HEADER_PREFIXES): string | null {
  if (!/^[\w.-]+$/.test(name))
    return "must end in the header's name alone, which has only letters, digits, dots, dashes and underscores";
  if (name === 'host') return `cannot be set: the Host header comes from ${HOST_SOURCES[url]}`;
  return RESERVED.has(name) ? 'cannot be set, because the monitor controls this header; remove it' : null;
}

function valueProblem(value: unknown): string | null {
  // Traffic Ops sends a value that consists of digits as a number.
  if (Number.isSafeInteger(value)) return null;
  if (typeof value !== 'string')
    return `must be a string, or a number of up to 15 digits; put a longer one into \${${SECRET_PREFIX}NAME}`;
  if (!fitsInHeader(value.trim())) return 'must be one line without control characters';
  return value.replace(SECRET, '').includes('${')
    ? `must have no placeholder but \${${SECRET_PREFIX}NAME}`
    : null;
}

/** Returns a string that is equal for equal headers, or undefined if there are none. Never log or serve it. */
export const headersKey = (headers: readonly PollHeader[] | undefined): string | undefined =>
  headers && JSON.stringify(headers);

const HEADER_PARAMETER = /^\s*hea\w*\.(?:(?:poll|serv)\w*\.)?headers?\b[\w.-]*/i;

/** Returns true if a parameter is meant as a header, even if it is misspelled. */
export const isMeantAsHeader = (parameter: string): boolean => HEADER_PARAMETER.test(parameter);

/** Returns the name of a parameter for a message. A header may have been pasted into it with its value. */
export function withoutHeaderValue(parameter: string): string {
  const [name = parameter] = HEADER_PARAMETER.exec(parameter) ?? [];
  return name === parameter ? name : `${name}…`;
}

/** The advice for a misspelled header parameter. */
export const HEADER_ADVICE = `write each header as ${HEADER_PREFIXES.polling}NAME or ${HEADER_PREFIXES.service}NAME`;
