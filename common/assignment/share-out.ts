/** The input for distributing items over groups. Both are indexes, and the lower index wins a tie. */
export interface Sharing {
  /** The cost of an item for a group, indexed by group and then by item. Infinity forbids the pairing. */
  readonly costs: readonly Float64Array[];
  /** The number of other items that each group already has. */
  readonly loads: readonly number[];
  /** The previous group of each item, or `UNASSIGNED`. */
  readonly previous: Int32Array;
}

/** The owner of an unassigned item. */
export const UNASSIGNED = -1;

/**
 * Assigns every item to a group, moving as few as possible:
 * - An item keeps its previous group.
 * - Free items go out one by one: the group with the fewest items picks its cheapest.
 * - While a group has at least two items fewer than another, it takes one from the group with the most.
 *
 * If no pairing is forbidden, loads differ by at most one. Adding a group moves at most ceil(n / groups) of
 * `n` items, and removing one moves only its own. Items forbidden to all groups stay with `UNASSIGNED`.
 */
export function shareOut(sharing: Sharing): Int32Array {
  const run = new ShareOut(sharing);
  run.assignFree();
  while (run.rebalance());
  return run.owners;
}

class ShareOut {
  readonly owners: Int32Array;
  readonly #costs: readonly Float64Array[];
  readonly #loads: number[];

  constructor({ costs, loads, previous }: Sharing) {
    this.#costs = costs;
    this.#loads = [...loads];
    this.owners = previous.map((group, item) => (this.#cost(group, item) < Infinity ? group : UNASSIGNED));
    for (const group of this.owners) this.#addLoad(group, 1);
  }

  assignFree(): void {
    const free = Uint32Array.from([...this.owners.keys()].filter((item) => this.owners[item] === UNASSIGNED));
    let count = free.length;
    const groups = new Set(this.#costs.keys());
    while (count > 0) {
      const group = this.#leastLoaded(groups);
      if (group === UNASSIGNED) return;
      const place = this.#cheapest(group, free.subarray(0, count));
      const item = free[place];
      if (item === undefined) {
        groups.delete(group);
        continue;
      }
      this.#assign(item, group);
      // Keep the order of the remaining items, because it breaks ties.
      free.copyWithin(place, place + 1, count);
      count--;
    }
  }

  /**
   * Evens out the loads. Returns true if anything moved; call it again then, because a group that found
   * nothing to take may find something now.
   */
  rebalance(): boolean {
    let moved = false;
    const groups = new Set(this.#costs.keys());
    for (let group = this.#leastLoaded(groups); group !== UNASSIGNED; group = this.#leastLoaded(groups)) {
      const item = this.#itemToMove(group);
      if (item === UNASSIGNED) {
        groups.delete(group);
      } else {
        this.#assign(item, group);
        moved = true;
      }
    }
    return moved;
  }

  /** Returns the cheapest item of the most loaded owner, or `UNASSIGNED` if no owner can spare one. */
  #itemToMove(group: number): number {
    const costs = this.#costs[group];
    let best = UNASSIGNED;
    let most = this.#load(group) + 2;
    let least = Infinity;
    for (const [item, owner] of this.owners.entries()) {
      const load = owner === UNASSIGNED ? 0 : this.#load(owner);
      const cost = costs?.[item] ?? Infinity;
      if (load < most || cost === Infinity || (load === most && cost >= least)) continue;
      best = item;
      most = load;
      least = cost;
    }
    return best;
  }

  /** Returns the index in `items` of the group's cheapest item, or -1 if all are forbidden. */
  #cheapest(group: number, items: Uint32Array): number {
    const costs = this.#costs[group];
    let best = -1;
    let least = Infinity;
    if (costs === undefined) return best;
    for (let place = 0; place < items.length; place++) {
      const cost = costs[items[place] ?? 0] ?? Infinity;
      if (cost < least) {
        least = cost;
        best = place;
      }
    }
    return best;
  }

  #leastLoaded(groups: ReadonlySet<number>): number {
    let best = UNASSIGNED;
    let least = Infinity;
    for (const group of groups) {
      if (this.#load(group) >= least) continue;
      best = group;
      least = this.#load(group);
    }
    return best;
  }

  #assign(item: number, group: number): void {
    this.#addLoad(this.owners[item] ?? UNASSIGNED, -1);
    this.owners[item] = group;
    this.#addLoad(group, 1);
  }

  #addLoad(group: number, change: number): void {
    if (group !== UNASSIGNED) this.#loads[group] = this.#load(group) + change;
  }

  #cost(group: number, item: number): number {
    return this.#costs[group]?.[item] ?? Infinity;
  }

  #load(group: number): number {
    return this.#loads[group] ?? 0;
  }
}
