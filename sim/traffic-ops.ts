import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { CrConfigDocument } from './crconfig-document.ts';
import { freePort, portOf } from './listening.ts';
import type { MonitoringDocument } from './monitoring-document.ts';
import { inVersion4, type ServerRecord } from './server-list.ts';
import {
  alertReply,
  bodyReply,
  certificateUser,
  cookieOf,
  type DocumentName,
  documentNameOf,
  documentReply,
  hasSession,
  jsonReply,
  loginForm,
  type Repetition,
  type Reply,
  repeatedRequest,
  ServedDocument,
  sendReply,
} from './traffic-ops-http.ts';

/**
 * `refuse`: refuses connections. `error`: 500 for everything. `garbage`: a proxy's page with status 200.
 * `deny-login`: refuses correct credentials. `hang`: accepts requests and never answers.
 */
export type TrafficOpsMode = 'up' | 'refuse' | 'error' | 'garbage' | 'deny-login' | 'hang';

/** The parts of a `World` that Traffic Ops serves. */
export interface TrafficOpsContent {
  readonly cdn: string;
  readonly monitoring: MonitoringDocument;
  readonly snapshot: CrConfigDocument;
  readonly servers: readonly ServerRecord[];
}

/** The server's certificate and key, in PEM. */
export interface TrafficOpsTls {
  readonly cert: string;
  readonly key: string;
  /** The roots for the login with a client certificate. Without them, the server asks for no certificate. */
  readonly clientCa?: string;
  /** As in Traffic Ops 8.0.0 to 8.0.2, a login with a certificate gets a session that is then refused. */
  readonly hasSessionBug?: boolean;
}

export interface TrafficOpsOptions {
  /** Serves HTTPS instead of HTTP. */
  readonly tls?: TrafficOpsTls;
  /** Defaults to 127.0.0.1. */
  readonly address?: string;
  /** Defaults to a free port. The port stays the same across mode changes. */
  readonly port?: number;
  readonly username?: string;
  readonly password?: string;
  /** The prefix of the session cookie's value. Defaults to `session`. */
  readonly cookie?: string;
  /** Any other version is answered with 501. */
  readonly versions?: readonly string[];
  /** Enables ETag and If-None-Match on both documents. The real Traffic Ops has neither on these routes. */
  readonly etags?: boolean;
  readonly mode?: TrafficOpsMode;
}

/** Requests so far, by kind. */
export interface TrafficOpsCounts {
  requests: number;
  login: number;
  loginDenied: number;
  unauthorized: number;
  unsupportedVersion: number;
  servers: number;
  monitoring: number;
  snapshot: number;
  notModified: number;
}

const LOOPBACK = '127.0.0.1';

/** The five routes of Traffic Ops that a monitor uses, with switches for everything that can go wrong. */
export class SimulatedTrafficOps {
  readonly address: string;
  readonly port: number;
  readonly username: string;
  readonly password: string;
  readonly counts: TrafficOpsCounts = {
    requests: 0,
    login: 0,
    loginDenied: 0,
    unauthorized: 0,
    unsupportedVersion: 0,
    servers: 0,
    monitoring: 0,
    snapshot: 0,
    notModified: 0,
  };
  /** The error status to send instead of a document, to simulate the outage of one route. */
  readonly failures = new Map<DocumentName, number>();
  /** Makes responses echo the request, unless null. */
  repetition: Repetition | null = null;
  /** The serial number of the certificate in each login that was accepted because of it. */
  readonly certificateLogins: string[] = [];
  #server: Server | null;
  #mode: TrafficOpsMode = 'up';
  #session = 1;
  #content: TrafficOpsContent;
  #documents: Readonly<Record<DocumentName, ServedDocument>>;
  readonly #cookie: string;
  readonly #versions: readonly string[];
  readonly #etags: boolean;
  readonly #tls: TrafficOpsTls | undefined;
  #changing: Promise<void> = Promise.resolve();
  #closed = false;

  private constructor(server: Server, content: TrafficOpsContent, options: TrafficOpsOptions) {
    this.#server = server;
    this.address = options.address ?? LOOPBACK;
    this.port = portOf(server);
    this.username = options.username ?? 'monitor';
    this.password = options.password ?? 'simulated';
    this.#cookie = options.cookie ?? 'session';
    this.#versions = options.versions ?? ['5.0', '4.1', '4.0'];
    this.#etags = options.etags ?? false;
    this.#tls = options.tls;
    this.#content = content;
    this.#documents = documentsOf(content);
    server.on('request', (request, response) => this.#answer(request, response));
  }

  /** Starts to listen. */
  static async start(
    content: TrafficOpsContent,
    options: TrafficOpsOptions = {},
  ): Promise<SimulatedTrafficOps> {
    const trafficOps = new SimulatedTrafficOps(
      await listen(options.address ?? LOOPBACK, options.port || (await freePort()), options.tls),
      content,
      options,
    );
    await trafficOps.setMode(options.mode ?? 'up');
    return trafficOps;
  }

  get url(): string {
    return `${this.#tls ? 'https' : 'http'}://${this.address}:${this.port}`;
  }

  get mode(): TrafficOpsMode {
    return this.#mode;
  }

  /** The content currently served. */
  get content(): TrafficOpsContent {
    return this.#content;
  }

  /** Serves other documents. The date of the snapshot always grows, as in the real Traffic Ops. */
  replace(content: TrafficOpsContent): void {
    const date = Math.max(content.snapshot.stats.date, this.#content.snapshot.stats.date + 1);
    const snapshot = { ...content.snapshot, stats: { ...content.snapshot.stats, date } };
    this.#content = { ...content, snapshot };
    this.#documents = documentsOf(this.#content);
  }

  /** Serialises and compresses large documents ahead of time. Returns a function that starts serving them. */
  prepare(content: TrafficOpsContent): () => void {
    const documents = documentsOf(content);
    for (const document of Object.values(documents)) void document.gzipped;
    return () => {
      this.#content = content;
      this.#documents = documents;
    };
  }

  /** Serves exactly these documents: they may be older, of another CDN, or nonsense. */
  serveVerbatim(documents: Partial<Record<DocumentName, unknown>>): void {
    this.#documents = {
      monitoring:
        'monitoring' in documents ? new ServedDocument(documents.monitoring) : this.#documents.monitoring,
      snapshot: 'snapshot' in documents ? new ServedDocument(documents.snapshot) : this.#documents.snapshot,
    };
  }

  /** Resolves when the port is open or closed as the mode says. */
  setMode(mode: TrafficOpsMode): Promise<void> {
    this.#mode = mode;
    // A failed change has rejected its own promise already; the next one may succeed.
    this.#changing = this.#changing.catch(() => {}).then(() => this.#openOrClose());
    return this.#changing;
  }

  /** Invalidates all cookies issued so far. */
  expireSessions(): void {
    this.#session++;
  }

  /** Closes the port and all connections. Safe to call twice. */
  close(): Promise<void> {
    this.#closed = true;
    return this.setMode('refuse');
  }

  async #openOrClose(): Promise<void> {
    const open = this.#mode !== 'refuse' && !this.#closed;
    if (open && this.#server === null) {
      this.#server = await listen(this.address, this.port, this.#tls);
      this.#server.on('request', (request, response) => this.#answer(request, response));
    } else if (!open && this.#server !== null) {
      const server = this.#server;
      this.#server = null;
      await new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      });
    }
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    this.counts.requests++;
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('error', () => {});
    request.on('end', () => {
      if (this.#mode !== 'hang') sendReply(response, this.#reply(request, Buffer.concat(chunks).toString()));
    });
  }

  #reply(request: IncomingMessage, body: string): Reply {
    if (this.#mode === 'error') return alertReply(500, 'Internal Server Error');
    if (this.#mode === 'garbage') {
      return { ...bodyReply('<html>Bad gateway</html>'), headers: { 'Content-Type': 'text/html' } };
    }
    const newCookie = `${this.#sessionCookie}-new`;
    const repeated = this.repetition && repeatedRequest(this.repetition, request, body, newCookie);
    if (repeated !== null) return repeated;
    const [path, query] = (request.url ?? '/').split('?', 2);
    const [, version, route] = /^\/api\/([^/]+)\/(.+?)\/?$/.exec(path ?? '') ?? [];
    if (version === undefined || route === undefined) return notFound;
    if (!this.#versions.includes(version)) {
      this.counts.unsupportedVersion++;
      return alertReply(501, 'Requested API version is not supported by this server.');
    }
    if (route === 'ping') return bodyReply('{"ping":"pong"}');
    if (route === 'user/login') return this.#login(request, body);
    if (!hasSession(request, this.#session, this.#cookie)) {
      this.counts.unauthorized++;
      return alertReply(401, 'Unauthorized, please log in.');
    }
    if (route === 'servers') return this.#servers(request, version, new URLSearchParams(query));
    const name = documentNameOf(route, this.#content.cdn);
    return name === null ? notFound : this.#document(request, name);
  }

  /** The cookie as `name=value`. */
  get #sessionCookie(): string {
    return cookieOf(this.#session, this.#cookie);
  }

  /** Like the real Traffic Ops, it tries the client certificate, and silently falls back to the body. */
  #login(request: IncomingMessage, body: string): Reply {
    this.counts.login++;
    const isAllowed = this.#mode !== 'deny-login' && request.method === 'POST';
    const certificate = certificateUser(request);
    const { u, p } = loginForm(body);
    if (isAllowed && certificate?.user === this.username) {
      this.certificateLogins.push(certificate.serialNumber);
      if (this.#tls?.hasSessionBug)
        return alertReply(200, 'Successfully logged in.', {
          'Set-Cookie': `${cookieOf(0, 'no-user')}; Path=/`,
        });
    } else if (!isAllowed || u !== this.username || p !== this.password) {
      this.counts.loginDenied++;
      return u === '' || p === ''
        ? alertReply(400, 'username and password are required')
        : alertReply(401, 'Invalid username or password.');
    }
    const expires = new Date(Date.now() + 3_600_000).toUTCString();
    const cookie = `${this.#sessionCookie}; Path=/; Expires=${expires}; Max-Age=3600; HttpOnly`;
    return alertReply(200, 'Successfully logged in.', { 'Set-Cookie': cookie });
  }

  #servers(request: IncomingMessage, version: string, query: URLSearchParams): Reply {
    this.counts.servers++;
    const wanted = query.get('hostName');
    const found = this.#content.servers.filter((server) => wanted === null || server.hostName === wanted);
    const servers = version.startsWith('4') ? found.map(inVersion4) : found;
    return jsonReply(request, { response: servers, summary: { count: servers.length } });
  }

  #document(request: IncomingMessage, name: DocumentName): Reply {
    this.counts[name]++;
    const failure = this.failures.get(name);
    if (failure !== undefined) return alertReply(failure, 'simulated failure');
    const reply = documentReply(request, this.#documents[name], this.#etags);
    if (reply.status === 304) this.counts.notModified++;
    return reply;
  }
}

const notFound = alertReply(404, 'Resource not found.');

function documentsOf(content: TrafficOpsContent): Record<DocumentName, ServedDocument> {
  return {
    monitoring: new ServedDocument(content.monitoring),
    snapshot: new ServedDocument(content.snapshot),
  };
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

/** The same CDN with every other cache left out, like a database that was only half restored. */
export function withoutHalf(content: TrafficOpsContent): TrafficOpsContent {
  const { monitoring, snapshot } = content;
  const trafficServers = monitoring.trafficServers.filter((_, index) => index % 2 === 0);
  const left = new Set<string>(trafficServers.map(({ hostname }) => hostname));
  const contentServers = Object.fromEntries(
    Object.entries(snapshot.contentServers).filter(([name]) => left.has(name)),
  );
  return {
    ...content,
    monitoring: { ...monitoring, trafficServers },
    snapshot: { ...snapshot, contentServers },
  };
}
