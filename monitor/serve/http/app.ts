import type { IncomingHttpHeaders, IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import express, { type Request, type Response } from 'express';
import { messageOf } from '../../../common/log.ts';
import { Slicer } from '../../../common/slicer.ts';
import { oneStep } from '../../../common/work.ts';
import { OPTIONAL_ROUTES, ROUTES_HEADER } from '../../api/paths.ts';
import type { AccessRecord } from '../../log/lines.ts';
import type { GateScope } from '../../peers/readiness-gate.ts';
import { LargeResponses, type MakeReply } from './large-responses.ts';
import { busy, type Reply, send, sendText, sentBytes, setWriteTimeout, textError } from './reply.ts';
import type { RequestCounters } from './request-counters.ts';
import type { StaticPages } from './static-pages.ts';
import {
  cleanPath,
  decodedPath,
  ignoredParameters,
  parseQuery,
  parseTarget,
  pathOf,
  type Query,
  queryOf,
  routedPath,
} from './url.ts';

/**
 * A data route. Requests are logged, and responses are gzipped on request. Most wait for the readiness gate.
 */
export interface Route {
  readonly path: string;
  /** Responds even while the readiness gate is closed. */
  readonly isUngated?: true;
  /** Routers and verdicts depend on it, so its requests never wait behind others. It never streams. */
  readonly isUrgent?: true;
  /** The web UI loads it, so the web UI's port has it too. */
  readonly isForWebUi?: true;
  /** If set, the request lists all other query parameters in `ignored`. */
  readonly parameters?: readonly string[];
  answer(request: RouteRequest): Reply | Promise<Reply>;
}

export interface RouteRequest {
  readonly query: Query;
  /** The path segment after the route, percent-encoded. */
  readonly argument: string;
  readonly ignored?: readonly string[];
  readonly headers?: IncomingHttpHeaders;
  /** The client's IP address. */
  readonly address?: string | undefined;
}

export interface DataOptions {
  readonly routes: readonly Route[];
  /** The value of `ROUTES_HEADER`. */
  readonly announcement?: string;
  /** Event streams, keyed by path. The gate, the write timeout and compression do not apply to them. */
  readonly streams: ReadonlyMap<string, RequestListener>;
  readonly pages?: () => StaticPages;
  /** Returns the reason why data routes respond 503, or null if the gate is open. */
  readonly gateClosedReason: (scope: GateScope) => string | null;
  readonly requestCounters: RequestCounters;
  readonly onError: (message: string) => void;
  /** Returns null while the access log is off. */
  readonly accessLog: () => ((record: AccessRecord) => void) | null;
  /** The time limit for sending a response. The connection is closed after it. */
  readonly writeTimeoutMs: () => number;
}

export interface AppOptions extends DataOptions {
  /** Returns the reason why `/readyz` fails, or null if routers may use this monitor. */
  readonly notReadyReason: () => string | null;
  /** Builds the response to `/metrics`, which ignores the gate. */
  readonly metrics: () => Promise<Reply>;
}

/** Returns the handler for all routes of the monitor. Every method acts like GET, as in the Go monitor. */
export function createApp(options: AppOptions): RequestListener {
  const router = dataRouter(options);
  router.use('/healthz', (_request, response) => sendText(response, 200, 'ok'));
  router.use('/readyz', (_request, response) => {
    const reason = options.notReadyReason();
    if (reason === null) sendText(response, 200, 'ready');
    else sendText(response, 503, `not ready: ${reason}`);
  });
  const scrapes = new LargeResponses();
  router.use('/metrics', (request, response) => {
    setWriteTimeout(response, options.writeTimeoutMs());
    const logError = errorLogger(request.originalUrl, options);
    const reply = (): Promise<Reply> =>
      options.metrics().then((result) => limitLarge(() => result, scrapes, request, response));
    void Promise.resolve(enqueue(response, reply))
      .catch((error) => internalError(error, logError))
      .then((result) => send(request, response, result, logError));
  });
  router.use((request, response) => sendPage(request, response, options));
  return handlerOf(router, options);
}

/** Returns a handler for nothing but the given routes, streams and pages. */
export function createDataApp(options: DataOptions): RequestListener {
  const router = dataRouter(options);
  router.use((request, response) => sendPage(request, response, options));
  return handlerOf(router, options);
}

function dataRouter(options: DataOptions): express.Router {
  // A full Express application changes the prototypes of each request and response, which costs 15 % more CPU.
  const router = express.Router({ caseSensitive: true });
  for (const route of options.routes) {
    const answer = dataHandler(route, options);
    router.use(route.path, (request, response) => answer(request, response, request.originalUrl));
  }
  for (const [path, stream] of options.streams) {
    router.use(path, (request, response) => {
      options.requestCounters.peers.count(path, request, response);
      stream(request, response);
    });
  }
  return router;
}

function handlerOf(router: express.Router, options: DataOptions): RequestListener {
  return (request, response) => {
    request.url = parseTarget(request);
    if (redirectUnclean(request.url, response)) return;
    // The last handler answers every request, so only an exception reaches the callback.
    router(request as Request, response as Response, (error) => {
      errorLogger(request.url ?? '', options)(error);
      if (response.headersSent) response.destroy();
      else sendText(response, 500, 'Internal Server Error');
    });
  };
}

/** Redirects a path with `//`, `.` or `..` in it, as Go's router does. Returns true if it did. */
function redirectUnclean(url: string, response: ServerResponse): boolean {
  const path = routedPath(url);
  const clean = cleanPath(path);
  if (clean !== path) sendText(response, 301, '', { Location: clean + url.slice(path.length) });
  return clean !== path;
}

/** Routers keep retrying while the gate is closed or the quorum is lost. One log line a second is enough. */
const REFUSAL_LOG_INTERVAL_MS = 1000;

/** Handles a request. `url` is the path and query as received. */
type DataHandler = (request: IncomingMessage, response: ServerResponse, url: string) => void;

function dataHandler(route: Route, options: DataOptions): DataHandler {
  const count = options.requestCounters.counterOf(route.path);
  const large = new LargeResponses();
  const announcement = OPTIONAL_ROUTES.includes(route.path) ? options.announcement : undefined;
  let loggedMs = Number.NEGATIVE_INFINITY;
  const logError = (url: string, refusal: string): void => {
    const nowMs = performance.now();
    if (nowMs - loggedMs < REFUSAL_LOG_INTERVAL_MS) return;
    options.onError(`Request Error: ${url}: ${refusal}`);
    loggedMs = nowMs;
  };
  return (request, response, url) => {
    setWriteTimeout(response, options.writeTimeoutMs());
    if (announcement !== undefined) response.setHeader(ROUTES_HEADER, announcement);
    logAccess(request, response, url, options);
    options.requestCounters.peers.count(route.path, request, response);
    const closed = route.isUngated === true ? null : gateClosedReasonFor(url, options);
    if (closed !== null) {
      logError(url, closed);
      endConnection(response);
      sendText(response, 503, 'Service Unavailable');
      count(503, url, request);
      return;
    }
    const finish = (reply: Reply): void => {
      if (reply.refusal !== undefined) logError(url, reply.refusal);
      if (reply.status === 503) endConnection(response);
      send(request, response, reply, errorLogger(url, options));
      // `send` may have responded 304. If it responds later, only `reply` has the right status by now.
      count(response.statusCode === 304 ? 304 : reply.status, url, request);
    };
    const make: MakeReply = () => replyOf(route, url, request, options);
    const reply =
      route.isUrgent === true
        ? make()
        : enqueue(response, () => limitLarge(make, large, request, response, url));
    if (reply instanceof Promise)
      void reply.catch((error) => internalError(error, errorLogger(url, options))).then(finish);
    else finish(reply);
  };
}

/**
 * Interleaves requests with polls: a request may take milliseconds, and a client can send thousands. In
 * `responseSlicer`, each piece of a large response would wait for all of them.
 */
const requestSlicer = new Slicer();
const MAX_WAITING_REQUESTS = 2000;

function enqueue(response: ServerResponse, make: MakeReply): Reply | Promise<Reply> {
  if (requestSlicer.size >= MAX_WAITING_REQUESTS) return busy('too many requests are waiting');
  const reply = (): Reply | Promise<Reply> => (response.req.socket.destroyed ? CLIENT_GONE : make());
  return requestSlicer.run(oneStep(reply)).then((result) => result);
}

/** A placeholder for a client that has disconnected. It is never sent. */
const CLIENT_GONE: Reply = { status: 408, contentType: 'text/plain; charset=utf-8', body: '' };

/** Applies the limits for large responses to a streamed body: it may be shared, or refused with 503. */
function limitLarge(
  make: MakeReply,
  large: LargeResponses,
  { method, socket }: IncomingMessage,
  response: ServerResponse,
  key = '',
): Reply | Promise<Reply> {
  if (method === 'HEAD') return make();
  if (socket.destroyed) return CLIENT_GONE;
  const ended = new AbortController();
  // Without a reason, `abort` builds an error with a stack.
  response.once('close', () => ended.abort('closed'));
  return large
    .answer({ key, client: socket.remoteAddress ?? '', ended: ended.signal }, make)
    .then((result) => {
      if (result !== null) return result;
      return ended.signal.aborted
        ? CLIENT_GONE
        : busy('too many large answers are being sent; try again, or request less');
    })
    .catch((error: Error) => {
      // Close the connection, just as for a failure during sending.
      response.destroy();
      throw error;
    });
}

function internalError(error: unknown, logError: (error: unknown) => void): Reply {
  logError(error);
  return { status: 500, contentType: 'text/plain; charset=utf-8', body: 'Internal Server Error' };
}

/**
 * Closes the connection after the response. Routers reuse connections, so behind a Service they would stay
 * with a monitor that has no data for them.
 */
const endConnection = (response: ServerResponse): void => {
  response.setHeader('Connection', 'close');
};

/** Other monitors (`?raw`, `?local`) need only the caches polled here, so their gate opens earlier. */
function gateClosedReasonFor(url: string, { gateClosedReason }: DataOptions): string | null {
  const closed = gateClosedReason('all');
  if (closed === null) return null;
  const query = parseQuery(queryOf(url));
  return query.has('raw') || query.has('local') ? gateClosedReason('local') : closed;
}

function replyOf(
  route: Route,
  url: string,
  { headers, socket }: IncomingMessage,
  options: DataOptions,
): Reply | Promise<Reply> {
  const fail = (error: unknown): Reply => internalError(error, errorLogger(url, options));
  try {
    const ignored = route.parameters ? ignoredParameters(queryOf(url), route.parameters) : [];
    if (typeof ignored === 'string') return textError(400, ignored);
    const [, argument = ''] = pathOf(url).slice(route.path.length).split('/');
    const query = parseQuery(queryOf(url));
    const reply = route.answer({ query, argument, ignored, headers, address: socket.remoteAddress });
    return reply instanceof Promise ? reply.catch(fail) : reply;
  } catch (error) {
    return fail(error);
  }
}

const errorLogger =
  (url: string, { onError }: DataOptions) =>
  (error: unknown): void =>
    onError(`Request Error: ${url}: ${messageOf(error)}`);

function logAccess(
  request: IncomingMessage,
  response: ServerResponse,
  url: string,
  options: DataOptions,
): void {
  const log = options.accessLog();
  if (log === null) return;
  const start = performance.now();
  const { remoteAddress = '', remotePort = 0 } = request.socket;
  response.once('close', () => {
    log({
      timeMs: Date.now(),
      durationMs: performance.now() - start,
      remoteAddress,
      remotePort,
      method: request.method ?? 'GET',
      path: decodedPath(pathOf(url)),
      query: queryOf(url),
      status: response.statusCode,
      bytes: sentBytes(response),
      userAgent: request.headers['user-agent'] ?? '',
    });
  });
}

function sendPage(request: Request, response: Response, options: DataOptions): void {
  const page = options.pages?.().get(routedPath(request.url));
  if (page !== undefined) send(request, response, page, errorLogger(request.originalUrl, options));
  else sendText(response, 404, '404 page not found\n');
}
