import { finish, type Work } from '../work.ts';

/** Items to share out over takers. Both are numbers; lower numbers win ties. */
export interface Sharing {
  /**
   * By taker, then item: the cost if the taker has the item; lower is better. Infinity: it must not have it.
   */
  readonly costs: readonly Float64Array[];
  /** By taker: how many other items it has already. */
  readonly loads: readonly number[];
  /** By item: its previous taker; -1: none. */
  readonly previous: Int32Array;
}

/** The taker of an item that nobody has. */
export const NOBODY = -1;

/**
 * Gives every item a taker and moves as few items as possible:
 * - An item keeps its previous taker.
 * - Items without one are given out in turn: the taker with the fewest items takes the item that costs it
 *   least.
 * - While one taker has at least two items fewer than another, it takes an item from the taker with the most.
 *
 * So if every taker may have every item, loads differ by one at most. Of `n` items at most ceil(n / takers)
 * move when a taker is added, and only its own when one is removed. Items that nobody may take stay with
 * `NOBODY`.
 */
export const shareOut = (sharing: Sharing): Int32Array => finish(shareOutInSteps(sharing));

export function* shareOutInSteps(sharing: Sharing): Work<Int32Array> {
  const run = new ShareOut(sharing);
  yield* run.giveOutFree();
  while (yield* run.even());
  return run.owners;
}

class ShareOut {
  readonly owners: Int32Array;
  readonly #costs: readonly Float64Array[];
  readonly #loads: number[];

  constructor({ costs, loads, previous }: Sharing) {
    this.#costs = costs;
    this.#loads = [...loads];
    this.owners = previous.map((taker, item) => (this.#cost(taker, item) < Infinity ? taker : NOBODY));
    for (const taker of this.owners) this.#carry(taker, 1);
  }

  *giveOutFree(): Work {
    const free = Uint32Array.from([...this.owners.keys()].filter((item) => this.owners[item] === NOBODY));
    let count = free.length;
    const takers = new Set(this.#costs.keys());
    while (count > 0) {
      yield;
      const taker = this.#leastLoaded(takers);
      if (taker === NOBODY) return;
      const place = this.#cheapest(taker, free.subarray(0, count));
      const item = free[place];
      if (item === undefined) {
        takers.delete(taker);
        continue;
      }
      this.#give(item, taker);
      // The others keep their order, which decides ties.
      free.copyWithin(place, place + 1, count);
      count--;
    }
  }

  /**
   * Returns whether anything moved. If so, call it again: a taker that found nothing to take may find
   * something now.
   */
  *even(): Work<boolean> {
    let moved = false;
    const takers = new Set(this.#costs.keys());
    for (let taker = this.#leastLoaded(takers); taker !== NOBODY; taker = this.#leastLoaded(takers)) {
      yield;
      const item = this.#takeOver(taker);
      if (item === NOBODY) {
        takers.delete(taker);
      } else {
        this.#give(item, taker);
        moved = true;
      }
    }
    return moved;
  }

  /** The cheapest item to take from the most loaded owner; `NOBODY` if no owner can spare one. */
  #takeOver(taker: number): number {
    const costs = this.#costs[taker];
    let best = NOBODY;
    let most = this.#load(taker) + 2;
    let least = Infinity;
    for (const [item, owner] of this.owners.entries()) {
      const load = owner === NOBODY ? 0 : this.#load(owner);
      const cost = costs?.[item] ?? Infinity;
      if (load < most || cost === Infinity || (load === most && cost >= least)) continue;
      best = item;
      most = load;
      least = cost;
    }
    return best;
  }

  /** Index in `items` of the cheapest item; -1: the taker may take none. */
  #cheapest(taker: number, items: Uint32Array): number {
    const costs = this.#costs[taker];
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

  #leastLoaded(takers: ReadonlySet<number>): number {
    let best = NOBODY;
    let least = Infinity;
    for (const taker of takers) {
      if (this.#load(taker) >= least) continue;
      best = taker;
      least = this.#load(taker);
    }
    return best;
  }

  #give(item: number, taker: number): void {
    this.#carry(this.owners[item] ?? NOBODY, -1);
    this.owners[item] = taker;
    this.#carry(taker, 1);
  }

  #carry(taker: number, change: number): void {
    if (taker !== NOBODY) this.#loads[taker] = this.#load(taker) + change;
  }

  #cost(taker: number, item: number): number {
    return this.#costs[taker]?.[item] ?? Infinity;
  }

  #load(taker: number): number {
    return this.#loads[taker] ?? 0;
  }
}
