import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { KubeObject, ObjectMeta } from '../objects.ts';
import { FakeObjects } from './fake-objects.ts';

/** A misbehaviour that replaces the normal response. */
export type Fault =
  | {
      readonly kind: 'status';
      readonly code: number;
      readonly reason?: string;
      readonly message?: string;
      readonly retryAfter?: string;
    }
  | { readonly kind: 'reset' }
  /** Closes the connection in the middle of its answer. */
  | { readonly kind: 'broken'; readonly code: number }
  /** Accepts the request and never answers. */
  | { readonly kind: 'hang' }
  | { readonly kind: 'text'; readonly text: string };

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

interface Watch {
  readonly path: string;
  readonly response: ServerResponse;
}

/**
 * An API server that can fail on demand, as a real one cannot: it lists in pages, watches with bookmarks, and
 * keeps resource versions. It supports only the selector `metadata.name=`, and checks no schema.
 */
export class FakeApiServer {
  readonly objects = new FakeObjects();
  readonly requests: Request[] = [];
  /** Called for each request; the default has no faults. */
  fault: (request: Request) => Fault | null = () => null;
  /** If true, watches get no events, as if the network were down. */
  isSilent = false;
  readonly #server = http.createServer((request, response) => void this.#handle(request, response));
  readonly #sockets = new Set<Socket>();
  readonly #frozen = new WeakSet<Socket>();
  readonly #watches = new Set<Watch>();
  connections = 0;

  constructor() {
    this.#server.on('connection', (socket: Socket) => {
      this.connections += 1;
      this.#sockets.add(socket);
      socket.on('error', () => {});
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.objects.onEvent = (path, type, object) => this.#broadcast(path, type, object);
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get watches(): number {
    return this.#watches.size;
  }

  async open(port = 0): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(port, '127.0.0.1', resolve));
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.dropConnections();
    await closed;
  }

  /** Ignores all requests on the open connections, as if a firewall had forgotten them. */
  freezeConnections(): void {
    for (const socket of this.#sockets) this.#frozen.add(socket);
  }

  dropConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Ends all watches, as the server does after `timeoutSeconds`. */
  endWatches(): void {
    for (const { response } of this.#watches) response.end();
    this.#watches.clear();
  }

  sendBookmarks(): void {
    const metadata: ObjectMeta = { resourceVersion: this.objects.resourceVersion };
    for (const watch of this.#watches) this.#send(watch, 'BOOKMARK', { metadata });
  }

  /** Sends an `ERROR` event on each watch. */
  sendError(code: number, reason: string): void {
    for (const watch of this.#watches) this.#send(watch, 'ERROR', { kind: 'Status', code, reason });
  }

  /** Sends the text without changes. */
  sendLine(line: string): void {
    for (const { response } of this.#watches) response.write(`${line}\n`);
  }

  async #handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = '';
    for await (const piece of incoming) body += piece;
    const { pathname, searchParams } = new URL(incoming.url ?? '/', 'http://server');
    const request: Request = {
      method: incoming.method ?? '',
      path: pathname,
      query: searchParams,
      headers: incoming.headers,
      body,
    };
    this.requests.push(request);
    if (this.#frozen.has(incoming.socket)) return;
    const fault = this.fault(request);
    if (fault !== null) return injectFault(fault, response);
    if (request.method === 'GET' && request.query.get('watch') === 'true')
      return this.#watch(request, response);
    const { code, object } = this.objects.answer(request);
    reply(response, code, JSON.stringify(object));
  }

  #watch({ path, query }: Request, response: ServerResponse): void {
    const missed = this.objects.eventsSince(path, Number(query.get('resourceVersion')));
    if (missed === 'expired') {
      reply(
        response,
        410,
        JSON.stringify({ kind: 'Status', code: 410, reason: 'Expired', message: 'too old' }),
      );
      return;
    }
    response.writeHead(200, { 'content-type': 'application/json' });
    response.flushHeaders();
    const watch = { path, response };
    this.#watches.add(watch);
    response.once('close', () => this.#watches.delete(watch));
    for (const { type, object } of missed) this.#send(watch, type, object);
  }

  #broadcast(path: string, type: string, object: KubeObject): void {
    for (const watch of this.#watches) if (watch.path === path) this.#send(watch, type, object);
  }

  #send(watch: Watch, type: string, object: object): void {
    if (!this.isSilent) watch.response.write(`${JSON.stringify({ type, object })}\n`);
  }
}

function injectFault(fault: Fault, response: ServerResponse): void {
  switch (fault.kind) {
    case 'hang':
      return;
    case 'reset':
      response.socket?.resetAndDestroy();
      return;
    case 'broken':
      response.writeHead(fault.code, { 'content-length': '100' });
      response.write('overloaded', () => setImmediate(() => response.destroy()));
      return;
    case 'text':
      reply(response, 200, fault.text);
      return;
    case 'status': {
      const { code, reason = '', message = 'injected fault', retryAfter } = fault;
      if (retryAfter !== undefined) response.setHeader('retry-after', retryAfter);
      reply(response, code, JSON.stringify({ kind: 'Status', code, reason, message }));
    }
  }
}

function reply(response: ServerResponse, code: number, text: string): void {
  response.writeHead(code, { 'content-type': 'application/json' });
  response.end(text);
}
