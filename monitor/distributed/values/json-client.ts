import { gunzipSync } from 'node:zlib';
import { Deadline } from '../../../common/http/client.ts';
import { requestMonitor, StatusError } from '../monitor-client.ts';
import type { SitePem } from '../sites/certificate.ts';
import { MonitorClients } from '../sites/site-client.ts';

/** The other monitor is a Go monitor or an earlier release. */
export class MissingRouteError extends Error {
  override readonly name = 'MissingRouteError';

  constructor() {
    super('its release is too old to share them');
  }
}

/** Fetches JSON documents from the monitors of this site and of others. */
export class JsonClient {
  readonly #clients: MonitorClients;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #maxBytes: number;

  /** @param maxBytes limits a body before and after decompression */
  constructor(userAgent: string, maxBytes: number, sitePem?: () => SitePem) {
    this.#clients = new MonitorClients({ maxBodyBytes: maxBytes, idleTimeoutMs: 60_000 }, sitePem);
    this.#headers = { 'user-agent': userAgent, 'accept-encoding': 'gzip' };
    this.#maxBytes = maxBytes;
  }

  /** @throws MissingRouteError, or an error for `requestProblem` */
  async get(url: string, timeoutMs: number): Promise<unknown> {
    const deadline = new Deadline(() => new Error('no answer in time'));
    deadline.start(timeoutMs);
    try {
      const options = { headers: this.#headers, signal: deadline.signal };
      const { headers, body } = await requestMonitor(this.#clients.for(url), url, options);
      const bytes = Buffer.from(await body.arrayBuffer());
      const isGzipped = headers['content-encoding'] === 'gzip';
      return JSON.parse(String(isGzipped ? gunzipSync(bytes, { maxOutputLength: this.#maxBytes }) : bytes));
    } catch (error) {
      // A Go monitor answers unknown routes with its web page.
      const isMissing =
        error instanceof SyntaxError || (error instanceof StatusError && error.status === 404);
      throw isMissing ? new MissingRouteError() : error;
    } finally {
      deadline.release();
    }
  }

  close(): Promise<void> {
    return this.#clients.close();
  }
}
