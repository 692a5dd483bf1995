import { PeerTraffic } from './peer-traffic.ts';

/** Counts the responses of data routes since the process started. */
export class RequestCounters {
  readonly peers = new PeerTraffic();
  readonly #byRoute = new Map<string, Map<number, number>>();

  /**
   * Returns the function that counts a response of this route. Other clients than routers are counted
   * separately: monitors send a query, and the health clients of caches have Go's `User-Agent`.
   */
  counterOf(route: string): (status: number, url: string, userAgent?: string) => void {
    // The usual statuses start at 0, so that the first response shows as an increase.
    const usual = [200, 503].map((status) => [status, 0] as const);
    this.#byRoute.set(route, new Map(usual));
    const byOthers = `${route}?`;
    return (status, url, userAgent = '') => {
      const key = url.includes('?') || userAgent.startsWith('Go-http-client/') ? byOthers : route;
      const counts = this.#byRoute.get(key) ?? new Map<number, number>();
      this.#byRoute.set(key, counts.set(status, (counts.get(status) ?? 0) + 1));
    };
  }

  /** Route path → status → count. A path that ends in `?` counts clients other than routers. */
  get routes(): ReadonlyMap<string, ReadonlyMap<number, number>> {
    return this.#byRoute;
  }
}
