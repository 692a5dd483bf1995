import type { DeliveryServiceId } from '../../../common/ids.ts';
import { setOf, type Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';

/** The states have a new list of caches for each snapshot. */
const known = new WeakMap<readonly CacheState[], ReadonlySet<DeliveryServiceId>>();

/** The delivery services that have caches. Worked out once for each snapshot. */
export function* assignedServices(caches: readonly CacheState[]): Work<ReadonlySet<DeliveryServiceId>> {
  const found = known.get(caches);
  if (found !== undefined) return found;
  const assigned = new Set<DeliveryServiceId>();
  // Many caches share one list.
  for (const list of yield* setOf(caches, ({ subject }) => subject.deliveryServices)) {
    for (const id of list) assigned.add(id);
    yield;
  }
  known.set(caches, assigned);
  return assigned;
}
