/** Reads the routes of a monitor. It avoids `HttpClient`, because in a pod this command shares the monitor's memory. */
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { bareName, tlsNameOption } from '../../../common/final-dot.ts';
import { requestProblem } from '../../../common/http/connections.ts';
import { trustContext } from '../../../common/http/trust.ts';
import { withoutCredentials } from '../../../common/url-credentials.ts';
import { CommandError, EXIT } from './exit-codes.ts';
import type { MonitorAddress } from './monitor-address.ts';

/** More than twice the table of 100,000 caches that are all down. */
const MAX_BODY_BYTES = 128 * 2 ** 20;

const NOT_A_MONITOR = 'check that this is a monitor of version 0.5.0 or later, and not the Go one';

export class StatusClient {
  readonly address: MonitorAddress;
  /** Ends all requests. */
  readonly signal: AbortSignal;

  constructor(address: MonitorAddress, signal: AbortSignal) {
    this.address = address;
    this.signal = signal;
  }

  /** The monitor's URL, without credentials. */
  get shownUrl(): string {
    return withoutCredentials(this.address.url.href);
  }

  /**
   * Returns the JSON document of a route.
   *
   * @param route has no leading slash
   * @param member one that the document must have
   * @throws {CommandError} saying what failed and what to do
   */
  async read<Document>(route: string, member: keyof Document & string): Promise<Document> {
    const url = new URL(route, this.address.url);
    const failure = (problem: string): CommandError =>
      new CommandError(EXIT.noAnswer, `cannot read ${withoutCredentials(url.href)}: ${problem}`);
    const { status, text } = await this.#fetch(url).catch((error: unknown) => {
      throw failure(this.#explain(error));
    });
    const excerpt = text.trim().split('\n', 1).join().slice(0, 200);
    if (status === 503) throw failure(`status 503 (${excerpt}); try again in a few seconds`);
    if (status === 401 || status === 403)
      throw failure(`status ${status}; put a user and password in --url, or ask the monitor directly`);
    const document = status === 200 ? objectIn(text) : null;
    if (document !== null && member in document) return document as Document;
    const problem = status === 200 ? 'unexpected answer' : `status ${status}`;
    throw failure(`${problem} (${excerpt}); ${NOT_A_MONITOR}`);
  }

  /** Follows one redirect to HTTPS on the same host, which is what a monitor with `httpsListener` sends. */
  async #fetch(url: URL): Promise<{ status: number; text: string }> {
    let response = await this.#get(url);
    const target = URL.parse(response.headers.location ?? '');
    const isUpgrade = target?.protocol === 'https:' && url.protocol === 'http:';
    if (isUpgrade && bareName(target.hostname) === bareName(url.hostname)) {
      response.destroy();
      [target.username, target.password, target.hostname] = [url.username, url.password, url.hostname];
      response = await this.#get(target);
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > MAX_BODY_BYTES) throw new Error(`the answer has more than ${MAX_BODY_BYTES} bytes`);
      chunks.push(chunk);
    }
    return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
  }

  /** A new agent, unlike the global one, never uses the proxy of the environment. */
  #get(url: URL): Promise<IncomingMessage> {
    const { ca, foundIn } = this.address;
    const isHttps = url.protocol === 'https:';
    const agent = isHttps
      ? new https.Agent({
          ...tlsNameOption(url.hostname),
          secureContext: trustContext(ca === null ? {} : { ca }),
          // The certificate of the local monitor has its public name, not the address of its listener.
          ...(foundIn !== null && { checkServerIdentity: () => undefined }),
        })
      : new http.Agent();
    const options = { agent, signal: this.signal, headers: { 'User-Agent': 'traffic-monitor-status' } };
    return new Promise((resolve, reject) =>
      (isHttps ? https : http).get(url, options, resolve).on('error', reject),
    );
  }

  #explain(error: unknown): string {
    if (this.signal.aborted)
      return "no complete answer in time; check the monitor's load and the network, or raise --timeout";
    const problem = requestProblem(error);
    if (/certificate/i.test(problem))
      return `${problem}; use the name in the certificate, and give its authority with --ca FILE`;
    const { foundIn } = this.address;
    return `${problem}; check that the monitor runs${foundIn === null ? ' at this URL' : ` (the address is from ${foundIn}), or use --url URL`}`;
  }
}

function objectIn(text: string): object | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' ? value : null;
  } catch {
    // The caller reports the start of the text.
    return null;
  }
}
