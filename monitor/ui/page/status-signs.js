/**
 * The title and icon of the browser's tab, and the "live" sign. They must never look better than the CDN is.
 * @import { MonitorGroups, Overview } from '../types.ts'
 */
import { byId, setAttribute, setText } from './dom.js';
import { hasNoResults, iconOf, statusOf } from './status.js';

/** After this long without an answer the page is not live: two requests have got none. */
const LIVE_MS = 6000;

export class StatusSigns {
  /** @type {{ overview: Overview | null, servicesDown: number, groups: MonitorGroups | null }} */
  #known = { overview: null, servicesDown: 0, groups: null };
  /** @type {readonly string[]} */
  #failing = [];
  #answeredMs = 0;
  #isPaused = false;

  constructor() {
    setInterval(() => this.#show(), 1000);
    // A browser may stop all scripts of a background tab. Then its title cannot follow the CDN.
    document.addEventListener('freeze', () => {
      this.#isPaused = true;
      this.#show();
    });
    this.#show();
  }

  /** @param {{ overview?: Overview, servicesDown?: number, groups?: MonitorGroups }} news */
  take(news) {
    this.#known = { ...this.#known, ...news };
    if (news.overview !== undefined) [this.#answeredMs, this.#isPaused] = [Date.now(), false];
    this.#show();
  }

  /** @param {readonly string[]} routes those that do not answer */
  takeFailures(routes) {
    this.#failing = routes;
    this.#show();
  }

  #show() {
    const { overview } = this.#known;
    // A hidden page does not request all routes, so older failures of the others mean nothing.
    const isSilent = this.#failing.includes('api/overview');
    const silence = isSilent ? 'not answering' : this.#isPaused ? 'paused' : null;
    const { level, title } = statusOf({ ...this.#known, silence });
    if (document.title !== title) document.title = title;
    setAttribute(byId('icon'), 'href', iconOf(level));
    setAttribute(byId('icon'), 'data-level', level);
    const isAnswering = this.#failing.length === 0 && Date.now() - this.#answeredMs < LIVE_MS;
    const isLive = isAnswering && overview?.snapshot != null && !hasNoResults(overview);
    setAttribute(byId('live'), 'data-live', String(isLive));
    setText(byId('live'), isLive ? 'live' : 'not live');
  }
}
