import type { SiteStatus } from '../../common/sites/site-status.ts';

export interface Verdict {
  readonly isAvailable: boolean;
  readonly status?: string;
}

/** By cache name. */
export type Verdicts = ReadonlyMap<string, Verdict>;

/** Reads a Traffic Monitor's state over HTTP. Every request fails after two seconds. */
export class MonitorView {
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  /** Returns true once it has a state for all of its caches. Until then its routes return 503. */
  async isReady(): Promise<boolean> {
    try {
      const response = await this.#get('/publish/CrStates');
      await response.arrayBuffer();
      return response.status === 200;
    } catch {
      return false;
    }
  }

  /** Returns the verdicts that routers get, or null if the monitor serves none. */
  async verdicts(): Promise<Verdicts | null> {
    const states = (await this.#json('/publish/CrStates')) as {
      readonly caches?: Record<string, Verdict>;
    } | null;
    return states?.caches ? new Map(Object.entries(states.caches)) : null;
  }

  /** Returns null if the monitor does not respond, or has no site. */
  async site(): Promise<SiteStatus | null> {
    const groups = (await this.#json('/api/monitor-groups?brief')) as { readonly site?: SiteStatus } | null;
    return groups?.site ?? null;
  }

  async #json(path: string): Promise<unknown> {
    try {
      const response = await this.#get(path);
      const text = await response.text();
      return response.status === 200 ? JSON.parse(text) : null;
    } catch {
      return null;
    }
  }

  #get(path: string): Promise<Response> {
    return fetch(`${this.#url}${path}`, { signal: AbortSignal.timeout(2000), redirect: 'manual' });
  }
}
