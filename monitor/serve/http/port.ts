import type { Server } from 'node:http';
import { createServer, type ListenOptions, type Server as NetServer, type Socket } from 'node:net';
import { parseListenAddress } from '../../../common/listen-address.ts';
import { messageOf } from '../../../common/log.ts';
import { copySocket } from './socket-copies.ts';

/**
 * Node.js accepts one connection per file descriptor and event loop iteration. On a full machine an iteration takes
 * a third of a second, so with one descriptor a router behind seven other clients would time out. They all belong to
 * one socket, because `SO_REUSEPORT` would let other programs share the port.
 */
const ACCEPTORS = process.platform === 'linux' ? 16 : 1;

/** A port on which an HTTP or HTTPS server listens. */
export class Port<S extends Server = Server> {
  readonly server: S;
  /** As configured. */
  readonly address: string;
  /** Includes connections in a TLS handshake: the server waits for these when it closes, but cannot end them. */
  readonly connections = new Set<Socket>();
  /** The port serves before this, with one acceptor. It never rejects. */
  acceptorsAdded: Promise<void> = Promise.resolve();
  readonly #acceptors: NetServer[];

  constructor(server: S, address: string) {
    this.server = server;
    this.address = address;
    this.#acceptors = [server];
    server.on('connection', (socket: Socket) => {
      this.connections.add(socket);
      socket.once('close', () => this.connections.delete(socket));
    });
  }

  /**
   * @param key the cfg key of the address
   * @throws Error if the address is in use or unusable
   */
  async open(key: string): Promise<this> {
    const { server, address } = this;
    const { host, port } = parseListenAddress(address, key);
    const where = { port, ...(host === undefined ? {} : { host }) };
    try {
      await listen(server, where);
      // Each acceptor would count `maxConnections` on its own.
      if (ACCEPTORS > 1 && server.maxConnections === undefined) this.acceptorsAdded = this.#addAcceptors();
    } catch (error) {
      await this.close(0);
      throw new Error(`cannot listen on ${key} "${address}": ${messageOf(error)}`);
    }
    return this;
  }

  get number(): number {
    const address = this.server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Stops accepting connections, and waits for the open ones. Closes them after `graceMs`. */
  async close(graceMs: number): Promise<void> {
    // The helper process would keep the socket open.
    await this.acceptorsAdded;
    const cutOff = setTimeout(() => {
      this.server.closeAllConnections();
      for (const socket of this.connections) socket.destroy();
    }, graceMs);
    await Promise.all(this.#acceptors.map((acceptor) => new Promise((resolve) => acceptor.close(resolve))));
    clearTimeout(cutOff);
  }

  async #addAcceptors(): Promise<void> {
    // The same options as the server's own: see `answerHalfClosed`.
    const options = { noDelay: true, allowHalfOpen: !('setSecureContext' in this.server) };
    for (const handle of await copySocket(this.server, ACCEPTORS - 1)) {
      const acceptor = createServer(options, (socket) => this.server.emit('connection', socket));
      this.#acceptors.push(acceptor);
      // The other acceptors serve the same socket.
      await listen(acceptor, handle).catch(() => {});
    }
  }
}

function listen(server: NetServer, where: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject).listen(where, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
