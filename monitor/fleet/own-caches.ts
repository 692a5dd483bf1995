import { type CacheState, hasOwnVerdict, isKnown, isPolledLocally } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { KnownToOthers } from './verdicts/knowledge.ts';

/** Finds the caches that this monitor reports in `?raw`. A last state or a poll that measures less must not override another's. */
export class OwnCaches {
  #list: readonly CacheState[] = [];
  #key = '';

  /** Returns the same list until any cache changes. */
  list(
    caches: KnownToOthers['caches'],
    { polledLocally, changeRevision }: Pick<CacheStates, 'polledLocally' | 'changeRevision'>,
  ): readonly CacheState[] {
    const unsure = new Set<string>();
    for (const { name, state } of caches.notable)
      if (isPolledLocally(state) && (caches.isUnknown(name) || caches.cannotMeasureVerdict(name)))
        unsure.add(name);
    const key = JSON.stringify([changeRevision, ...unsure]);
    if (key !== this.#key)
      this.#list = polledLocally.filter(
        (one) => hasOwnVerdict(one) && isKnown(one) && !unsure.has(one.monitored.name),
      );
    this.#key = key;
    return this.#list;
  }
}
