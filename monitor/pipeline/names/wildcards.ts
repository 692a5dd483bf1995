import { bareName } from '../../../common/final-dot.ts';
import type { Timers } from '../../../common/time.ts';
import type { NameSystem } from './look-up.ts';

/** Only a wildcard has an address for this label. */
export const UNUSED_LABEL = 'no-such-cache';

/** Finds the addresses that DNS gives to any name in a domain. */
export class Wildcards {
  readonly #system: NameSystem;
  readonly #timers: Timers;
  /** Keyed by the name that was asked for, oldest first. */
  readonly #asked = new Map<string, { readonly atMs: number; readonly found: Promise<readonly string[]> }>();

  constructor(system: NameSystem, timers: Timers) {
    this.#system = system;
    this.#timers = timers;
  }

  /**
   * Returns the addresses that a name would have without a record of its own.
   *
   * @param isAbsolute as in `Answer`
   * @param isUrgent needs a lookup of the last second, and not of the last minute
   */
  async beside(name: string, isAbsolute: boolean, isUrgent: boolean): Promise<readonly string[]> {
    const bare = bareName(name);
    if (/(^|\.)localhost$/.test(bare) || (await this.#system.listed(bare)).length > 0) return [];
    const sibling = bare.replace(/^[^.]*/, UNUSED_LABEL) + (isAbsolute ? '.' : '');
    const nowMs = this.#timers.now();
    for (const [old, { atMs }] of this.#asked) {
      if (nowMs - atMs < 60_000) break;
      this.#asked.delete(old);
    }
    if (isUrgent && nowMs - (this.#asked.get(sibling)?.atMs ?? nowMs) >= 1000) this.#asked.delete(sibling);
    // The lookup fails wherever there is no wildcard.
    const ask = () => ({ atMs: nowMs, found: this.#system.resolve(sibling, 0).catch(() => []) });
    return this.#asked.getOrInsertComputed(sibling, ask).found;
  }
}
