import { bareName } from '../../common/final-dot.ts';
import type { PollHeader } from '../../common/snapshot/monitoring.ts';
import type { PollTarget } from './poll-targets.ts';

/** One request of a poll. */
export interface RequestTarget {
  /** Always has the polled address, whichever name the redirect uses. */
  readonly url: string;
  /** `Host` header. */
  readonly host: string;
  /** `Authorization` header. */
  readonly authorization?: string | undefined;
  /** The headers of the profile. */
  readonly headers?: readonly PollHeader[] | undefined;
}

/** The limit of Go's HTTP client. */
const MAX_REQUESTS = 10;

const MAX_NAME_LENGTH = 253;

/** Returns the names and addresses of a cache. A redirect to one of them stays on the same host. */
export const aliasesOf = ({ cache, fqdn, probes }: PollTarget): readonly string[] => [
  cache,
  fqdn,
  ...probes.flatMap((probe) => (probe.kind === 'http' ? [new URL(probe.url).hostname] : [])),
];

/**
 * Returns the target of a cache's redirect, or the reason for refusing it. Other hosts are refused: they
 * could report another machine's health, or be an internal address (D73).
 * @param from the redirected request
 * @param before earlier requests of the same poll
 * @param aliases the polled host's names and addresses, in addition to the one in the URL
 */
export function redirectedTo(
  location: string,
  from: RequestTarget,
  before: readonly RequestTarget[],
  aliases: readonly string[],
): RequestTarget | string {
  const polled = new URL(from.url);
  const target = URL.parse(location, from.url);
  if (target === null || !['http:', 'https:'].includes(target.protocol))
    return 'redirect to something that is not an HTTP URL';
  const name = bareName(target.hostname);
  if (![polled.hostname, ...aliases].some((known) => bareName(known) === name))
    return `redirect to another host, ${name.slice(0, MAX_NAME_LENGTH)}, is not followed`;
  // As in Go, a relative redirect keeps the Host header and the password.
  const isRelative = !URL.canParse(location);
  const host = isRelative ? from.host : target.host;
  const isSameServer = target.protocol === polled.protocol && target.port === polled.port;
  const isSameOrigin = isSameServer && name === bareName(polled.hostname);
  const authorization = isRelative && isSameOrigin ? from.authorization : undefined;
  // Another port may belong to another program, and another scheme may send them unencrypted.
  const headers = isSameServer ? from.headers : undefined;
  target.username = '';
  target.password = '';
  target.hostname = polled.hostname;
  target.hash = '';
  const url = target.href;
  const requests = [...before, from];
  if (requests.some((request) => request.url === url && request.host === host)) return 'redirect loop';
  return requests.length < MAX_REQUESTS
    ? { url, host, ...(authorization === undefined ? {} : { authorization }), ...(headers && { headers }) }
    : `stopped after ${MAX_REQUESTS} redirects`;
}

/** Lower ports belong to other services, such as SSH and mail. */
const MIN_UNPRIVILEGED_PORT = 1024;

/**
 * Returns the HTTPS URL to which another monitor redirects plain HTTP, or null if the redirect is refused. It must
 * have the same host and path. Traffic Ops does not know the port, so 443 and any port from 1024 up are accepted.
 * Redirects from HTTPS are refused, which rules out loops.
 */
export function secureUrl(location: string | undefined, requestUrl: string): string | null {
  const target = location === undefined ? null : URL.parse(location, requestUrl);
  const from = new URL(requestUrl);
  if (target === null || from.protocol !== 'http:' || target.protocol !== 'https:') return null;
  if (bareName(target.hostname) !== bareName(from.hostname)) return null;
  target.hostname = from.hostname;
  const { port, host, pathname, search } = target;
  if (pathname !== from.pathname || search !== from.search) return null;
  return port === '' || Number(port) >= MIN_UNPRIVILEGED_PORT ? `https://${host}${pathname}${search}` : null;
}
