import { isDeepStrictEqual } from 'node:util';
import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { finish, setOf, type Work } from '../../common/work.ts';
import { countersMsOf, resultTimeMs } from '../health/cache-state.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { Vitals } from '../health/vitals.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import type { CacheReport } from './cache-report.ts';
import { CacheTraffic, NO_TRAFFIC } from './cache-traffic.ts';
import { DeliveryServiceLookup } from './delivery-service-lookup.ts';
import { DsStatistics } from './ds-statistics.ts';
import { classifyInSteps } from './host-regexes.ts';
import { ReceivedReports } from './received-reports.ts';
import { frozen } from './reporting-cache.ts';
import { serviceConfigs } from './service-statistics.ts';
import { type DeliveryServiceHosts, deliveryServiceHosts } from './snapshot-regexes.ts';
import { historyLimitsInSteps, StatHistory } from './stat-history.ts';
import { statInfoOf } from './stat-info.ts';
import { hasTraffic, TrafficReader } from './traffic-figures.ts';

/** A stat poll that has ended, with its parsed answer. */
export interface StatPoll {
  readonly cache: CacheName;
  /** `health.polling.format` of its profile. */
  readonly format: string;
  readonly outcome: ParseOutcome;
  /** What the cache last said, as far as it still holds; null: it does not answer stat polls. */
  readonly vitals: Vitals | null;
  /** When the answer was complete, or the poll had failed: ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the steady clock. */
  readonly polledMs: number;
  readonly durationMs: number;
}

/** What the statistics are made from. */
export interface StatisticsInput {
  readonly config: MonitoringConfig;
  readonly subjects: readonly MonitoredCache[];
  /** The subjects that this monitor polls. */
  readonly polled: ReadonlySet<CacheName>;
  /** The subjects that other monitors poll and report. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
  /** The parsed CDN snapshot, null if no delivery service lacks a type. */
  readonly document: unknown;
}

/** The results of all stat polls: reference 6.2. A poll changes only its own cache and its sums. */
export class Statistics {
  readonly history: StatHistory;
  readonly traffic = new CacheTraffic();
  /** Statistics and availability of delivery services. */
  readonly services: DsStatistics;
  readonly #self: MonitorName;
  readonly #reader = new TrafficReader();
  readonly #received: ReceivedReports;
  readonly #reports = new Map<CacheName, CacheReport>();
  /** Caches that are polled, here or by others. */
  #watched: ReadonlySet<CacheName> = new Set();
  #lookup = new DeliveryServiceLookup([]);
  /** What `#lookup` was made from. */
  #hosts: readonly DeliveryServiceHosts[] = [];

  /**
   * @param self name of this monitor
   * @param memoryBytes for the names and texts of all caches; absent: no limit
   */
  constructor(self: MonitorName, onEvent: (event: AvailabilityEvent) => void, memoryBytes?: number) {
    this.history = new StatHistory(memoryBytes);
    this.#self = self;
    this.#received = new ReceivedReports(self);
    this.services = new DsStatistics(onEvent);
  }

  /**
   * Applies a new config, or a new distribution of the caches among the monitors. Must be called before the
   * delivery services are applied. Caches that no monitor polls are forgotten. If others poll a cache from
   * now on, its old values count until the others report it.
   *
   * @returns which parts of the config cannot be used, for people
   */
  configure(input: StatisticsInput, nowMs: number): readonly string[] {
    return finish(this.configureInSteps(input, nowMs));
  }

  *configureInSteps(
    { config, subjects, polled, polledElsewhere, document }: StatisticsInput,
    nowMs: number,
  ): Work<readonly string[]> {
    const hosts = deliveryServiceHosts(config, document);
    yield;
    // With a new lookup, every name of every cache has to be looked up again.
    if (!isDeepStrictEqual(hosts, this.#hosts)) {
      this.#lookup = new DeliveryServiceLookup(hosts, yield* classifyInSteps(hosts));
      this.#hosts = hosts;
    }
    yield;
    yield* this.history.applyInSteps(yield* historyLimitsInSteps(config, polled));
    this.#watched = yield* setOf([...polled, ...polledElsewhere], (name) => name);
    yield* this.#share(polled, polledElsewhere, nowMs);
    this.traffic.apply(this.#watched);
    yield;
    this.services.configure({ subjects, polled: this.#watched, services: serviceConfigs(config, hosts) });
    return this.#lookup.warnings;
  }

  /**
   * Adds a stat poll.
   *
   * @returns whether the cache is known well enough for the gate of reference 6.4
   */
  record(poll: StatPoll): boolean {
    return finish(this.recordInSteps(poll));
  }

  *recordInSteps({ cache, format, outcome, vitals, endMs, polledMs, durationMs }: StatPoll): Work<boolean> {
    if (outcome.kind === 'error') {
      this.history.addInfo(cache, statInfoOf(endMs, durationMs, vitals, outcome.reason));
      if (vitals !== null) return true;
      this.traffic.fail(cache);
      this.services.fail(cache, endMs);
      this.#polled(cache, false, polledMs, endMs);
      return true;
    }
    const { sample } = outcome;
    const timeMs = resultTimeMs(sample, endMs);
    const history = yield* this.history.takeInSteps(cache, sample, timeMs);
    const lookup = this.#lookup;
    if (history !== null) yield* this.#reader.prepare(format, history, lookup);
    // The cache was removed from the config while the poll was running.
    if (history === null || !this.history.has(cache)) return true;
    this.history.addInfo(cache, statInfoOf(timeMs, durationMs, vitals, null));
    const figures = this.#reader.read(format, sample, history, lookup);
    // Both samples of a rate need the same clock: that of the payloads, or the steady one.
    const rateTimeMs = countersMsOf(sample, polledMs);
    const traffic = vitals !== null && hasTraffic(format) ? vitals.traffic : NO_TRAFFIC;
    this.traffic.take(cache, traffic, figures.capacityKbps, polledMs);
    this.services.take(cache, figures, rateTimeMs, endMs);
    this.#polled(cache, true, polledMs, endMs);
    return sample.notAvailable || this.traffic.isEnough(cache, polledMs);
  }

  /** Takes a report of another monitor. It counts unless there are own polls, or a newer report. */
  receive(report: CacheReport, nowMs: number): void {
    const { cache } = report;
    if (!this.#watched.has(cache) || !this.#received.offer(report)) return;
    this.#count(this.#received.held(cache) ?? report, nowMs);
  }

  /** Rates stop counting if the last known poll was before `beforeMs`, on the clock of `polledMs` (D39). */
  expire(beforeMs: number, nowMs: number): void {
    for (const old of this.#received.expire(beforeMs)) this.#count(old, nowMs);
  }

  /** The report that counts, from own polls or another monitor; or null. The same object until it changes. */
  report(cache: CacheName): CacheReport | null {
    const held = this.#received.held(cache);
    if (held !== undefined) return held;
    const known = this.#reports.get(cache);
    if (known !== undefined) return known;
    const contribution = this.services.contributionOf(cache);
    const polledMs = this.#received.ownPolledMs(cache);
    if (contribution === undefined || polledMs === null || !this.#received.knows(cache)) return null;
    const { outBytesPerSecond, capacityKbps } = this.traffic.of(cache);
    const own = { from: this.#self, polledMs, outBytesPerSecond, capacityKbps };
    const report: CacheReport = { ...frozen(contribution), cache, ...own };
    this.#reports.set(cache, report);
    return report;
  }

  /** Whether others poll the cache. */
  isPolledElsewhere(cache: CacheName): boolean {
    return this.#watched.has(cache) && !this.history.has(cache);
  }

  /** The report that counts, for each cache that has one. */
  *reports(): Generator<CacheReport> {
    for (const cache of this.#received.caches) {
      const report = this.report(cache);
      if (report !== null) yield report;
    }
  }

  #polled(cache: CacheName, isGood: boolean, polledMs: number, nowMs: number): void {
    this.#reports.delete(cache);
    if (!this.#received.polled(cache, isGood, polledMs)) return;
    const held = this.#received.held(cache) ?? null;
    this.services.receive(cache, held, nowMs);
    this.traffic.receive(cache, held);
  }

  #count(report: CacheReport, nowMs: number): void {
    this.services.receive(report.cache, report, nowMs);
    this.traffic.receive(report.cache, report);
  }

  *#share(polled: ReadonlySet<CacheName>, polledElsewhere: ReadonlySet<CacheName>, nowMs: number): Work {
    for (const cache of yield* this.#received.cachesInSteps()) {
      yield;
      if (polled.has(cache)) continue;
      const last = this.report(cache);
      this.#reports.delete(cache);
      if (!polledElsewhere.has(cache)) {
        this.#received.forget(cache);
        continue;
      }
      // Others polled it before, too.
      if (this.#received.ownPolledMs(cache) === null) continue;
      this.#received.giveUp(cache, last);
      if (last !== null) this.#count(last, nowMs);
      this.services.forgetOwn(cache, nowMs);
      this.traffic.forgetOwn(cache);
    }
  }
}
