import { isDeepStrictEqual } from 'node:util';
import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { CrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import type { Work } from '../../common/work.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { countersReadMs, resultTimeMs } from '../health/sample-values.ts';
import { monitoredCapacityKbps, type Vitals } from '../health/vitals.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { CacheTraffic, NO_TRAFFIC } from './cache-traffic.ts';
import {
  type DeliveryServiceHosts,
  DeliveryServiceLookup,
  deliveryServiceHosts,
} from './delivery-service-lookup.ts';
import { DsStatistics } from './ds-statistics.ts';
import { buildStatInfo } from './history/computed-stats.ts';
import { historyLimits, StatHistory } from './history/stat-history.ts';
import { type CacheReport, ReceivedReports } from './received-reports.ts';
import { hasValues, ReceivedSums, type SummedReports } from './received-sums.ts';
import { copyContribution } from './reporting-cache.ts';
import { serviceConfigs } from './service-statistics.ts';
import { hasTraffic, type TrafficCounters, TrafficReader } from './traffic-counters.ts';

/** A finished stat poll with its parsed response. */
export interface StatPoll {
  readonly cache: CacheName;
  /** The `health.polling.format` of the cache's profile. */
  readonly format: string;
  readonly outcome: ParseOutcome;
  /** The cache's current vitals, or null if it does not respond to stat polls. */
  readonly vitals: Vitals | null;
  /** The time at which the response was complete or the poll failed, in ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the monotonic clock. */
  readonly polledMs: number;
  readonly durationMs: number;
}

/** The part of a snapshot that the statistics need. */
export interface StatisticsInput {
  readonly config: MonitoringConfig;
  readonly monitoredCaches: readonly MonitoredCache[];
  /** The caches that this monitor polls. */
  readonly polled: ReadonlySet<CacheName>;
  /** The caches that other monitors poll and report. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
  /** Null unless `needsCrConfigServices` is true. */
  readonly crConfigServices: CrConfigServices | null;
}

/** Holds the results of all stat polls. A poll only changes its own cache and the sums that include it. */
export class Statistics {
  readonly history: StatHistory;
  readonly traffic = new CacheTraffic();
  /** Statistics and availability of delivery services. */
  readonly services: DsStatistics;
  readonly #self: MonitorName;
  readonly #reader = new TrafficReader();
  readonly #received: ReceivedReports;
  readonly #sums: ReceivedSums;
  readonly #reports = new Map<CacheName, CacheReport>();
  /** The caches that this or another monitor polls. */
  #polledAnywhere: ReadonlySet<CacheName> = new Set();
  #lookup = new DeliveryServiceLookup([]);
  /** The input that `#lookup` was built from. */
  #hosts: readonly DeliveryServiceHosts[] = [];

  /**
   * @param self the name of this monitor
   * @param memoryBytes the budget for the names and string values of all caches; unlimited by default
   */
  constructor(self: MonitorName, onEvent: (event: AvailabilityEvent) => void, memoryBytes?: number) {
    this.history = new StatHistory(memoryBytes);
    this.#self = self;
    this.#received = new ReceivedReports(self);
    this.services = new DsStatistics(onEvent);
    this.#sums = new ReceivedSums(this.services, (cache) => this.#received.held(cache)?.isReporting === true);
  }

  /**
   * Applies a new config, or a new distribution of caches among monitors. Caches that no monitor polls are
   * dropped. A cache that is handed over keeps its last values until the new owner reports it. The delivery
   * service sums are not touched: `services` only stores the config, which `services.apply` reads.
   *
   * @returns warnings about unusable parts of the config
   */
  configure(
    { config, monitoredCaches, polled, polledElsewhere, crConfigServices }: StatisticsInput,
    nowMs: number,
  ): readonly string[] {
    const hosts = deliveryServiceHosts(config, crConfigServices);
    // A new lookup means resolving every statistic of every cache again.
    if (!isDeepStrictEqual(hosts, this.#hosts)) {
      this.#lookup = new DeliveryServiceLookup(hosts);
      this.#hosts = hosts;
    }
    this.history.apply(historyLimits(config, polled));
    this.#polledAnywhere = new Set([...polled, ...polledElsewhere]);
    this.#applyHandovers(polled, polledElsewhere, nowMs);
    this.traffic.apply(this.#polledAnywhere);
    this.services.configure({
      monitoredCaches,
      polled: this.#polledAnywhere,
      services: serviceConfigs(config, hosts),
    });
    return this.#lookup.warnings;
  }

  /** Records a stat poll. Returns true if the cache has had enough polls for the readiness gate. */
  *record(
    { cache, format, outcome, vitals, endMs, polledMs, durationMs }: StatPoll,
    onCounters: (counters: TrafficCounters) => void = () => {},
  ): Work<boolean> {
    if (outcome.kind === 'error') {
      this.history.addInfo(cache, buildStatInfo(endMs, durationMs, vitals, outcome.reason));
      if (vitals !== null) return true;
      this.traffic.recordFailure(cache);
      this.services.recordFailure(cache, endMs);
      this.#polled(cache, false, polledMs, endMs);
      return true;
    }
    const { sample } = outcome;
    const timeMs = resultTimeMs(sample, endMs);
    const history = yield* this.history.record(cache, sample, timeMs);
    const lookup = this.#lookup;
    if (history !== null) yield* this.#reader.prepare(format, history, lookup);
    // The cache was removed from the config while the poll was running.
    if (history === null || !this.history.has(cache)) return true;
    this.history.addInfo(cache, buildStatInfo(timeMs, durationMs, vitals, null));
    const counted = this.#reader.read(format, sample, history, lookup);
    onCounters(counted);
    // Both samples of a rate must use the same clock: the cache's or the monotonic one.
    const rateTimeMs = countersReadMs(sample, polledMs);
    const traffic = vitals !== null && hasTraffic(format) ? vitals.traffic : NO_TRAFFIC;
    const monitoredKbps = hasTraffic(format) ? monitoredCapacityKbps(vitals) : 0;
    this.traffic.record(cache, traffic, counted.capacityKbps, polledMs, monitoredKbps);
    this.services.record(cache, counted, rateTimeMs, endMs, vitals?.traffic);
    this.#polled(cache, true, polledMs, endMs);
    return sample.notAvailable || this.traffic.hasEnoughPolls(cache, polledMs);
  }

  /** Lets the reports of other monitors count for a cache. Its last local values count until one arrives. */
  handOver(cache: CacheName, nowMs: number): void {
    if (this.#received.ownPolledMs(cache) === null) return;
    const last = this.report(cache);
    this.#reports.delete(cache);
    this.#received.handOver(cache, last);
    if (last !== null) this.#count(last, nowMs);
    this.services.forgetOwn(cache, nowMs);
    this.traffic.forgetOwn(cache);
  }

  /** Accepts a report from another monitor, unless there are local results or a newer report. */
  receive(report: CacheReport, nowMs: number): void {
    const { cache } = report;
    if (!this.#polledAnywhere.has(cache) || !this.#received.offer(report)) return;
    this.services.atomically(nowMs, () => this.#count(this.#received.held(cache) ?? report, nowMs));
  }

  /**
   * Accepts a sum from another group, for those of its caches that have no local results.
   *
   * @param dueMs reports polled before this monotonic time must be renewed now, or they may expire
   */
  receiveSum({ reports, sum }: SummedReports, dueMs: number, nowMs: number): void {
    const known = reports.filter(({ cache }) => this.#polledAnywhere.has(cache));
    const before = known.flatMap(({ cache }) => this.report(cache) ?? []).filter(hasValues);
    const own = before.filter(({ cache }) => this.#received.hasOwnResult(cache));
    const replaced = before.filter(({ cache }) => !this.#received.hasOwnResult(cache));
    const offered = known.filter(({ cache }) => !this.#received.hasOwnResult(cache));
    if (!this.#received.offerTogether(offered, dueMs)) return;
    const ownNames = new Set(own.map(({ cache }) => cache));
    const caches = known.map(({ cache }) => cache).filter((cache) => !ownNames.has(cache));
    this.services.atomically(nowMs, () => {
      this.#sums.add(caches, sum, { replaced, own }, nowMs);
      for (const report of offered) this.#count(report, nowMs);
    });
  }

  /**
   * Stops counting the rates of reports polled before `beforeMs`, on the monotonic clock (D39).
   *
   * @param delayMsOf returns the extra time for which a report counts
   */
  expire(beforeMs: number, nowMs: number, delayMsOf: (report: CacheReport) => number = () => 0): void {
    for (const old of this.#received.expire(beforeMs, delayMsOf)) this.#count(old, nowMs);
  }

  /** Returns the current report, local or received, or null. It is the same object until it changes. */
  report(cache: CacheName): CacheReport | null {
    const held = this.#received.held(cache);
    if (held !== undefined) return held;
    const known = this.#reports.get(cache);
    if (known !== undefined) return known;
    const contribution = this.services.contributionOf(cache);
    const polledMs = this.#received.ownPolledMs(cache);
    if (contribution === undefined || polledMs === null || !this.#received.hasOwnResult(cache)) return null;
    const { outBytesPerSecond, capacityKbps, monitoredKbps } = this.traffic.of(cache);
    const own = { from: this.#self, polledMs, outBytesPerSecond, capacityKbps, monitoredKbps };
    const report: CacheReport = { ...copyContribution(contribution), cache, ...own };
    this.#reports.set(cache, report);
    return report;
  }

  /** Returns true if the local history of a cache is current. After a lost path, that of its stand-in is. */
  hasHistory(cache: CacheName): boolean {
    const isHandedOver =
      this.#received.ownPolledMs(cache) === null && this.#received.held(cache) !== undefined;
    return this.history.hasResults(cache) && !isHandedOver;
  }

  /** Returns true if another monitor polls the cache. */
  isPolledElsewhere(cache: CacheName): boolean {
    return this.#polledAnywhere.has(cache) && !this.history.has(cache);
  }

  /** Yields the current report of each cache that has one. */
  *reports(): Generator<CacheReport> {
    for (const cache of this.#received.caches) {
      const report = this.report(cache);
      if (report !== null) yield report;
    }
  }

  /** Returns the sums from other monitors that count now. */
  receivedSums(): readonly SummedReports[] {
    return this.#sums.all.map(({ caches, values }) => ({
      reports: caches.flatMap((cache) => this.report(cache) ?? []),
      sum: values,
    }));
  }

  #polled(cache: CacheName, isGood: boolean, polledMs: number, nowMs: number): void {
    this.#reports.delete(cache);
    if (!this.#received.recordOwnPoll(cache, isGood, polledMs)) return;
    const held = this.#received.held(cache) ?? null;
    this.services.atomically(nowMs, () => {
      this.services.receive(cache, held, nowMs);
      this.traffic.receive(cache, held);
      this.#sums.update(cache, this.report(cache), nowMs);
    });
  }

  #count(report: CacheReport, nowMs: number): void {
    this.services.receive(report.cache, report, nowMs);
    this.traffic.receive(report.cache, report);
    this.#sums.update(report.cache, report, nowMs);
  }

  #applyHandovers(
    polled: ReadonlySet<CacheName>,
    polledElsewhere: ReadonlySet<CacheName>,
    nowMs: number,
  ): void {
    for (const cache of this.#received.caches) {
      if (polled.has(cache)) continue;
      if (polledElsewhere.has(cache)) this.handOver(cache, nowMs);
      else {
        this.#reports.delete(cache);
        this.#received.forget(cache);
        this.services.atomically(nowMs, () => this.#sums.forget(cache, nowMs));
      }
    }
  }
}
