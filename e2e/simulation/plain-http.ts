/** Just enough HTTP for the simulated caches and Traffic Ops. */
import { STATUS_CODES } from 'node:http';
import type { ApiRequest } from '../../sim/traffic-ops-http.ts';
import type { Accept, Connection } from './machine/connection.ts';

/** Returns the path and query of a request, or null if the bytes do not start one. */
export const targetOf = (bytes: Buffer): string | null =>
  /^(?:GET|POST) (\S+)/.exec(bytes.toString('latin1', 0, 120))?.[1] ?? null;

/** Parses a request that arrives in one packet, or returns null if the bytes do not start one. */
export function parseRequest(bytes: Buffer): ApiRequest | null {
  const [, method = '', url, head = '', body = ''] =
    /^(GET|POST) (\S+)(.*?)\r\n\r\n(.*)$/s.exec(bytes.toString()) ?? [];
  const cookie = /^cookie: (.*)/im.exec(head)?.[1];
  return url === undefined ? null : { method, url, headers: { cookie }, body, certificate: null };
}

/** Returns a whole response. */
export function response(status: number, body = '', headers = 'Content-Type: application/json'): Buffer {
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}\r\nContent-Length: ${body.length}`;
  return Buffer.from(`${head}\r\n\r\n${body}`, 'latin1');
}

/** Returns a server that calls `answer` for each request. */
export const plainServer =
  (answer: (target: string, send: (bytes: Buffer) => void, connection: Connection) => void): Accept =>
  (connection) =>
  (packet) => {
    const target = typeof packet === 'string' ? null : targetOf(packet);
    if (target !== null) answer(target, (bytes) => connection.send('client', bytes), connection);
  };
