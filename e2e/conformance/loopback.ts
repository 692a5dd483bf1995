import http from 'node:http';
import type { Socket } from 'node:net';
import net from 'node:net';

const keepAliveMs = 120_000;

/** An HTTP server on one loopback address. Closing it drops its connections. */
export class LoopbackServer {
  readonly host: string;
  readonly #server: http.Server;
  readonly #sockets = new Set<Socket>();

  constructor(host: string, listener: http.RequestListener) {
    this.host = host;
    this.#server = http.createServer(listener);
    this.#server.keepAliveTimeout = keepAliveMs;
    this.#server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      // A client may disconnect at any time.
      socket.on('error', () => {});
    });
    this.#server.on('clientError', (_error, socket) => socket.destroy());
  }

  /** Listens exclusively, so that a port in use is an error. */
  async open(port: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#server.once('error', reject);
    const ipv6Only = this.host.includes(':');
    this.#server.listen({ port, host: this.host, exclusive: true, ipv6Only }, resolve);
    await promise;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#server.close(() => resolve());
    this.#server.closeAllConnections();
    await promise;
  }
}

// Stay below the ephemeral range, or the kernel could give a scenario's closed port to an outgoing
// connection.
const lowest = 14_000;
const highest = 31_900;
const attempts = 200;

const taken = new Set<number>();

/** A port that is free on all of these addresses, and reserved for this scenario until it is released. */
export async function reservePort(hosts: readonly string[] = ['127.0.0.1']): Promise<number> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    const port = lowest + Math.floor(Math.random() * (highest - lowest));
    if (taken.has(port)) continue;
    taken.add(port);
    if (await isFree(port, hosts)) return port;
    taken.delete(port);
  }
  throw new Error(`no free port found on ${hosts.join(', ')}`);
}

export function releasePort(port: number): void {
  taken.delete(port);
}

async function isFree(port: number, hosts: readonly string[]): Promise<boolean> {
  for (const host of hosts) if (!(await canListen(port, host))) return false;
  return true;
}

function canListen(port: number, host: string): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = net.createServer();
  server.once('error', () => resolve(false));
  server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(true)));
  return promise;
}
