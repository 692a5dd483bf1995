import type { SimulatedClock } from './clock.ts';

/** `open` is the handshake, and `end` closes one direction. */
export type Packet = Buffer | 'open' | 'end' | 'reset';

/** Receives the packets for one end of a connection. */
export type Endpoint = (packet: Packet) => void;

/** Creates the server's end of a connection. */
export type Accept = (connection: Connection) => Endpoint;

/** The way from a client to a server. */
export interface Route {
  /** The address of the client. */
  readonly client: string;
  /** Returns what happens to a packet that is sent now, in either direction. `blocked` is a refusal near the client. */
  fate(): 'open' | 'silent' | 'refused' | 'blocked';
  /** Returns the time that a packet takes one way. */
  delayMs(): number;
  readonly accept: Accept;
  /** Called once for each write. */
  onData?(bytes: Buffer, to: Side): void;
}

export type Side = 'client' | 'server';

/** The first pauses before Linux sends a packet again. Each one after that is twice as long. */
const SYN_RETRY_MS = 1000;
const MIN_RETRY_MS = 200;
const MAX_RETRY_MS = 120_000;

interface Direction {
  endpoint: Endpoint | null;
  /** The first of these has been lost, and the others wait behind it. */
  readonly waiting: Packet[];
  arrivalMs: number;
}

/** A TCP connection: packets arrive late and in order, and lost ones are sent again. A write is one packet. */
export class Connection {
  readonly #clock: SimulatedClock;
  readonly #route: Route;
  #isDropped = false;
  readonly #to: Readonly<Record<Side, Direction>>;

  constructor(clock: SimulatedClock, route: Route, client: Endpoint) {
    this.#clock = clock;
    this.#route = route;
    this.#to = {
      client: { endpoint: client, waiting: [], arrivalMs: 0 },
      server: { endpoint: null, waiting: [], arrivalMs: 0 },
    };
    this.send('server', 'open');
  }

  get client(): string {
    return this.#route.client;
  }

  send(to: Side, packet: Packet): void {
    if (typeof packet !== 'string') this.#route.onData?.(packet, to);
    if (this.#to[to].waiting.push(packet) === 1) this.#transmit(to, 0);
  }

  /** Closes one end. What it has written still arrives, but a handshake is given up. */
  close(side: Side): void {
    const other = side === 'client' ? 'server' : 'client';
    this.#to[side].endpoint = null;
    if (this.#to[other].waiting[0] === 'open') this.#to[other].waiting.length = 0;
    else this.send(other, 'end');
  }

  /** Ends the connection at both ends. */
  reset(afterMs?: number): void {
    for (const side of ['client', 'server'] as const) {
      this.#to[side].waiting.length = 0;
      this.#deliver(side, 'reset', afterMs ?? 2 * this.#route.delayMs());
    }
  }

  /** Loses all its packets from now on, as a gateway does that has forgotten it. */
  drop(): void {
    this.#isDropped = true;
  }

  #transmit(to: Side, losses: number): void {
    const { waiting } = this.#to[to];
    if (waiting.length === 0) return;
    const fate = this.#isDropped ? 'silent' : this.#route.fate();
    const delayMs = this.#route.delayMs();
    if (fate === 'open') for (const packet of waiting.splice(0)) this.#deliver(to, packet, delayMs);
    else if (fate === 'refused') this.reset();
    else if (fate === 'blocked') this.reset(0);
    else {
      const firstMs = waiting[0] === 'open' ? SYN_RETRY_MS : MIN_RETRY_MS + 2 * delayMs;
      this.#clock.after(Math.min(MAX_RETRY_MS, firstMs * 2 ** losses), () => this.#transmit(to, losses + 1));
    }
  }

  #deliver(to: Side, packet: Packet, delayMs: number): void {
    const direction = this.#to[to];
    const { nowMs } = this.#clock;
    direction.arrivalMs = Math.max(direction.arrivalMs, nowMs + delayMs);
    this.#clock.after(direction.arrivalMs - nowMs, () => {
      if (to === 'client' || packet !== 'open') return direction.endpoint?.(packet);
      // The server answers each handshake: that of TCP, and that of TLS.
      direction.endpoint ??= this.#route.accept(this);
      this.send('client', 'open');
    });
  }
}
