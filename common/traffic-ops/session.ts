import { CookieJar } from 'tough-cookie';
import { findTopLevelValue } from '../json/document.ts';
import { messageOf } from '../log.ts';
import { Slicer } from '../slicer.ts';
import { splitUrl, withoutCredentials, withoutCredentialsInText } from '../url-credentials.ts';
import { retryAfterMs } from './backoff.ts';
import { type ClientCertificate, refusalReason } from './client-certificate.ts';
import { TrafficOpsError } from './errors.ts';
import { HttpExchange, type HttpResponse, type Request } from './exchange.ts';
import { GzippedDocument } from './gzipped-document.ts';
import { release } from './scratch-buffers.ts';
import { parseAlerts, quoteResponse, SessionSecrets } from './server-messages.ts';

export interface Connection {
  /** Base URL; it may end in one `/`. */
  readonly url: string;
  readonly username: string;
  readonly password: string;
  /** Do not verify the certificate. */
  readonly insecure: boolean;
  /** PEM of the authorities to trust, or undefined for the process defaults. */
  readonly ca?: string | undefined;
  /** With it, the user name and password are only a fallback, and may be empty. */
  readonly clientCertificate?: ClientCertificate | undefined;
}

export interface SessionOptions {
  readonly connection: Connection;
  /** The minor versions of one API major version, highest first. */
  readonly versions: readonly [string, ...string[]];
  readonly userAgent: string;
  /** The timeout of each request as a whole. */
  readonly timeoutMs: number;
  /** The response size limit, or undefined for the default. */
  readonly maxBytes?: number | undefined;
  readonly now: () => number;
}

/** The `response` field of a Traffic Ops response. */
export interface ResponseValue {
  /** The same object as last time if the content has not changed. */
  readonly document: GzippedDocument;
  readonly remoteAddress: string;
}

/** The last complete response for a path. */
interface CachedResponse {
  /** Undefined if conditional requests are not possible. */
  readonly validators: Validators | undefined;
  /** The checksum of the whole body as received. */
  readonly checksum: string;
  readonly document: GzippedDocument;
}

const LOGGED_IN = 'Successfully logged in.';
const LACKS_PERMISSION = 'the user lacks a permission: add it to the role of this user in Traffic Ops';
const AMBIGUOUS_URL =
  'the url of Traffic Ops is ambiguous, so no request is sent: in its password, write / ? # \\ as %2F %3F %23 %5C, and in its path @ as %40';

const SESSION_REFUSED =
  'Traffic Ops accepted the login but not its session: the login with a client certificate is broken in all releases, 8.0.0 to 8.0.2; use a password, or build Traffic Ops with the fix apache/trafficcontrol#7984';
const RETRY_HIGHEST_VERSION_MS = 60_000;

/** A session with one major version of the Traffic Ops API, with its own cookies. */
export class TrafficOpsSession {
  readonly #options: SessionOptions;
  readonly #base: string;
  readonly #http: HttpExchange;
  readonly #cookies = new CookieJar();
  readonly #secrets: SessionSecrets;
  /** Keyed by path. */
  readonly #known = new Map<string, CachedResponse>();
  #version: string;
  #steppedDownAt = 0;
  #isLoggedIn = false;
  #mayLogIn = true;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#base = options.connection.url.replace(/\/$/, '');
    this.#http = new HttpExchange({
      ...options.connection,
      timeoutMs: options.timeoutMs,
      maxBytes: options.maxBytes,
    });
    this.#secrets = new SessionSecrets(options.connection);
    this.#version = options.versions[0];
  }

  close(): void {
    this.#http.close();
  }

  /** True after a successful login. The session may have expired since. */
  get isLoggedIn(): boolean {
    return this.#isLoggedIn;
  }

  /** Disables automatic logins, because the credentials have been replaced. */
  retire(): void {
    this.#mayLogIn = false;
  }

  /** @throws TrafficOpsError; of kind `login` if Traffic Ops answered but refused the login */
  async login(signal: AbortSignal): Promise<void> {
    const { username, password, clientCertificate } = this.#options.connection;
    const request = { body: JSON.stringify({ u: username, p: password }), headers: {} };
    const { answer, url } = await this.#sendVersioned('POST', 'user/login', request, signal);
    const success = parseAlerts(answer.body).some(
      ({ level, text }) => level === 'success' && text === LOGGED_IN,
    );
    if (answer.status < 300 && success) {
      this.#isLoggedIn = true;
      return;
    }
    // The status is 400 if there is no password to fall back to, and 401 if that is wrong too.
    if (clientCertificate !== undefined && [400, 401].includes(answer.status)) {
      const refusal = refusalReason(clientCertificate, answer.askedForCertificate, this.#options.now());
      throw this.#failed('POST', url, answer, 'login', refusal);
    }
    const kind = answer.status === 501 ? 'status' : 'login';
    const isPage = answer.header('content-type')?.startsWith('text/html') === true;
    const reason = isPage
      ? `no "${LOGGED_IN}"; got an HTML page, possibly from a proxy`
      : `no "${LOGGED_IN}"`;
    throw this.#failed('POST', url, answer, kind, answer.status < 300 ? reason : '');
  }

  /**
   * Returns the `response` field of `GET api/{version}/{path}`. Logs in once if the session has expired
   * (401), but not after a 403: that is a missing permission.
   * @throws TrafficOpsError
   */
  async get(path: string, signal: AbortSignal): Promise<ResponseValue> {
    for (let isRepeated = false; ; isRepeated = true) {
      const known = this.#known.get(path);
      const request = { headers: validatorHeaders(known?.validators), knownChecksum: known?.checksum };
      const { answer, url } = await this.#sendVersioned('GET', path, request, signal);
      if (answer.status === 401 && this.#mayLogIn && !isRepeated) {
        await this.login(signal);
        continue;
      }
      if (answer.status === 401 && isRepeated && this.#options.connection.clientCertificate !== undefined)
        throw this.#failed('GET', url, answer, 'session', SESSION_REFUSED);
      if (answer.status === 304 && known !== undefined) {
        return { document: known.document, remoteAddress: answer.remoteAddress };
      }
      if (answer.status >= 300) {
        throw this.#failed('GET', url, answer, 'status', answer.status === 403 ? LACKS_PERMISSION : '');
      }
      return this.#remember(path, url, answer, known);
    }
  }

  async #remember(
    path: string,
    url: string,
    answer: HttpResponse,
    known: CachedResponse | undefined,
  ): Promise<ResponseValue> {
    const { checksum } = answer;
    // Most responses are unchanged and are not even decompressed.
    const document =
      known?.checksum === checksum ? known.document : await this.#documentOf(url, answer, known?.document);
    this.#known.set(path, { validators: validatorsOf(answer), checksum, document });
    return { document, remoteAddress: answer.remoteAddress };
  }

  /** Masks secrets in a string from the server. Pass it untruncated: a partial secret is not found. */
  withoutSecrets(text: string): string {
    return this.#secrets.removeFrom(text);
  }

  /** Falls back to the next lower minor version on 501, and retries the highest after a minute. */
  async #sendVersioned(
    method: 'GET' | 'POST',
    path: string,
    request: Pick<Request, 'headers' | 'body' | 'knownChecksum'>,
    signal: AbortSignal,
  ): Promise<{ answer: HttpResponse; url: string }> {
    const { versions, now } = this.#options;
    if (now() - this.#steppedDownAt >= RETRY_HIGHEST_VERSION_MS) this.#version = versions[0];
    for (;;) {
      const url = `${this.#base}/api/${this.#version}/${path}`;
      const answer = await this.#send(method, url, request, signal);
      const lower = versions[versions.indexOf(this.#version) + 1];
      if (answer.status !== 501 || lower === undefined) return { answer, url };
      this.#version = lower;
      this.#steppedDownAt = now();
    }
  }

  async #send(
    method: 'GET' | 'POST',
    url: string,
    request: Pick<Request, 'headers' | 'body' | 'knownChecksum'>,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const base = this.#options.connection.url;
    // The operator allows URLs as a standard parser reads them, so a login must never go to another host.
    if (/[\\/?#]/.test(splitUrl(base).credentials ?? '')) throw new TrafficOpsError('config', AMBIGUOUS_URL);
    if (!/^https?:/i.test(base) || !URL.canParse(base)) {
      const shown = JSON.stringify(withoutCredentials(base));
      throw new TrafficOpsError('config', `the url of Traffic Ops is not an http or https URL: ${shown}`);
    }
    // A host name may end in a dot to skip the DNS search domains. The cookie jar cannot handle that.
    const site = url.replace(/^(https?:\/\/[^/]*?)\.(?=[:/]|$)/i, '$1');
    const cookie = await this.#cookies.getCookieString(site);
    const headers = {
      'User-Agent': this.#options.userAgent,
      ...(cookie === '' ? {} : { Cookie: cookie }),
      ...(request.body === undefined ? {} : { 'Content-Type': 'application/json' }),
      ...request.headers,
    };
    this.#secrets.addCookies(cookie.split('; '));
    const answer = await this.#http.send({ ...request, method, url, headers, signal });
    this.#secrets.addCookies(answer.setCookies);
    for (const setCookie of answer.setCookies) {
      await this.#cookies.setCookie(setCookie, site, { ignoreError: true });
    }
    return answer;
  }

  async #documentOf(
    url: string,
    answer: HttpResponse,
    known: GzippedDocument | undefined,
  ): Promise<GzippedDocument> {
    let bytes: Buffer | undefined;
    let reason = 'it has no "response"';
    try {
      bytes = await new Slicer().run(findTopLevelValue(answer.body, 'response'));
    } catch (error) {
      reason = messageOf(error);
    }
    if (bytes === undefined) throw this.#failed('GET', url, answer, 'decode', reason);
    return GzippedDocument.of(bytes, known).finally(() => release(answer.body));
  }

  /** Builds an error that quotes the server's message, with secrets masked. */
  #failed(
    method: 'GET' | 'POST',
    url: string,
    answer: HttpResponse,
    kind: TrafficOpsError['kind'],
    reason = '',
  ): TrafficOpsError {
    // A load balancer keeps a connection on one server, which may be at fault. 501 is routine with API 4.x.
    if (answer.status !== 501) this.#http.close();
    const location = answer.header('location');
    const target = location === undefined ? '' : this.withoutSecrets(withoutQuery(location));
    const why = [reason, target && `redirects to ${target}, which is not followed`].filter(Boolean);
    const extra = why.map((text) => ` (${text})`).join('');
    // Never quote a login response: it may echo the password in any form, or contain a new session key.
    const mayQuoteBody = method === 'GET';
    const quoted = quoteResponse(answer.body, mayQuoteBody, (text) => this.withoutSecrets(text));
    const request = `${method} ${withoutCredentials(url)}`;
    const message = `status ${answer.status}${extra}${quoted}`;
    const nowMs = Date.parse(answer.header('date') ?? '') || this.#options.now();
    const pauseMs = retryAfterMs(answer.header('retry-after'), nowMs);
    return new TrafficOpsError(kind, message, { ...answer, request, retryAfterMs: pauseMs });
  }
}

/** Strips the query of a redirect, which may contain the request or the keys of a login page. */
const withoutQuery = (url: string): string => withoutCredentialsInText(url).replace(/[?#].*$/s, '');

/** The response headers needed to make a conditional request later. */

export interface Validators {
  readonly etag?: string;
  readonly lastModified?: string;
}

/** Returns undefined if the response has no reliable validator. */
function validatorsOf(answer: { header(name: string): string | undefined }): Validators | undefined {
  const etag = answer.header('etag');
  if (etag !== undefined) return { etag };
  const lastModified = answer.header('last-modified');
  if (lastModified === undefined) return undefined;
  // Last-Modified has one-second resolution, so a second change within that second would be missed (RFC 9110,
  // 8.8.2.2).
  const age = Date.parse(answer.header('date') ?? '') - Date.parse(lastModified);
  return age >= 1000 ? { lastModified } : undefined;
}

function validatorHeaders(validators: Validators | undefined): Record<string, string> {
  return {
    ...(validators?.etag === undefined ? {} : { 'If-None-Match': validators.etag }),
    ...(validators?.lastModified === undefined ? {} : { 'If-Modified-Since': validators.lastModified }),
  };
}

const LOOPBACK = /^(?:localhost\.?|127\.[\d.]+|\[::1\])$/;

/**
 * Returns a warning, with the setting to change, if others on the network could read the Traffic Ops password
 * or send false data. Returns null if the connection is safe; a proxy on the same host counts as safe.
 */
export function connectionRisk({ url, insecure }: Pick<Connection, 'url' | 'insecure'>): string | null {
  const { protocol, hostname, host } = URL.parse(withoutCredentials(url)) ?? {
    protocol: '',
    hostname: '',
    host: '',
  };
  if (LOOPBACK.test(hostname)) return null;
  if (protocol === 'http:')
    return `the connection to Traffic Ops at ${host} is not encrypted: others on the network can read the password and send a false snapshot; use an https URL in "url"`;
  if (protocol === 'https:' && insecure)
    return `the certificate of Traffic Ops at ${host} is not verified: another server can take its place, get the password and send a false snapshot; set "insecure" to false, and trust the authority of the certificate instead`;
  return null;
}
