import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { TrafficWindow } from '../health/traffic-window.ts';

/** What the monitored interfaces of a cache have sent. */
export type SentTraffic = Pick<TrafficWindow, 'bytesPerSecond' | 'hasMoved' | 'hasSent'>;

/** Outgoing traffic and capacity of a cache. */
export interface CacheBandwidth {
  /** Bytes a second. */
  readonly outBytesPerSecond: number;
  /** kbps of the fastest interface; 0: not known. */
  readonly capacityKbps: number;
  /** Whether the cache answers stat polls. If not, the rate is unknown. */
  readonly isReporting: boolean;
}

export const NO_TRAFFIC: SentTraffic = { bytesPerSecond: 0, hasMoved: false, hasSent: false };

const UNKNOWN: CacheBandwidth = { outBytesPerSecond: 0, capacityKbps: 0, isReporting: false };

/** Results of own polls. */
interface OwnTraffic extends CacheBandwidth {
  /** Whether its monitored interfaces have sent nothing, or were seen sending. */
  readonly isKnown: boolean;
  /** End of the first good poll. */
  readonly firstPolledMs: number;
}

/** A cache without a rate no longer keeps the gate closed after this long: reference 6.4. */
const STILL_MS = 10_000;

/** Outgoing traffic of the monitored interfaces of each cache, for `/api/bandwidth-*` and the gate. */
export class CacheTraffic {
  readonly #own = new Map<CacheName, OwnTraffic>();
  /** Results of other monitors, which count instead of the own ones. */
  readonly #received = new Map<CacheName, CacheBandwidth>();

  /** Forgets caches that are not configured any more (D39). */
  apply(caches: ReadonlySet<CacheName>): void {
    for (const known of [this.#own, this.#received]) {
      keepOnly(known, caches);
    }
  }

  /**
   * Adds a successful stat poll.
   *
   * @param capacityKbps null: the cache has not read it yet, and the last one stays
   * @param polledMs end of the poll, on any steady clock
   */
  take(cache: CacheName, traffic: SentTraffic, capacityKbps: number | null, polledMs: number): void {
    const before = this.#own.get(cache);
    this.#own.set(cache, {
      outBytesPerSecond: traffic.bytesPerSecond,
      capacityKbps: capacityKbps ?? before?.capacityKbps ?? 0,
      isReporting: true,
      isKnown: traffic.hasMoved || !traffic.hasSent,
      firstPolledMs: before?.firstPolledMs ?? polledMs,
    });
  }

  /** The cache does not answer stat polls any more. */
  fail(cache: CacheName): void {
    const own = this.#own.get(cache);
    if (own !== undefined) this.#own.set(cache, { ...own, isReporting: false });
  }

  /** From now on, this result of another monitor counts instead of own polls; null: own polls count again. */
  receive(cache: CacheName, bandwidth: CacheBandwidth | null): void {
    if (bandwidth === null) this.#received.delete(cache);
    else this.#received.set(cache, bandwidth);
  }

  /** Forgets the results of own polls of a cache. */
  forgetOwn(cache: CacheName): void {
    this.#own.delete(cache);
  }

  /** The result that counts now. */
  of(cache: CacheName): CacheBandwidth {
    return this.#received.get(cache) ?? this.#own.get(cache) ?? UNKNOWN;
  }

  /** Bytes a second. */
  outBytesPerSecond(cache: CacheName): number {
    return this.of(cache).outBytesPerSecond;
  }

  /** kbps of the fastest interface; 0: not known. */
  capacityKbps(cache: CacheName): number {
    return this.of(cache).capacityKbps;
  }

  /** The sum over all caches that report: `/api/bandwidth-kbps`. */
  get totalKbps(): number {
    return this.#sum(({ outBytesPerSecond, isReporting }) => (isReporting ? outBytesPerSecond : 0)) / 125;
  }

  /** The sum over all configured caches, from their last successful polls: `/api/bandwidth-capacity-kbps`. */
  get totalCapacityKbps(): number {
    return this.#sum(({ capacityKbps }) => capacityKbps);
  }

  /**
   * Whether a successful stat poll, just added, is enough for the gate of reference 6.4: the cache was seen
   * sending, or has never sent, or has been polled for ten seconds by our clock. Failed polls, and caches that
   * ask not to be used, are always enough.
   */
  isEnough(cache: CacheName, polledMs: number): boolean {
    const own = this.#own.get(cache);
    return own !== undefined && (own.isKnown || polledMs - own.firstPolledMs > STILL_MS);
  }

  /** Uses no iterators: their megabytes of garbage would block the event loop during a garbage collection. */
  #sum(figureOf: (bandwidth: CacheBandwidth) => number): number {
    let total = 0;
    this.#received.forEach((received) => {
      total += figureOf(received);
    });
    this.#own.forEach((own, cache) => {
      if (!this.#received.has(cache)) total += figureOf(own);
    });
    return total;
  }
}
