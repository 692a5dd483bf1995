import type { IncomingMessage } from 'node:http';
import { PeerTraffic } from './peer-traffic.ts';

/** Counts the responses of data routes since the process started. */
export class RequestCounters {
  readonly peers = new PeerTraffic();
  readonly #byRoute = new Map<string, Map<number, number>>();
  readonly #onRouter: (address: string, userAgent: string) => void;

  /** @param onRouter called when a router or a DNS server has asked for verdicts */
  constructor(onRouter: (address: string, userAgent: string) => void = () => {}) {
    this.#onRouter = onRouter;
  }

  /**
   * Returns the function that counts a response of this route. Other clients than routers are counted
   * separately: monitors send a query, and the health clients of caches have Go's `User-Agent`.
   */
  counterOf(route: string): (status: number, url: string, request: IncomingMessage) => void {
    // The usual statuses start at 0, so that the first response shows as an increase.
    const usual = [200, 503].map((status) => [status, 0] as const);
    this.#byRoute.set(route, new Map(usual));
    const byOthers = `${route}?`;
    return (status, url, { headers, socket }) => {
      const userAgent = headers['user-agent'] ?? '';
      const key = url.includes('?') || userAgent.startsWith('Go-http-client/') ? byOthers : route;
      const isForVerdicts = key === '/publish/CrStates' || route === '/api/cache-health';
      if (isForVerdicts && !userAgent.startsWith('Mozilla/'))
        this.#onRouter(socket.remoteAddress ?? 'unknown', userAgent);
      const counts = this.#byRoute.get(key) ?? new Map<number, number>();
      this.#byRoute.set(key, counts.set(status, (counts.get(status) ?? 0) + 1));
    };
  }

  /** Route path → status → count. A path that ends in `?` counts clients other than routers. */
  get routes(): ReadonlyMap<string, ReadonlyMap<number, number>> {
    return this.#byRoute;
  }
}
