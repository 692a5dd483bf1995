import type { DeliveryServiceId } from '../../../common/ids.ts';
import type { Since } from '../../api/shared-schemas.ts';
import type { DeliveryService } from '../../api/web-ui-routes.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { ServiceStatistics } from '../../stats/service-statistics.ts';
import { arrayParts } from '../http/pieces.ts';

export interface ServiceTableSource {
  readonly ids: readonly DeliveryServiceId[];
  readonly caches: readonly CacheView[];
  readonly isCacheAvailable: (state: CacheView) => boolean;
  readonly isCacheUnconfirmed?: (state: CacheView) => boolean;
  readonly isAvailable: (id: DeliveryServiceId) => boolean;
  /** Returns the time since which routers get this state, or null if it is not known yet. */
  readonly sinceOf?: (id: DeliveryServiceId) => Since | null;
  /** Returns undefined if the delivery service has no statistics. */
  readonly statistics: (id: DeliveryServiceId) => ServiceStatistics | undefined;
}

interface Count {
  configured: number;
  available: number;
  unconfirmed: number;
}

/** Limits the list of down caches. In a mass failure there may be thousands. */
const MAX_NAMES = 5;

/** REPORTED caches of a delivery service that are not available. */
class Down {
  count = 0;
  readonly first: string[] = [];

  add(name: string): void {
    if (this.count++ < MAX_NAMES) this.first.push(name);
  }
}

/**
 * Writes `/api/delivery-services`: each delivery service with its caches, and its traffic if statistics are
 * polled. `/publish/DsStats` cannot replace it, because that is empty without statistics. Counting grows with
 * caches times delivery services, so it yields empty parts.
 */
export function* serviceTableParts(source: ServiceTableSource): Generator<string> {
  const { ids, caches, isCacheAvailable, isAvailable, statistics } = source;
  const totals = new Map(ids.map((id) => [id, new Total()]));
  const byCachegroup = new Map<string, Map<readonly DeliveryServiceId[], Count>>();
  for (const state of caches) {
    const { name, status, server, deliveryServices } = state.monitored;
    // The caches of a cachegroup mostly share one list, so each list is counted once.
    const count = byCachegroup
      .getOrInsertComputed(server.cachegroup, () => new Map())
      .getOrInsertComputed(deliveryServices, () => ({ configured: 0, available: 0, unconfirmed: 0 }));
    count.configured++;
    if (isCacheAvailable(state)) {
      count.available++;
      if (source.isCacheUnconfirmed?.(state)) count.unconfirmed++;
    } else if (status === 'REPORTED') {
      for (const id of deliveryServices) totals.get(id)?.down.add(name);
      yield '';
    }
  }
  for (const [cachegroup, lists] of byCachegroup) {
    for (const [list, count] of lists) {
      for (const id of list) totals.get(id)?.add(cachegroup, count);
      yield '';
    }
  }
  yield '{"deliveryServices":';
  yield* arrayParts(totals, ([id, total]): DeliveryService => {
    const known = statistics(id);
    return {
      xmlId: id,
      type: known?.config.type ?? null,
      isAvailable: isAvailable(id),
      since: source.sinceOf?.(id) ?? null,
      reason: known?.error ?? '',
      caches: total.configured,
      cachesAvailable: total.available,
      cachesUnconfirmed: total.unconfirmed,
      cachesDown: total.down,
      kbps: known?.total.sums.kbps ?? null,
      tps: known?.total.sums.tpsTotal ?? null,
      cachegroups: total.cachegroups,
      cachegroupsDown: total.cachegroupsDown,
    };
  });
  yield '}';
}

/** The caches of one delivery service. They must be added cachegroup by cachegroup. */
class Total implements Count {
  configured = 0;
  available = 0;
  unconfirmed = 0;
  cachegroups = 0;
  readonly cachegroupsDown: string[] = [];
  readonly down = new Down();
  #cachegroup: string | null = null;

  add(cachegroup: string, { configured, available, unconfirmed }: Count): void {
    this.configured += configured;
    this.available += available;
    this.unconfirmed += unconfirmed;
    if (cachegroup !== this.#cachegroup) {
      this.#cachegroup = cachegroup;
      this.cachegroups++;
      if (available === 0) this.cachegroupsDown.push(cachegroup);
    } else if (available > 0 && this.cachegroupsDown.at(-1) === cachegroup) this.cachegroupsDown.pop();
  }
}
