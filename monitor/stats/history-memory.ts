import type { CacheHistory } from './cache-history.ts';
import type { StatLayout } from './stat-layout.ts';

/** Every cache may use this much: enough for 5,000 names. */
const FREE_BYTES = 512 * 1024;

/** A cache may use more than this only while half of the limit is free, so the largest cannot take it all. */
const MODEST_BYTES = 2 * 2 ** 20;

interface Use {
  readonly layout: StatLayout;
  readonly textBytes: number;
}

/** Shares out the heap that all caches have for names and texts. Names that caches share count once. */
export class HistoryMemory {
  readonly #limitBytes: number;
  readonly #uses = new Map<CacheHistory, Use>();
  readonly #users = new Map<StatLayout, number>();
  #bytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** How much a history may use with its next sample. */
  roomFor(history: CacheHistory): number {
    const use = this.#uses.get(history);
    const ofOthers = this.#bytes - (use === undefined ? 0 : use.layout.bytes + use.textBytes);
    const modest = Math.min(MODEST_BYTES, this.#limitBytes - ofOthers);
    return Math.max(FREE_BYTES, modest, this.#limitBytes / 2 - ofOthers);
  }

  /** Counts what a history uses now. */
  count(history: CacheHistory): void {
    const { layout, textBytes } = history;
    const before = this.#uses.get(history);
    if (before?.layout === layout && before.textBytes === textBytes) return;
    this.release(history);
    this.#uses.set(history, { layout, textBytes });
    this.#add({ layout, textBytes }, 1);
  }

  release(history: CacheHistory): void {
    const use = this.#uses.get(history);
    if (use !== undefined) this.#add(use, -1);
    this.#uses.delete(history);
  }

  #add({ layout, textBytes }: Use, sign: 1 | -1): void {
    const before = this.#users.get(layout) ?? 0;
    if (before + sign === 0) this.#users.delete(layout);
    else this.#users.set(layout, before + sign);
    this.#bytes += sign * (textBytes + (before === 0 || before + sign === 0 ? layout.bytes : 0));
  }
}
