import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import { closeServer, portOf } from '../../sim/listening.ts';
import { type ApiRequest, readApiRequest } from './api-request.ts';
import { RequestCounts } from './request-counts.ts';

/** A fault that replaces the answer of the API server. */
export type Fault =
  /** This answer, with a `Status` body as the API server writes it. */
  | {
      readonly kind: 'answer';
      readonly status: 400 | 403 | 404 | 409 | 410 | 429 | 500 | 503;
      readonly retryAfterSeconds?: number;
    }
  /** The connection is reset. */
  | { readonly kind: 'reset' }
  /** There is no answer. */
  | { readonly kind: 'silence' };

/** Returns the fault for a request; null lets it pass. */
export type FaultRule = (request: ApiRequest) => Fault | null;

export interface FaultProxyOptions {
  /** The API server: https://HOST:PORT */
  readonly server: string;
  /** The authorities that sign the API server's certificate, PEM. */
  readonly authority: string;
  /** Serve TLS with this certificate; null serves plain HTTP. */
  readonly certificate: { readonly cert: string; readonly key: string } | null;
}

const reasons: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Expired',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
};

/** A proxy between a client and the API server. It produces faults on demand and counts requests. */
export class FaultProxy {
  readonly #server: http.Server;
  readonly #options: FaultProxyOptions;
  readonly #agent: https.Agent;
  /** The answers of open watches. */
  readonly #watches = new Set<http.ServerResponse>();
  readonly #connections = new Set<Socket>();
  /** The TCP connections below them by the client's port: only these can be reset. */
  readonly #wires = new Map<number, Socket>();
  /** Connections that stay open, but transfer nothing. */
  readonly #frozen = new WeakSet<Socket>();
  #rule: FaultRule = () => null;
  #isCutOff = false;
  #faultCount = 0;
  #counts = new RequestCounts();

  private constructor(options: FaultProxyOptions) {
    this.#options = options;
    this.#agent = new https.Agent({ keepAlive: true, ca: options.authority });
    const handle: http.RequestListener = (request, response) => this.#handle(request, response);
    const { certificate } = options;
    this.#server = certificate === null ? http.createServer(handle) : https.createServer(certificate, handle);
    this.#server.on('connection', (wire: Socket) => {
      if (this.#isCutOff) {
        this.#faultCount += 1;
        return void wire.resetAndDestroy();
      }
      const port = wire.remotePort ?? 0;
      this.#wires.set(port, wire);
      wire.once('close', () => this.#wires.delete(port));
    });
    this.#server.on(certificate === null ? 'connection' : 'secureConnection', (socket: Socket) => {
      this.#connections.add(socket);
      // Expected: clients are reset or killed here.
      socket.on('error', () => {});
      socket.once('close', () => this.#connections.delete(socket));
    });
    // Frozen connections have to stay open until the client gives up.
    this.#server.requestTimeout = 0;
    this.#server.keepAliveTimeout = 0;
  }

  /** Listens on a free port of loopback. */
  static async start(options: FaultProxyOptions): Promise<FaultProxy> {
    const proxy = new FaultProxy(options);
    await new Promise<void>((resolve, reject) => {
      proxy.#server.once('error', reject);
      proxy.#server.listen(0, '127.0.0.1', resolve);
    });
    return proxy;
  }

  /** The address for clients. */
  get address(): string {
    const scheme = this.#options.certificate === null ? 'http' : 'https';
    return `${scheme}://127.0.0.1:${portOf(this.#server)}`;
  }

  /**
   * All requests so far, including those with a fault. The difference of two values gives the requests in
   * between.
   */
  get counts(): RequestCounts {
    return this.#counts;
  }

  /** The number of requests that got a fault, or a reset while the proxy was cut off. */
  get faultCount(): number {
    return this.#faultCount;
  }

  get openWatches(): number {
    return this.#watches.size;
  }

  /** Applies this rule to all further requests. */
  setRule(rule: FaultRule): void {
    this.#rule = rule;
  }

  /** Lets all further requests pass. */
  clearRule(): void {
    this.#rule = () => null;
  }

  /** Resets the connections of all watches. */
  dropWatches(): number {
    const watches = [...this.#watches];
    for (const { socket } of watches) this.#reset(socket);
    return watches.length;
  }

  /**
   * Makes the present connections half-open: they stay open, but transfer nothing, as when a
   * firewall forgets them. New connections work.
   */
  freezeConnections(): number {
    for (const socket of this.#connections) {
      this.#frozen.add(socket);
      socket.pause();
    }
    return this.#connections.size;
  }

  /** Resets all connections, also new ones, until `reconnect`: for clients the API server is down. */
  cutOff(): void {
    this.#isCutOff = true;
    for (const wire of this.#wires.values()) wire.resetAndDestroy();
  }

  reconnect(): void {
    this.#isCutOff = false;
  }

  async stop(): Promise<void> {
    for (const socket of this.#connections) socket.destroy();
    this.#agent.destroy();
    await closeServer(this.#server);
  }

  #handle(request: http.IncomingMessage, response: http.ServerResponse): void {
    const { method = 'GET', url = '/' } = request;
    const about = readApiRequest(method, url);
    this.#counts = this.#counts.with(about);
    if (this.#frozen.has(request.socket)) return;
    const fault = this.#rule(about);
    if (fault === null) {
      this.#forward(request, response, about);
      return;
    }
    this.#faultCount += 1;
    if (fault.kind === 'reset') this.#reset(request.socket);
    else if (fault.kind === 'answer') answerWith(fault, about, response);
    // Discards the body.
    request.resume();
  }

  #forward(request: http.IncomingMessage, response: http.ServerResponse, about: ApiRequest): void {
    const { method, url = '/', headers, socket } = request;
    const target = new URL(url, this.#options.server);
    const onward = https.request(target, {
      method: method ?? 'GET',
      agent: this.#agent,
      headers: { ...headers, host: target.host },
    });
    onward.on('response', (answer) => {
      if (this.#frozen.has(socket)) return void answer.resume();
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      response.flushHeaders();
      if (about.verb === 'watch') {
        this.#watches.add(response);
        response.once('close', () => this.#watches.delete(response));
      }
      answer.on('data', (chunk: Buffer) => {
        if (!this.#frozen.has(socket)) response.write(chunk);
      });
      answer.on('end', () => {
        if (!this.#frozen.has(socket)) response.end();
      });
      answer.on('error', () => this.#breakOff(response));
    });
    onward.on('error', () => this.#breakOff(response));
    response.once('close', () => onward.destroy());
    request.pipe(onward);
  }

  /** The connection to the API server has ended: reset the client's connection too, unless it is frozen. */
  #breakOff(response: http.ServerResponse): void {
    const socket = response.socket;
    if (socket !== null && !this.#frozen.has(socket)) this.#reset(socket);
  }

  #reset(socket: Socket | null): void {
    this.#wires.get(socket?.remotePort ?? 0)?.resetAndDestroy();
  }
}

function answerWith(
  { status, retryAfterSeconds }: Extract<Fault, { kind: 'answer' }>,
  { resource, name }: ApiRequest,
  response: http.ServerResponse,
): void {
  const wait = retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) };
  response.writeHead(status, { 'content-type': 'application/json', ...wait });
  const message = `made by the fault proxy: ${resource} ${name ?? ''}`.trim();
  const reason = reasons[status];
  response.end(
    JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason, code: status }),
  );
}
