import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { TLSSocket } from 'node:tls';
import { freePort } from './listening.ts';
import { type ApiOptions, type Database, TrafficOpsApi, type TrafficOpsMode } from './traffic-ops-api.ts';
import type { ApiRequest } from './traffic-ops-http.ts';

/** The server's certificate and key, in PEM. */
export interface TrafficOpsTls {
  readonly cert: string;
  readonly key: string;
  /** The roots for the login with a client certificate. Without them, the server asks for no certificate. */
  readonly clientCa?: string;
  /** A login with a certificate gets a session that is then refused. */
  readonly hasSessionBug?: boolean;
}

export interface TrafficOpsOptions extends ApiOptions {
  /** Serves HTTPS instead of HTTP. */
  readonly tls?: TrafficOpsTls;
  /** Defaults to 127.0.0.1. */
  readonly address?: string;
  /** Defaults to a free port. The port stays the same across mode changes. */
  readonly port?: number;
  readonly mode?: TrafficOpsMode;
}

/** Serves the API of Traffic Ops on a real port. A subclass provides the data. */
export abstract class TrafficOpsServer extends TrafficOpsApi {
  protected abstract readonly database: Database;
  protected readonly host: string;
  readonly #tls: TrafficOpsTls | undefined;
  #port: number;
  #server: Server | null = null;
  #changing: Promise<void> = Promise.resolve();
  #isOpen = false;

  constructor(options: TrafficOpsOptions) {
    super(options);
    this.host = options.address ?? '127.0.0.1';
    this.currentMode = options.mode ?? 'up';
    this.hasSessionBug = options.tls?.hasSessionBug ?? false;
    this.#port = options.port ?? 0;
    this.#tls = options.tls;
  }

  get port(): number {
    return this.#port;
  }

  get url(): string {
    return `${this.#tls ? 'https' : 'http'}://${this.host}:${this.#port}`;
  }

  get mode(): TrafficOpsMode {
    return this.currentMode;
  }

  /** Starts to listen, unless the mode is `refuse`. After `close`, it takes the same port again. */
  async open(): Promise<void> {
    this.#port ||= await freePort();
    this.#isOpen = true;
    await this.setMode(this.mode);
  }

  /** Closes the port and all connections. Safe to call twice. */
  close(): Promise<void> {
    this.#isOpen = false;
    return this.setMode(this.mode);
  }

  closeIdle(): void {
    this.#server?.closeIdleConnections();
  }

  /** Resolves when the port is open or closed as the mode says. */
  setMode(mode: TrafficOpsMode): Promise<void> {
    this.currentMode = mode;
    // A failed change has rejected its own promise already; the next one may succeed.
    this.#changing = this.#changing.catch(() => {}).then(() => this.#openOrClose());
    return this.#changing;
  }

  async #openOrClose(): Promise<void> {
    const server = this.#server;
    if (this.#isOpen && this.mode !== 'refuse') {
      if (server !== null) return;
      this.#server = await listen(this.host, this.#port, this.#tls);
      this.#server.on('request', (request, response) => this.#receive(request, response));
    } else if (server !== null) {
      this.#server = null;
      await new Promise((resolve) => server.close(resolve).closeAllConnections());
    }
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    // A client may disconnect during a request.
    request.on('error', () => {});
    request.on('end', () => {
      const { method = '', url = '/', headers, socket } = request;
      const body = Buffer.concat(chunks).toString();
      const reply = this.answer({ method, url, headers, body, certificate: userOf(request) }, this.database);
      if (reply === 'reset') socket.resetAndDestroy();
      if (reply === 'stall') response.writeHead(200, { 'Content-Length': 1000 }).write('{"response":');
      if (typeof reply === 'string') return;
      const { status, bytes } = reply;
      const content = status !== 304 && {
        'Content-Type': 'application/json',
        'Content-Length': bytes.length,
      };
      response.writeHead(status, { ...content, ...reply.headers }).end(bytes);
    });
  }
}

/** Returns the only UID of the client's certificate, or null unless that chains to a trusted root. */
function userOf({ socket }: IncomingMessage): ApiRequest['certificate'] {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return null;
  const { subject, serialNumber } = socket.getPeerCertificate() ?? {};
  const user = subject?.['UID'];
  return typeof user === 'string' ? { user, serialNumber } : null;
}

function listen(host: string, port: number, tls?: TrafficOpsTls): Promise<Server> {
  const options = { keepAliveTimeout: 120_000 };
  // As with `"ClientAuth": 1` in cdn.conf, a bad client certificate does not fail the handshake.
  const clients = { ca: tls?.clientCa, requestCert: tls?.clientCa !== undefined, rejectUnauthorized: false };
  const server = tls ? createTlsServer({ ...options, ...tls, ...clients }) : createServer(options);
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port, host, exclusive: true }, () => {
      server.off('error', reject);
      resolve(server);
    });
  });
}
