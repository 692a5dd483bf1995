import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { createGunzip, gunzipSync } from 'node:zlib';
import { Deadline, type HttpResponse, type RequestOptions } from '../../../common/http/client.ts';
import { ROUTES_HEADER } from '../../api/paths.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import { DeadlineError } from '../../poll/fetch-failure.ts';
import { secureUrl } from '../../poll/redirect.ts';
import type { SitePem } from './certificate.ts';
import { LISTENER_TIMEOUTS } from './change-listener.ts';
import type { MissingRoutes } from './missing-routes.ts';
import { type Getter, MonitorClients } from './site-client.ts';

/** The history of one cache makes a long line, but an endless line must not fill the memory. */
const MAX_LINE_LENGTH = 64 * 2 ** 20;

const IDLE_TIMEOUT_MS = 60_000;

/** The limit per monitor on requests that are made for this one's clients. */
const CONNECTIONS_FOR_CLIENTS = 8;

export interface TextOptions {
  /** The limit for the whole request. */
  readonly timeoutMs: number;
  /** Until this time after the start, `timeoutMs` begins again with each chunk. */
  readonly maxTransferMs?: number;
  /** The limit on the body, before and after decompression. */
  readonly maxBytes: number;
  readonly keepAlive?: boolean;
  /** Called when the headers arrive. */
  readonly onResponse?: () => void;
}

export interface LinesOptions {
  /** The maximum wait for the headers, including connecting, and between two chunks of the body. */
  readonly timeoutMs: number;
  readonly keepAlive?: boolean;
  /** True if a client of this monitor has caused the request. It may then wait for a connection. */
  readonly isForClient?: boolean;
  /** Called whenever data is read, with its length. */
  readonly onChunk?: (length: number) => void;
}

type OnTimed = (url: string, durationMs: number) => void;

/** Sends requests to other monitors and sites. Each running request has its own connection, so none delays another. */
export class MonitorClient {
  readonly #pools: Readonly<Record<'own' | 'forClients' | 'listeners', MonitorClients>>;
  readonly #missing: MissingRoutes | undefined;
  readonly #onTimed: OnTimed | undefined;
  readonly #headers: Readonly<Record<string, string>>;

  /** @param onTimed gets the time until the headers of each response with status 200 */
  constructor(userAgent: string, sitePem?: () => SitePem, missing?: MissingRoutes, onTimed?: OnTimed) {
    this.#onTimed = onTimed;
    this.#missing = missing;
    const idle = { idleTimeoutMs: IDLE_TIMEOUT_MS };
    this.#pools = {
      own: new MonitorClients(idle, sitePem),
      forClients: new MonitorClients({ ...idle, connections: CONNECTIONS_FOR_CLIENTS }, sitePem),
      listeners: new MonitorClients(LISTENER_TIMEOUTS, sitePem),
    };
    this.#headers = { 'user-agent': userAgent, 'accept-encoding': 'gzip' };
  }

  /** @throws StatusError, DeadlineError, or the errors of the connection */
  async text(url: string, options: TextOptions): Promise<string> {
    const { timeoutMs, maxTransferMs = 0, maxBytes, keepAlive = true, onResponse } = options;
    using deadline = new Deadline(() => new DeadlineError());
    const renewsUntilMs = performance.now() + maxTransferMs;
    const renew = (): void => {
      if (performance.now() < renewsUntilMs) deadline.start(timeoutMs);
    };
    deadline.start(timeoutMs);
    const request = { headers: this.#headers, keepAlive, signal: deadline.signal };
    const { headers, body } = await this.#get(this.#pools.own.for(url), url, request);
    onResponse?.();
    renew();
    const chunks: Buffer[] = [];
    let length = 0;
    body.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length > maxBytes) body.destroy(new Error(`the response has more than ${maxBytes} bytes`));
      else chunks.push(chunk);
      renew();
    });
    await finished(body);
    const bytes = Buffer.concat(chunks);
    return String(
      headers['content-encoding'] === 'gzip' ? gunzipSync(bytes, { maxOutputLength: maxBytes }) : bytes,
    );
  }

  /** @throws MissingRouteError, or an error for `requestProblem` */
  async json(url: string, options: TextOptions): Promise<unknown> {
    try {
      return JSON.parse(await this.text(url, options));
    } catch (error) {
      if (error instanceof DeadlineError) throw new Error('no answer in time');
      // A Go monitor answers unknown routes with its web page.
      const isMissing =
        error instanceof SyntaxError || (error instanceof StatusError && error.status === 404);
      throw isMissing ? new MissingRouteError() : error;
    }
  }

  /**
   * Sends the request immediately, and yields the lines as they arrive. The iteration throws a human-readable
   * error if the response is incomplete or its status is not 200.
   */
  lines(url: string, signal: AbortSignal, options: LinesOptions): AsyncIterable<string> {
    const body = this.#open(url, signal, options);
    // The caller may read other responses first, so a failure here must not become an unhandled rejection.
    body.catch(() => {});
    return linesOf(body, options.onChunk ?? (() => {}));
  }

  /** Returns the client for a monitor's endless stream of notifications. */
  listenerFor(url: string): Getter {
    return this.#pools.listeners.for(url);
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#pools).map((pool) => pool.close()));
  }

  /**
   * Sends a request to another monitor. Like a peer poll, it follows that monitor's redirect to HTTPS.
   *
   * @throws StatusError if the status is not 200
   */
  async #get(client: Getter, url: string, options: RequestOptions): Promise<HttpResponse> {
    const startMs = performance.now();
    const response = await client.get(url, options);
    if (response.statusCode === 200) this.#onTimed?.(url, performance.now() - startMs);
    this.#missing?.readAnnouncement(url, response.headers[ROUTES_HEADER]);
    if (response.statusCode === 200) return response;
    const { statusCode, headers, body } = response;
    body.on('error', () => {});
    body.destroy();
    const location = headers['location'];
    const secure = secureUrl(typeof location === 'string' ? location : undefined, url);
    if (secure === null) throw new StatusError(statusCode);
    return this.#get(client, secure, options);
  }

  async #open(url: string, signal: AbortSignal, options: LinesOptions): Promise<Readable> {
    const { timeoutMs, keepAlive = true, isForClient } = options;
    using deadline = new Deadline((ms) => new Error(`no answer within ${ms} ms`));
    deadline.start(timeoutMs);
    const { headers, body } = await this.#get(this.#pools[isForClient ? 'forClients' : 'own'].for(url), url, {
      headers: this.#headers,
      bodyTimeoutMs: timeoutMs,
      keepAlive,
      signal: AbortSignal.any([signal, deadline.signal]),
    });
    if (headers['content-encoding'] !== 'gzip') return body;
    const gunzip = createGunzip();
    body.on('error', (error) => gunzip.destroy(error));
    gunzip.on('close', () => body.destroy());
    // The stream may fail before it is read. A later reader still gets the error.
    gunzip.on('error', () => {});
    return body.pipe(gunzip);
  }
}

export async function* linesOf(
  pendingBody: Promise<Readable>,
  onChunk: (length: number) => void,
): AsyncGenerator<string> {
  const body = await pendingBody;
  body.setEncoding('utf8');
  let partial = '';
  for await (const chunk of body as AsyncIterable<string>) {
    onChunk(chunk.length);
    const lines = chunk.split('\n');
    const last = lines.pop() ?? '';
    for (const line of lines) {
      yield partial + line;
      partial = '';
    }
    partial += last;
    if (partial.length > MAX_LINE_LENGTH)
      throw new Error(`a line is longer than ${MAX_LINE_LENGTH} characters`);
  }
  if (partial !== '') throw new Error('the answer ends in the middle of a line');
}

/** Another monitor responded with a status other than 200. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;

  constructor(status: number) {
    super(`bad HTTP status: ${status}`);
    this.status = status;
  }
}

/** The other monitor is a Go monitor or in legacy mode, or a proxy blocks the route. */
export class MissingRouteError extends Error {
  override readonly name = 'MissingRouteError';

  constructor() {
    super('it does not share them');
  }
}

/** These concern one request: it was unreadable, too slow, too long or one too many. */
const PASSING_STATUSES: readonly number[] = [400, 408, 413, 414, 429, 431];

/** Returns true if a monitor that announces nothing seems to lack the route. A Go monitor may answer with its web page. */
export const isUnknownRoute = (error: unknown): boolean =>
  error instanceof Unreadable ||
  (error instanceof StatusError && error.status < 500 && !PASSING_STATUSES.includes(error.status));
