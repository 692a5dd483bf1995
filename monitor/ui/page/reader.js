/** Reads routes of this monitor regularly, but never twice at a time. A hidden page reads little, and slowly. */
import { monitorNow } from './clock.js';

const TIMEOUT_MS = 8000;

/** Reads a route once. Paths are relative, so that the page also works behind a proxy's prefix.
 * @param {string} route */
export async function read(route) {
  const response = await fetch(route, { cache: 'no-cache', signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (response.status !== 200) throw new Error(`${route} answers with status ${response.status}`);
  return { document: await response.json(), etag: response.headers.get('etag') };
}

/** The routes that do not answer now. */
export class Failures {
  #failing = new Set();
  #sinceMs = 0;
  #onChange;

  /** @param {(routes: readonly string[], sinceMs: number) => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /** @param {string} route @param {boolean} failed */
  report(route, failed) {
    if (failed === this.#failing.has(route)) return;
    if (failed && this.#failing.size === 0) this.#sinceMs = monitorNow();
    if (failed) this.#failing.add(route);
    else this.#failing.delete(route);
    this.#onChange([...this.#failing], this.#sinceMs);
  }
}

/** One route that is read every few seconds. */
export class Reader {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {string | null} */
  #etag = null;
  #busy = false;
  #again = false;
  #readMs = Number.NEGATIVE_INFINITY;
  #options;

  /**
   * @param {object} options
   * @param {string | (() => string)} options.route
   * @param {number} options.everyMs
   * @param {number} [options.hiddenMs] how often to read while the page is hidden; absent: never
   * @param {(document: any) => void} options.show called when the answer has changed
   * @param {Failures} [options.failures] for routes that must answer
   * @param {() => void} [options.onFailure]
   */
  constructor(options) {
    this.#options = options;
    document.addEventListener('visibilitychange', () => {
      if (!document.hidden) this.hurry();
    });
  }

  start() {
    if (this.#timer === undefined) this.refresh();
  }

  stop() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#again = false;
  }

  /** Starts or stops. @param {boolean} isNeeded @param {boolean} [isOtherRoute] than before: reads it now */
  follow(isNeeded, isOtherRoute = false) {
    if (isOtherRoute) this.forget();
    if (!isNeeded || isOtherRoute) this.stop();
    if (isNeeded) this.start();
  }

  /** Shows the next answer even if it has not changed. */
  forget() {
    this.#etag = null;
  }

  /** Reads now, unless it is stopped. */
  hurry() {
    if (this.#timer !== undefined) this.refresh();
  }

  /** Reads now. If a request is already running, reads once more after it. */
  refresh() {
    const { everyMs, hiddenMs = Number.POSITIVE_INFINITY } = this.#options;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.refresh(), everyMs);
    const isDue = Number.isFinite(hiddenMs) && Math.abs(Date.now() - this.#readMs) >= hiddenMs;
    if (document.hidden && !isDue) return;
    if (this.#busy) this.#again = true;
    else this.#read();
  }

  get #route() {
    const { route } = this.#options;
    return typeof route === 'string' ? route : route();
  }

  async #read() {
    const { show, failures, onFailure } = this.#options;
    const route = this.#route;
    this.#busy = true;
    this.#readMs = Date.now();
    const answer = await read(route).catch(() => null);
    this.#busy = false;
    failures?.report(route, answer === null);
    const isWanted = route === this.#route;
    if (this.#again) {
      this.#again = false;
      this.#read();
    }
    if (!isWanted) return;
    if (answer === null) onFailure?.();
    else if (answer.etag === null || answer.etag !== this.#etag) show(answer.document);
    this.#etag = answer?.etag ?? null;
  }
}
