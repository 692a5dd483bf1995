import type { DeliveryServiceId } from '../../../common/ids.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { arrayParts } from '../http/text-pieces.ts';

/**
 * `/api/cache-index`: full host name, addresses and delivery services of each cache, for the search. It changes
 * only with the snapshot. Many caches have the same delivery services, so `services` is an index into
 * `serviceLists`.
 */
export function* cacheIndexParts(caches: readonly CacheState[]): Generator<string> {
  const lists = new Map<readonly DeliveryServiceId[], number>();
  yield '{"caches":';
  yield* arrayParts(caches, ({ subject: { name, server, deliveryServices } }) => {
    if (!lists.has(deliveryServices)) lists.set(deliveryServices, lists.size);
    const addresses = server.interfaces.flatMap((each) => each.addresses.map(({ address }) => address));
    return { name, fqdn: server.fqdn, addresses, services: lists.get(deliveryServices) };
  });
  yield ',"serviceLists":';
  yield* arrayParts(lists.keys(), (list) => list);
  yield '}';
}
