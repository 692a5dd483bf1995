import { createHash } from 'node:crypto';
import type { Block, ObservedCache } from './address.ts';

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
    return rangesOf(runs).flatMap(([start, end]) => this.#caches.slice(start, end));
  }

  /** One cache for each record: the first of each block, and all that are in none. */
  get records(): ObservedCache[] {
    return this.recordsIn([0, this.#caches.length], () => true);
  }

  /** Returns the `records` in these runs. It ends each block that is only partly in them, or that does not `fit`. */
  recordsIn(runs: readonly number[], fits: (block: Block) => boolean): ObservedCache[] {
    const records: ObservedCache[] = [];
    for (const [start, end] of rangesOf(runs)) {
      for (let index = start; index < Math.min(end, this.#caches.length); ) {
        const cache = this.#caches[index] as ObservedCache;
        const { block } = cache;
        if (block && (block.first !== cache || index + block.caches.length > end || !fits(block)))
          block.end();
        records.push(cache);
        index += cache.block?.caches.length ?? 1;
      }
    }
    return records;
  }
}

function rangesOf(runs: readonly number[]): (readonly [start: number, end: number])[] {
  const ranges: [number, number][] = [];
  for (let at = 0, end = 0; at + 1 < runs.length; at += 2) {
    const start = end + (runs[at] ?? 0);
    end = start + (runs[at + 1] ?? 0);
    ranges.push([start, end]);
  }
  return ranges;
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
