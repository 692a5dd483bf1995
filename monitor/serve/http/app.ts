import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import express, { type Request, type Response } from 'express';
import { messageOf } from '../../../common/message-of.ts';
import { Slicer } from '../../../common/slicer.ts';
import { oneStep } from '../../../common/work.ts';
import type { GateScope } from '../../health/gate.ts';
import type { AccessRecord } from '../../log/lines.ts';
import { LargeAnswers } from './large-responses.ts';
import { busy, limitTime, type Reply, send, sendText, sentBytes } from './reply.ts';
import type { RequestTally } from './request-counters.ts';
import type { StaticPages } from './static-pages.ts';
import { cleanPath, parseQuery, pathOf, type Query, queryOf, routedPath, targetOf } from './url.ts';

/** A data route: in the access log, and compressed on request. Most need an open gate. */
export interface Route {
  readonly path: string;
  /** Answers while the gate is closed, too. */
  readonly isUngated?: true;
  /** Routers and verdicts depend on it, so its requests never wait behind others. */
  readonly isUrgent?: true;
  answer(request: RouteRequest): Reply | Promise<Reply>;
}

export interface RouteRequest {
  readonly query: Query;
  /** The part of the path after the route, percent-encoded: reference 9.1. */
  readonly argument: string;
}

export interface AppOptions {
  readonly routes: readonly Route[];
  /** Endless answers, by path. The gate, the time limit and compression do not apply to them. */
  readonly streams: ReadonlyMap<string, RequestListener>;
  readonly pages: () => StaticPages;
  /** Why data routes answer 503, or null. */
  readonly closedBecause: (scope: GateScope) => string | null;
  /** Why `/readyz` fails, so that routers use other monitors; null: it succeeds. */
  readonly notReadyBecause: () => string | null;
  /** `/metrics`: answers while the gate is closed, too. */
  readonly metrics: () => Promise<Reply>;
  readonly answers: RequestTally;
  readonly onError: (message: string) => void;
  /** null while there is no access log. */
  readonly accessLog: () => ((record: AccessRecord) => void) | null;
  /** Longest time to send an answer, in ms. Then the connection is closed. */
  readonly writeTimeoutMs: () => number;
}

/** All routes of the monitor. Any method acts like GET (D63). */
export function createApp(options: AppOptions): RequestListener {
  // A full Express application changes the prototypes of each request and response, which costs 15 % more CPU.
  const router = express.Router({ caseSensitive: true });
  for (const route of options.routes) {
    const answer = dataAnswer(route, options);
    router.use(route.path, (request, response) => answer(request, response, request.originalUrl));
  }
  for (const [path, stream] of options.streams) {
    router.use(path, (request, response) => stream(request, response));
  }
  router.use('/healthz', (_request, response) => sendText(response, 200, 'ok'));
  router.use('/readyz', (_request, response) => {
    const reason = options.notReadyBecause();
    if (reason === null) sendText(response, 200, 'ready');
    else sendText(response, 503, `not ready: ${reason}`);
  });
  const scrapes = new LargeAnswers();
  router.use('/metrics', (request, response) => {
    limitTime(response, options.writeTimeoutMs());
    const tell = tellerOf(request.originalUrl, options);
    const reply = (): Promise<Reply> =>
      options.metrics().then((made) => limited(made, scrapes, request, response));
    void Promise.resolve(inTurn(response, reply))
      .catch((error) => failed(error, tell))
      .then((made) => send(request, response, made, tell));
  });
  router.use((request, response) => sendPage(request, response, options));
  return (request, response) => {
    request.url = targetOf(request);
    if (redirectUnclean(request.url, response)) return;
    // The last handler answers every request, so only an exception reaches the callback.
    router(request as Request, response as Response, (error) => {
      tellerOf(request.url ?? '', options)(error);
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

/** Routers repeat their requests while the gate is closed or the quorum lost. One line a second is enough. */
const REFUSAL_LINE_EVERY_MS = 1000;

/** Answers a request. `url` is the path and query as received. */
type DataAnswer = (request: IncomingMessage, response: ServerResponse, url: string) => void;

function dataAnswer(route: Route, options: AppOptions): DataAnswer {
  const count = options.answers.counterOf(route.path);
  const large = new LargeAnswers();
  let toldMs = Number.NEGATIVE_INFINITY;
  const tell = (url: string, refusal: string): void => {
    const nowMs = performance.now();
    if (nowMs - toldMs < REFUSAL_LINE_EVERY_MS) return;
    options.onError(`Request Error: ${url}: ${refusal}`);
    toldMs = nowMs;
  };
  return (request, response, url) => {
    limitTime(response, options.writeTimeoutMs());
    logAccess(request, response, url, options);
    const closed = route.isUngated === true ? null : closedFor(url, options);
    if (closed !== null) {
      tell(url, closed);
      endConnection(response);
      sendText(response, 503, 'Service Unavailable');
      count(503, url, request.headers['user-agent']);
      return;
    }
    const finish = (reply: Reply): void => {
      if (reply.refusal !== undefined) tell(url, reply.refusal);
      if (reply.status === 503) endConnection(response);
      send(request, response, reply, tellerOf(url, options));
      // `send` may have answered 304. If it answers later, only `reply` has the right status already.
      count(response.statusCode === 304 ? 304 : reply.status, url, request.headers['user-agent']);
    };
    const make = (): Reply | Promise<Reply> => {
      const reply = replyOf(route, url, options);
      return reply instanceof Promise ? reply : limited(reply, large, request, response, url);
    };
    const reply = route.isUrgent === true ? make() : inTurn(response, make);
    if (reply instanceof Promise)
      void reply.catch((error) => failed(error, tellerOf(url, options))).then(finish);
    else finish(reply);
  };
}

/** Requests take turns with the polls: one may take milliseconds, and a client can send thousands. */
const requestSlicer = new Slicer();
const MOST_WAITING_REQUESTS = 2000;

function inTurn(response: ServerResponse, make: () => Reply | Promise<Reply>): Reply | Promise<Reply> {
  if (requestSlicer.size >= MOST_WAITING_REQUESTS) return busy('too many requests are waiting');
  const reply = (): Reply | Promise<Reply> => (response.req.socket.destroyed ? GONE : make());
  return requestSlicer.run(oneStep(reply)).then((made) => made);
}

/** Nobody gets it. */
const GONE: Reply = { status: 408, contentType: 'text/plain; charset=utf-8', body: '' };

/** A reply whose body comes in pieces may have to share its body, or be refused. */
function limited(
  reply: Reply,
  large: LargeAnswers,
  { method, socket }: IncomingMessage,
  response: ServerResponse,
  key = '',
): Reply | Promise<Reply> {
  const { body } = reply;
  if (typeof body !== 'object' || !('pieces' in body) || method === 'HEAD') return reply;
  if (socket.destroyed) return GONE;
  const ended = new AbortController();
  response.once('close', () => ended.abort());
  return large
    .answer({ key, client: socket.remoteAddress ?? '', ended: ended.signal }, body.pieces)
    .then((made) => {
      if (made !== null) return { ...reply, body: made };
      return ended.signal.aborted
        ? GONE
        : busy('too many large answers are being sent; try again, or request less');
    })
    .catch((error: Error) => {
      // The same as when it fails later, while it is sent.
      response.destroy();
      throw error;
    });
}

function failed(error: unknown, tell: (error: unknown) => void): Reply {
  tell(error);
  return { status: 500, contentType: 'text/plain; charset=utf-8', body: 'Internal Server Error' };
}

/**
 * Ends the connection after the answer. Routers keep theirs for as long as they can: behind a Service, they would stay
 * with a monitor that has no data for them.
 */
const endConnection = (response: ServerResponse): void => {
  response.setHeader('Connection', 'close');
};

/** Other monitors request only what this one polls itself, and need not wait for the rest: reference 6.4. */
function closedFor(url: string, { closedBecause }: AppOptions): string | null {
  const closed = closedBecause('all');
  if (closed === null) return null;
  const query = parseQuery(queryOf(url));
  return query.has('raw') || query.has('local') ? closedBecause('direct') : closed;
}

function replyOf(route: Route, url: string, options: AppOptions): Reply | Promise<Reply> {
  try {
    const [, argument = ''] = pathOf(url).slice(route.path.length).split('/');
    return route.answer({ query: parseQuery(queryOf(url)), argument });
  } catch (error) {
    return failed(error, tellerOf(url, options));
  }
}

const tellerOf =
  (url: string, { onError }: AppOptions) =>
  (error: unknown): void =>
    onError(`Request Error: ${url}: ${messageOf(error)}`);

function logAccess(
  request: IncomingMessage,
  response: ServerResponse,
  url: string,
  options: AppOptions,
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
      path: decoded(pathOf(url)),
      query: queryOf(url),
      status: response.statusCode,
      bytes: sentBytes(response),
      userAgent: request.headers['user-agent'] ?? '',
    });
  });
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

function sendPage(request: Request, response: Response, options: AppOptions): void {
  const page = options.pages().get(routedPath(request.url));
  if (page !== undefined) send(request, response, page, tellerOf(request.originalUrl, options));
  else sendText(response, 404, '404 page not found\n');
}
