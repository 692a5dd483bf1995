import type { SimulatedClock } from './machine/clock.ts';
import type { Accept, Connection } from './machine/connection.ts';

/** The connections that a server has accepted, so that it can close them. */
export class OpenConnections {
  /** The server closes a connection that is idle for this long. */
  keepAliveMs = Number.POSITIVE_INFINITY;
  readonly #clock: SimulatedClock;
  /** The time of each one's last response, or null while a request is awaited or running. */
  readonly #idleSinceMs = new Map<Connection, number | null>();

  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  /** Returns a server like the given one, whose connections are listed here. */
  track(accept: Accept): Accept {
    return (connection) => {
      const server = accept(connection);
      this.#idleSinceMs.set(connection, null);
      return (packet) => {
        if (packet === 'end' || packet === 'reset') this.#idleSinceMs.delete(connection);
        else this.#idleSinceMs.set(connection, null);
        server(packet);
      };
    };
  }

  /** Notes that the server has responded on a connection. */
  responded(connection: Connection): void {
    const { nowMs } = this.#clock;
    if (!this.#idleSinceMs.has(connection)) return;
    this.#idleSinceMs.set(connection, nowMs);
    if (Number.isFinite(this.keepAliveMs))
      this.#clock.after(this.keepAliveMs, () => {
        if (this.#idleSinceMs.get(connection) === nowMs) this.#close(connection);
      });
  }

  /** Does what a reload does. */
  closeIdle(): void {
    for (const [connection, sinceMs] of this.#idleSinceMs) if (sinceMs !== null) this.#close(connection);
  }

  /** Does what the kernel does after a crash. */
  closeAll(): void {
    for (const connection of this.#idleSinceMs.keys()) this.#close(connection);
  }

  #close(connection: Connection): void {
    this.#idleSinceMs.delete(connection);
    connection.close('server');
  }
}
