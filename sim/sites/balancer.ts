import { connect, type Server, type Socket } from 'node:net';
import { closeServer, freePort, listenOn, portOf } from '../listening.ts';

export interface BalancerOptions {
  /** Returns the site ports of the monitors. New connections go to each in turn. */
  readonly backends: () => readonly { readonly host: string; readonly port: number }[];
  /** The delay that it adds to each round trip, and to connecting. */
  readonly roundTripMs?: number;
}

/** A plain TCP load balancer in front of a site, at the end of a long link that can be cut. */
export class SiteBalancer {
  /** The bytes that have passed in both directions. */
  bytes = 0;
  /** While true, all data is lost without notice, as in a partition. A connection that lost some stays silent. */
  isCut = false;
  readonly #server: Server;
  readonly #options: BalancerOptions;
  readonly #sockets = new Set<Socket>();
  #turn = 0;

  private constructor(server: Server, options: BalancerOptions) {
    this.#server = server;
    this.#options = options;
    server.on('connection', (client) => this.#relay(client));
  }

  /** Listens on a free port of 127.0.0.1. */
  static async start(options: BalancerOptions): Promise<SiteBalancer> {
    return new SiteBalancer(await listenOn('127.0.0.1', await freePort()), options);
  }

  /** The value for the site's parameter in Traffic Ops. */
  get url(): string {
    return `https://127.0.0.1:${portOf(this.#server)}`;
  }

  close(): Promise<void> {
    const closed = closeServer(this.#server);
    for (const socket of this.#sockets) socket.destroy();
    return closed;
  }

  #relay(client: Socket): void {
    const { backends, roundTripMs = 0 } = this.#options;
    const all = backends();
    const address = all[this.#turn++ % all.length];
    if (address === undefined) return void client.destroy();
    const backend = connect({ ...address, noDelay: true });
    const openMs = performance.now() + roundTripMs;
    let hasLostData = false;
    for (const [from, to] of [
      [client, backend],
      [backend, client],
    ] as const) {
      let queue = Promise.resolve();
      const later = (action: () => void): void => {
        const dueMs = Math.max(performance.now(), openMs) + roundTripMs / 2;
        queue = queue
          .then(() => new Promise((done) => setTimeout(done, Math.max(0, dueMs - performance.now()))))
          .then(action);
      };
      this.#sockets.add(from);
      // 'close' follows every error.
      from.on('error', () => {});
      from.on('data', (chunk) => {
        hasLostData ||= this.isCut;
        if (hasLostData) return;
        this.bytes += chunk.length;
        later(() => to.write(chunk));
      });
      from.on('close', () => {
        this.#sockets.delete(from);
        hasLostData ||= this.isCut;
        // A client that has given up still frees the monitor's side.
        if (!hasLostData || from === client) later(() => to.end());
      });
    }
  }
}
