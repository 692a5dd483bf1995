/** Counts the answers of data routes since the process started. An answer costs one addition. */
export class RequestTally {
  readonly #byRoute = new Map<string, Map<number, number>>();

  /**
   * Returns the function to call for each answer of a route, with its status, the requested URL and the
   * `User-Agent`. Requests that do not come from routers are counted separately: other monitors request
   * CrStates with a query, and the health clients of caches are written in Go.
   */
  counterOf(route: string): (status: number, url: string, userAgent?: string) => void {
    // The usual statuses start at 0, so that the first answer shows as an increase.
    const usual = [200, 503].map((status) => [status, 0] as const);
    this.#byRoute.set(route, new Map(usual));
    const byOthers = `${route}?`;
    return (status, url, userAgent = '') => {
      const asked = url.includes('?') || userAgent.startsWith('Go-http-client/') ? byOthers : route;
      const answers = this.#byRoute.get(asked) ?? new Map<number, number>();
      this.#byRoute.set(asked, answers.set(status, (answers.get(status) ?? 0) + 1));
    };
  }

  /** Path of the route → status → answers. A `?` after the path: requests that do not come from routers. */
  get routes(): ReadonlyMap<string, ReadonlyMap<number, number>> {
    return this.#byRoute;
  }
}
