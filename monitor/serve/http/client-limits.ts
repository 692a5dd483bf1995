import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { countConnection } from '../../../common/next-turn.ts';

/** A request head may have a megabyte, but only this many connections may be sending a long one at a time. */
const MOST_LONG_HEADS = 32;
const LONG_HEAD_BYTES = 32_768;
const LOOK_EVERY_MS = 200;

/** Requests that one connection may send before it has their answers. */
export const MOST_PIPELINED = 100;

interface Connection {
  /** Bytes that were read when its last request began. */
  readBytes: number;
  /** For each request that has no complete answer yet: what to call if the connection ends first. */
  readonly open: Set<() => void>;
}

const connections = new WeakMap<Socket, Connection>();

/**
 * Disconnects clients that would fill the memory with unfinished requests.
 *
 * @param event the one with which the server gets the socket that carries HTTP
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
      if (socket.bytesRead - readBytes > LONG_HEAD_BYTES && ++long > MOST_LONG_HEADS) socket.destroy();
  }, LOOK_EVERY_MS).unref();
  server.once('close', () => clearInterval(timer));
}

/** Counts a request of a connection. @returns false if it has sent too many; then it is closed */
export function admit({ socket }: IncomingMessage, response: ServerResponse): boolean {
  const connection = connections.get(socket);
  if (connection === undefined) return true;
  connection.readBytes = socket.bytesRead;
  if (response.socket !== null) return true;
  if (connection.open.size >= MOST_PIPELINED) socket.destroy();
  if (socket.destroyed) return false;
  // Node.js never closes a response that waits behind another one when their connection ends.
  const end = (): void => void response.emit('close');
  connection.open.add(end);
  response.once('socket', () => connection.open.delete(end));
  return true;
}
