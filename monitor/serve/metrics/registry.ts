import { readdir, stat } from 'node:fs/promises';
import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import { Slicer } from '../../../common/slicer.ts';
import { inBatches, oneStep, type Work } from '../../../common/work.ts';
import type { PollerName } from '../../health/cache-state.ts';
import type { PollCounters } from '../../poll/poll-counters.ts';
import type { Reply } from '../http/reply.ts';
import type { RequestTally } from '../http/request-counters.ts';
import type { Served } from '../served.ts';
import { bandwidthKbps, capacityKbps } from '../totals.ts';
import { CACHE_METRICS, METRICS } from './definitions.ts';
import { type CollectedMetric, METRICS_TYPE, type MetricValue, metricsText, shownMetrics } from './text.ts';
import { cacheValues, type GroupFigures, type MonitorFigures, metricValuesInSteps } from './values.ts';

/** What the metrics need from the monitor. */
export interface MetricsSource {
  readonly figures: () => MonitorFigures;
  /** `metrics_per_cache`. */
  readonly perCache: () => boolean;
}

/** The metrics of a monitor and of its process, collected for each request. */
export class MetricsRegistry {
  readonly #source: MetricsSource;
  readonly #slicer = new Slicer();
  readonly #registry = processMetrics(this.#slicer);

  constructor(source: MetricsSource) {
    this.#source = source;
  }

  /** The answer of `/metrics`: all metrics in Prometheus' text format. */
  async reply(): Promise<Reply> {
    const pieces = metricsText(await this.collect());
    return { status: 200, contentType: METRICS_TYPE, body: { pieces } };
  }

  /** All metrics. Their values can be read only once. */
  async collect(): Promise<readonly CollectedMetric[]> {
    const ofProcess: CollectedMetric[] = [];
    for (const { name } of this.#registry.getMetricsAsArray()) {
      const metric = await this.#slicer.run(oneStep(() => this.#registry.getSingleMetric(name)?.get()));
      if (metric !== undefined) ofProcess.push(collectedMetric(metric));
    }
    return this.#slicer.run(this.#withOwn(ofProcess));
  }

  *#withOwn(ofProcess: readonly CollectedMetric[]): Work<readonly CollectedMetric[]> {
    const figures = this.#source.figures();
    yield;
    const values = yield* metricValuesInSteps(figures);
    const { caches, isAvailable } = figures;
    return [
      ...shownMetrics(METRICS, (name) => values[name]),
      ...ofProcess,
      ...(this.#source.perCache()
        ? shownMetrics(CACHE_METRICS, (name) => cacheValues(name, caches, isAvailable))
        : []),
    ];
  }
}

type LibraryMetric = Awaited<ReturnType<Registry['getMetricsAsJSON']>>[number];

function collectedMetric({ name, type, help, values }: LibraryMetric): CollectedMetric {
  // Values of histograms have their own names, which the library's type lacks.
  const told = values.map((each: LibraryMetric['values'][number] & { metricName?: string }) => ({
    labels: each.labels as MetricValue['labels'],
    value: each.value,
    suffix: (each.metricName ?? name).slice(name.length),
  }));
  return { name, type: String(type), help, values: told };
}

/** Collects the values of the monitor for one scrape. */
export function monitorFigures(
  served: Served,
  tallies: Readonly<Record<PollerName, PollCounters>>,
  answers: RequestTally,
  ready: boolean,
): MonitorFigures {
  const { identity, states, combined, peering, statistics } = served;
  const { monitor, ops } = served.settings();
  const trafficOps = served.trafficOps();
  const { traffic } = statistics;
  const pollers: readonly PollerName[] = monitor.statPolling ? ['health', 'stat'] : ['health'];
  const nowMs = Date.now();
  return {
    nowMs,
    identity,
    nodeVersion: process.version,
    cdn: trafficOps.cdn ?? ops.cdnName,
    gateOpen: served.closedBecause() === null,
    ready,
    errors: served.errors(),
    events: served.events.revision,
    caches: states.sorted,
    isAvailable: ({ subject }) => combined.get(subject.name)?.isAvailable ?? false,
    isOverridden: ({ subject }) => combined.get(subject.name)?.isOverridden ?? false,
    recentChanges: ({ subject }) => combined.get(subject.name)?.recentChanges(nowMs) ?? 0,
    peers: peering.states.sorted,
    groups: groupFigures(served, nowMs),
    quorum: peering.quorumProblem() === null,
    quorumMinimum: Math.max(0, monitor.peerOptimisticQuorumMin),
    deliveryServices: combined.deliveryServices,
    bandwidthKbps: monitor.statPolling ? traffic.totalKbps : Number(bandwidthKbps(states.sorted)),
    capacityKbps: monitor.statPolling ? traffic.totalCapacityKbps : Number(capacityKbps(states.sorted)),
    answers: answers.routes,
    polls: new Map(pollers.map((poller) => [poller, tallies[poller]])),
    pollsForOthers: served.guests.total,
    throttled: served.throttled,
    pollIntervalMs: served.healthIntervalMs(),
    snapshot: served.snapshot(),
    trafficOps,
  };
}

function groupFigures({ groups, groupsView }: Served, nowMs: number): GroupFigures | null {
  if (groups === null) return null;
  const { view } = groupsView(nowMs);
  if (view.mode === 'legacy') return null;
  const { refusals, leaving, silentGroups, isCutOff } = groups;
  return {
    group: view.group ?? '',
    handovers: view.handovers.length,
    revision: view.revision,
    groups: view.groups,
    silentGroups,
    refusals,
    isRefused: view.refused !== null,
    leaving,
    isCutOff,
  };
}

/** Node.js does not document this function. */
const internals = process as { _getActiveHandles?: () => readonly object[] };

/**
 * The default metrics of prom-client. A monitor has a socket for each cache, so the library's way to count
 * files, handles and resources would block the event loop. These gauges get other collectors.
 */
export function processMetrics(slicer: Slicer): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });

  const collectBy = (name: string, collect: (gauge: Gauge) => Promise<void> | void): void => {
    const gauge = registry.getSingleMetric(name);
    if (gauge instanceof Gauge) Object.assign(gauge, { collect: () => collect(gauge) });
  };
  /** The registry collects the total after the types, so both can use one list. */
  const countTypes = <Item>(
    name: string,
    list: () => readonly Item[],
    typeOf: (item: Item) => string,
  ): void => {
    let total = 0;
    collectBy(name, async (gauge) => {
      const counts = await slicer.run(countByType(list, typeOf));
      gauge.reset();
      total = 0;
      for (const [type, count] of counts) {
        gauge.set({ type }, count);
        total += count;
      }
    });
    collectBy(`${name}_total`, (gauge) => gauge.set(total));
  };

  collectBy('process_open_fds', countOpenFiles);
  countTypes(
    'nodejs_active_resources',
    () => process.getActiveResourcesInfo(),
    (type) => type,
  );
  countTypes(
    'nodejs_active_handles',
    () => internals._getActiveHandles?.() ?? [],
    (handle) => handle.constructor.name,
  );
  return registry;
}

function* countByType<Item>(
  list: () => readonly Item[],
  typeOf: (item: Item) => string,
): Work<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  yield* inBatches(list(), (items) => {
    for (const type of items.map(typeOf)) counts.set(type, (counts.get(type) ?? 0) + 1);
  });
  return counts;
}

async function countOpenFiles(gauge: Gauge): Promise<void> {
  const folder = '/proc/self/fd';
  try {
    // Since Linux 6.2 the size of the folder is the number of its entries. Listing it opens one more file.
    gauge.set((await stat(folder)).size || (await readdir(folder)).length - 1);
  } catch {
    // With too many open files the folder cannot be listed; the last value stays.
  }
}
