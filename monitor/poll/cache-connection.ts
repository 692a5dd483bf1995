import net, { isIP, type OnReadOpts, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext, type ConnectionOptions as TlsOptions } from 'node:tls';
import { inNextTurn } from '../../common/next-turn.ts';
import { systemTimers, type Timers } from '../../common/timers.ts';
import { type BodyBudget, cacheBodies } from './body-budget.ts';
import { type Carrier, Exchange, type FetchOutcome } from './exchange.ts';
import { ResponseError } from './fetch-failure.ts';
import { type Place, redirectedTo } from './redirect.ts';
import { ResponseParser } from './response-parser.ts';

export interface ConnectionOptions {
  readonly url: string;
  /** `Host` header, and the name that a certificate must have; empty: the URL's host. */
  readonly fqdn: string;
  readonly accept: string;
  readonly userAgent: string;
  /** For connecting, headers and body together, in ms. */
  readonly timeoutMs: number;
  /** Compressed or uncompressed. */
  readonly maxBodyBytes: number;
  readonly keepAlive: boolean;
  /** A connection that was idle for longer than this, in ms, is not used again. */
  readonly idleMs: number;
  /** Which certificates to accept, asked for each new connection; undefined: those that the process trusts. */
  readonly secureContext?: (() => SecureContext | undefined) | undefined;
  /** For timeouts; absent: the system's. */
  readonly timers?: Timers;
  /** Limits the memory of all bodies together; absent: that of caches. */
  readonly budget?: BodyBudget;
  /** More names and addresses of the host: redirects to it are followed. Absent: redirects are failures. */
  readonly hostNames?: () => readonly string[];
  /** The requests of a poll that were redirected before this one; absent: none. */
  readonly before?: readonly Place[];
  /** `Host` header after a redirect; absent: the fqdn. */
  readonly host?: string;
}

/** All sockets read into this buffer, so that a read allocates nothing. */
const READ_BUFFER = Buffer.allocUnsafeSlow(65_536);

/** After this many bytes a socket pauses for one turn of the event loop, so that the others get theirs. */
const TURN_BYTES = 262_144;

const TCP_KEEP_ALIVE_MS = 60_000;

/**
 * An HTTP/1.1 client for one URL: one kept-alive connection, one exchange at a time. If the cache redirects the
 * request, another connection is kept to the place where the last redirect led, until a request fails.
 */
export class CacheConnection implements Carrier {
  readonly url: string;
  readonly maxBodyBytes: number;
  readonly timers: Timers;
  readonly budget: BodyBudget;
  readonly #options: ConnectionOptions;
  /** null: a header has characters that HTTP does not allow. */
  readonly #request: string | null;
  #socket: Socket | null = null;
  /** Whether the socket has carried an answer, and nothing of the next one has arrived. */
  #isReused = false;
  #usedMs = 0;
  #unpausedBytes = 0;
  /** The exchange that waits for this socket, and the parser of its response. */
  #awaiting: { readonly exchange: Exchange; readonly parser: ResponseParser } | null = null;
  /** The running exchange that began here; it may have been redirected. */
  #running: Exchange | null = null;
  #followed: CacheConnection | null = null;
  /** Resumed by the next connection, unless the accepted certificates have changed. */
  #tls: { readonly session: Buffer; readonly context: SecureContext | undefined } | null = null;
  #isClosed = false;

  constructor(options: ConnectionOptions) {
    this.url = options.url;
    this.#options = options;
    this.maxBodyBytes = options.maxBodyBytes;
    this.timers = options.timers ?? systemTimers;
    this.budget = options.budget ?? cacheBodies;
    this.#request = requestOf(options);
  }

  /** Sends one request. Calls `done` exactly once, unless the connection is closed first. */
  fetch(done: (outcome: FetchOutcome) => void, withinMs = this.#options.timeoutMs): void {
    // A retry may come just after the connection was closed: it must not count as a failure of the cache.
    if (this.#isClosed) return;
    this.#running = new Exchange(this, withinMs, done);
    this.send(this.#running);
  }

  /** Whether the answer to the last request has begun to arrive. */
  get isAnswered(): boolean {
    return this.#running?.isAnswered ?? false;
  }

  send(exchange: Exchange): void {
    const nowMs = this.timers.now();
    if (this.#awaiting !== null || nowMs - this.#usedMs > this.#options.idleMs) this.cutOff();
    this.#usedMs = nowMs;
    this.#unpausedBytes = 0;
    this.#awaiting = { exchange, parser: new ResponseParser(exchange) };
    if (this.#socket !== null) {
      this.#write(this.#socket);
      return;
    }
    try {
      this.#socket = this.#connect();
    } catch (error) {
      this.#fail(error);
    }
  }

  cutOff(): void {
    this.#socket?.destroy();
    this.#socket = null;
    this.#awaiting = null;
    this.#isReused = false;
  }

  onFinished(): void {
    this.#running = null;
  }

  follow(location: string): Carrier | string | null {
    const { url, fqdn, host = fqdn, hostNames, before = [] } = this.#options;
    if (hostNames === undefined) return null;
    const from = { url, host };
    const target = redirectedTo(location, from, before, hostNames());
    if (typeof target === 'string') return target;
    if (this.#followed?.url === target.url && this.#followed.#options.host === target.host)
      return this.#followed;
    this.hangUpFollowed();
    this.#followed = new CacheConnection({ ...this.#options, ...target, before: [...before, from] });
    return this.#followed;
  }

  hangUpFollowed(): void {
    this.#followed?.close();
    this.#followed = null;
  }

  /** Closes the connection. A running exchange ends without an outcome. */
  close(): void {
    this.#isClosed = true;
    this.#running?.forget();
    this.hangUpFollowed();
    this.cutOff();
  }

  #connect(): Socket {
    if (this.#request === null)
      throw new Error('invalid header value; check the host name in Traffic Ops, and http_polling_format');
    const { protocol, hostname, port } = new URL(this.url);
    const isSecure = protocol === 'https:';
    const onread: OnReadOpts = { buffer: READ_BUFFER, callback: (size) => this.#read(socket, size) };
    const host = hostname.replace(/^\[|\]$/g, '');
    const target = { host, port: Number(port || (isSecure ? 443 : 80)), onread };
    const socket = isSecure ? this.#connectSecurely(target) : net.connect(target);
    socket.setNoDelay(true);
    if (this.#options.keepAlive) socket.setKeepAlive(true, TCP_KEEP_ALIVE_MS);
    return socket
      .once(isSecure ? 'secureConnect' : 'connect', () => this.#write(socket))
      .on('error', (error) => this.#lose(socket, error))
      .on('end', () => this.#lose(socket, null));
  }

  /** Checks the certificate for the name of the cache, not for its address (D24). */
  #connectSecurely(target: TlsOptions & { readonly host: string }): Socket {
    const { fqdn, secureContext } = this.#options;
    const context = secureContext?.();
    const name = fqdn === '' ? target.host : fqdn;
    const known = this.#tls;
    this.#tls = null;
    return connectTls({
      ...target,
      ALPNProtocols: ['http/1.1'],
      ...(isIP(name) === 0 ? { servername: name } : {}),
      ...(context === undefined ? {} : { secureContext: context }),
      ...(known !== null && known.context === context ? { session: known.session } : {}),
    }).on('session', (session) => {
      this.#tls = { session, context };
    });
  }

  #write(socket: Socket): void {
    if (socket !== this.#socket || this.#request === null) return;
    this.#awaiting?.exchange.onSent();
    socket.write(this.#request, 'latin1');
  }

  /** @returns false to pause the socket */
  #read(socket: Socket, size: number): boolean {
    if (socket !== this.#socket) return true;
    const awaiting = this.#awaiting;
    if (awaiting === null) {
      // Nobody asked for these bytes, so the next response could not be trusted.
      this.cutOff();
      return true;
    }
    this.#isReused = false;
    let end: number;
    try {
      end = awaiting.parser.feed(READ_BUFFER, size);
    } catch (error) {
      this.#fail(error);
      return true;
    }
    if (end < 0) return this.#mayReadOn(socket, size);
    this.#awaiting = null;
    this.#isReused = true;
    if (end < size || !awaiting.parser.keepsAlive || !this.#options.keepAlive) this.cutOff();
    awaiting.exchange.onEnd();
    return true;
  }

  #mayReadOn(socket: Socket, size: number): boolean {
    this.#unpausedBytes += size;
    if (this.#unpausedBytes < TURN_BYTES) return true;
    this.#unpausedBytes = 0;
    inNextTurn(() => {
      if (socket === this.#socket) socket.resume();
    });
    return false;
  }

  /** @param error null: the server has closed the connection */
  #lose(socket: Socket, error: NodeJS.ErrnoException | null): void {
    if (socket !== this.#socket) return;
    const awaiting = this.#awaiting;
    const wasReused = this.#isReused;
    this.cutOff();
    if (awaiting === null) return;
    const { exchange, parser } = awaiting;
    const isDropped = error === null || error.code === 'ECONNRESET' || error.code === 'EPIPE';
    // A server may close a kept connection just when it is used again. That is no failure.
    if (isDropped && wasReused) this.send(exchange);
    else if (isDropped && parser.endsAtClose) exchange.onEnd();
    else exchange.onError(error ?? new ResponseError(parser.isShort ? 'truncated' : 'closed'));
  }

  #fail(error: unknown): void {
    const exchange = this.#awaiting?.exchange;
    this.cutOff();
    exchange?.onError(error);
  }
}

const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

function requestOf({
  url,
  fqdn,
  host = fqdn,
  accept,
  userAgent,
  keepAlive,
}: ConnectionOptions): string | null {
  if (![host, accept, userAgent].every((value) => HEADER_VALUE.test(value))) return null;
  const target = new URL(url);
  return [
    `GET ${target.pathname}${target.search} HTTP/1.1`,
    `host: ${host === '' ? target.host : host}`,
    `connection: ${keepAlive ? 'keep-alive' : 'close'}`,
    `user-agent: ${userAgent}`,
    `accept: ${accept}`,
    'accept-encoding: gzip',
    '\r\n',
  ].join('\r\n');
}
