import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Deadline, HttpClient, type HttpResponse, type RequestOptions } from '../../common/http/client.ts';
import { secureUrl } from '../poll/redirect.ts';
import type { SitePem } from './sites/certificate.ts';
import { type Getter, MonitorClients } from './sites/site-client.ts';

const MAX_RESPONSE_BYTES = 65_536;

/** Fetches short responses from other monitors, over kept-alive connections. */
export class MonitorClient {
  readonly #client: HttpClient;
  readonly #headers: Readonly<Record<string, string>>;

  /** @param connections maximum number of connections per monitor */
  constructor(userAgent: string, connections: number) {
    this.#client = new HttpClient({ connections, maxBodyBytes: MAX_RESPONSE_BYTES });
    this.#headers = { 'user-agent': userAgent };
  }

  /** @throws StatusError if the status is not 200 */
  async text(url: string, signal: AbortSignal): Promise<string> {
    const { body } = await requestMonitor(this.#client, url, { headers: this.#headers, signal });
    return body.text();
  }

  close(): Promise<void> {
    return this.#client.close();
  }
}

/** The history of one cache makes a long line, but an endless line must not fill the memory. */
const MAX_LINE_LENGTH = 64 * 2 ** 20;

export interface LineSourceOptions {
  readonly userAgent: string;
  /** The maximum wait for the headers, including connecting, and between two chunks of the body. */
  readonly timeoutMs: number;
  readonly sitePem?: (() => SitePem) | undefined;
}

/** Streams long responses of other monitors line by line. */
export class LineSource {
  readonly #options: LineSourceOptions;
  readonly #clients: MonitorClients;

  constructor(options: LineSourceOptions) {
    this.#options = options;
    this.#clients = new MonitorClients({ connections: 8, idleTimeoutMs: 60_000 }, options.sitePem);
  }

  /**
   * Sends the request immediately, and yields the lines as they arrive. The iteration throws a human-readable
   * error if the response is incomplete or its status is not 200.
   *
   * @param onChunk called whenever data is read, with its length
   */
  lines(
    url: string,
    signal: AbortSignal,
    { keepAlive = true, onChunk = (_length: number): void => {} } = {},
  ): AsyncIterable<string> {
    const body = this.#open(url, signal, keepAlive);
    // The caller may read other responses first, so a failure here must not become an unhandled rejection.
    body.catch(() => {});
    return linesOf(body, onChunk);
  }

  close(): Promise<void> {
    return this.#clients.close();
  }

  async #open(url: string, signal: AbortSignal, keepAlive: boolean): Promise<Readable> {
    const { timeoutMs } = this.#options;
    const deadline = new Deadline((ms) => new Error(`no answer within ${ms} ms`));
    deadline.start(timeoutMs);
    const { headers, body } = await requestMonitor(this.#clients.for(url), url, {
      headers: { 'user-agent': this.#options.userAgent, 'accept-encoding': 'gzip' },
      bodyTimeoutMs: timeoutMs,
      keepAlive,
      signal: AbortSignal.any([signal, deadline.signal]),
    }).finally(() => deadline.release());
    if (headers['content-encoding'] !== 'gzip') return body;
    const gunzip = createGunzip();
    body.on('error', (error) => gunzip.destroy(error));
    gunzip.on('close', () => body.destroy());
    // The stream may fail before it is read. A later reader still gets the error.
    gunzip.on('error', () => {});
    return body.pipe(gunzip);
  }
}

export async function* linesOf(
  pendingBody: Promise<Readable>,
  onChunk: (length: number) => void,
): AsyncGenerator<string> {
  const body = await pendingBody;
  body.setEncoding('utf8');
  let partial = '';
  for await (const chunk of body as AsyncIterable<string>) {
    onChunk(chunk.length);
    const lines = chunk.split('\n');
    const last = lines.pop() ?? '';
    for (const line of lines) {
      yield partial + line;
      partial = '';
    }
    partial += last;
    if (partial.length > MAX_LINE_LENGTH)
      throw new Error(`a line is longer than ${MAX_LINE_LENGTH} characters`);
  }
  if (partial !== '') throw new Error('the answer ends in the middle of a line');
}

/** Another monitor responded with a status other than 200. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;

  constructor(status: number) {
    super(`bad HTTP status: ${status}`);
    this.status = status;
  }
}

/**
 * Sends a request to another monitor. Like a peer poll, it follows that monitor's redirect to HTTPS.
 *
 * @throws StatusError if the status is not 200
 */
export async function requestMonitor(
  client: Getter,
  url: string,
  options: RequestOptions,
): Promise<HttpResponse> {
  const response = await client.get(url, options);
  if (response.statusCode === 200) return response;
  const { statusCode, headers, body } = response;
  body.on('error', () => {});
  body.destroy();
  const location = headers['location'];
  const secure = secureUrl(typeof location === 'string' ? location : undefined, url);
  if (secure === null) throw new StatusError(statusCode);
  return requestMonitor(client, secure, options);
}
