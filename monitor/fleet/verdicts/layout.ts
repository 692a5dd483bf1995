import { createHash } from 'node:crypto';
import type { ObservedCache } from './address.ts';

/** Numbers the caches of the CDN, so that monitors with the same `hash` can name many of them in a few bytes. */
export class Layout {
  readonly hash: string;
  readonly #caches: readonly ObservedCache[];

  /** Sets the `index` of each cache. Those of a cachegroup are neighbours. */
  constructor(byCachegroup: Iterable<readonly ObservedCache[]>) {
    this.#caches = [...byCachegroup].flat();
    for (const [index, cache] of this.#caches.entries()) cache.index = index;
    const names = JSON.stringify(this.#caches.map(({ name }) => name));
    this.hash = createHash('sha256').update(names).digest('hex').slice(0, 16);
  }

  /** Returns the caches that `toRuns` has named. */
  cachesIn(runs: readonly number[]): ObservedCache[] {
    const caches: ObservedCache[] = [];
    let end = 0;
    for (let at = 0; at + 1 < runs.length; at += 2) {
      const start = end + (runs[at] ?? 0);
      end = start + (runs[at + 1] ?? 0);
      for (const cache of this.#caches.slice(start, end)) caches.push(cache);
    }
    return caches;
  }
}

/** Returns pairs of numbers: how many caches to skip, and how many to take. */
export function toRuns(indexes: readonly number[]): number[] {
  const runs: number[] = [];
  let end = 0;
  for (const index of Uint32Array.from(indexes).sort()) {
    if (index === end && runs.length > 0) runs.push((runs.pop() ?? 0) + 1);
    else runs.push(index - end, 1);
    end = index + 1;
  }
  return runs;
}
