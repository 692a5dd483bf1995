import type { ConnectionOptions } from 'node:tls';
import { Agent, type Dispatcher } from 'undici';
import { isConnectionDropped } from './connections.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export type TlsOptions = Pick<ConnectionOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'>;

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
export type HttpResponse = Pick<Dispatcher.ResponseData, 'statusCode' | 'headers' | 'body'>;

/**
 * The HTTP client for everything except polls and Traffic Ops. It speaks HTTP/1.1 with one request per connection
 * at a time, so that a long response never delays another one. It follows no redirects.
 */
export class HttpClient {
  readonly #agent: Agent;

  constructor(options: HttpClientOptions = {}) {
    this.#agent = new Agent({
      allowH2: false,
      pipelining: 1,
      connect: { ...options.tls, ...withoutUndefined({ timeout: options.connectTimeoutMs }) },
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

  /** Sends a GET request, and retries it once if the connection is dropped. undici hides whether it was a kept one. */
  get(url: string, options: RequestOptions): Promise<HttpResponse> {
    const { origin, pathname, search } = new URL(url);
    const send = () => this.send({ ...options, method: 'GET', origin, path: pathname + search });
    return options.keepAlive === false ? send() : retryIfStale('GET', send);
  }

  /** Sends a request once. Resolves when the response headers have arrived. */
  send({
    method,
    origin,
    path,
    headers,
    body,
    signal,
    bodyTimeoutMs,
    keepAlive,
  }: HttpRequest): Promise<HttpResponse> {
    return this.#agent.request({
      method,
      origin,
      path,
      signal,
      ...withoutUndefined({ headers, body, bodyTimeout: bodyTimeoutMs }),
      ...(keepAlive === false ? { reset: true } : {}),
    });
  }

  /** Closes each connection when its running request has finished. */
  drain(): Promise<void> {
    return this.#agent.close();
  }

  /** Closes all connections now. Running requests fail. */
  close(): Promise<void> {
    return this.#agent.destroy();
  }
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

/** Provides the signal for a request, and aborts it on a timeout. Call `release` or `abort` when done. */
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
  release(): void {
    clearTimeout(this.#timer);
    this.#parent?.removeEventListener('abort', this.abort);
  }

  /** Releases the deadline, and aborts the request if it is still running. */
  readonly abort = (): void => {
    this.release();
    this.#controller.abort();
  };
}

function withoutUndefined<T extends object>(object: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const entries = Object.entries(object).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> };
}
