import { Agent, type Dispatcher } from 'undici';
import { secureUrl } from './peer-connection.ts';

/** Another monitor answered, but with another status than 200. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;

  constructor(status: number) {
    super(`bad HTTP status: ${status}`);
    this.status = status;
  }
}

/**
 * Sends a request to another monitor. If that one serves HTTPS, its redirect is followed, as for polls of
 * peers.
 *
 * @throws StatusError if the answer has another status than 200
 */
export async function requestMonitor(
  dispatcher: Dispatcher,
  url: string,
  options: Pick<Dispatcher.RequestOptions, 'headersTimeout' | 'bodyTimeout' | 'signal' | 'headers'>,
): Promise<Dispatcher.ResponseData> {
  const { origin, pathname, search } = new URL(url);
  const answer = await dispatcher.request({ ...options, origin, path: pathname + search, method: 'GET' });
  if (answer.statusCode === 200) return answer;
  const { statusCode, headers, body } = answer;
  body.on('error', () => {});
  body.destroy();
  const location = headers['location'];
  const secure = secureUrl(typeof location === 'string' ? location : undefined, url);
  if (secure === null) throw new StatusError(statusCode);
  return requestMonitor(dispatcher, secure, options);
}

const MOST_ANSWER_BYTES = 65_536;

/** Gets short answers of other monitors, over connections that are kept. */
export class MonitorClient {
  readonly #agent: Agent;
  readonly #headers: Readonly<Record<string, string>>;

  /** @param connections to each monitor */
  constructor(userAgent: string, connections: number) {
    this.#agent = new Agent({
      allowH2: false,
      pipelining: 1,
      connections,
      maxResponseSize: MOST_ANSWER_BYTES,
    });
    this.#headers = { 'user-agent': userAgent };
  }

  /** @throws StatusError if the answer has another status than 200 */
  async text(url: string, signal: AbortSignal): Promise<string> {
    const { body } = await requestMonitor(this.#agent, url, { headers: this.#headers, signal });
    return body.text();
  }

  async close(): Promise<void> {
    await this.#agent.destroy();
  }
}
