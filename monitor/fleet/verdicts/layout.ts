import { hash } from 'node:crypto';
import { endpointOf } from '../../../common/snapshot/cache-identity.ts';
import type { ObservedCache } from './address.ts';
import type { Runs } from './runs.ts';

const hashOf = (texts: readonly string[]): string => hash('sha256', JSON.stringify(texts)).slice(0, 16);

/** Numbers the caches of the CDN, so that monitors with the same `hash` can name many of them in a few bytes. */
export class Layout {
  readonly hash: string;
  readonly #caches: readonly ObservedCache[];
  #endpoints: string | undefined;

  /** Sets the `index` of each cache. Those of a cachegroup are neighbours. */
  constructor(byCachegroup: Iterable<readonly ObservedCache[]>) {
    this.#caches = [...byCachegroup].flat();
    for (const [index, cache] of this.#caches.entries()) cache.index = index;
    this.hash = hashOf(this.#caches.map(({ name }) => name));
  }

  /** The hash of their addresses and ports. */
  get endpoints(): string {
    this.#endpoints ??= hashOf(this.#caches.map(({ state }) => endpointOf(state.monitored.server)));
    return this.#endpoints;
  }

  cachesIn(runs: Runs): ObservedCache[] {
    const caches: ObservedCache[] = [];
    for (let at = 0, index = 0; at + 1 < runs.length; at += 2) {
      index += runs[at] ?? 0;
      const end = Math.min(index + (runs[at + 1] ?? 0), this.#caches.length);
      for (; index < end; index++) caches.push(this.#caches[index] as ObservedCache);
    }
    return caches;
  }
}
