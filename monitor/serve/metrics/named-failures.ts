import { STEP_ITEMS, type Work } from '../../../common/work.ts';

/** Most delivery services that a metric names. TrafficMonitorDeliveryServicesDown has the same number. */
export const MOST_NAMED_SERVICES = 50;
/** Most flapping caches that a metric names. */
export const MOST_NAMED_CACHES = 20;
/** A cache flaps if its availability has changed this often in 15 minutes. One or two reboots stay below. */
export const FLAPPING_CHANGES = 6;

export interface Failures<Item> {
  readonly count: number;
  readonly named: readonly Item[];
}

/**
 * Counts the items that fail, and keeps the first `most`. Callers pass lists sorted by name, so all monitors
 * name the same items, scrape after scrape.
 */
export function* failuresOf<Item>(
  items: readonly Item[],
  fails: (item: Item) => boolean,
  most: number,
): Work<Failures<Item>> {
  const named: Item[] = [];
  let count = 0;
  for (const [index, item] of items.entries()) {
    if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
    if (fails(item) && ++count <= most) named.push(item);
  }
  return { count, named };
}
