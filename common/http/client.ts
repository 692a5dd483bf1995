import type { ConnectionOptions } from 'node:tls';
import { tlsNameOption } from '../final-dot.ts';
import { isConnectionDropped } from './connections.ts';
import { hostNames, hostOf } from './host-names.ts';
import { trustContext } from './trust.ts';
import { type ResponseData, type UndiciAgent, undiciAgent } from './undici-agent.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export type TlsOptions = Pick<
  ConnectionOptions,
  'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'
> & { readonly maxCachedSessions?: number };

/** An absent option has undici's default. A timeout of 0 means no limit. */
export interface HttpClientOptions {
  /** Maximum number of connections per server. */
  readonly connections?: number;
  readonly maxBodyBytes?: number;
  readonly tls?: TlsOptions;
  readonly connectTimeoutMs?: number;
  readonly headersTimeoutMs?: number;
  /** Maximum time between two chunks of a body. */
  readonly bodyTimeoutMs?: number;
  /** A kept-alive connection is closed after being idle for this long. */
  readonly idleTimeoutMs?: number;
}

export interface RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts the request in any phase, including the body. The request then fails with the signal's reason. */
  readonly signal: AbortSignal;
  /** Overrides the client's `bodyTimeoutMs`. */
  readonly bodyTimeoutMs?: number;
  /** If false, the connection is closed after the response. */
  readonly keepAlive?: boolean;
}

export interface HttpRequest extends RequestOptions {
  readonly method: Method;
  readonly origin: string;
  /** Includes the query, and is sent unchanged. */
  readonly path: string;
  readonly body?: string;
}

/** The caller must read or destroy the body, or the connection stays busy. */
export type HttpResponse = Pick<ResponseData, 'statusCode' | 'headers' | 'body'>;

/** The connections to one server. */
interface Server {
  readonly agent: UndiciAgent;
  readonly host: string;
  /** The value of `hostNames.trackMoves` for these connections. */
  readonly moves: number;
  usedMs: number;
}

/** A server is forgotten after this time without a request. */
const UNUSED_MS = 600_000;

/**
 * The HTTP client for everything except polls and Traffic Ops. It speaks HTTP/1.1 with one request per connection
 * at a time, so that a long response never delays another one. It follows no redirects. The connections to a
 * server are replaced after a status of 500 or more, and when its name has moved.
 */
export class HttpClient {
  readonly #options: HttpClientOptions;
  /** Keyed by origin. */
  readonly #servers = new Map<string, Server>();
  /** Replaced agents whose last requests are still running. */
  readonly #draining = new Set<UndiciAgent>();
  #isClosed = false;

  constructor(options: HttpClientOptions = {}) {
    this.#options = options;
  }

  /** Sends a GET request, and retries it once if the connection is dropped. undici hides whether it was a kept one. */
  get(url: string, options: RequestOptions): Promise<HttpResponse> {
    const { origin, pathname, search } = new URL(url);
    const send = () => this.send({ ...options, method: 'GET', origin, path: pathname + search });
    return options.keepAlive === false ? send() : retryIfStale('GET', send);
  }

  /** Sends a request once. Resolves when the response headers have arrived. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const { method, origin, path, headers, body, signal, bodyTimeoutMs, keepAlive } = request;
    const server = this.#serverAt(origin);
    const response = await server.agent.request({
      method,
      origin,
      path,
      signal,
      ...withoutUndefined({ headers, body, bodyTimeout: bodyTimeoutMs }),
      ...(keepAlive === false ? { reset: true } : {}),
    });
    // A proxy may have lost the server behind this connection, and send new connections to another one.
    if (response.statusCode >= 500) this.#retire(origin, server);
    return response;
  }

  /** Closes each connection when its running request has finished. Later requests use new ones. */
  drain(): void {
    for (const [origin, server] of this.#servers) this.#retire(origin, server);
  }

  /** Closes all connections now. Running and later requests fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const agents = [...this.#draining, ...[...this.#servers.values()].map(({ agent }) => agent)];
    this.#servers.clear();
    await Promise.all(agents.map((agent) => agent.destroy()));
  }

  #serverAt(origin: string): Server {
    if (this.#isClosed) throw new Error('the client is closed');
    const usedMs = performance.now();
    const known = this.#servers.get(origin);
    if (known !== undefined && known.moves === hostNames.trackMoves(known.host)) {
      known.usedMs = usedMs;
      return known;
    }
    for (const [other, server] of this.#servers)
      if (server === known || usedMs - server.usedMs > UNUSED_MS) this.#retire(other, server);
    const host = hostOf(origin);
    const server = {
      agent: newAgent(origin, this.#options),
      host,
      moves: hostNames.trackMoves(host),
      usedMs,
    };
    this.#servers.set(origin, server);
    return server;
  }

  #retire(origin: string, server: Server): void {
    if (this.#servers.get(origin) !== server) return;
    this.#servers.delete(origin);
    const { agent } = server;
    this.#draining.add(agent);
    agent.close(() => this.#draining.delete(agent));
  }
}

function newAgent(origin: string, options: HttpClientOptions): UndiciAgent {
  return undiciAgent({
    allowH2: false,
    pipelining: 1,
    connect: {
      lookup: hostNames.lookup,
      ...(origin.startsWith('https:') && {
        ...options.tls,
        ...tlsNameOption(options.tls?.servername || hostOf(origin)),
        secureContext: trustContext(options.tls),
      }),
      ...withoutUndefined({ timeout: options.connectTimeoutMs }),
    },
    ...withoutUndefined({
      connections: options.connections,
      maxResponseSize: options.maxBodyBytes,
      headersTimeout: options.headersTimeoutMs,
      bodyTimeout: options.bodyTimeoutMs,
      keepAliveTimeout: options.idleTimeoutMs,
      keepAliveMaxTimeout: options.idleTimeoutMs,
    }),
  });
}

/**
 * Calls `send` a second time if the connection was dropped before the response headers. A POST is never retried,
 * because the server may have carried it out.
 */
export async function retryIfStale<T>(method: Method, send: () => Promise<T>): Promise<T> {
  try {
    return await send();
  } catch (error) {
    if (method === 'POST' || !isConnectionDropped(error)) throw error;
    return send();
  }
}

/** Provides the signal for a request, and aborts it on a timeout. Declare it with `using`, or call `abort` when done. */
export class Deadline {
  readonly #controller = new AbortController();
  readonly #timeoutError: (timeoutMs: number) => Error;
  readonly #parent: AbortSignal | undefined;
  #timer: NodeJS.Timeout | undefined;

  /**
   * @param timeoutError creates the signal's reason for a timeout
   * @param parent aborts the signal too, without passing on its own reason
   */
  constructor(timeoutError: (timeoutMs: number) => Error, parent?: AbortSignal) {
    this.#timeoutError = timeoutError;
    this.#parent = parent;
    parent?.addEventListener('abort', this.abort);
    if (parent?.aborted) this.abort();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Starts the timer, or restarts it. */
  start(timeoutMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#controller.abort(this.#timeoutError(timeoutMs)), timeoutMs);
  }

  /** Stops the timer and detaches from the parent. The request may go on. */
  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#parent?.removeEventListener('abort', this.abort);
  }

  /** Disposes of the deadline, and aborts the request if it is still running. */
  readonly abort = (): void => {
    this[Symbol.dispose]();
    this.#controller.abort();
  };
}

function withoutUndefined<T extends object>(object: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const entries = Object.entries(object).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> };
}
