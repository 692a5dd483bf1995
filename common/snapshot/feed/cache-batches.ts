/** Brings decoded caches from a worker thread to the main thread, without blocking it or holding anything twice. */
import { isDeepStrictEqual } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import type { CacheName } from '../../ids.ts';
import { StringInterner } from '../../strings.ts';
import { STEP_ITEMS, type Work } from '../../work.ts';
import { withSharedStrings } from '../decode-servers.ts';
import type { CacheServer, MonitoringConfig } from '../monitoring.ts';

/** A monitoring config whose caches are serialized in batches. A thread's message is read in a single step. */
export interface PackedMonitoring extends Omit<MonitoringConfig, 'caches'> {
  readonly batches: readonly Uint8Array[];
}

/** The reverse of `unpackMonitoring`. */
export function packMonitoring({ caches, ...rest }: MonitoringConfig): PackedMonitoring {
  const servers = [...caches.values()];
  const batches: Uint8Array[] = [];
  for (let start = 0; start < servers.length; start += STEP_ITEMS)
    batches.push(serialize(servers.slice(start, start + STEP_ITEMS)));
  return { ...rest, batches };
}

/** @param previous its caches stay the same objects if they have not changed */
export function* unpackMonitoring(
  { batches, ...rest }: PackedMonitoring,
  previous: MonitoringConfig | undefined,
): Work<MonitoringConfig> {
  const shared = yield* internerWithLists(previous?.caches.values() ?? []);
  const caches = new Map<CacheName, CacheServer>();
  for (const batch of batches) {
    for (const received of deserialize(batch) as CacheServer[]) {
      const cache = withSharedStrings(received, shared);
      const old = previous?.caches.get(cache.name);
      const kept = old !== undefined && isDeepStrictEqual(old, cache) ? old : cache;
      caches.set(kept.name, kept);
    }
    yield;
  }
  return { caches, ...rest };
}

/** Prefers the lists of delivery services that these caches have. Otherwise each snapshot would leave a copy. */
function* internerWithLists(caches: Iterable<CacheServer>): Work<Pick<StringInterner, 'text' | 'list'>> {
  const interner = new StringInterner();
  const inUse = new Map<readonly string[], readonly string[]>();
  let count = 0;
  for (const { deliveryServices } of caches) {
    inUse.set(interner.list(deliveryServices), deliveryServices);
    if (++count % STEP_ITEMS === 0) yield;
  }
  return {
    text: (text) => interner.text(text),
    list: (texts) => {
      const list = interner.list(texts);
      return (inUse.get(list) ?? list) as typeof texts;
    },
  };
}
