import type { ServerResponse } from 'node:http';

/** The kernel takes a smaller body at once. */
const UNCOUNTED_BYTES = 65_536;

const LIMIT_BYTES = 128 * 2 ** 20;

/**
 * Limits the memory of bodies that clients have not read yet. Clients share a body, but each client that
 * does not read keeps its version of it. Over the limit, those with the oldest versions are disconnected.
 */
export class UnreadBodies {
  readonly #limitBytes: number;
  /** Oldest first. */
  readonly #readers = new Map<Buffer, Set<Pick<ServerResponse, 'destroy'>>>();

  constructor(limitBytes: number = LIMIT_BYTES) {
    this.#limitBytes = limitBytes;
  }

  /** @returns what to call when the response has ended; null: the body does not count */
  hold(body: Buffer, response: Pick<ServerResponse, 'destroy'>): (() => void) | null {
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
