import http from 'node:http';
import https from 'node:https';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import axios, { type AxiosResponse } from 'axios';
import { tlsNameOption } from '../final-dot.ts';
import { requestProblem } from '../http/connections.ts';
import { hostNames } from '../http/host-names.ts';
import { trustContext } from '../http/trust.ts';
import { codeOf } from '../log.ts';
import { withoutCredentials } from '../url-credentials.ts';
import { type ClientCertificate, refusalReason } from './client-certificate.ts';
import { TrafficOpsError } from './errors.ts';
import { decodeBody, MAX_RESPONSE_BYTES, ResponseTooLarge, receive } from './response-body.ts';

/** An HTTP response with any status. */
export interface HttpResponse {
  readonly status: number;
  /** Empty if the checksum equals the request's `knownChecksum`. */
  readonly body: Buffer;
  readonly checksum: string;
  /** `ip:port` of Traffic Ops, empty if unknown. */
  readonly remoteAddress: string;
  /** Returns the header, or undefined if it is absent. */
  header(name: string): string | undefined;
  readonly setCookies: readonly string[];
  /** True if the server asked for a client certificate on this connection. */
  readonly askedForCertificate: boolean;
}

export interface Request {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The checksum of an earlier successful response. If it matches, the body is not decompressed. */
  readonly knownChecksum?: string | undefined;
  readonly signal: AbortSignal;
}

/** Node.js error codes for a certificate from an untrusted authority. */
const UNKNOWN_AUTHORITY: ReadonlySet<string> = new Set([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
]);

const TRUST_AUTHORITY =
  'its certificate authority is not trusted: add it as ca.crt, in Kubernetes to the ConfigMap in spec.trafficOps.caConfigMapRef (chart: trafficOps.ca or trafficOps.existingCaConfigMap), otherwise to the credentialsDir in traffic_ops.cfg';

/** The TLS alerts of a server that verifies client certificates in the handshake, as OpenSSL words them. */
const CERTIFICATE_ALERT = /alert (unknown ca|(?:bad|unsupported) certificate|certificate [a-z]+)/;

const NEEDS_CERTIFICATE =
  'the server requires a client certificate: set clientCertFile in traffic_ops.cfg, in Kubernetes spec.trafficOps.clientCertificateSecretRef (chart: trafficOps.clientCertificateSecret)';

/**
 * If a name has several addresses, each but the last gets this share of the timeout to connect. With a 10 s
 * timeout that covers one lost packet, which TCP retransmits after a second.
 */
const ATTEMPT_SHARE = 0.2;

/**
 * Reconnect after this long to force a new DNS lookup: if Traffic Ops has moved, the old address may still
 * respond.
 */
const MAX_CONNECTION_AGE_MS = 60_000;

export interface ExchangeOptions {
  /** Skips certificate verification. */
  readonly insecure: boolean;
  /** PEM of the authorities to trust instead of the system's. */
  readonly ca?: string | undefined;
  readonly clientCertificate?: ClientCertificate | undefined;
  /** Covers the whole request: connect, headers and body. */
  readonly timeoutMs: number;
  /** The response size limit, before and after decompression. */
  readonly maxBytes?: number | undefined;
}

/** Sends one request at a time to one Traffic Ops, over a kept-alive connection. */
export class HttpExchange {
  readonly #options: ExchangeOptions;
  /** Created by the first request, because only HTTPS needs the certificate authorities. */
  #agent: http.Agent | null = null;
  readonly #maxBytes: number;
  #connectedMs = performance.now();
  readonly #client = axios.create({
    responseType: 'stream',
    decompress: false,
    validateStatus: () => true,
    maxRedirects: 0,
    proxy: false,
    // Like Go, accept folded headers and padding from a proxy. One request at a time leaves nothing to smuggle.
    insecureHTTPParser: true,
    // Bodies are bytes in both directions: axios must not convert them.
    transformRequest: [(data: unknown) => data],
    transformResponse: [(data: unknown) => data],
  });

  constructor(options: ExchangeOptions) {
    this.#options = options;
    this.#maxBytes = options.maxBytes ?? MAX_RESPONSE_BYTES;
  }

  /** Closes idle connections; the exchange can still be used. */
  close(): void {
    this.#agent?.destroy();
  }

  /** @throws TrafficOpsError of kind `network`, `certificate`, `too-large` or `aborted`; a status is never an error here */
  async send(request: Request): Promise<HttpResponse> {
    const startMs = performance.now();
    if (startMs - this.#connectedMs > MAX_CONNECTION_AGE_MS) {
      this.close();
      this.#connectedMs = startMs;
    }
    try {
      return await this.#once(request);
    } catch (error) {
      if (!isStaleConnection(error) || request.signal.aborted) throw this.#failure(request, error, startMs);
    }
    // The server closed an idle connection just as we wrote to it. Retry once on a new one.
    try {
      return await this.#once(request);
    } catch (error) {
      throw this.#failure(request, error, startMs);
    }
  }

  async #once(request: Request): Promise<HttpResponse> {
    // The axios timeout restarts whenever data arrives, so a request also has this deadline.
    const deadline = new AbortController();
    const abort = () => deadline.abort();
    const timer = setTimeout(abort, this.#options.timeoutMs);
    request.signal.addEventListener('abort', abort);
    if (request.signal.aborted) abort();
    try {
      this.#agent ??= newAgent(request.url, this.#options);
      const response: AxiosResponse<Readable> = await this.#client.request({
        method: request.method,
        url: request.url,
        headers: { Accept: null, 'Accept-Encoding': 'gzip', ...request.headers },
        ...(request.body === undefined ? {} : { data: request.body }),
        timeout: this.#options.timeoutMs,
        signal: deadline.signal,
        httpAgent: this.#agent,
        httpsAgent: this.#agent,
      });
      const head = headOf(response);
      if (Number(head.header('content-length')) > this.#maxBytes) {
        response.data.destroy();
        throw new ResponseTooLarge();
      }
      const sent = await receive(response.data, this.#maxBytes);
      const isKnown = head.status < 300 && sent.checksum === request.knownChecksum;
      const isGzipped = /^(?:x-)?gzip$/i.test(head.header('content-encoding') ?? '');
      const body = isKnown ? Buffer.alloc(0) : await decodeBody(sent, isGzipped, this.#maxBytes);
      return { ...head, body, checksum: sent.checksum };
    } finally {
      clearTimeout(timer);
      request.signal.removeEventListener('abort', abort);
    }
  }

  #failure(request: Request, error: unknown, startMs: number): TrafficOpsError {
    const failure = (kind: TrafficOpsError['kind'], reason: string): TrafficOpsError =>
      new TrafficOpsError(kind, reason, { request: `${request.method} ${withoutCredentials(request.url)}` });
    if (request.signal.aborted) return failure('aborted', 'aborted');
    if (error instanceof ResponseTooLarge) {
      const limit = `the answer is larger than ${this.#maxBytes} bytes`;
      const remedy = 'if the CDN is that large, raise traffic_ops_max_bytes (chart: trafficOps.maxMebibytes)';
      return failure('too-large', `${limit}; ${remedy}`);
    }
    if (axios.isCancel(error) || codeOf(error) === 'ECONNABORTED') {
      return failure('network', `no complete answer within ${this.#options.timeoutMs} ms`);
    }
    // Rounded, so that a persistent failure gives the same message each time.
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const timeout = codeOf(error) === 'ETIMEDOUT' ? `timed out after ${seconds} s: ` : '';
    // No `cause`: an axios error contains the request with the password.
    const reason = requestProblem(error) || codeOf(error) || 'failed';
    const alert = CERTIFICATE_ALERT.exec(reason)?.[1];
    if (alert !== undefined) {
      const { clientCertificate } = this.#options;
      const why = clientCertificate ? refusalReason(clientCertificate, true, Date.now()) : NEEDS_CERTIFICATE;
      return failure('certificate', `TLS alert "${alert}"; ${why}`);
    }
    const remedy = UNKNOWN_AUTHORITY.has(codeOf(error)) ? `; ${TRUST_AUTHORITY}` : '';
    return failure('network', `${timeout}${reason}${remedy}`);
  }
}

function newAgent(url: string, { insecure, ca, clientCertificate, timeoutMs }: ExchangeOptions): http.Agent {
  const options = {
    keepAlive: true,
    lookup: hostNames.lookup,
    autoSelectFamilyAttemptTimeout: Math.ceil(timeoutMs * ATTEMPT_SHARE),
  };
  if (!/^https:/i.test(url)) return keepRemoteAddresses(new http.Agent(options));
  const { cert, key } = clientCertificate ?? {};
  const tls = insecure ? { cert, key } : { secureContext: trustContext({ ca, cert, key }) };
  // In a resumed TLS session the server does not ask for the certificate, which would look like a wrong setup.
  const sessions = clientCertificate === undefined ? {} : { maxCachedSessions: 0 };
  const name = tlsNameOption(new URL(url).hostname);
  return keepRemoteAddresses(
    new https.Agent({ rejectUnauthorized: !insecure, ...options, ...name, ...tls, ...sessions }),
  );
}

/** Node forgets the remote address when a connection ends, unless the property was read before. */
function keepRemoteAddresses<Agent extends http.Agent>(agent: Agent): Agent {
  const connect = agent.createConnection;
  agent.createConnection = (...args) => {
    const socket = connect.apply(agent, args);
    if (socket instanceof Socket) socket.once('connect', () => void socket.remoteAddress);
    return socket;
  };
  return agent;
}

function headOf(response: AxiosResponse<Readable>): Omit<HttpResponse, 'body' | 'checksum'> {
  const setCookies: unknown = response.headers['set-cookie'];
  return {
    status: response.status,
    remoteAddress: remoteAddressOf(response.request),
    askedForCertificate: askedForCertificate(response.request),
    header: (name) => {
      const value: unknown = response.headers[name];
      return typeof value === 'string' ? value : undefined;
    },
    setCookies: Array.isArray(setCookies) ? setCookies.filter((cookie) => typeof cookie === 'string') : [],
  };
}

function remoteAddressOf(request: unknown): string {
  if (!(request instanceof http.ClientRequest)) return '';
  const { remoteAddress, remotePort } = request.socket ?? {};
  if (remoteAddress === undefined || remotePort === undefined) return '';
  return remoteAddress.includes(':') ? `[${remoteAddress}]:${remotePort}` : `${remoteAddress}:${remotePort}`;
}

/** A client learns the server's signature algorithms only from its request for a certificate. */
function askedForCertificate(request: unknown): boolean {
  const socket = request instanceof http.ClientRequest ? request.socket : null;
  // A closed socket returns null, despite the type.
  return socket instanceof TLSSocket && socket.getSharedSigalgs()?.length !== 0;
}

function isStaleConnection(error: unknown): boolean {
  if (!axios.isAxiosError(error) || !(error.request instanceof http.ClientRequest)) return false;
  return (
    error.request.reusedSocket &&
    error.response === undefined &&
    /^(ECONNRESET|EPIPE)$/.test(error.code ?? '')
  );
}
