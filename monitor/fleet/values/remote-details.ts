import { requestProblem } from '../../../common/http/connections.ts';
import type { CacheName } from '../../../common/ids.ts';
import { DETAILS_ROUTE } from '../../api/paths.ts';
import type { MonitorClient } from '../links/monitor-client.ts';
import { type DetailsResult, readDetails } from './details-format.ts';
import type { ValuesExchange } from './values-exchange.ts';

export interface RemoteDetailsOptions {
  readonly client: MonitorClient;
  readonly cdn: () => string;
  readonly pathsTo: (cache: CacheName) => ReturnType<ValuesExchange['pathsTo']>;
  /** The monotonic clock. */
  readonly now: () => number;
  readonly wallNow: () => number;
  readonly timeoutMs?: number;
}

/** The longest path: a third site, the owner's site, the owner's group, and the member that polls the cache. */
export const MAX_HOPS = 4;

/** The web UI gives up after 8 s, and `status` after 10 s. */
const TIMEOUT_MS = 3000;

/** Requests for one cache share a result for this long, and at most `MAX_SHARED` are running or kept. */
const SHARED_MS = 1000;
export const MAX_SHARED = 32;

const MAX_ATTEMPTS = 3;
const MAX_BYTES = 2 ** 20;

const failed = (error: string): DetailsResult => ({ details: null, error });

/** Fetches the details of a cache from a monitor that polls it, along the path on which its values came. */
export class RemoteDetails {
  readonly #options: RemoteDetailsOptions;
  readonly #shared = new Map<string, { readonly result: Promise<DetailsResult>; untilMs: number }>();

  constructor(options: RemoteDetailsOptions) {
    this.#options = options;
  }

  /**
   * Never rejects.
   *
   * @param hops the number of monitors that the request may still visit
   */
  fetch(cache: CacheName, hops = MAX_HOPS): Promise<DetailsResult> {
    if (hops < 1) return Promise.resolve(failed('the monitors disagree on which of them polls the cache'));
    const { now } = this.#options;
    for (const [key, { untilMs }] of this.#shared) if (untilMs <= now()) this.#shared.delete(key);
    // A request that comes back in a loop has fewer hops, so it does not wait for itself.
    const key = `${hops} ${cache}`;
    const known = this.#shared.get(key);
    if (known !== undefined) return known.result;
    if (this.#shared.size >= MAX_SHARED)
      return Promise.resolve(failed('too many caches are being viewed; try again in a few seconds'));
    const entry = { result: this.#ask(cache, hops), untilMs: Number.POSITIVE_INFINITY };
    this.#shared.set(key, entry);
    return entry.result.finally(() => {
      entry.untilMs = now() + SHARED_MS;
    });
  }

  async #ask(cache: CacheName, hops: number): Promise<DetailsResult> {
    const { client, pathsTo, cdn, now, wallNow, timeoutMs = TIMEOUT_MS } = this.#options;
    const paths = pathsTo(cache);
    const endMs = now() + timeoutMs;
    // Only the first monitor tries other paths, so requests do not multiply on the way.
    const usable = paths
      .filter(({ error }) => error === undefined)
      .slice(0, hops === MAX_HOPS ? MAX_ATTEMPTS : 1);
    let problem: unknown = paths[0]?.error ?? 'no monitor reports the cache';
    for (const { url } of usable) {
      if (now() >= endMs) break;
      const sentMs = wallNow();
      try {
        const query = `cache=${encodeURIComponent(cache)}&hops=${hops - 1}`;
        const body = await client.json(`${url}${DETAILS_ROUTE}?${query}`, {
          timeoutMs: endMs - now(),
          maxBytes: MAX_BYTES,
        });
        const result = readDetails(body, { cdn: cdn(), cache, sentMs, arrivedMs: wallNow() });
        if (result.error === null) return result;
        problem = result.error;
      } catch (error) {
        problem = error;
      }
    }
    return failed(typeof problem === 'string' ? problem : requestProblem(problem));
  }
}
