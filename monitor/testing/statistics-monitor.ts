import assert from 'node:assert/strict';
import {
  type CacheName,
  cacheName,
  cdnName,
  deliveryServiceId,
  type MonitorName,
  monitorName,
} from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { finish } from '../../common/work.ts';
import { counters } from '../api/shared-schemas.ts';
import { reportDocument } from '../fleet/statistics/statistics-format.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { parseQuery } from '../serve/http/url.ts';
import { groupStatistics } from '../serve/statistics/group-statistics.ts';
import { Statistics } from '../stats/statistics.ts';
import { measuring } from '../stats/testing/measured.ts';
import { monitoredWith, sampleOf, stateWith } from '../stats/testing/samples.ts';
import { readReportDocument } from './report-document.ts';

export const SERVICES = ['web', 'live'].map(deliveryServiceId);
export const CACHES = Array.from({ length: 8 }, (_, i) => cacheName(`edge-${i}`));
const LIMIT_KBPS = 300;

export const monitoredCaches = CACHES.map((name, i) =>
  monitoredWith({
    name,
    group: `cg-${i % 3}`,
    type: i % 4 === 0 ? 'MID' : 'EDGE',
    services: ['web', 'live'],
  }),
);
export const config = {
  caches: new Map(CACHES.map((name) => [name, { name, profile: 'P' }])),
  profiles: new Map([['P', { historyCount: 2 }]]),
  deliveryServices: new Map(
    SERVICES.map((xmlId) => [
      xmlId,
      {
        xmlId,
        type: 'HTTP',
        hostRegexes: [`.*\\.${xmlId}\\..*`],
        totalTpsThreshold: 0,
        totalKbpsThreshold: LIMIT_KBPS,
      },
    ]),
  ),
} as unknown as MonitoringConfig;

/** A monitor with its statistics; its clock is ahead of the others' by `aheadMs`. */
export class Monitor {
  readonly name: MonitorName;
  readonly events: AvailabilityEvent[] = [];
  readonly statistics: Statistics;
  readonly #aheadMs: number;
  readonly #measures = new Map<CacheName, ReturnType<typeof measuring>>();
  #polled: ReadonlySet<CacheName> = new Set();

  constructor(name: string, polled: Iterable<CacheName>, aheadMs = 0) {
    this.name = monitorName(name);
    this.#aheadMs = aheadMs;
    this.statistics = new Statistics(this.name, (event) => this.events.push(event));
    this.share(polled);
    const { services } = this.statistics;
    const available = monitoredCaches.map((monitored) => stateWith(monitored, true).monitored);
    services.apply(SERVICES, available, 0);
  }

  share(polled: Iterable<CacheName>, nowMs = 0): void {
    this.#polled = new Set(polled);
    const polledElsewhere = new Set(CACHES.filter((name) => !this.#polled.has(name)));
    const input = { config, monitoredCaches, polled: this.#polled, polledElsewhere, crConfigServices: null };
    this.statistics.configure(input, nowMs + this.#aheadMs);
  }

  /** Polls its own caches; a cache's counters grow by its number times 1000 a second. */
  poll(nowMs: number, failing: ReadonlySet<CacheName> = new Set()): void {
    for (const cache of this.#polled) {
      const bytes = Number(cache.slice(5)) * nowMs;
      const stats = Object.fromEntries(
        SERVICES.flatMap((id, service) => [
          [`plugin.remap_stats.e.${id}.test.x.out_bytes`, bytes * (service + 1)],
          [`plugin.remap_stats.e.${id}.test.x.status_2xx`, bytes / 1000],
        ]),
      );
      const sample = sampleOf(stats, {
        eth0: { speedMbps: 10, bytesIn: 0n, bytesOut: BigInt(bytes * 3) },
      });
      const outcome = failing.has(cache)
        ? ({ kind: 'error', reason: 'no answer' } as const)
        : ({ kind: 'sample', sample } as const);
      const endMs = nowMs + this.#aheadMs;
      const poll = { cache, format: 'astats', outcome, endMs, polledMs: endMs, durationMs: 5 };
      const measure = this.#measures.get(cache) ?? measuring();
      this.#measures.set(cache, measure);
      finish(this.statistics.record(measure(poll)));
    }
  }

  document(nowMs: number): string {
    const head = { cdn: cdnName('cdn'), monitor: this.name, nowMs: nowMs + this.#aheadMs };
    return [...reportDocument(head, this.statistics.reports())].join('');
  }

  /** Returns its answer to `?sums`, about the caches that it polls. */
  sums(nowMs: number): string {
    const head = { cdn: cdnName('cdn'), monitor: this.name, nowMs: nowMs + this.#aheadMs };
    const source = { statistics: this.statistics, self: () => this.name, others: null };
    return [...groupStatistics(source, head, parseQuery('sums'))].join('');
  }

  receiveFrom(document: string, nowMs: number): void {
    const now = nowMs + this.#aheadMs;
    for (const entry of readReportDocument(document, now)) {
      if ('sum' in entry) this.statistics.receiveSum(entry, now - 12_000, now);
      else this.statistics.receive(entry, now);
    }
  }

  expire(beforeMs: number): void {
    this.statistics.expire(beforeMs + this.#aheadMs, beforeMs + this.#aheadMs);
  }

  /** Returns all published values of the delivery services and the CDN. */
  get published(): Record<string, unknown> {
    const { services, traffic } = this.statistics;
    const published: Record<string, unknown> = {
      kbps: Math.round(traffic.totalKbps * 1000),
      capacity: traffic.totalCapacityKbps,
    };
    for (const id of SERVICES) {
      const service = services.get(id);
      assert.ok(service !== undefined);
      const parts = [...service.groups.sorted, ...service.types.sorted, ['total', service.total] as const];
      published[id] = [service.reportingCaches, service.isAvailable, service.error];
      for (const [name, { sums }] of parts) {
        const counts = counters.map((_, index) => sums.count(index));
        published[`${id} ${name}`] = [counts, Math.round(sums.kbps * 1000), Math.round(sums.tpsTotal * 1000)];
      }
    }
    return published;
  }
}
