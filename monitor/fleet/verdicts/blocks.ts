/** Keeps one record for a healthy cachegroup of another group, so that a summary of it takes one review. */

import type { CacheName } from '../../../common/ids.ts';
import type { ReceivedVerdict, SharedTimes } from '../../health/cache-inputs.ts';
import type { Address, Block, ObservedCache } from './address.ts';
import { differs, type PlainObservation } from './observation.ts';
import { isSameMonitor } from './roster-rows.ts';

class CalmBlock implements Block {
  readonly caches: readonly ObservedCache[];
  readonly first: ObservedCache;
  readonly #times: SharedTimes = { kind: 'received', from: null, receivedMs: 0, lastPollMs: null };
  #published: ReceivedVerdict | null = null;

  constructor(first: ObservedCache, caches: readonly ObservedCache[]) {
    this.first = first;
    this.caches = caches;
    for (const cache of caches) {
      cache.block = this;
      for (const [at, address] of cache.addresses.entries())
        address.shareEvidence(first.addresses[at] as Address);
    }
  }

  isRenewedBy(family: Address['family'], next: PlainObservation): boolean {
    const address = this.first.addresses.find((one) => one.family === family);
    const known = address?.observations.find(({ observer }) => isSameMonitor(observer, next.observer));
    return known !== undefined && !differs(next, known);
  }

  publish(verdict: ReceivedVerdict, verdicts: Map<CacheName, ReceivedVerdict>): void {
    const before = this.#published;
    const isSame = before?.verdict === verdict.verdict && before.errorShare === verdict.errorShare;
    this.#published = { ...verdict, sharedTimes: this.#times };
    for (const { name } of isSame ? [this.first] : this.caches) verdicts.set(name, this.#published);
  }

  end(): void {
    for (const cache of this.caches) {
      cache.block = null;
      for (const address of cache.addresses) address.endSharing();
    }
  }
}

/** A healthy cache without news, or the first of a block, and the result of its review. */
export interface CalmCache {
  readonly cache: ObservedCache;
  readonly verdict: ReceivedVerdict;
}

/** Joins the neighbours that are alike into blocks, and adds their verdicts to `verdicts`. */
export function publishInBlocks(calm: CalmCache[], verdicts: Map<CacheName, ReceivedVerdict>): void {
  calm.sort((a, b) => a.cache.index - b.cache.index);
  for (let start = 0, end = 1; start < calm.length; start = end++) {
    const { cache, verdict } = calm[start] as CalmCache;
    while (continues(calm[end - 1], calm[end])) end++;
    const block =
      end - start === 1
        ? cache.block
        : new CalmBlock(
            cache,
            calm.slice(start, end).flatMap((one) => one.cache.block?.caches ?? one.cache),
          );
    if (block === null) verdicts.set(cache.name, verdict);
    else block.publish(verdict, verdicts);
  }
}

function continues(previous: CalmCache | undefined, next: CalmCache | undefined): boolean {
  if (previous === undefined || next === undefined) return false;
  const [a, b] = [previous.cache, next.cache];
  return (
    b.index === a.index + (a.block?.caches.length ?? 1) &&
    a.cachegroup === b.cachegroup &&
    // The timeout decides when their observations expire.
    a.timeoutMs === b.timeoutMs &&
    a.addresses.length === b.addresses.length &&
    a.addresses.every((address, at) => address.hasSameEvidence(b.addresses[at] as Address))
  );
}
