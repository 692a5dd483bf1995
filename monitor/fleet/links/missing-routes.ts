import { announcedRoutes, OPTIONAL_ROUTES } from '../../api/paths.ts';
import { FORGET_MS } from '../verdicts/timing.ts';

/** A monitor is asked again for a route after this long, because it may have been upgraded. It may log each request. */
const PAUSE_MS = 15_000;

/** Knows which routes other monitors lack. A monitor is named by its base URL. */
export class MissingRoutes {
  readonly #now: () => number;
  /** The latest news of each route of each monitor. */
  readonly #routes = new Map<string, { readonly isMissing: boolean; readonly timeMs: number }>();

  /** @param now a monotonic clock */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Takes the `ROUTES_HEADER` of a response. Go monitors and proxies send none. */
  readAnnouncement(requestUrl: string, header: unknown): void {
    const [, url = '', asked = ''] = /^([^?]*)(\/api\/[^?]*)/.exec(requestUrl) ?? [];
    if (typeof header !== 'string') {
      if (!this.has(url, asked)) this.delete(url, asked);
      return;
    }
    const announced = announcedRoutes(header);
    for (const route of OPTIONAL_ROUTES) {
      if (!announced.includes(route)) this.#set(url + route, true);
      // A proxy may keep the other routes from this monitor.
      else if (route === asked) this.#set(url + route, false);
    }
  }

  /** Notes an error that suggests a missing route. It does not count if the response has announced that route. */
  refused(url: string, route: string): void {
    if (this.#routes.get(url + route)?.isMissing !== false) this.#set(url + route, true);
  }

  delete(url: string, route: string): void {
    this.#routes.delete(url + route);
  }

  has(url: string, route: string): boolean {
    return this.#routes.get(url + route)?.isMissing === true;
  }

  /** Returns true if it is too early to ask again. */
  isPaused(url: string, route: string): boolean {
    const news = this.#routes.get(url + route);
    return news?.isMissing === true && this.#now() - news.timeMs < PAUSE_MS;
  }

  #set(key: string, isMissing: boolean): void {
    const nowMs = this.#now();
    // A monitor that has not been asked for this long has left the CDN.
    for (const [other, { timeMs }] of this.#routes)
      if (nowMs - timeMs > FORGET_MS) this.#routes.delete(other);
    this.#routes.set(key, { isMissing, timeMs: nowMs });
  }
}
