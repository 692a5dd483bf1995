import type { IncomingMessage, ServerResponse } from 'node:http';
import { type ResponseBody, responseBody } from './cached-response.ts';
import { UnreadBodies } from './client-limits.ts';
import { type Pieces, streamPieces } from './pieces.ts';

/** A body that is sent while it is built, because it may be too large to buffer. */
export interface Streamed {
  readonly pieces: Pieces;
}

/** Sent with every response, so that browsers never treat data as HTML. */
export const NO_SNIFFING = { 'X-Content-Type-Options': 'nosniff' } as const;

/** The response of a route. */
export interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: ResponseBody | string | Buffer | Streamed;
  readonly headers?: Readonly<Record<string, string>>;
  /** Never compressed, even if the client accepts gzip. */
  readonly isPlain?: true;
  /** The write timeout applies to each chunk of the body, even if it is not streamed. For slow links. */
  readonly isPaced?: true;
  /** The reason for a 503, for the error log. */
  readonly refusal?: string;
}

export const isStreamed = (body: Reply['body']): body is Streamed =>
  typeof body === 'object' && 'pieces' in body;

export const json = (body: Reply['body'], headers: Reply['headers'] = {}): Reply => ({
  status: 200,
  contentType: 'application/json',
  body,
  headers,
});

/** Rejects an invalid filter. The body is plain text with the JSON content type, as in the Go monitor. */
export const badRequest = (message: string): Reply => ({
  status: 400,
  contentType: 'application/json',
  body: message,
});

/** Returns an error response with a line of plain text. */
export const textError = (status: number, text: string): Reply => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${text}\n`,
});

/** Responds 503 because the route must not publish its data now. */
export const unavailable = (refusal: string): Reply => ({
  status: 503,
  contentType: 'text/plain; charset=utf-8',
  body: 'Service Unavailable',
  refusal,
});

/** Responds 503 because the monitor is overloaded. */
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
 * Disconnects a client that reads too slowly; 0 disables this. The timeout restarts with each piece of a
 * streamed body, so a client that keeps reading gets all of it.
 */
export function setWriteTimeout(response: Counted, limitMs: number): void {
  if (limitMs === 0) return;
  const timer = setTimeout(() => response.destroy(), limitMs);
  response[writeTimer] = timer;
  response.once('close', () => clearTimeout(timer));
}

/** Returns the number of body bytes sent, for the access log. */
export const sentBytes = (response: Counted): number => response[bodyBytes] ?? 0;

/**
 * Sends a reply: gzipped if the client accepts that, 304 if its ETag matches, and without a body for HEAD.
 *
 * @param onError called if the body cannot be built; the connection is then closed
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
  if (isStreamed(reply.body)) {
    sendStreamed(request, response, reply.status, reply.body, headers, onError);
    return;
  }
  const isShared = typeof reply.body === 'object' && 'gzipped' in reply.body;
  const body = isShared
    ? (reply.body as ResponseBody)
    : responseBody(Buffer.from(reply.body as string | Buffer), '');
  if (body.etag !== '') {
    headers['ETag'] = body.etag;
    if (matchesEtag(request.headers['if-none-match'], body.etag)) {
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
    const release = request.method === 'HEAD' ? null : unreadBodies.reserve(bytes, response);
    if (release !== null) response.once('close', release);
    headers['Content-Length'] = bytes.length;
    response.writeHead(reply.status, headers);
    if (request.method !== 'HEAD') (response as Counted)[bodyBytes] = bytes.length;
    if (request.method === 'HEAD') response.end();
    else if (reply.isPaced === true) sendPaced(response, bytes);
    else response.end(bytes);
  };
  const isGzipped =
    reply.isPlain !== true && body.size > 0 && acceptsGzip(request.headers['accept-encoding']);
  if (isGzipped) headers['Content-Encoding'] = 'gzip';
  const bytes = isGzipped ? body.gzipped() : body.plain();
  if (bytes instanceof Promise) bytes.then(finish, fail);
  else finish(bytes);
}

const PACED_CHUNK_BYTES = 16_384;

function sendPaced(response: Counted, bytes: Buffer): void {
  if (bytes.length <= PACED_CHUNK_BYTES) response.end(bytes);
  else {
    response.write(bytes.subarray(0, PACED_CHUNK_BYTES), (error) => {
      // An error only means that the client is gone.
      if (error || response.destroyed) return;
      response[writeTimer]?.refresh();
      sendPaced(response, bytes.subarray(PACED_CHUNK_BYTES));
    });
  }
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
  const isGzipped = acceptsGzip(request.headers['accept-encoding']);
  if (isGzipped) headers['Content-Encoding'] = 'gzip';
  response.writeHead(status, headers);
  if (request.method === 'HEAD') {
    response.end();
    return;
  }
  response[bodyBytes] = 0;
  streamPieces(response, pieces, isGzipped, (bytes) => {
    response[bodyBytes] = sentBytes(response) + bytes;
    if (!response.destroyed) response[writeTimer]?.refresh();
  }).catch((error: NodeJS.ErrnoException) => {
    if (!DISCONNECT_CODES.has(error.code ?? '')) onError(error);
    // A body that cannot be completed must not look complete.
    response.destroy();
  });
}

/** Error codes that only mean that the client is gone. */
const DISCONNECT_CODES: ReadonlySet<string> = new Set(['ERR_STREAM_PREMATURE_CLOSE', 'ECONNRESET', 'EPIPE']);

/** Sends plain text without the headers of data routes, such as an error message. */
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

function matchesEtag(ifNoneMatch: string | undefined, etag: string): boolean {
  if (ifNoneMatch === undefined) return false;
  const opaque = (tag: string): string => tag.trim().replace(/^W\//, '');
  return ifNoneMatch.split(',').some((tag) => tag.trim() === '*' || opaque(tag) === opaque(etag));
}

/** Routers send the same header with every request, so each header is parsed once. */
const acceptsGzipCache = new Map<string, boolean>();

/** Returns true if an Accept-Encoding header names gzip with a weight other than 0. */
export function acceptsGzip(header: string | undefined): boolean {
  if (header === undefined) return false;
  const known = acceptsGzipCache.get(header);
  if (known !== undefined) return known;
  const answer = header.split(',').some((element) => {
    const [coding = '', ...parameters] = element.split(';').map((part) => part.trim().toLowerCase());
    return coding === 'gzip' && !parameters.some((parameter) => /^q\s*=\s*0(\.0*)?$/.test(parameter));
  });
  if (acceptsGzipCache.size >= 100) acceptsGzipCache.clear();
  // A header can be a megabyte long.
  if (header.length <= 100) acceptsGzipCache.set(header, answer);
  return answer;
}
