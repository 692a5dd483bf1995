import type { RequestListener } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { type Log, LogThrottle } from '../../../common/log.ts';
import { certificateProblem, oneLine, type SitePem } from '../../fleet/links/certificate.ts';
import { REFUSAL_HEADER } from '../../fleet/links/site-client.ts';
import { admit, limitClients } from '../http/client-limits.ts';
import { REQUEST_LIMITS } from '../http/listeners.ts';
import { Port } from '../http/port.ts';

/** The port may be open to the internet, and strangers must not use up the files that polls need. */
const MAX_CONNECTIONS = 2000;
const REQUEST_TIMEOUT_MS = 10_000;

/** A new connection costs two round trips, and a site with several URLs uses each one in turn. */
const KEEP_ALIVE_MS = 60_000;

/** After a renewal, responses in progress get this long. Then every client must show its certificate again. */
const RENEWAL_GRACE_MS = 1000;

const MAX_TIMER_MS = 2 ** 31 - 1;

/** The port for other sites. It reads no request until the client has shown a certificate of the sites' CA. */
export class SiteListener {
  readonly #port: Port<Server>;
  readonly #log: Log;
  readonly #throttle = new LogThrottle();

  private constructor(address: string, handler: RequestListener, pem: SitePem, log: Log) {
    const timeouts = { handshakeTimeout: REQUEST_TIMEOUT_MS, requestTimeout: REQUEST_TIMEOUT_MS };
    // Node.js would drop a client without giving the reason, so `#accepts` decides instead.
    const clients = { requestCert: true, rejectUnauthorized: false };
    const server = createServer(
      { ...REQUEST_LIMITS, ...timeouts, ...clients, ...pem, keepAliveTimeout: KEEP_ALIVE_MS },
      (request, response) => admit(request, response) && handler(request, response),
    );
    const httpListeners = server.listeners('secureConnection');
    server.removeAllListeners('secureConnection').on('secureConnection', (socket) => {
      if (this.#accepts(socket)) for (const serve of httpListeners) serve.call(server, socket);
    });
    server.maxConnections = MAX_CONNECTIONS;
    limitClients(server, 'secureConnection');
    this.#port = new Port(server, address);
    this.#log = log;
  }

  /** @throws Error if it cannot listen */
  static async open(
    address: string,
    handler: RequestListener,
    pem: SitePem,
    log: Log,
  ): Promise<SiteListener> {
    const listener = new SiteListener(address, handler, pem, log);
    await listener.#port.open('site_listener');
    return listener;
  }

  renew(pem: SitePem): void {
    this.#port.server.setSecureContext(pem);
    const old = [...this.#port.connections];
    setTimeout(() => {
      for (const socket of old) socket.destroy();
    }, RENEWAL_GRACE_MS).unref();
  }

  close(graceMs: number): Promise<void> {
    return this.#port.close(graceMs);
  }

  #accepts(socket: TLSSocket): boolean {
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined) {
      socket.destroy();
      return false;
    }
    // A connection must not outlast its certificate. A refused client only gets the time to read why.
    const lifetimeMs = socket.authorized
      ? certificate.validToDate.getTime() - Date.now()
      : REQUEST_TIMEOUT_MS;
    const timer = setTimeout(() => socket.destroy(), Math.max(0, Math.min(lifetimeMs, MAX_TIMER_MS))).unref();
    socket.once('close', () => clearTimeout(timer));
    if (!socket.authorized) this.#refuse(socket, certificate.subject);
    return socket.authorized;
  }

  #refuse(socket: TLSSocket, subject: string): void {
    const code = String(socket.authorizationError);
    const problem = certificateProblem(code) ?? `is invalid (${code})`;
    if (this.#throttle.admit(code, '', performance.now())) {
      this.#log.warning(
        `the site port refuses ${socket.remoteAddress}: its certificate ${oneLine(subject)} ${problem}; if that is one of the sites, renew its certificate, or add its CA to site_ca_file`,
      );
    }
    const body = `your certificate ${problem}\n`;
    const head = ['HTTP/1.1 403 Forbidden', `${REFUSAL_HEADER}: ${code}`, `Content-Length: ${body.length}`];
    // The client may leave at any time. Its request is discarded, because unread data would cause a reset.
    socket.on('error', () => {}).resume();
    socket.once('data', () => socket.end(`${head.join('\r\n')}\r\nConnection: close\r\n\r\n${body}`));
  }
}
