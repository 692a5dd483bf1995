import { FORGET_MS } from '../verdicts/timing.ts';

/** A monitor is asked again for a route after this long, because it may have been upgraded. It may log each request. */
const PAUSE_MS = 15_000;

/** Remembers which routes the Go monitors and earlier releases lack. A monitor is named by its base URL. */
export class MissingRoutes {
  readonly #now: () => number;
  readonly #refusedMs = new Map<string, number>();

  /** @param now a monotonic clock */
  constructor(now: () => number) {
    this.#now = now;
  }

  add(url: string, route: string): void {
    const nowMs = this.#now();
    for (const [key, refusedMs] of this.#refusedMs)
      if (nowMs - refusedMs > FORGET_MS) this.#refusedMs.delete(key);
    this.#refusedMs.set(url + route, nowMs);
  }

  delete(url: string, route: string): void {
    this.#refusedMs.delete(url + route);
  }

  /** Returns true if a monitor has refused the last request for a route. */
  has(url: string, route: string): boolean {
    return this.#refusedMs.has(url + route);
  }

  /** Returns true if it is too early to ask again. */
  isPaused(url: string, route: string): boolean {
    return this.#now() - (this.#refusedMs.get(url + route) ?? Number.NEGATIVE_INFINITY) < PAUSE_MS;
  }
}
