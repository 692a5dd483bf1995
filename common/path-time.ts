import { RecentMinimum } from './recent-minimum.ts';

/** Measures the round trip to a far cachegroup. A slow cache must not be able to pass for a long path. */
export class PathTime {
  /** The kernel answers a handshake, however busy the cache's program is. */
  readonly handshakes = new RecentMinimum();
  /** From a request to the headers of its response. */
  readonly responses = new RecentMinimum();
  readonly #toOwnerMs: () => number;

  /** @param toOwnerMs returns the round trip to the cachegroup's own monitors, for a path on which a proxy answers handshakes */
  constructor(toOwnerMs: () => number = () => 0) {
    this.#toOwnerMs = toOwnerMs;
  }

  get roundTripMs(): number {
    const distanceMs = Math.max(this.handshakes.value ?? 0, this.#toOwnerMs());
    return Math.min(distanceMs, this.responses.value ?? distanceMs);
  }
}
