/** The sockets of Node.js, on the current machine. Its real HTTP server and clients run on top of them. */
import http from 'node:http';
import type { OnReadOpts, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Connection, Endpoint, Packet, Side } from './connection.ts';
import { currentMachine } from './machine.ts';
import { Timer } from './timers.ts';

interface Target {
  readonly host: string;
  readonly port: number | string;
  readonly onread?: OnReadOpts;
}

type Done = (error?: Error | null) => void;

const systemError = (syscall: string, code: string): Error =>
  Object.assign(new Error(`${syscall} ${code}`), { syscall, code });

/** The open sockets of the latest simulation. */
let latest = { clock: {}, sockets: new Set<SimulatedSocket>() };

/** Node.js keeps the HTTP parser of an open socket in memory, and with it a whole simulation that has ended. */
function remember(socket: SimulatedSocket, clock: object): void {
  if (clock !== latest.clock) {
    for (const { parser } of latest.sockets) parser?.close();
    latest = { clock, sockets: new Set() };
  }
  latest.sockets.add(socket);
}

/** A `net.Socket` or `tls.TLSSocket`. TLS costs a round trip, encrypts nothing and trusts every client. */
class SimulatedSocket extends Duplex {
  /** Node's HTTP server and client set it. */
  parser: { close(): void } | null = null;
  readonly authorized = true;
  remoteAddress = '';
  bytesRead = 0;
  bytesWritten = 0;
  readonly #machine = currentMachine();
  readonly #side: Side;
  #connection: Connection | null = null;
  /** The events of the handshakes that are still to come. */
  #handshakes: string[] = [];
  #onread: OnReadOpts | undefined;
  #idle: Timer | null = null;

  constructor(side: Side) {
    super({ allowHalfOpen: side === 'server' });
    this.#side = side;
    remember(this, this.#machine.options.clock);
  }

  get connecting(): boolean {
    return this.#handshakes.length > 0;
  }

  connect({ host, port, onread }: Target, handshakes: string[]): this {
    this.#handshakes = handshakes;
    this.#onread = onread;
    const code = this.#machine.options.hostError(host);
    if (code !== null)
      return this.destroy(
        Object.assign(systemError('connect', code), { message: `connect ${code} - Local (:0)` }),
      );
    if (onread !== undefined) this.resume();
    const client: Endpoint = (packet) => this.#machine.deliver(() => this.receive(packet));
    return this.use(this.#machine.options.connect(host, Number(port), client));
  }

  use(connection: Connection): this {
    this.#connection = connection;
    this.#machine.connections.add(connection);
    return this;
  }

  receive(packet: Packet): void {
    if (this.destroyed) return;
    this.#idle?.refresh();
    if (packet === 'end') this.push(null);
    else if (packet === 'reset')
      this.destroy(
        this.connecting ? systemError('connect', 'ECONNREFUSED') : systemError('read', 'ECONNRESET'),
      );
    else if (packet === 'open') {
      this.emit(this.#handshakes.shift() ?? '');
      if (this.connecting) this.#send('open');
    } else {
      this.bytesRead += packet.length;
      if (this.#onread === undefined) this.push(packet);
      else readInto(this.#onread, packet);
    }
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    if (this.connecting) {
      this.once(this.#handshakes.at(-1) ?? '', () => this._writev(chunks, done));
      return;
    }
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.bytesWritten += bytes.length;
    if (bytes.length > 0) this.#send(bytes);
    done();
  }

  override _final(done: Done): void {
    this.#send('end');
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#idle?.close();
    latest.sockets.delete(this);
    this.#connection?.close(this.#side);
    if (this.#connection !== null) this.#machine.connections.delete(this.#connection);
    done(error);
  }

  setTimeout(ms: number): this {
    this.#idle?.close();
    this.#idle = ms > 0 ? new Timer(() => this.emit('timeout'), ms) : null;
    return this;
  }

  getPeerX509Certificate(): object {
    return { validToDate: new Date('2100-01-01') };
  }

  #send(packet: Packet): void {
    this.#idle?.refresh();
    this.#connection?.send(this.#side === 'client' ? 'server' : 'client', packet);
  }
}

for (const name of ['setNoDelay', 'setKeepAlive', 'ref', 'unref']) {
  Object.assign(SimulatedSocket.prototype, {
    [name]() {
      return this;
    },
  });
}

function readInto({ buffer, callback }: OnReadOpts, bytes: Buffer): void {
  const target = buffer as Buffer;
  for (let start = 0; start < bytes.length; start += target.length)
    callback(bytes.copy(target, 0, start), target);
}

/** Opens a TCP connection. */
export const connect = (target: Target): Duplex => new SimulatedSocket('client').connect(target, ['connect']);

/** Opens a TLS connection. */
export const connectSecurely = (target: Target): Duplex =>
  new SimulatedSocket('client').connect(target, ['connect', 'secureConnect']);

/** Returns a UDP socket, which can only look up a route. */
export const createSocket = (): object => ({
  once() {
    return this;
  },
  connect(_port: number, address: string, done: (error?: Error) => void): void {
    const code = currentMachine().options.hostError(address);
    done(code === null ? undefined : systemError('connect', code));
  },
  [Symbol.asyncDispose]: async (): Promise<void> => {},
});

/** The agent for Traffic Ops. */
export class Agent extends http.Agent {
  override createConnection(target: object): Duplex {
    return connect(target as Target);
  }
}

/** Returns a real HTTP server that listens on the current machine. */
export function createServer(options: http.ServerOptions, handler: http.RequestListener): http.Server {
  const machine = currentMachine();
  const server = http.createServer(options, (request, response) => {
    // Node.js would take the date from the real clock.
    response.setHeader('Date', new Date(machine.nowMs).toUTCString());
    handler(request, response);
  });
  const accept = (connection: Connection): Endpoint => {
    const socket = machine.read(() => new SimulatedSocket('server').use(connection));
    socket.remoteAddress = connection.client;
    machine.deliver(() => server.emit('connection', socket as Duplex as Socket));
    return (packet) => machine.deliver(() => socket.receive(packet));
  };
  const listen = ({ port }: { port: number }, done: () => void): void => {
    machine.listeners.set(port, accept);
    server.once('close', () => machine.listeners.delete(port));
    done();
  };
  return Object.assign(server, { listen });
}

/** Like `createServer`, with the events of an HTTPS server. */
export function createSecureServer(options: http.ServerOptions, handler: http.RequestListener): http.Server {
  const server = createServer(options, handler);
  for (const serve of server.listeners('connection')) server.on('secureConnection', serve as () => void);
  return server
    .removeAllListeners('connection')
    .on('connection', (socket) => server.emit('secureConnection', socket));
}
