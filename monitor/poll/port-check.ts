/** Finds a dead cache behind an exporter that still answers. */

import net, { type Socket } from 'node:net';
import type { OwnPorts } from '../../common/snapshot/cache-probes.ts';
import { urlHost } from '../../common/snapshot/health-url.ts';
import type { Timers } from '../../common/time.ts';
import { type FetchFailure, fetchFailure } from './fetch-failure.ts';
import type { FetchOutcome } from './fetch-outcome.ts';
import { cacheSockets } from './open-files.ts';
import type { RetryingConnection } from './retrying-connection.ts';

export type PayloadConnection = Pick<RetryingConnection, 'fetch' | 'reconnect' | 'close'>;

/** A connection may outlive its listener, so it is replaced after this time. Servers log one that times out. */
const MAX_CONNECTION_MS = 15_000;

/** The ports that are not in the config, but have accepted a connection of this process, as `address port`. */
const seenOpen = new Set<string>();
const MAX_SEEN_OPEN = 100_000;

/**
 * Fails a poll if the cache's own ports refuse connections. It sends no request, and keeps one idle connection, which
 * a crash closes. It never delays a poll: a refusal is faster than a payload, and a later one counts for the next poll.
 */
export class PortCheck implements PayloadConnection {
  readonly #payload: PayloadConnection;
  readonly #own: OwnPorts;
  readonly #timers: Timers;
  readonly #timeoutMs: number;
  /** The last result of each port. A port without one is silent or out of reach, which proves nothing. */
  readonly #results = new Map<number, 'open' | FetchFailure>();
  readonly #connecting = new Map<number, Socket>();
  #kept: Socket | null = null;
  #triedMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(payload: PayloadConnection, own: OwnPorts, timers: Timers, timeoutMs: number) {
    this.#payload = payload;
    this.#own = own;
    this.#timers = timers;
    this.#timeoutMs = timeoutMs;
  }

  fetch(done: (outcome: FetchOutcome) => void, timeoutMs?: number): void {
    if (this.#isClosed) return;
    const nowMs = this.#timers.now();
    if (nowMs - this.#triedMs >= MAX_CONNECTION_MS || this.#refusal !== null) {
      this.#triedMs = nowMs;
      this.#kept?.destroy();
      this.#kept = null;
      for (const port of this.#own.ports) if (!this.#connecting.has(port)) this.#connect(port);
    }
    this.#payload.fetch((outcome) => {
      const failure = outcome.kind === 'answer' ? this.#refusal : null;
      done(failure === null ? outcome : { kind: 'failure', failure });
    }, timeoutMs);
  }

  reconnect(): void {
    this.#payload.reconnect();
  }

  reconnectService(): void {
    this.#triedMs = Number.NEGATIVE_INFINITY;
  }

  close(): void {
    this.#isClosed = true;
    this.#payload.close();
    for (const socket of [this.#kept, ...this.#connecting.values()]) socket?.destroy();
  }

  /** Returns a failure if no port accepts, and every port refuses on which the cache is known to serve. */
  get #refusal(): FetchFailure | null {
    const { address, ports, stated } = this.#own;
    let refusal: FetchFailure | null = null;
    for (const port of ports) {
      const result = this.#results.get(port);
      if (result === 'open') return null;
      if (!stated.includes(port) && !seenOpen.has(`${address} ${port}`)) continue;
      if (result === undefined) return null;
      refusal ??= result;
    }
    return refusal;
  }

  #connect(port: number): void {
    // Without a result, the payload decides alone.
    if (cacheSockets.isFull) return void this.#results.delete(port);
    const socket = cacheSockets.open(() => net.connect({ host: this.#own.address, port }));
    const deadline = this.#timers.set(() => {
      end(null);
      socket.destroy();
    }, this.#timeoutMs);
    const end = (result: 'open' | FetchFailure | null): void => {
      if (this.#connecting.get(port) !== socket) return;
      this.#connecting.delete(port);
      this.#timers.clear(deadline);
      if (result === null) this.#results.delete(port);
      else this.#results.set(port, result);
    };
    this.#connecting.set(port, socket);
    socket
      .once('connect', () => {
        end('open');
        this.#keep(socket, port);
      })
      .on('error', (error) => end(refusalOf(error, this.#own.address, port)))
      .once('close', () => {
        end(null);
        if (socket === this.#kept) this.reconnectService();
      });
  }

  #keep(socket: Socket, port: number): void {
    if (seenOpen.size >= MAX_SEEN_OPEN) seenOpen.clear();
    if (!this.#own.stated.includes(port)) seenOpen.add(`${this.#own.address} ${port}`);
    if (this.#kept !== null || !cacheSockets.mayKeep()) socket.destroy();
    // A server that speaks first, such as with a 408, is about to close.
    else this.#kept = socket.once('data', () => socket.destroy());
  }
}

function refusalOf(error: Error, address: string, port: number): FetchFailure | null {
  const url = `tcp://${urlHost(address)}:${port}`;
  const failure = fetchFailure(error, url, 'before-headers');
  if (failure.class !== 'refused') return null;
  return { ...failure, text: `connection refused at the cache's own port ${port}`, url, hasPayload: true };
}
