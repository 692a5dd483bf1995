import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** The bytes include headers and count after compression, without TLS. */
export interface Traffic {
  requests: number;
  receivedBytes: number;
  sentBytes: number;
}

/** All releases and the Go monitor start their `User-Agent` with this. */
const MONITOR_AGENT = 'traffic_monitor/';

/** Counts what this monitor serves to other monitors, by route. */
export class PeerTraffic {
  readonly #byRoute = new Map<string, Traffic>();
  /** The bytes of each connection that belong to earlier requests, or have been counted. */
  readonly #counted = new WeakMap<Socket, { read: number; written: number }>();
  /** One function for each response in progress, which counts its bytes so far. A stream may never end. */
  readonly #open = new Set<() => void>();

  /** Counts a request and its response, if it comes from a monitor. */
  count(route: string, { headers, socket }: IncomingMessage, response: ServerResponse): void {
    if (!headers['user-agent']?.startsWith(MONITOR_AGENT)) return;
    const traffic = this.#byRoute.getOrInsertComputed(route, () => ({
      requests: 0,
      receivedBytes: 0,
      sentBytes: 0,
    }));
    const counted = this.#counted.getOrInsertComputed(socket, () => ({ read: 0, written: 0 }));
    traffic.requests++;
    traffic.receivedBytes += socket.bytesRead - counted.read;
    counted.read = socket.bytesRead;
    const countSent = (): void => {
      // A socket that is destroyed forgets the bytes that it had queued.
      const bytes = Math.max(0, socket.bytesWritten - counted.written);
      traffic.sentBytes += bytes;
      counted.written += bytes;
    };
    this.#open.add(countSent);
    response.once('close', () => {
      countSent();
      this.#open.delete(countSent);
    });
  }

  /** Returns the totals since the start of the process, keyed by route. */
  collect(): ReadonlyMap<string, Readonly<Traffic>> {
    for (const countSent of this.#open) countSent();
    return this.#byRoute;
  }
}
