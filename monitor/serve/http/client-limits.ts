import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { countConnection } from '../../../common/slicer.ts';

/** Request headers may be a megabyte long, but only this many connections may send long ones at a time. */
const MAX_LONG_HEADS = 32;
const LONG_HEAD_BYTES = 32_768;
const CHECK_INTERVAL_MS = 200;

/** The maximum number of pipelined requests on one connection. */
export const MAX_PIPELINED = 100;

interface Connection {
  /** The bytes read from the socket when its last request began. */
  readBytes: number;
  /** One callback per queued response, to call if the connection closes first. */
  readonly open: Set<() => void>;
}

const connections = new WeakMap<Socket, Connection>();

/**
 * Disconnects clients that would fill the memory with unfinished requests.
 *
 * @param event the server event that delivers the socket that carries HTTP
 */
export function limitClients(server: Server, event: 'connection' | 'secureConnection'): void {
  const sockets = new Map<Socket, Connection>();
  server.on('connection', countConnection);
  server.on(event, (socket: Socket) => {
    const connection: Connection = { readBytes: 0, open: new Set() };
    sockets.set(socket, connection);
    connections.set(socket, connection);
    socket.once('close', () => {
      sockets.delete(socket);
      for (const end of connection.open) end();
    });
  });
  const timer = setInterval(() => {
    let long = 0;
    for (const [socket, { readBytes }] of sockets)
      if (socket.bytesRead - readBytes > LONG_HEAD_BYTES && ++long > MAX_LONG_HEADS) socket.destroy();
  }, CHECK_INTERVAL_MS).unref();
  server.once('close', () => clearInterval(timer));
}

/** Counts a request. Closes the connection and returns false if it has pipelined too many. */
export function admit({ socket }: IncomingMessage, response: ServerResponse): boolean {
  const connection = connections.get(socket);
  if (connection === undefined) return true;
  connection.readBytes = socket.bytesRead;
  if (response.socket !== null) return true;
  if (connection.open.size >= MAX_PIPELINED) socket.destroy();
  if (socket.destroyed) return false;
  // Node.js never closes a queued response when its connection closes.
  const end = (): void => void response.emit('close');
  connection.open.add(end);
  response.once('socket', () => connection.open.delete(end));
  return true;
}

/** A body up to this size fits into the kernel's send buffer. */
const UNCOUNTED_BYTES = 65_536;

const LIMIT_BYTES = 128 * 2 ** 20;

/**
 * Limits the memory of bodies that clients have not read yet. Each stalled client pins its version of a
 * shared body. Above the limit, the clients with the oldest versions are disconnected.
 */
export class UnreadBodies {
  readonly #limitBytes: number;
  /** Oldest first. */
  readonly #readers = new Map<Buffer, Set<Pick<ServerResponse, 'destroy'>>>();

  constructor(limitBytes: number = LIMIT_BYTES) {
    this.#limitBytes = limitBytes;
  }

  /** Returns a function to call when the response has ended, or null if the body is too small to count. */
  reserve(body: Buffer, response: Pick<ServerResponse, 'destroy'>): (() => void) | null {
    if (body.length <= UNCOUNTED_BYTES) return null;
    const readers = this.#readers.get(body) ?? new Set();
    const isNew = readers.size === 0;
    this.#readers.set(body, readers.add(response));
    if (isNew) this.#makeRoom(body);
    return () => {
      readers.delete(response);
      if (readers.size === 0 && this.#readers.get(body) === readers) this.#readers.delete(body);
    };
  }

  /** The largest body does not count: an uncompressed CDN snapshot alone may reach the limit. */
  #makeRoom(newest: Buffer): void {
    const bodies = [...this.#readers.keys()];
    const largest = bodies.reduce((one, other) => (other.length > one.length ? other : one));
    let bytes = bodies.reduce((sum, { length }) => sum + length, -largest.length);
    for (const [body, readers] of this.#readers) {
      if (bytes <= this.#limitBytes) return;
      if (body === largest || body === newest) continue;
      this.#readers.delete(body);
      bytes -= body.length;
      for (const response of readers) response.destroy();
    }
  }
}
