import type { CacheName, MonitorName } from '../../common/ids.ts';
import { sameNames } from './history/stat-layout.ts';
import type { Contribution } from './reporting-cache.ts';

/** One cache's contribution to the statistics of the CDN. Monitors exchange these reports. */
export interface CacheReport extends Contribution {
  readonly cache: CacheName;
  /** The monitor that polled the cache. */
  readonly from: MonitorName;
  /** The end of that poll, on the monotonic clock of the monitor that holds the report. */
  readonly polledMs: number;
  /** The total outgoing traffic. */
  readonly outBytesPerSecond: number;
  /** The speed of the fastest interface, or 0 if it is unknown. */
  readonly capacityKbps: number;
  /** The speed of the monitored interfaces together, or 0 if it is unknown. */
  readonly monitoredKbps: number;
  /** Set if the values of its delivery services are left out, because they are part of a sum. */
  readonly isSummed?: true;
}

/** The state of this monitor's own polls of a cache. */
interface OwnPolls {
  good: number;
  /** True once there is a result: a rate after two successful polls, or "unknown" after a failed one. */
  isKnown: boolean;
  /** The end of the last poll. All times in this file are on the monotonic clock. */
  polledMs: number;
}

/** A report must be newer than the stored one by more than this, because the clocks of monitors differ. */
const CLOCK_TOLERANCE_MS = 100;

/**
 * Picks one source of statistics per cache, so that it counts once however many monitors poll it. Local polls
 * count as soon as they have a result; until then, the newest report from another monitor counts.
 */
export class ReceivedReports {
  readonly #self: MonitorName;
  readonly #own = new Map<CacheName, OwnPolls>();
  readonly #held = new Map<CacheName, CacheReport>();

  /** @param self the name of this monitor */
  constructor(self: MonitorName) {
    this.#self = self;
  }

  /**
   * Records a local poll, and returns true if that changed the stored report. Until a local poll succeeds,
   * the received counters stay, because there are no others.
   */
  recordOwnPoll(cache: CacheName, isGood: boolean, polledMs: number): boolean {
    const own = this.#own.getOrInsertComputed(cache, () => ({ good: 0, isKnown: false, polledMs: 0 }));
    if (isGood) own.good++;
    own.isKnown ||= !isGood || own.good >= 2;
    own.polledMs = polledMs;
    if (!own.isKnown) return false;
    const held = this.#held.get(cache);
    if (held === undefined) return false;
    if (own.good > 0) this.#held.delete(cache);
    else this.#held.set(cache, { ...held, from: this.#self, polledMs, isReporting: false });
    return true;
  }

  /** Offers a report from another monitor. Returns true if it is accepted. */
  offer(report: CacheReport): boolean {
    if (this.hasOwnResult(report.cache)) return false;
    const held = this.#held.get(report.cache);
    // The same report arrives via several monitors, and must not look new when it comes back.
    if (held !== undefined && report.polledMs - held.polledMs <= CLOCK_TOLERANCE_MS) return false;
    // An unchanged list keeps its identity, so that later comparisons are cheap.
    const deliveryServices =
      held !== undefined && sameNames(held.deliveryServices, report.deliveryServices)
        ? held.deliveryServices
        : report.deliveryServices;
    this.#held.set(report.cache, { ...report, deliveryServices });
    return true;
  }

  /**
   * Offers the reports of a sum, for caches without local results. Returns true if it accepts them all, and false
   * if it accepts none. Members poll at different times, so a sum with an older poll is skipped, or counters
   * would go back. It is accepted anyway if it renews a report polled before `dueMs`.
   */
  offerTogether(reports: readonly CacheReport[], dueMs: number): boolean {
    const heldMs = ({ cache }: CacheReport): number =>
      this.#held.get(cache)?.polledMs ?? Number.NEGATIVE_INFINITY;
    const newer = reports.filter((report) => report.polledMs - heldMs(report) > CLOCK_TOLERANCE_MS);
    const hasOlder = reports.some((report) => heldMs(report) - report.polledMs > CLOCK_TOLERANCE_MS);
    if (!newer.some((report) => !hasOlder || heldMs(report) < dueMs)) return false;
    for (const report of reports) this.#held.set(report.cache, report);
    return true;
  }

  /** Hands a cache over to other monitors. The `last` local values count until they report it. */
  handOver(cache: CacheName, last: CacheReport | null): void {
    this.#own.delete(cache);
    if (last !== null) this.#held.set(cache, last);
  }

  /** Drops a cache that no monitor polls. */
  forget(cache: CacheName): void {
    this.#own.delete(cache);
    this.#held.delete(cache);
  }

  /**
   * Expires the reports of polls before `beforeMs`, whose rates are too old. Returns the newly expired ones.
   */
  expire(beforeMs: number, delayMsOf: (report: CacheReport) => number): readonly CacheReport[] {
    const expired: CacheReport[] = [];
    for (const [cache, held] of this.#held) {
      if (!held.isReporting || held.polledMs >= beforeMs - delayMsOf(held)) continue;
      const old = { ...held, isReporting: false };
      this.#held.set(cache, old);
      expired.push(old);
    }
    return expired;
  }

  /** Returns true if local polls have a result for the cache. */
  hasOwnResult(cache: CacheName): boolean {
    return this.#own.get(cache)?.isKnown ?? false;
  }

  /** Returns the end of the last local poll, or null if there was none. */
  ownPolledMs(cache: CacheName): number | null {
    return this.#own.get(cache)?.polledMs ?? null;
  }

  /** Returns the stored report, which counts instead of local polls, or undefined if there is none. */
  held(cache: CacheName): CacheReport | undefined {
    return this.#held.get(cache);
  }

  /** The caches that have local polls or a report. */
  get caches(): ReadonlySet<CacheName> {
    return new Set([...this.#own.keys(), ...this.#held.keys()]);
  }
}
