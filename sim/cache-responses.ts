import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { bodyOf, type Payload } from './payloads.ts';
import type { Behaviour, SimulatedCache } from './simulated-cache.ts';

const mebibyte = 1024 * 1024;
const spaces = Buffer.alloc(64 * 1024, ' ');

/** Responds according to the cache's current behaviour. */
export function behave(behaviour: Behaviour, exchange: PendingRequest): void {
  const { socket, request } = exchange;
  switch (behaviour.kind) {
    case 'healthy':
      respond(exchange);
      break;
    case 'hang':
      break;
    case 'reset':
    case 'refused':
      socket.resetAndDestroy();
      break;
    case 'close':
      socket.destroy();
      break;
    case 'slow-drip':
      drip(wholeResponse(exchange), behaviour.bytes, behaviour.everyMs, exchange);
      break;
    case 'endless-body':
      socket.write('HTTP/1.1 200 OK\r\nContent-Type: text/json\r\n\r\n{"ats":{"endless":"', 'latin1');
      pump(socket, spaces, Number.POSITIVE_INFINITY, () => {});
      break;
    case 'huge-body':
      sendBehindSpaces(exchange, behaviour.bytes);
      break;
    case 'gzip-bomb':
      sendBomb(exchange, behaviour.unpackedBytes);
      break;
    case 'header-flood':
      floodHeaders(exchange, behaviour.headers);
      break;
    case 'truncated-body':
      truncate(exchange);
      break;
    case 'garbage-http':
      socket.end(Buffer.from('\x16\x03\x01\x02\x00\x01\xfc 200 WHAT?\r\n: : :\r\n\r\n', 'latin1'));
      break;
    case 'garbage-body':
      sendBody(exchange, '{"ats":{"server":"9.2.4"},"system":{"inf.name":<html>oops');
      break;
    case 'deep-json':
      sendBody(exchange, `{"ats":{"deep":${'['.repeat(behaviour.depth)}${']'.repeat(behaviour.depth)}}}`);
      break;
    case 'redirect':
      socket.write(responseHead(302, 'text/html', 0, request.close, `Location: ${behaviour.location}\r\n`));
      exchange.done();
      break;
    case 'wrong-content-type': {
      const payload = { ...exchange.payload(), contentType: behaviour.contentType };
      writePayload(socket, 200, payload, request.close);
      exchange.done();
      break;
    }
  }
}

function truncate(exchange: PendingRequest): void {
  const whole = wholeResponse(exchange);
  const headers = whole.indexOf('\r\n\r\n') + 4;
  exchange.socket.end(whole.subarray(0, headers + Math.floor((whole.length - headers) / 2)));
}

function sendBody({ socket, request, done }: PendingRequest, body: string): void {
  writePayload(socket, 200, { contentType: 'text/json', head: body, bulk: null, tail: '' }, request.close);
  done();
}

function wholeResponse({ cache, request, payload }: PendingRequest): Buffer {
  const correct = payload();
  const body = bodyOf(correct);
  const head = responseHead(cache.state.httpStatus, correct.contentType, body.length, request.close);
  return Buffer.concat([Buffer.from(head, 'latin1'), body]);
}

function drip(rest: Buffer, bytes: number, everyMs: number, exchange: PendingRequest): void {
  if (exchange.socket.destroyed) return;
  exchange.socket.write(rest.subarray(0, bytes));
  if (rest.length <= bytes) exchange.done();
  else exchange.later(everyMs, () => drip(rest.subarray(bytes), bytes, everyMs, exchange));
}

function sendBehindSpaces({ socket, request, payload, done }: PendingRequest, bytes: number): void {
  const correct = payload();
  const body = bodyOf(correct);
  socket.write(responseHead(200, correct.contentType, bytes + body.length, request.close), 'latin1');
  pump(socket, spaces, bytes, () => {
    socket.write(body);
    done();
  });
}

function sendBomb({ socket, request, payload, done }: PendingRequest, unpackedBytes: number): void {
  const correct = payload();
  const body = gzipSync(bodyOf(correct));
  // A gzip stream may have several members, so one compressed mebibyte can be repeated.
  const member = gzipSync(Buffer.alloc(mebibyte, ' '), { level: 9 });
  const members = Math.floor(unpackedBytes / mebibyte) * member.length;
  const extra = 'Content-Encoding: gzip\r\n';
  socket.write(responseHead(200, correct.contentType, members + body.length, request.close, extra), 'latin1');
  pump(socket, Buffer.concat(Array.from({ length: 64 }, () => member)), members, () => {
    socket.write(body);
    done();
  });
}

function floodHeaders({ socket, payload, request, done }: PendingRequest, headers: number): void {
  socket.write('HTTP/1.1 200 OK\r\n', 'latin1');
  const line = 'X-Flood: there is always one more header to come\r\n';
  pump(socket, Buffer.from(line.repeat(1000), 'latin1'), headers * line.length, () => {
    const correct = payload();
    const body = bodyOf(correct);
    // The status line has been sent already.
    const head = responseHead(200, correct.contentType, body.length, request.close);
    socket.write(head.slice(head.indexOf('\r\n') + 2), 'latin1');
    socket.write(body);
    done();
  });
}

/** Writes `chunk` repeatedly until `bytes` are sent, no faster than the client reads. */
function pump(socket: Socket, chunk: Buffer, bytes: number, then: () => void): void {
  let left = bytes;
  const more = () => {
    while (left > 0) {
      if (socket.destroyed) return;
      const piece = left < chunk.length ? chunk.subarray(0, left) : chunk;
      left -= piece.length;
      if (!socket.write(piece)) {
        socket.once('drain', more);
        return;
      }
    }
    if (!socket.destroyed) then();
  };
  more();
}

/** A request to a cache that is being answered. */
export interface PendingRequest {
  readonly socket: Socket;
  readonly cache: SimulatedCache;
  readonly request: RequestHead;
  /** Returns the body of a correct response, with the current counters. */
  payload(): Payload;
  /** Like setTimeout, but nothing fires after the farm was closed. */
  later(ms: number, action: () => void): void;
  /** Marks the response as complete, so that the connection can serve its next request. */
  done(): void;
}

/** Builds the status line and headers. `extra` is complete header lines, each with its line break. */
function responseHead(
  status: number,
  contentType: string,
  length: number,
  close: boolean,
  extra = '',
): string {
  const reason = status === 200 ? 'OK' : (STATUS_CODES[status] ?? 'Unknown');
  return (
    `HTTP/1.1 ${status} ${reason}\r\nServer: ATS/9.2.4\r\nContent-Type: ${contentType}\r\n` +
    `Content-Length: ${length}\r\n${extra}${close ? 'Connection: close\r\n' : ''}\r\n`
  );
}

/** Sends a correct response. It has to be cheap: one write, without copying the bulk. */
export function respond(exchange: PendingRequest): void {
  const { socket, cache, request } = exchange;
  const { httpStatus, gzip } = cache.state;
  const payload = exchange.payload();
  if (gzip && request.acceptsGzip) {
    const gzipped = gzipSync(bodyOf(payload), { level: 1 });
    const head = responseHead(
      httpStatus,
      payload.contentType,
      gzipped.length,
      request.close,
      'Content-Encoding: gzip\r\n',
    );
    socket.write(Buffer.concat([Buffer.from(head, 'latin1'), gzipped]));
  } else {
    writePayload(socket, httpStatus, payload, request.close);
  }
  exchange.done();
}

/** Writes an uncompressed response. */
function writePayload(socket: Socket, status: number, payload: Payload, close: boolean): void {
  const { contentType, head, bulk, tail } = payload;
  const length = head.length + (bulk?.length ?? 0) + tail.length;
  const before = responseHead(status, contentType, length, close) + head;
  if (bulk === null) {
    socket.write(before + tail, 'latin1');
    return;
  }
  socket.cork();
  socket.write(before, 'latin1');
  socket.write(bulk);
  socket.write(tail, 'latin1');
  socket.uncork();
}

/** The part of a request that a simulated cache needs. */
export interface RequestHead {
  /** True for a health poll, whose URL contains `application=system`. */
  readonly system: boolean;
  readonly acceptsCsv: boolean;
  readonly acceptsGzip: boolean;
  readonly close: boolean;
  /** The Host header without its port, or empty if absent. */
  readonly host: string;
}

/** Parses a request head without its empty line. Returns null unless it is an HTTP/1.x GET. */
export function parseRequestHead(head: string): RequestHead | null {
  const lineEnd = head.indexOf('\r\n');
  const requestLine = lineEnd < 0 ? head : head.slice(0, lineEnd);
  if (!requestLine.startsWith('GET ') || requestLine.indexOf(' HTTP/1.', 4) < 0) return null;
  const lower = lineEnd < 0 ? '' : head.slice(lineEnd).toLowerCase();
  return {
    system: requestLine.includes('application=system'),
    acceptsCsv: headerValue(lower, '\r\naccept:').includes('text/csv'),
    acceptsGzip: headerValue(lower, '\r\naccept-encoding:').includes('gzip'),
    close: headerValue(lower, '\r\nconnection:').includes('close') || requestLine.endsWith('HTTP/1.0'),
    host: withoutPort(headerValue(lower, '\r\nhost:')),
  };
}

function headerValue(lower: string, name: string): string {
  const at = lower.indexOf(name);
  if (at < 0) return '';
  const from = at + name.length;
  const to = lower.indexOf('\r\n', from);
  return (to < 0 ? lower.slice(from) : lower.slice(from, to)).trim();
}

function withoutPort(host: string): string {
  const colon = host.lastIndexOf(':');
  return colon < 0 || host.endsWith(']') ? host : host.slice(0, colon);
}
