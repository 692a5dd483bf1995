import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { gzipSync } from 'node:zlib';

/** The two documents that a monitor fetches. */
export type DocumentName = 'monitoring' | 'snapshot';

/** Returns the document for a route of this CDN, or null if there is none. */
export function documentNameOf(route: string, cdn: string): DocumentName | null {
  // Some clients escape the name in the path of the snapshot, others do not.
  for (const name of [cdn, encodeURIComponent(cdn)]) {
    if (route === `cdns/${name}/configs/monitoring`) return 'monitoring';
    if (route === `cdns/${name}/snapshot`) return 'snapshot';
  }
  return null;
}

/** A whole request to Traffic Ops. */
export interface ApiRequest {
  readonly method: string;
  /** The path and query. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** The client's certificate, if it is trusted and names a user. */
  readonly certificate: { readonly user: string; readonly serialNumber: string } | null;
}

/** The answer of Traffic Ops to one request. */
export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Empty for a 304. */
  readonly bytes: Buffer;
}

/** An alert response, which is also how Traffic Ops confirms a login. */
export function alertReply(status: number, text: string, headers: Record<string, string> = {}): Reply {
  const level = status < 300 ? 'success' : 'error';
  return { ...bodyReply(JSON.stringify({ alerts: [{ text, level }] })), status, headers };
}

/** Status 200 with this body. */
export function bodyReply(body: string): Reply {
  return { status: 200, headers: {}, bytes: Buffer.from(body) };
}

/** A prepared document, or 304 if entity tags are on and the client has it. */
export function documentReply(
  request: ApiRequest,
  document: ServedDocument,
  { etags, gzip }: { readonly etags: boolean; readonly gzip: boolean },
): Reply {
  const headers = { Vary: 'Accept-Encoding', ...(etags && { ETag: document.etag }) };
  if (etags && request.headers['if-none-match'] === document.etag) {
    return { status: 304, headers, bytes: Buffer.alloc(0) };
  }
  return gzip && request.headers['accept-encoding']?.includes('gzip')
    ? { status: 200, headers: { ...headers, 'Content-Encoding': 'gzip' }, bytes: document.gzipped }
    : { status: 200, headers, bytes: document.bytes };
}

/** A response body that is ready to send. It is compressed and hashed once, when first needed. */
export class ServedDocument {
  readonly bytes: Buffer;
  #etag: string | null = null;
  #gzipped: Buffer | null = null;

  constructor(body: string) {
    this.bytes = Buffer.from(body);
  }

  /** Wraps a value as Traffic Ops does. */
  static of(response: unknown): ServedDocument {
    return new ServedDocument(JSON.stringify({ response }));
  }

  get etag(): string {
    this.#etag ??= `"${createHash('sha256').update(this.bytes).digest('base64url')}"`;
    return this.#etag;
  }

  get gzipped(): Buffer {
    this.#gzipped ??= gzipSync(this.bytes);
    return this.#gzipped;
  }
}

/**
 * The ways in which a response can echo the request with its credentials, as debugging proxies and some error
 * pages do.
 *
 * - `login-refused`: 401 for each login, as an alert
 * - `login-page`: 200 for each login, as a page that also sets and echoes a new cookie
 * - `get-refused`: 502 for everything but the login
 * - `get-redirected`: a redirect with the request in path and query
 * - `get-page`: 200 with text that is not JSON
 * - `get-document`: 200 with the request as the document
 */
export const REPETITIONS = [
  'login-refused',
  'login-page',
  'get-refused',
  'get-redirected',
  'get-page',
  'get-document',
] as const;

export type Repetition = (typeof REPETITIONS)[number];

/** Returns a response that echoes this request, or null if it should be answered as usual. */
export function repeatedRequest(
  repetition: Repetition,
  { url, headers, body }: ApiRequest,
  newCookie: string,
): Reply | null {
  const isLogin = url.endsWith('/user/login');
  if (isLogin !== repetition.startsWith('login-')) return null;
  const { cookie = '', authorization = '' } = headers;
  const secrets = [cookie, authorization, body].filter(Boolean).join(' ');
  const text = `${secrets} ${encodeURIComponent(secrets)} ${Buffer.from(secrets).toString('base64')}`;
  switch (repetition) {
    case 'login-refused':
      return alertReply(401, `Refused: ${text}`);
    case 'login-page':
      return { ...bodyReply(`${newCookie} ${text}`), headers: { 'Set-Cookie': newCookie } };
    case 'get-refused':
      return { ...bodyReply(text), status: 502 };
    case 'get-redirected': {
      const location = `/${encodeURIComponent(secrets)}?from=${encodeURIComponent(text)}`;
      return { ...bodyReply(''), status: 302, headers: { Location: location } };
    }
    case 'get-page':
      return bodyReply(text);
    case 'get-document':
      return bodyReply(JSON.stringify({ response: text }));
  }
}
