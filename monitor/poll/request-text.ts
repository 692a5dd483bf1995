import type { PollHeader } from '../../common/snapshot/monitoring.ts';

export interface RequestOptions {
  readonly url: string;
  /** The `Host` header; if empty, the URL's host is used. The certificate must name either of the two. */
  readonly fqdn: string;
  /** The `Host` header after a redirect. Defaults to `fqdn`. */
  readonly host?: string;
  /** The `Authorization` header, if any. */
  readonly authorization?: string | undefined;
  /** The headers of the profile. They replace `accept` and `userAgent`. Never log them. */
  readonly headers?: readonly PollHeader[] | undefined;
  /** More lines of the request header. They are not checked, so they must be constants. */
  readonly headerLines?: readonly string[];
  readonly accept: string;
  readonly userAgent: string;
  readonly keepAlive: boolean;
}

export const GZIP_HEADER = 'accept-encoding: gzip';

const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

/** Returns a request with one character per byte, or null if a header has characters that HTTP does not allow. */
export function requestText({
  url,
  fqdn,
  host = fqdn,
  authorization,
  headers = [],
  headerLines = [],
  accept,
  userAgent,
  keepAlive,
}: RequestOptions): string | null {
  const added = headers.map(({ name, value }) => Buffer.from(`${name}: ${value}`).toString('latin1'));
  if (![host, accept, userAgent, ...added].every((value) => HEADER_VALUE.test(value))) return null;
  const unlessReplaced = (name: string, value: string): string[] =>
    headers.some((header) => header.name.toLowerCase() === name) ? [] : [`${name}: ${value}`];
  const target = new URL(url);
  return [
    `GET ${target.pathname}${target.search} HTTP/1.1`,
    `host: ${host === '' ? target.host : host}`,
    `connection: ${keepAlive ? 'keep-alive' : 'close'}`,
    ...unlessReplaced('user-agent', userAgent),
    ...unlessReplaced('accept', accept),
    GZIP_HEADER,
    ...headerLines,
    ...(authorization === undefined ? [] : [`authorization: ${authorization}`]),
    ...added,
    '\r\n',
  ].join('\r\n');
}
