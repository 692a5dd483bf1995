import type { DeliveryServiceId } from '../../common/ids.ts';

type Ids = readonly DeliveryServiceId[];
type IdSet = ReadonlySet<DeliveryServiceId>;

/** How the delivery services of a cache change with a new config. */
export interface AssignmentChange {
  readonly assigned: IdSet;
  readonly added: Ids;
  readonly removed: Ids;
}

/** Compares old and new delivery services of caches. Caches that share both lists are compared once. */
export class Assignments {
  readonly #configured: IdSet;
  readonly #byList = new Map<Ids, { assigned: IdSet; readonly changes: Map<IdSet, AssignmentChange> }>();

  /** @param configured all other delivery services are left out */
  constructor(configured: IdSet) {
    this.#configured = configured;
  }

  changeOf(before: IdSet, list: Ids): AssignmentChange {
    const known = this.#byList.get(list);
    const found = known?.changes.get(before);
    if (found !== undefined) return found;
    const ids = list.filter((id) => this.#configured.has(id));
    const added = [...new Set(ids.filter((id) => !before.has(id)))];
    const isSame = added.length === 0 && ids.length === before.size;
    const assigned = known?.assigned ?? (isSame ? before : new Set(ids));
    const change = { assigned, added, removed: isSame ? [] : [...before].filter((id) => !assigned.has(id)) };
    this.#byList.set(list, { assigned, changes: (known?.changes ?? new Map()).set(before, change) });
    return change;
  }
}
