import { readFile } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer, type Server as SecureServer } from 'node:https';
import type { Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { parseListenAddress } from '../../../common/listen-address.ts';
import type { Log } from '../../../common/log.ts';
import { LogThrottle } from '../../../common/log-throttle.ts';
import { messageOf } from '../../../common/message-of.ts';
import type { Settings } from '../../config/settings.ts';
import { admit, limitClients } from './client-limits.ts';
import { NO_SNIFFING } from './reply.ts';
import { targetOf } from './url.ts';

/** How long the running answers of a replaced listener may still take. */
const RETIRE_GRACE_MS = 1000;

const limits = {
  /** How often a server checks for requests that take too long, in ms. They may end this much too late. */
  connectionsCheckingInterval: 1000,
  /** The limit of Go, because queries may name thousands of caches. The default of Node.js is 16 KiB. */
  maxHeaderSize: 2 ** 20,
};

interface Listener<S extends Server | SecureServer> {
  readonly address: string;
  readonly server: S;
  /** Open connections, including those in a TLS handshake: HTTP does not know these, but waits for them. */
  readonly sockets: ReadonlySet<Socket>;
}

/**
 * The ports of the monitor: reference 1.3 and 1.5. New listeners open before old ones close. So a SIGHUP that
 * fails changes nothing (D7), and one that removes HTTPS works (D62).
 */
export class Listeners {
  readonly #handler: RequestListener;
  #plainHandler: RequestListener;
  #plain: Listener<Server> | null = null;
  #secure: Listener<SecureServer> | null = null;
  /** The certificate that `#secure` uses. */
  #certificate: Certificate | null = null;

  constructor(handler: RequestListener) {
    this.#handler = handler;
    this.#plainHandler = handler;
  }

  /** Listens as the settings say. Throws, and changes nothing, if an address or certificate is unusable. */
  async apply(settings: Settings): Promise<void> {
    const { ops } = settings;
    const before = { plain: this.#plain, secure: this.#secure };
    const certificate = ops.httpsListener === '' ? null : await readCertificate(ops.certFile, ops.keyFile);
    const secure = certificate === null ? null : await this.#openSecure(ops.httpsListener, certificate);
    try {
      this.#plain = await this.#openPlain(ops.httpListener);
    } catch (error) {
      if (secure !== null && secure !== before.secure) await closeWithin([secure], 0);
      throw error;
    }
    if (certificate !== null && secure === before.secure) secure?.server.setSecureContext(certificate);
    this.#secure = secure;
    this.#certificate = certificate;
    this.#plainHandler = secure === null ? this.#handler : redirectTo(portOf(secure));
    for (const { server } of this.#open()) limitReading(server, settings.monitor.serveReadTimeoutMs);
    const kept = this.#open();
    const old = [before.plain, before.secure].filter((listener) => listener !== null);
    await closeWithin(
      old.filter((listener) => !kept.includes(listener)),
      RETIRE_GRACE_MS,
    );
  }

  /**
   * Uses the certificate that is in the files now: a renewal sends no signal. Open connections stay open.
   *
   * @returns whether it has changed
   * @throws Error if it cannot be used; then the old one stays in use
   */
  async renewCertificate(): Promise<boolean> {
    const shown = this.#certificate;
    if (shown === null) return false;
    const certificate = await readCertificate(shown.certFile, shown.keyFile);
    // A SIGHUP may have replaced it in the meantime.
    if (this.#certificate !== shown || isSameCertificate(certificate, shown)) return false;
    this.#secure?.server.setSecureContext(certificate);
    this.#certificate = certificate;
    return true;
  }

  /** Accepts no more connections, and waits for the running answers. Ends them after `graceMs`. */
  async close(graceMs: number): Promise<void> {
    const open = this.#open();
    this.#plain = null;
    this.#secure = null;
    await closeWithin(open, graceMs);
  }

  /** Ports that are listened on, HTTP first. */
  get ports(): readonly number[] {
    return this.#open().map(portOf);
  }

  #open(): readonly Listener<Server | SecureServer>[] {
    return [this.#plain, this.#secure].filter((listener) => listener !== null);
  }

  async #openPlain(address: string): Promise<Listener<Server>> {
    if (this.#plain?.address === address) return this.#plain;
    const server = createServer(limits, (request, response) => {
      if (admit(request, response)) this.#plainHandler(request, response);
    });
    limitClients(server, 'connection');
    const sockets = socketsOf(server);
    await listen(server, address, 'httpListener');
    return { address, server, sockets };
  }

  async #openSecure(address: string, certificate: Certificate): Promise<Listener<SecureServer>> {
    if (this.#secure?.address === address) return this.#secure;
    const server = createSecureServer({ ...limits, ...certificate }, (request, response) => {
      if (admit(request, response)) this.#handler(request, response);
    });
    limitClients(server, 'secureConnection');
    const sockets = socketsOf(server);
    await listen(server, address, 'httpsListener');
    return { address, server, sockets };
  }
}

interface Certificate {
  readonly certFile: string;
  readonly keyFile: string;
  readonly cert: Buffer;
  readonly key: Buffer;
}

async function readCertificate(certFile: string, keyFile: string): Promise<Certificate> {
  try {
    const [cert, key] = await Promise.all([readFile(certFile), readFile(keyFile)]);
    // A certificate and a key that do not match must fail here, before anything changes.
    createSecureContext({ cert, key });
    return { certFile, keyFile, cert, key };
  } catch (error) {
    const isForbidden = error instanceof Error && 'code' in error && error.code === 'EACCES';
    const advice = isForbidden
      ? 'the user who runs the monitor must be able to read both'
      : 'both must be PEM files that belong together';
    throw new Error(
      `HTTPS cannot be served with certFile "${certFile}" and keyFile "${keyFile}": ${messageOf(error)}; ${advice}`,
    );
  }
}

const isSameCertificate = (a: Certificate, b: Certificate): boolean =>
  a.cert.equals(b.cert) && a.key.equals(b.key);

function socketsOf(server: Server | SecureServer): ReadonlySet<Socket> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  return sockets;
}

function listen(server: Server | SecureServer, address: string, key: string): Promise<void> {
  const { host, port } = parseListenAddress(address, key);
  return new Promise((resolve, reject) => {
    server.once('error', (error) =>
      reject(new Error(`cannot listen on ${key} "${address}": ${error.message}`)),
    );
    server.listen({ port, ...(host === undefined ? {} : { host }) }, () => {
      server.removeAllListeners('error');
      resolve();
    });
  });
}

const portOf = ({ server }: Listener<Server | SecureServer>): number => {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
};

/** Accepts no more connections, and waits until the open ones have ended. Ends them after `graceMs`. */
async function closeWithin(
  listeners: readonly Listener<Server | SecureServer>[],
  graceMs: number,
): Promise<void> {
  const cutOff = setTimeout(() => {
    for (const { server, sockets } of listeners) {
      server.closeAllConnections();
      for (const socket of sockets) socket.destroy();
    }
  }, graceMs);
  await Promise.all(
    listeners.map(({ server }) => new Promise<void>((resolve) => server.close(() => resolve()))),
  );
  clearTimeout(cutOff);
}

function limitReading(server: Server | SecureServer, limitMs: number): void {
  server.requestTimeout = limitMs;
  server.headersTimeout = limitMs;
  // Go keeps an idle connection for as long as it would wait for a request.
  server.keepAliveTimeout = limitMs;
}

const CERTIFICATE_CHECK_INTERVAL_MS = 10_000;

/** Checks regularly whether the certificate for HTTPS has been renewed, and then uses the new one. */
export class CertificateWatch {
  readonly #listeners: Pick<Listeners, 'renewCertificate'>;
  readonly #log: Log;
  readonly #notices = new LogThrottle();
  readonly #timer: NodeJS.Timeout;

  constructor(
    listeners: Pick<Listeners, 'renewCertificate'>,
    log: Log,
    lookEveryMs = CERTIFICATE_CHECK_INTERVAL_MS,
  ) {
    this.#listeners = listeners;
    this.#log = log;
    this.#timer = setInterval(() => void this.#look(), lookEveryMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async #look(): Promise<void> {
    try {
      if (await this.#listeners.renewCertificate()) this.#log.info('HTTPS uses the renewed certificate');
      this.#notices.reset('certificate');
    } catch (error) {
      const reason = messageOf(error);
      if (this.#notices.shouldLog('certificate', reason, performance.now()))
        this.#log.error(`the renewed certificate cannot be used, the old one stays in use: ${reason}`);
    }
  }
}

/**
 * Redirects every HTTP request to the HTTPS listener, if there is one: reference 1.5. The redirect keeps the
 * host that the client used, even if `httpsListener` has a host (D62).
 */
export function redirectTo(httpsPort: number): RequestListener {
  return (request, response) => {
    const host = hostOf(request.headers.host);
    if (host === null) {
      const body = '{"error": "getting host from request: the Host header is missing or malformed"}';
      response.writeHead(500, {
        'Content-Type': 'application/json',
        'Content-Length': body.length,
        ...NO_SNIFFING,
      });
      response.end(body);
      return;
    }
    const location = `https://${host}:${httpsPort}${targetOf(request)}`;
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const body = isRead ? `<a href="${htmlEscaped(location)}">Moved Permanently</a>.\n\n` : '';
    response.writeHead(301, {
      Location: location,
      ...(isRead ? { 'Content-Type': 'text/html; charset=utf-8' } : {}),
      'Content-Length': Buffer.byteLength(body),
      ...NO_SNIFFING,
    });
    response.end(request.method === 'HEAD' ? '' : body);
  };
}

function hostOf(header: string | undefined): string | null {
  const parts = /^(\[[0-9a-f:.]+\]|[\w.-]+)(?::\d+)?$/i.exec(header ?? '');
  return parts?.[1] ?? null;
}

const htmlEscaped = (text: string): string =>
  text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
