import { X509Certificate } from 'node:crypto';
import net, { isIP, type OnReadOpts, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect as connectTls,
  type PeerCertificate,
  type SecureContext,
  type TLSSocket,
  type ConnectionOptions as TlsOptions,
} from 'node:tls';
import { tlsNameOption } from '../../common/final-dot.ts';
import { isConnectionDropped } from '../../common/http/connections.ts';
import { hostNames, hostOf } from '../../common/http/host-names.ts';
import { trustContext } from '../../common/http/trust.ts';
import type { PathTime } from '../../common/path-time.ts';
import { inNextIteration } from '../../common/slicer.ts';
import { systemTimers, type Timers } from '../../common/time.ts';
import { type BodyBudget, cacheBodies } from './body-budget.ts';
import { chainEndMs } from './chain-end.ts';
import type { CloseHints } from './close-hints.ts';
import type { EventLoopStalls } from './event-loop-stalls.ts';
import { Exchange, type ExchangeConnection, type Expectations } from './exchange.ts';
import { ResponseError } from './fetch-failure.ts';
import type { FetchOutcome } from './fetch-outcome.ts';
import { cacheSockets, type OpenFiles } from './open-files.ts';
import type { OwnDelay } from './own-delay.ts';
import { type RequestTarget, redirectedTo } from './redirect.ts';
import { GZIP_HEADER, type RequestOptions, requestText } from './request-text.ts';
import { ResponseParser } from './response-parser.ts';

export interface ConnectionOptions extends RequestOptions {
  /** Called for each request. Defaults to true. */
  readonly asksForGzip?: (() => boolean) | undefined;
  /** Covers connecting, headers and body together. */
  readonly timeoutMs: number;
  /** The path to a far cache, whose time is added to the timeout. */
  readonly path?: PathTime | undefined;
  /** Set for a service URL. Its body must arrive, and is dropped. */
  readonly expects?: Expectations;
  /** Applies before and after decompression. */
  readonly maxBodyBytes: number;
  /** A connection that was idle for longer is not reused. */
  readonly idleMs: number;
  /** Learns when the server closes an idle connection. */
  readonly closes?: CloseHints | undefined;
  /** Returns the trusted CAs for each new connection, or undefined for the system's. */
  readonly secureContext?: (() => SecureContext | undefined) | undefined;
  /** Defaults to the system timers. */
  readonly timers?: Timers;
  /** If given, the time of stalls does not count towards the timeout. */
  readonly stalls?: EventLoopStalls | undefined;
  /** It gets a reading for each new connection. */
  readonly delay?: Pick<OwnDelay, 'read'> | undefined;
  /** Limits the memory of all bodies together. Defaults to `cacheBodies`. */
  readonly budget?: BodyBudget;
  /** Limits the sockets. Defaults to `cacheSockets`. */
  readonly files?: OpenFiles;
  /**
   * Returns the host's other names and addresses; redirects to them are followed. If absent, every redirect
   * fails.
   */
  readonly aliases?: () => readonly string[];
  /** Earlier requests of this poll that were redirected. */
  readonly before?: readonly RequestTarget[];
}

/** All sockets read into this buffer, so that a read allocates nothing. */
const READ_BUFFER = Buffer.allocUnsafeSlow(65_536);

/**
 * A socket pauses for one event loop iteration after this many bytes, so that it cannot starve the others.
 */
const PAUSE_AFTER_BYTES = 262_144;

const TCP_KEEP_ALIVE_MS = 60_000;

/** A certificate that ends within `RENEWAL_MS` is read again this often. */
const CERTIFICATE_RECHECK_MS = 600_000;
const RENEWAL_MS = 30 * 86_400_000;

/** An exchange that waits for a socket, and the parser of its response. */
class Awaiting {
  readonly exchange: Exchange;
  readonly parser: ResponseParser;

  constructor(exchange: Exchange) {
    this.exchange = exchange;
    this.parser = new ResponseParser(exchange);
  }
}

/**
 * An HTTP/1.1 client for one URL, with one kept-alive socket and one exchange at a time. After a redirect it
 * keeps a second connection to the redirect's target. Any failure closes both: the socket may lead to a worker
 * that only returns errors, while a new one reaches a healthy worker.
 */
export class CacheConnection implements ExchangeConnection {
  readonly url: string;
  readonly maxBodyBytes: number;
  readonly path: PathTime | undefined;
  readonly expects: Expectations | undefined;
  readonly timers: Timers;
  readonly stalls: EventLoopStalls | undefined;
  readonly budget: BodyBudget;
  /** The end of the server's certificate chain at the last full handshake, in ms since the epoch. */
  certificateEndMs: number | undefined;
  #certificateReadMs = 0;
  readonly #options: ConnectionOptions;
  /** The request text, or null if a header contains characters that HTTP does not allow. */
  readonly #request: string | null;
  #socket: Socket | null = null;
  /** True if the socket has delivered a response and no byte of the next one yet. */
  #isReused = false;
  /** The URL's host if it is a name, or null if it is an address. */
  readonly #name: string | null;
  /** The value of `hostNames.trackMoves` for this socket. */
  #moves = 0;
  /** The start of the last request, or minus infinity if the socket must not be reused. */
  #usedMs = 0;
  #unpausedBytes = 0;
  #awaiting: Awaiting | null = null;
  /** The running exchange that started here. It may have been redirected to another connection. */
  #running: Exchange | null = null;
  #redirected: CacheConnection | null = null;
  /** The next connection resumes this TLS session, unless the trusted CAs have changed. */
  #tls: { readonly session: Buffer; readonly context: SecureContext } | null = null;
  #isClosed = false;

  constructor(options: ConnectionOptions) {
    this.url = options.url;
    this.#options = options;
    this.maxBodyBytes = options.maxBodyBytes;
    this.path = options.path;
    this.expects = options.expects;
    this.timers = options.timers ?? systemTimers;
    this.stalls = options.stalls;
    this.budget = options.budget ?? cacheBodies;
    this.#request = requestText(options);
    const host = hostOf(options.url);
    this.#name = isIP(host) === 0 ? host : null;
  }

  /** Sends one request. Calls `done` exactly once, unless the connection is closed first. */
  fetch(done: (outcome: FetchOutcome) => void, withinMs = this.#options.timeoutMs): void {
    // A retry may come just after the connection was closed: it must not count as a failure of the cache.
    if (this.#isClosed) return;
    this.#running = new Exchange(this, withinMs, done);
    this.send(this.#running);
  }

  /** True once the headers of the running request's response have arrived. */
  get hasResponse(): boolean {
    return this.#running?.hasResponse ?? false;
  }

  send(exchange: Exchange): void {
    const nowMs = this.timers.now();
    const moves = this.#name === null ? 0 : hostNames.trackMoves(this.#name);
    const mayBeRenewed = this.#mayBeRenewed(nowMs);
    if (mayBeRenewed) this.#tls = null;
    const isStale = nowMs - this.#usedMs > this.#options.idleMs || moves !== this.#moves || mayBeRenewed;
    if (this.#awaiting !== null || isStale) this.destroySocket();
    this.#moves = moves;
    this.#usedMs = nowMs;
    this.#unpausedBytes = 0;
    this.#awaiting = new Awaiting(exchange);
    if (this.#socket !== null) {
      this.#write(this.#socket);
      return;
    }
    this.#options.delay?.read();
    try {
      this.#socket = this.#files.open(() => this.#connect());
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Makes the next request use a new socket. A running request goes on. */
  reconnect(): void {
    this.#usedMs = Number.NEGATIVE_INFINITY;
    this.#redirected?.reconnect();
  }

  destroySocket(): void {
    this.#socket?.destroy();
    this.#socket = null;
    this.#awaiting = null;
    this.#isReused = false;
  }

  onFinished(): void {
    this.#running = null;
  }

  follow(location: string): ExchangeConnection | string | null {
    const { url, fqdn, host = fqdn, authorization, headers, aliases, before = [] } = this.#options;
    if (aliases === undefined) return null;
    const from = { url, host, authorization, headers };
    const target = redirectedTo(location, from, before, aliases());
    if (typeof target === 'string') return target;
    if (this.#redirected?.url === target.url && this.#redirected.#options.host === target.host)
      return this.#redirected;
    this.closeRedirected();
    this.#redirected = new CacheConnection({
      ...this.#options,
      ...target,
      authorization: target.authorization,
      headers: target.headers,
      before: [...before, from],
    });
    return this.#redirected;
  }

  closeRedirected(): void {
    this.#redirected?.close();
    this.#redirected = null;
  }

  /** Closes the connection. A running exchange ends without an outcome. */
  close(): void {
    this.#isClosed = true;
    this.#running?.cancel();
    this.closeRedirected();
    this.destroySocket();
  }

  get #files(): OpenFiles {
    return this.#options.files ?? cacheSockets;
  }

  /** Neither a kept connection nor a resumed session shows a new certificate, so its alert would never end. */
  #mayBeRenewed(nowMs: number): boolean {
    if (this.certificateEndMs === undefined || nowMs - this.#certificateReadMs < CERTIFICATE_RECHECK_MS)
      return false;
    const leftMs = this.certificateEndMs - Date.now();
    return leftMs > 0 && leftMs < RENEWAL_MS;
  }

  #connect(): Socket {
    if (this.#request === null)
      throw new Error('invalid header value; check the host name in Traffic Ops, and http_polling_format');
    const { protocol, port } = new URL(this.url);
    const isSecure = protocol === 'https:';
    const onread: OnReadOpts = { buffer: READ_BUFFER, callback: (size) => this.#read(socket, size) };
    const host = hostOf(this.url);
    const target = { host, port: Number(port || (isSecure ? 443 : 80)), onread, lookup: hostNames.lookup };
    const socket = isSecure ? this.#connectSecurely(target) : net.connect(target);
    socket.setNoDelay(true);
    if (this.#options.keepAlive) socket.setKeepAlive(true, TCP_KEEP_ALIVE_MS);
    return socket
      .once('connect', () => socket === this.#socket && this.#awaiting?.exchange.onConnected())
      .once(isSecure ? 'secureConnect' : 'connect', () => this.#write(socket))
      .on('error', (error) => this.#onSocketLost(socket, error))
      .on('end', () => this.#onSocketLost(socket, null));
  }

  /** The certificate may name the cache or, as Go requires, the URL's host (D24). */
  #connectSecurely(target: TlsOptions & { readonly host: string }): Socket {
    const { fqdn, secureContext } = this.#options;
    const context = secureContext?.() ?? trustContext();
    const name = fqdn === '' ? target.host : fqdn;
    const saved = this.#tls;
    this.#tls = null;
    const socket: TLSSocket = connectTls({
      ...target,
      ALPNProtocols: ['http/1.1'],
      ...tlsNameOption(name),
      secureContext: context,
      checkServerIdentity: (_, certificate) => {
        this.certificateEndMs = chainEndMs(socket, context) || undefined;
        this.#certificateReadMs = this.timers.now();
        return isIssuedTo(target.host, certificate) ? undefined : checkServerIdentity(name, certificate);
      },
      ...(saved !== null && saved.context === context ? { session: saved.session } : {}),
    });
    return socket.on('session', (session) => {
      this.#tls = { session, context };
    });
  }

  #write(socket: Socket): void {
    if (socket !== this.#socket || this.#request === null) return;
    this.#awaiting?.exchange.onSent();
    const asksForGzip = this.#options.asksForGzip?.() ?? true;
    socket.write(asksForGzip ? this.#request : this.#request.replace(`\r\n${GZIP_HEADER}`, ''), 'latin1');
  }

  /** Returns false to pause the socket. */
  #read(socket: Socket, size: number): boolean {
    if (socket !== this.#socket) return true;
    const awaiting = this.#awaiting;
    if (awaiting === null) {
      // Unrequested bytes would corrupt the next response.
      this.destroySocket();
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
    if (end < 0) return this.#paceReading(socket, size);
    this.#awaiting = null;
    this.#isReused = true;
    if (end < size || !awaiting.parser.keepsAlive || !this.#options.keepAlive || !this.#files.mayKeep())
      this.destroySocket();
    awaiting.exchange.onEnd();
    return true;
  }

  #paceReading(socket: Socket, size: number): boolean {
    this.#unpausedBytes += size;
    if (this.#unpausedBytes < PAUSE_AFTER_BYTES) return true;
    this.#unpausedBytes = 0;
    inNextIteration(() => {
      if (socket === this.#socket) socket.resume();
    });
    return false;
  }

  /** Handles a socket error, or a close by the server if `error` is null. */
  #onSocketLost(socket: Socket, error: Error | null): void {
    if (socket !== this.#socket) return;
    const awaiting = this.#awaiting;
    const wasReused = this.#isReused;
    this.destroySocket();
    if (awaiting === null) {
      const nowMs = this.timers.now();
      this.#options.closes?.closed(nowMs, nowMs - this.#usedMs);
      return;
    }
    const { exchange, parser } = awaiting;
    const isDropped = error === null || isConnectionDropped(error);
    // The server may close a kept-alive connection just as it is reused. Retry once on a new one.
    if (isDropped && wasReused) exchange.resend();
    else if (error === null && parser.endsAtClose) exchange.onEnd();
    else exchange.onError(error ?? new ResponseError(parser.isTruncated ? 'truncated' : 'closed'));
  }

  #fail(error: unknown): void {
    const exchange = this.#awaiting?.exchange;
    this.destroySocket();
    exchange?.onError(error);
  }
}

/** `checkServerIdentity` mistakes an IPv6 address for a name in some versions of Node.js. */
const isIssuedTo = (host: string, certificate: PeerCertificate): boolean =>
  isIP(host) === 0
    ? checkServerIdentity(host, certificate) === undefined
    : new X509Certificate(certificate.raw).checkIP(host) !== undefined;
