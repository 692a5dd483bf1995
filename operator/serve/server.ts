import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { answerHalfClosed } from '../../common/http/half-open.ts';
import { messageOf } from '../../common/log.ts';
import { RUNBOOK_HEADERS, RUNBOOKS_ROUTE, readRunbooks } from '../../common/runbook-pages.ts';

export interface OperatorServerOptions {
  /** Returns why `/readyz` fails, or null if ready. A standby is ready too, because it can take over. */
  readonly notReadyReason: () => string | null;
  /** Returns the body of `/metrics`. */
  readonly metrics: () => Promise<string>;
}

/** Longest time to receive a request and to send the answer. */
const REQUEST_TIMEOUT_MS = 10_000;

/**
 * Serves `/healthz` (the process responds), `/readyz` (all watches are synced), `/metrics`, and `/runbooks/`
 * for when no monitor can serve them.
 */
export class OperatorServer {
  readonly #server: Server;

  constructor(options: OperatorServerOptions) {
    this.#server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, listenerOf(options));
    this.#server.timeout = REQUEST_TIMEOUT_MS;
    answerHalfClosed(this.#server);
  }

  /** Returns the port; 0 picks a free one. @throws Error if it cannot listen there */
  async listen(port: number, host?: string): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', (error) => reject(new Error(`cannot listen: ${error.message}`)));
      this.#server.listen(port, host, resolve);
    });
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }
}

const PLAIN = 'text/plain; charset=utf-8';
const HTML = 'text/html; charset=utf-8';
const PROMETHEUS = 'text/plain; version=0.0.4; charset=utf-8';

function listenerOf({ notReadyReason, metrics }: OperatorServerOptions): RequestListener {
  let runbooks: ReturnType<typeof readRunbooks> | null = null;
  return async (request, response) => {
    const reply = (status: number, text: string, type = PLAIN, headers = {}): void => {
      response.writeHead(status, { ...headers, 'content-type': type });
      response.end(request.method === 'HEAD' ? undefined : text);
    };
    if (request.method !== 'GET' && request.method !== 'HEAD') return reply(405, 'Method Not Allowed\n');
    const [path = ''] = request.url?.split('?', 1) ?? [];
    if (path.startsWith(RUNBOOKS_ROUTE)) {
      runbooks ??= readRunbooks();
      const page = runbooks.then((pages) => pages.get(path)?.html());
      return page.then(
        (html) => (html === undefined ? reply(404, 'Not Found\n') : reply(200, html, HTML, RUNBOOK_HEADERS)),
        (error: unknown) => {
          runbooks = null;
          reply(500, `cannot read the runbooks: ${messageOf(error)}\n`);
        },
      );
    }
    switch (path) {
      case '/healthz':
        return reply(200, 'ok\n');
      case '/readyz': {
        const reason = notReadyReason();
        return reason === null ? reply(200, 'ok\n') : reply(503, `not ready: ${reason}\n`);
      }
      case '/metrics':
        return metrics().then(
          (text) => reply(200, text, PROMETHEUS),
          (error: unknown) => reply(500, `cannot create the metrics: ${messageOf(error)}\n`),
        );
      default:
        return reply(404, 'Not Found\n');
    }
  };
}
