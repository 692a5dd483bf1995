/** The API of Traffic Ops without a transport. Every simulated or fake Traffic Ops answers through it. */
import { tryParseJson } from '../common/json/fields.ts';
import {
  type ApiRequest,
  alertReply,
  bodyReply,
  type DocumentName,
  documentNameOf,
  documentReply,
  type Repetition,
  type Reply,
  repeatedRequest,
  ServedDocument,
} from './traffic-ops-http.ts';

/**
 * `refuse`: refuses connections. `error`: 500 for everything. `garbage`: a proxy's page with status 200.
 * `deny-login`: refuses correct credentials. `hang`: accepts requests and never answers.
 */
export type TrafficOpsMode = 'up' | 'refuse' | 'error' | 'garbage' | 'deny-login' | 'hang';

/** Ways to give no complete reply: no response, half a response, or a reset. */
export type NoReply = 'hang' | 'stall' | 'reset';

/** A way to fail a request. */
export type Fault = { readonly status: number; readonly body?: string; readonly headers?: object } | NoReply;

/** The data that Traffic Ops serves. */
export interface Database {
  readonly cdn: string;
  document(name: DocumentName): ServedDocument;
  /** @param hostName null for all servers */
  servers(hostName: string | null, version: string): readonly object[];
}

export interface ApiOptions {
  readonly username?: string;
  readonly password?: string;
  /** The prefix of the session cookie's value. Defaults to `session`. */
  readonly cookie?: string;
  /** By default, the cookie expires after an hour. */
  readonly cookieExpires?: boolean;
  /** Any other version is answered with 501. */
  readonly versions?: readonly string[];
  /** Enables ETag and If-None-Match on both documents. The real Traffic Ops has neither on these routes. */
  readonly etags?: boolean;
  /** By default, responses are compressed for clients that accept that. */
  readonly gzip?: boolean;
}

const notFound = alertReply(404, 'Resource not found.');

/** The five routes of Traffic Ops that a monitor uses, with switches for everything that can go wrong. */
export class TrafficOpsApi {
  readonly username: string;
  password: string;
  versions: readonly string[];
  etags: boolean;
  gzip: boolean;
  /** Requests so far, by kind. */
  readonly counts = {
    ...{ requests: 0, login: 0, loginDenied: 0, unauthorized: 0, unsupportedVersion: 0 },
    ...{ ping: 0, servers: 0, monitoring: 0, snapshot: 0, notModified: 0 },
  };
  /** The error status to send instead of a document, to simulate the outage of one route. */
  readonly failures = new Map<DocumentName, number>();
  /** Keyed by a substring of the URL; the first match wins, even without a session. */
  faults: Readonly<Record<string, Fault>> = {};
  /** Makes responses echo the request, unless null. */
  repetition: Repetition | null = null;
  /** The serial number of the certificate in each login that was accepted because of it. */
  readonly certificateLogins: string[] = [];
  protected currentMode: TrafficOpsMode = 'up';
  /** As in Traffic Ops 8.0.0 to 8.0.2, a login with a certificate gets a session that is then refused. */
  protected hasSessionBug = false;
  #session = 1;
  readonly #options: ApiOptions;

  constructor(options: ApiOptions = {}) {
    this.username = options.username ?? 'monitor';
    this.password = options.password ?? 'simulated';
    this.versions = options.versions ?? ['5.0', '4.1', '4.0'];
    this.etags = options.etags ?? false;
    this.gzip = options.gzip ?? true;
    this.#options = options;
  }

  /** Invalidates all cookies issued so far. */
  expireSessions(): void {
    this.#session++;
  }

  answer(request: ApiRequest, database: Database): Reply | NoReply {
    this.counts.requests++;
    const fault = Object.entries(this.faults).find(([part]) => request.url.includes(part))?.[1];
    if (typeof fault === 'string') return fault;
    if (fault) return { ...bodyReply(fault.body ?? ''), status: fault.status, headers: { ...fault.headers } };
    if (this.currentMode === 'hang') return 'hang';
    if (this.currentMode === 'error') return alertReply(500, 'Internal Server Error');
    if (this.currentMode === 'garbage')
      return { ...bodyReply('<html>Bad gateway</html>'), headers: { 'Content-Type': 'text/html' } };
    const repeated = this.repetition && repeatedRequest(this.repetition, request, `${this.cookie}-new`);
    return repeated ?? this.#route(request, database);
  }

  /** The cookie of the current session, as `name=value`. */
  protected get cookie(): string {
    return `mojolicious=${this.#options.cookie ?? 'session'}-${this.#session}`;
  }

  #route(request: ApiRequest, database: Database): Reply {
    const [path = '', query] = request.url.split('?', 2);
    const [, version, route] = /^\/api\/([^/]+)\/(.+?)\/?$/.exec(path) ?? [];
    if (version === undefined || route === undefined) return notFound;
    if (!this.versions.includes(version)) {
      this.counts.unsupportedVersion++;
      return alertReply(501, 'Requested API version is not supported by this server.');
    }
    if (route === 'ping') {
      this.counts.ping++;
      return bodyReply('{"ping":"pong"}');
    }
    if (route === 'user/login') return this.#login(request);
    if (!request.headers.cookie?.split(/;\s*/).includes(this.cookie)) {
      this.counts.unauthorized++;
      return alertReply(401, 'Unauthorized, please log in.');
    }
    if (route === 'servers') {
      this.counts.servers++;
      const response = database.servers(new URLSearchParams(query).get('hostName'), version);
      const list = new ServedDocument(JSON.stringify({ response, summary: { count: response.length } }));
      return documentReply(request, list, { gzip: this.gzip, etags: false });
    }
    const name = documentNameOf(route, database.cdn);
    if (name === null) return notFound;
    this.counts[name]++;
    const failure = this.failures.get(name);
    if (failure !== undefined) return alertReply(failure, 'simulated failure');
    const reply = documentReply(request, database.document(name), this);
    if (reply.status === 304) this.counts.notModified++;
    return reply;
  }

  /** Like the real Traffic Ops, it tries the client certificate, and silently falls back to the body. */
  #login({ method, body, certificate }: ApiRequest): Reply {
    this.counts.login++;
    const isAllowed = this.currentMode !== 'deny-login' && method === 'POST';
    const { u, p } = Object(tryParseJson(body));
    const success = (cookie: string) => alertReply(200, 'Successfully logged in.', { 'Set-Cookie': cookie });
    if (isAllowed && certificate?.user === this.username) {
      this.certificateLogins.push(certificate.serialNumber);
      if (this.hasSessionBug) return success('mojolicious=no-user-0; Path=/');
    } else if (!isAllowed || u !== this.username || p !== this.password) {
      this.counts.loginDenied++;
      return u === '' || p === ''
        ? alertReply(400, 'username and password are required')
        : alertReply(401, 'Invalid username or password.');
    }
    const expiry = `Expires=${new Date(Date.now() + 3_600_000).toUTCString()}; Max-Age=3600; `;
    return success(`${this.cookie}; Path=/; ${this.#options.cookieExpires === false ? '' : expiry}HttpOnly`);
  }
}
