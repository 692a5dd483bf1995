import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import { type CacheState, needsMorePolls } from '../../health/cache-state.ts';

/** The caches that belong to another monitor now, but are polled here until their new owner reports them. */
export class Handover {
  /** The start of each cache's handover, on the monotonic clock. */
  readonly #leaving = new Map<CacheName, number>();
  /** The caches that `overdue` has already returned. */
  readonly #overdue = new Set<CacheName>();

  begin(cache: CacheName, nowMs: number): void {
    if (!this.#leaving.has(cache)) this.#leaving.set(cache, nowMs);
  }

  /** Ends a handover because the new owner polls the cache, or the cache came back or was removed. */
  end(cache: CacheName): void {
    this.#overdue.delete(cache);
    this.#leaving.delete(cache);
  }

  isLeaving(cache: CacheName): boolean {
    return this.#leaving.has(cache);
  }

  /** Returns the age of a cache's handover, or null if there is none. */
  leavingForMs(cache: CacheName, nowMs: number): number | null {
    const sinceMs = this.#leaving.get(cache);
    return sinceMs === undefined ? null : nowMs - sinceMs;
  }

  /** Returns, once each, the caches whose handover has taken `timeoutMs` although their new owner answers. */
  overdue(nowMs: number, timeoutMs: number, hasOwner: (cache: CacheName) => boolean): readonly CacheName[] {
    const overdue: CacheName[] = [];
    for (const [cache, sinceMs] of this.#leaving) {
      if (nowMs - sinceMs < timeoutMs || this.#overdue.has(cache) || !hasOwner(cache)) continue;
      this.#overdue.add(cache);
      overdue.push(cache);
    }
    return overdue;
  }

  get caches(): Iterable<CacheName> {
    return this.#leaving.keys();
  }

  get size(): number {
    return this.#leaving.size;
  }
}

/** The progress of a monitor with an assignment. The operator waits for it in a handover. */
export interface Progress {
  /** The highest revision whose caches this monitor has all polled, or 0 if there is none yet. */
  readonly polledRevision: number;
  /** The group's cachegroups in which this monitor still lacks a verdict on one of its caches. */
  readonly unpolled: readonly CachegroupName[];
}

/** Tracks up to which revision this monitor has polled its share of the caches. */
export class PollProgress {
  #polledRevision = 0;

  /** @param states the caches that may need more polls, or null if this assignment is not applied yet */
  update(document: AssignmentDocument, states: readonly CacheState[] | null): Progress {
    const own = new Set(document.groups.find(({ name }) => name === document.group)?.cachegroups);
    if (states === null) return { polledRevision: this.#polledRevision, unpolled: [...own] };
    const unpolled = new Set<CachegroupName>();
    for (const state of states) {
      const { cachegroup } = state.monitored.server;
      // Caches taken over from an unreachable group are not part of the assignment.
      if (needsMorePolls(state) && own.has(cachegroup)) unpolled.add(cachegroup);
    }
    if (unpolled.size === 0) this.#polledRevision = Math.max(this.#polledRevision, document.revision);
    return { polledRevision: this.#polledRevision, unpolled: [...unpolled] };
  }
}
