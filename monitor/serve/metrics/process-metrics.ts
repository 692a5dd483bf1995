import { readdir, stat } from 'node:fs/promises';
import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { Slicer } from '../../../common/slicer.ts';
import { inBatches, type Work } from '../../../common/work.ts';

/** Node.js does not document this function. */
const internals = process as { _getActiveHandles?: () => readonly object[] };

/**
 * The default metrics of prom-client. A monitor has a socket for each cache, so the library's way to count
 * files, handles and resources would block the event loop. These gauges get other collectors.
 */
export function processMetrics(slicer: Slicer): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });

  const collectBy = (name: string, collect: (gauge: Gauge) => Promise<void> | void): void => {
    const gauge = registry.getSingleMetric(name);
    if (gauge instanceof Gauge) Object.assign(gauge, { collect: () => collect(gauge) });
  };
  /** The registry collects the total after the types, so both can use one list. */
  const countTypes = <Item>(
    name: string,
    list: () => readonly Item[],
    typeOf: (item: Item) => string,
  ): void => {
    let total = 0;
    collectBy(name, async (gauge) => {
      const counts = await slicer.run(countByType(list, typeOf));
      gauge.reset();
      total = 0;
      for (const [type, count] of counts) {
        gauge.set({ type }, count);
        total += count;
      }
    });
    collectBy(`${name}_total`, (gauge) => gauge.set(total));
  };

  collectBy('process_open_fds', countOpenFiles);
  countTypes(
    'nodejs_active_resources',
    () => process.getActiveResourcesInfo(),
    (type) => type,
  );
  countTypes(
    'nodejs_active_handles',
    () => internals._getActiveHandles?.() ?? [],
    (handle) => handle.constructor.name,
  );
  return registry;
}

function* countByType<Item>(
  list: () => readonly Item[],
  typeOf: (item: Item) => string,
): Work<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  yield* inBatches(list(), (items) => {
    for (const type of items.map(typeOf)) counts.set(type, (counts.get(type) ?? 0) + 1);
  });
  return counts;
}

async function countOpenFiles(gauge: Gauge): Promise<void> {
  const folder = '/proc/self/fd';
  try {
    // Since Linux 6.2 the size of the folder is the number of its entries. Listing it opens one more file.
    gauge.set((await stat(folder)).size || (await readdir(folder)).length - 1);
  } catch {
    // With too many open files the folder cannot be listed; the last value stays.
  }
}
