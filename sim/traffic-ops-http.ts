import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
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

/** Returns true if the request has this session's cookie. */
export function hasSession(request: IncomingMessage, session: number, name = 'session'): boolean {
  const cookies = (request.headers.cookie ?? '').split(/;\s*/);
  return cookies.includes(cookieOf(session, name));
}

/** Name and value of the cookie of a session. */
export const cookieOf = (session: number, name: string): string => `mojolicious=${name}-${session}`;

/** Returns the user and password in a login body, if it has them. */
export function loginForm(body: string): { readonly u?: unknown; readonly p?: unknown } {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    return {};
  }
}

/** Returns the only UID of the client's certificate, or null unless that chains to a trusted root. */
export function certificateUser({ socket }: IncomingMessage): { user: string; serialNumber: string } | null {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return null;
  const { subject, serialNumber } = socket.getPeerCertificate();
  const user = subject?.['UID'];
  return typeof user === 'string' ? { user, serialNumber } : null;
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

/** A small answer that is compressed for this request alone. */
export function jsonReply(request: IncomingMessage, body: unknown): Reply {
  const bytes = Buffer.from(JSON.stringify(body));
  if (!acceptsGzip(request)) return { status: 200, headers: {}, bytes };
  return { status: 200, headers: { 'Content-Encoding': 'gzip' }, bytes: gzipSync(bytes) };
}

/** A prepared document, or 304 if entity tags are on and the client has it. */
export function documentReply(request: IncomingMessage, document: ServedDocument, etags: boolean): Reply {
  const headers: Record<string, string> = { Vary: 'Accept-Encoding' };
  if (etags) headers['ETag'] = document.etag;
  if (etags && request.headers['if-none-match'] === document.etag) {
    return { status: 304, headers, bytes: Buffer.alloc(0) };
  }
  if (!acceptsGzip(request)) return { status: 200, headers, bytes: document.bytes };
  return { status: 200, headers: { ...headers, 'Content-Encoding': 'gzip' }, bytes: document.gzipped };
}

/** Sends a reply. The content type defaults to JSON. */
export function sendReply(response: ServerResponse, { status, headers, bytes }: Reply): void {
  if (status === 304) {
    response.writeHead(status, { ...headers });
    response.end();
    return;
  }
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': bytes.length,
    ...headers,
  });
  response.end(bytes);
}

function acceptsGzip(request: IncomingMessage): boolean {
  return String(request.headers['accept-encoding'] ?? '').includes('gzip');
}

/** A document that is ready to send: serialised once, and compressed once when first needed. */
export class ServedDocument {
  readonly bytes: Buffer;
  readonly etag: string;
  #gzipped: Buffer | null = null;

  constructor(response: unknown) {
    this.bytes = Buffer.from(JSON.stringify({ response }));
    this.etag = `"${createHash('sha256').update(this.bytes).digest('base64url')}"`;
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
  request: IncomingMessage,
  body: string,
  newCookie: string,
): Reply | null {
  const isLogin = request.url?.endsWith('/user/login') === true;
  if (isLogin !== repetition.startsWith('login-')) return null;
  const { cookie = '', authorization = '' } = request.headers;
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
