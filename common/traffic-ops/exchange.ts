import http from 'node:http';
import https from 'node:https';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import axios, { type AxiosResponse } from 'axios';
import { requestProblem } from '../connection-attempts.ts';
import { withoutCredentials } from '../secrets.ts';
import { AnswerTooLarge, bytesOf, MAX_ANSWER_BYTES, receive } from './answer-body.ts';
import { TrafficOpsError } from './errors.ts';

export { withoutCredentials } from '../secrets.ts';

/** One HTTP answer, whatever its status. */
export interface Answer {
  readonly status: number;
  /** Empty if its checksum is the one that the request knows. */
  readonly body: Buffer;
  readonly checksum: string;
  /** `ip:port` of Traffic Ops, empty if unknown. */
  readonly remoteAddress: string;
  /** undefined: no such header. */
  header(name: string): string | undefined;
  readonly setCookies: readonly string[];
}

export interface Request {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Of an earlier successful answer: if this one is the same, its body is not needed. */
  readonly knownChecksum?: string | undefined;
  /** Aborted when the program no longer wants the answer. */
  readonly signal: AbortSignal;
}

/** Codes of Node.js for a certificate whose authority is not known here. */
const UNKNOWN_AUTHORITY: ReadonlySet<string | undefined> = new Set([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
]);

const TRUST_AUTHORITY =
  'its certificate authority is not trusted: add it as ca.crt, in Kubernetes to the ConfigMap in spec.trafficOps.caConfigMapRef (chart: trafficOps.ca or trafficOps.existingCaConfigMap), otherwise to the credentialsDir in traffic_ops.cfg';

/**
 * If the name has several addresses, each but the last gets this share of the timeout to connect. Of 10 s
 * that is enough for a lost packet, which TCP sends again after a second.
 */
const ATTEMPT_SHARE = 0.2;

/**
 * After this long, connect again and so look up the name again: if Traffic Ops has moved, the old address may
 * still answer.
 */
const LONGEST_KEPT_MS = 60_000;

/** Sends single requests to Traffic Ops over its own kept-alive connections. */
export class HttpExchange {
  readonly #httpAgent: http.Agent;
  readonly #httpsAgent: https.Agent;
  readonly #timeoutMs: number;
  readonly #maxBytes: number;
  #connectedMs = performance.now();
  readonly #client = axios.create({
    responseType: 'stream',
    decompress: false,
    validateStatus: () => true,
    maxRedirects: 0,
    proxy: false,
    // Bodies are bytes in both directions: axios must not convert them.
    transformRequest: [(data: unknown) => data],
    transformResponse: [(data: unknown) => data],
  });

  /**
   * @param options.insecure do not verify the certificate of Traffic Ops
   * @param options.ca PEM of the authorities to trust instead of those of the process
   * @param options.timeoutMs for a whole exchange: connect, headers and body
   * @param options.maxBytes of an answer, compressed or uncompressed
   */
  constructor(options: {
    insecure: boolean;
    ca?: string | undefined;
    timeoutMs: number;
    maxBytes?: number | undefined;
  }) {
    const { insecure, ca, timeoutMs } = options;
    const kept = { keepAlive: true, autoSelectFamilyAttemptTimeout: Math.ceil(timeoutMs * ATTEMPT_SHARE) };
    this.#httpAgent = knowingPeers(new http.Agent(kept));
    this.#httpsAgent = knowingPeers(
      new https.Agent({
        ...kept,
        rejectUnauthorized: !insecure,
        ...(ca === undefined ? {} : { ca }),
      }),
    );
    this.#timeoutMs = timeoutMs;
    this.#maxBytes = options.maxBytes ?? MAX_ANSWER_BYTES;
  }

  /** Closes idle connections; the exchange can still be used. */
  close(): void {
    this.#httpAgent.destroy();
    this.#httpsAgent.destroy();
  }

  /** @throws TrafficOpsError of kind `network`, `too-large` or `aborted`; a status is never an error here */
  async send(request: Request): Promise<Answer> {
    const startMs = performance.now();
    if (startMs - this.#connectedMs > LONGEST_KEPT_MS) {
      this.close();
      this.#connectedMs = startMs;
    }
    try {
      return await this.#once(request);
    } catch (error) {
      if (!diedWhileIdle(error) || request.signal.aborted) throw this.#failure(request, error, startMs);
    }
    // The server closed a kept connection at the moment when we wrote to it. Try once more on a new one.
    try {
      return await this.#once(request);
    } catch (error) {
      throw this.#failure(request, error, startMs);
    }
  }

  async #once(request: Request): Promise<Answer> {
    // The axios timeout restarts whenever data arrives, so a request also has this deadline.
    const deadline = new AbortController();
    const abort = () => deadline.abort();
    const timer = setTimeout(abort, this.#timeoutMs);
    request.signal.addEventListener('abort', abort);
    if (request.signal.aborted) abort();
    try {
      const response: AxiosResponse<Readable> = await this.#client.request({
        method: request.method,
        url: request.url,
        headers: { Accept: null, 'Accept-Encoding': 'gzip', ...request.headers },
        ...(request.body === undefined ? {} : { data: request.body }),
        timeout: this.#timeoutMs,
        signal: deadline.signal,
        httpAgent: this.#httpAgent,
        httpsAgent: this.#httpsAgent,
      });
      const head = headOf(response);
      if (Number(head.header('content-length')) > this.#maxBytes) {
        response.data.destroy();
        throw new AnswerTooLarge();
      }
      const sent = await receive(response.data, this.#maxBytes);
      const isKnown = head.status < 300 && sent.checksum === request.knownChecksum;
      const isPacked = /^(?:x-)?gzip$/i.test(head.header('content-encoding') ?? '');
      const body = isKnown ? Buffer.alloc(0) : await bytesOf(sent, isPacked, this.#maxBytes);
      return { ...head, body, checksum: sent.checksum };
    } finally {
      clearTimeout(timer);
      request.signal.removeEventListener('abort', abort);
    }
  }

  #failure(request: Request, error: unknown, startMs: number): TrafficOpsError {
    const what = `${request.method} ${withoutCredentials(request.url)}`;
    if (request.signal.aborted) return new TrafficOpsError('aborted', `${what}: given up`);
    if (error instanceof AnswerTooLarge) {
      const limit = `the answer is larger than ${this.#maxBytes} bytes`;
      const remedy = 'if the CDN is that large, raise traffic_ops_max_bytes (chart: trafficOps.maxMebibytes)';
      return new TrafficOpsError('too-large', `${what}: ${limit}; ${remedy}`);
    }
    if (axios.isCancel(error) || codeOf(error) === 'ECONNABORTED') {
      return new TrafficOpsError('network', `${what}: no complete answer within ${this.#timeoutMs} ms`);
    }
    // Rounded, so that a failure that lasts has the same text each time.
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const timeout = codeOf(error) === 'ETIMEDOUT' ? `timed out after ${seconds} s: ` : '';
    // No `cause`: an axios error contains the request with the password.
    const reason = requestProblem(error) || codeOf(error) || 'failed';
    const remedy = UNKNOWN_AUTHORITY.has(codeOf(error)) ? `; ${TRUST_AUTHORITY}` : '';
    return new TrafficOpsError('network', `${what}: ${timeout}${reason}${remedy}`);
  }
}

/** Node forgets the remote address when a connection ends, unless the property was read before. */
function knowingPeers<Agent extends http.Agent>(agent: Agent): Agent {
  const connect = agent.createConnection;
  agent.createConnection = (...args) => {
    const socket = connect.apply(agent, args);
    if (socket instanceof Socket) socket.once('connect', () => void socket.remoteAddress);
    return socket;
  };
  return agent;
}

function headOf(response: AxiosResponse<Readable>): Omit<Answer, 'body' | 'checksum'> {
  const setCookies: unknown = response.headers['set-cookie'];
  return {
    status: response.status,
    remoteAddress: remoteAddressOf(response.request),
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

function diedWhileIdle(error: unknown): boolean {
  if (!axios.isAxiosError(error) || !(error.request instanceof http.ClientRequest)) return false;
  return (
    error.request.reusedSocket &&
    error.response === undefined &&
    /^(ECONNRESET|EPIPE)$/.test(error.code ?? '')
  );
}

function codeOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}
