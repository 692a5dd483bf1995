import type { CachegroupName, DeliveryServiceId } from '../../common/ids.ts';
import type { CacheType } from '../../common/snapshot/monitoring.ts';
import { FASTEST_LINK_BYTES_PER_SECOND } from '../health/impossible-steps.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { TrafficWindow } from '../health/traffic-window.ts';
import { CounterRates } from './counter-rates.ts';
import { RATES, type ServicePart, type ServiceStatistics } from './service-statistics.ts';
import { COUNTS_PER_SERVICE, type TrafficCounters } from './traffic-counters.ts';

const LIMB = 2 ** 32;

/** The interval at which Traffic Server refreshes its statistics, with every plugin. */
const REFRESH_MS = 5000;

/** No cache sends more responses of one status class per second. */
const RESPONSE_CEILINGS: readonly number[] = new Array(RATES - 1).fill(1_000_000);

/** What the interface counters of a poll say about its other counters. */
export type Link = Pick<TrafficWindow, 'ceiling' | 'isInterrupted'>;

const ANY_LINK: Link = { ceiling: FASTEST_LINK_BYTES_PER_SECOND, isInterrupted: false };

/** The values that a cache adds to the sums of delivery services. */
export interface Contribution {
  readonly deliveryServices: readonly DeliveryServiceId[];
  readonly counts: Uint32Array;
  /** Five rates for each of `deliveryServices`. */
  readonly rates: Float64Array;
  /** True if the last stat poll succeeded, so that the rates count. */
  readonly isReporting: boolean;
}

const NOTHING: Contribution = {
  deliveryServices: [],
  counts: new Uint32Array(0),
  rates: new Float64Array(0),
  isReporting: false,
};

export const NONE_ASSIGNED: ReadonlySet<DeliveryServiceId> = new Set();

/** Returns a copy that later polls do not modify. */
export const copyContribution = (contribution: Contribution): Contribution => ({
  ...contribution,
  rates: contribution.rates.slice(),
});

/** The sums that include the values of a cache for one delivery service. */
export interface Target {
  readonly service: ServiceStatistics;
  /** These objects keep their identity as long as the cache is counted in them. */
  readonly parts: readonly ServicePart[];
  /** Rates count only for delivery services that the cache is assigned to. */
  readonly hasRates: boolean;
}

/** The state of one cache in the delivery service statistics. */
export class ReportingCache {
  readonly group: CachegroupName;
  readonly type: CacheType;
  /** The configured delivery services that it is assigned to. Caches with the same ones share the set. */
  assigned: ReadonlySet<DeliveryServiceId> = NONE_ASSIGNED;
  isAvailable: boolean;
  /** Another monitor's result, which takes precedence, or null if local polls count. */
  received: Contribution | null = null;
  /** One entry per delivery service in the contribution, or null if that one is not configured. */
  targets: readonly (Target | null)[] = [];
  /** The result of local polls, for all delivery services whether assigned or not. */
  #own: Contribution = NOTHING;
  #rates = new CounterRates(0);
  /** The host regexes that the last counters were summed by. */
  #lookup: TrafficCounters['lookup'];

  constructor(monitored: MonitoredCache, isAvailable: boolean) {
    this.group = monitored.server.cachegroup;
    this.type = monitored.type;
    this.isAvailable = isAvailable;
  }

  /** Takes over the results of the same cache under the previous config. */
  inherit(before: ReportingCache): void {
    this.received = before.received;
    this.#own = before.#own;
    this.#rates = before.#rates;
    this.#lookup = before.#lookup;
  }

  /** Records a successful poll. Delivery services that are missing from it are dropped. */
  record({ deliveryServices, counts, lookup }: TrafficCounters, timeMs: number, link = ANY_LINK): void {
    if (deliveryServices !== this.#own.deliveryServices) this.#remap(deliveryServices);
    const values = new Float64Array(deliveryServices.length * RATES);
    for (let service = 0; service < deliveryServices.length; service++) {
      for (let counter = 0; counter < RATES; counter++) {
        const at = service * COUNTS_PER_SERVICE + counter * 2;
        values[service * RATES + counter] = (counts[at] ?? 0) * LIMB + (counts[at + 1] ?? 0);
      }
    }
    if (!this.#own.isReporting) this.#rates.resetIfRestarted(values);
    // New host regexes add or remove all the bytes that a host has ever sent.
    const isRegrouped = this.#lookup !== lookup;
    this.#lookup = lookup;
    if (isRegrouped || link.isInterrupted) this.#rates.skipTo(values, timeMs);
    else this.#rates.update(values, timeMs, REFRESH_MS, [link.ceiling, ...RESPONSE_CEILINGS]);
    this.#own = { deliveryServices, counts, rates: this.#rates.rates, isReporting: true };
  }

  /** Records a failed stat poll: the counters stay, but the rates stop counting. */
  recordFailure(): void {
    this.#own = { ...this.#own, isReporting: false };
  }

  /** Drops the results of local polls. */
  forgetOwn(): void {
    this.#own = NOTHING;
    this.#rates = new CounterRates(0);
  }

  /** The result that currently counts. Later polls modify its rates. */
  get contribution(): Contribution {
    return this.received ?? this.#own;
  }

  #remap(deliveryServices: readonly DeliveryServiceId[]): void {
    const before = new Map(this.#own.deliveryServices.map((id, index) => [id, index]));
    const sources = deliveryServices.flatMap((id) => {
      const from = before.get(id);
      return Array.from({ length: RATES }, (_, counter) =>
        from === undefined ? -1 : from * RATES + counter,
      );
    });
    this.#rates = this.#rates.rearranged(sources);
  }
}

type Ids = readonly DeliveryServiceId[];
type IdSet = ReadonlySet<DeliveryServiceId>;

/** The change in a cache's delivery services after a new config. */
export interface AssignmentChange {
  readonly assigned: IdSet;
  readonly added: Ids;
  readonly removed: Ids;
}

/** Diffs the old and new delivery services of caches. Caches that share both lists are diffed only once. */
export class AssignmentDiffer {
  readonly #configured: IdSet;
  readonly #byList = new Map<Ids, { assigned: IdSet; readonly changes: Map<IdSet, AssignmentChange> }>();

  /** @param configured the delivery services to consider; all others are ignored */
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
