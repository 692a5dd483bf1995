import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Prepared, prepared } from './cached-response.ts';
import { UnreadBodies } from './client-limits.ts';
import { type Pieces, streamPieces } from './pieces.ts';

/** A body that is sent while it is made, because it may be too long to keep. */
export interface Streamed {
  readonly pieces: Pieces;
}

/** In every answer: browsers must not take data for a page. */
export const NO_SNIFFING = { 'X-Content-Type-Options': 'nosniff' } as const;

/** What a route answers. */
export interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: Prepared | string | Buffer | Streamed;
  readonly headers?: Readonly<Record<string, string>>;
  /** Never compressed, even if the client accepts gzip. */
  readonly isPlain?: true;
  /** For the error log: why the route refuses to answer. */
  readonly refusal?: string;
}

export const json = (body: Reply['body'], headers: Reply['headers'] = {}): Reply => ({
  status: 200,
  contentType: 'application/json',
  body,
  headers,
});

/** For a filter that cannot be parsed: plain text with JSON's content type, as in the Go monitor (D56). */
export const badRequest = (message: string): Reply => ({
  status: 400,
  contentType: 'application/json',
  body: message,
});

/** The answer to a request that is wrong. `text` says what is wrong. */
export const refusal = (status: number, text: string): Reply => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${text}\n`,
});

/** For a route that has data, but must not publish it now. */
export const unavailable = (refusal: string): Reply => ({
  status: 503,
  contentType: 'text/plain; charset=utf-8',
  body: 'Service Unavailable',
  refusal,
});

/** For a request that the monitor has no room for now. */
export const busy = (refusal: string): Reply => ({
  status: 503,
  contentType: 'text/plain; charset=utf-8',
  body: `Service Unavailable: ${refusal}\n`,
  headers: { 'Retry-After': '5' },
  refusal,
});

const bodyBytes = Symbol('body bytes');
const writeTimer = Symbol('write timer');
type Counted = ServerResponse & { [bodyBytes]?: number; [writeTimer]?: NodeJS.Timeout };

const unreadBodies = new UnreadBodies();

/**
 * Disconnects a client that reads too slowly: `serve_write_timeout_ms`, 0 for never. For a streamed body the
 * time starts again with each piece, so a client that keeps reading gets all of it.
 */
export function limitTime(response: Counted, limitMs: number): void {
  if (limitMs === 0) return;
  const timer = setTimeout(() => response.destroy(), limitMs);
  response[writeTimer] = timer;
  response.once('close', () => clearTimeout(timer));
}

/** Body bytes that were sent, for the access log. */
export const sentBytes = (response: Counted): number => response[bodyBytes] ?? 0;

/**
 * Sends a reply as every data route does: gzip if the client accepts it (q-values count, D64), 304 if the
 * client already has the body, no body for HEAD.
 *
 * @param onError gets the reason if a body could not be made; the client's connection is closed then
 */
export function send(
  request: IncomingMessage,
  response: ServerResponse,
  reply: Reply,
  onError: (error: Error) => void,
): void {
  const headers: Record<string, string | number> = {
    'Content-Type': reply.contentType,
    'Permissions-Policy': 'interest-cohort=()',
    ...NO_SNIFFING,
    ...(reply.isPlain === true ? {} : { Vary: 'Accept-Encoding' }),
    ...reply.headers,
  };
  if (typeof reply.body === 'object' && 'pieces' in reply.body) {
    sendStreamed(request, response, reply.status, reply.body, headers, onError);
    return;
  }
  const isShared = typeof reply.body === 'object' && 'packed' in reply.body;
  const body = isShared ? (reply.body as Prepared) : prepared(Buffer.from(reply.body as string | Buffer), '');
  if (body.etag !== '') {
    headers['ETag'] = body.etag;
    if (hasAlready(request.headers['if-none-match'], body.etag)) {
      response.writeHead(304, headers).end();
      return;
    }
  }
  const fail = (error: Error): void => {
    onError(error);
    response.destroy();
  };
  const finish = (bytes: Buffer): void => {
    if (response.destroyed || request.socket.destroyed) return;
    const release = request.method === 'HEAD' ? null : unreadBodies.hold(bytes, response);
    if (release !== null) response.once('close', release);
    headers['Content-Length'] = bytes.length;
    response.writeHead(reply.status, headers);
    if (request.method !== 'HEAD') (response as Counted)[bodyBytes] = bytes.length;
    response.end(request.method === 'HEAD' ? undefined : bytes);
  };
  const isPacked = reply.isPlain !== true && body.size > 0 && takesGzip(request.headers['accept-encoding']);
  if (isPacked) headers['Content-Encoding'] = 'gzip';
  const bytes = isPacked ? body.packed() : body.plain();
  if (bytes instanceof Promise) bytes.then(finish, fail);
  else finish(bytes);
}

/** Sends the body in chunks, because its length is not known yet. */
function sendStreamed(
  request: IncomingMessage,
  response: Counted,
  status: number,
  { pieces }: Streamed,
  headers: Record<string, string | number>,
  onError: (error: Error) => void,
): void {
  const isPacked = takesGzip(request.headers['accept-encoding']);
  if (isPacked) headers['Content-Encoding'] = 'gzip';
  response.writeHead(status, headers);
  if (request.method === 'HEAD') {
    response.end();
    return;
  }
  response[bodyBytes] = 0;
  streamPieces(response, pieces, isPacked, (bytes) => {
    response[bodyBytes] = sentBytes(response) + bytes;
    if (!response.destroyed) response[writeTimer]?.refresh();
  }).catch((error: NodeJS.ErrnoException) => {
    if (!goneClient.has(error.code ?? '')) onError(error);
    // A body that cannot be completed must not look complete.
    response.destroy();
  });
}

/** Codes of errors that only mean that the client has disconnected, or was disconnected. */
const goneClient: ReadonlySet<string> = new Set(['ERR_STREAM_PREMATURE_CLOSE', 'ECONNRESET', 'EPIPE']);

/** Sends plain text, for example an error message, outside the data routes: reference 9.1. */
export function sendText(
  response: ServerResponse,
  status: number,
  text: string,
  headers: Record<string, string> = {},
): void {
  (response as Counted)[bodyBytes] = Buffer.byteLength(text);
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(text),
    ...NO_SNIFFING,
    ...headers,
  });
  response.end(text);
}

function hasAlready(ifNoneMatch: string | undefined, etag: string): boolean {
  if (ifNoneMatch === undefined) return false;
  const opaque = (tag: string): string => tag.trim().replace(/^W\//, '');
  return ifNoneMatch.split(',').some((tag) => tag.trim() === '*' || opaque(tag) === opaque(etag));
}

/** Routers send the same header with every request, so each header is parsed once. */
const gzipAnswers = new Map<string, boolean>();

/** Whether an Accept-Encoding header asks for gzip by name, with a weight that is not 0. */
export function takesGzip(header: string | undefined): boolean {
  if (header === undefined) return false;
  const known = gzipAnswers.get(header);
  if (known !== undefined) return known;
  const answer = header.split(',').some((element) => {
    const [coding = '', ...parameters] = element.split(';').map((part) => part.trim().toLowerCase());
    return coding === 'gzip' && !parameters.some((parameter) => /^q\s*=\s*0(\.0*)?$/.test(parameter));
  });
  if (gzipAnswers.size >= 100) gzipAnswers.clear();
  // A header can be a megabyte long.
  if (header.length <= 100) gzipAnswers.set(header, answer);
  return answer;
}
