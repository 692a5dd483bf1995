import { readdir, stat } from 'node:fs/promises';
import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { PollerName } from '../../health/parsed-poll.ts';
import { isFamilyDown, lostFamily } from '../../peers/lost-family.ts';
import type { Recount } from '../../peers/recount.ts';
import type { PollCounters } from '../../poll/poll-counters.ts';
import type { Reply } from '../http/reply.ts';
import type { RequestCounters } from '../http/request-counters.ts';
import { marksOf } from '../protection-marks.ts';
import { refusalOf } from '../refusal.ts';
import type { Served } from '../served.ts';
import { bandwidthKbps, sharedValues } from '../totals.ts';
import { type CacheCounts, countCaches } from './cache-counts.ts';
import { CACHE_METRICS, METRICS, SITE_METRICS } from './definitions.ts';
import { siteValues } from './sites.ts';
import { type CollectedMetric, METRICS_TYPE, type MetricValue, metricsText, withValues } from './text.ts';
import { cacheValues, type GroupState, type MonitorState, metricValues } from './values.ts';

/** The monitor's input to the metrics. */
export interface MetricsSource {
  readonly state: () => MonitorState;
  /** `metrics_per_cache`. */
  readonly perCache: () => boolean;
  /** Without it, every request counts the caches. */
  readonly recount?: Recount;
}

/**
 * Requests within this time share the metrics of the process. Collecting them resets the samples of the event
 * loop's lag, so a second receiver would get NaN.
 */
const SHARED_MS = 250;

/** The time between two samples of the event loop's lag. Each one wakes the process up. */
const LAG_SAMPLE_MS = 100;

/** prom-client includes the time between the samples in these metrics. */
const SAMPLED_LAG = /^nodejs_eventloop_lag_(min|max|mean|p\d+)_seconds$/;

/** The metrics of a monitor and of its process, collected for each request. */
export class MetricsRegistry {
  readonly #source: MetricsSource;
  readonly #registry = processMetrics();
  #processValues: Promise<readonly CollectedMetric[]> = Promise.resolve([]);
  #sharedUntilMs = 0;
  #counts: CacheCounts | null = null;

  constructor(source: MetricsSource) {
    this.#source = source;
  }

  /** Returns the response to `/metrics`, in the Prometheus text format. */
  async reply(): Promise<Reply> {
    const processValues = await this.#sharedProcessValues();
    // Computed when the body is built, so a request that is refused or shares a body costs nothing.
    const pieces = metricsText({ [Symbol.iterator]: () => this.#withOwn(processValues).values() });
    return { status: 200, contentType: METRICS_TYPE, body: { pieces } };
  }

  /** Returns all metrics. Their values can be iterated only once. */
  async collect(): Promise<readonly CollectedMetric[]> {
    return this.#withOwn(await this.#sharedProcessValues());
  }

  #sharedProcessValues(): Promise<readonly CollectedMetric[]> {
    if (performance.now() >= this.#sharedUntilMs) {
      this.#sharedUntilMs = Number.POSITIVE_INFINITY;
      this.#processValues = this.#collectProcess().finally(() => {
        this.#sharedUntilMs = performance.now() + SHARED_MS;
      });
    }
    return this.#processValues;
  }

  async #collectProcess(): Promise<readonly CollectedMetric[]> {
    const processValues: CollectedMetric[] = [];
    for (const { name } of this.#registry.getMetricsAsArray()) {
      const metric = await this.#registry.getSingleMetric(name)?.get();
      if (metric !== undefined) processValues.push(collectedMetric(metric));
    }
    return processValues;
  }

  #withOwn(processValues: readonly CollectedMetric[]): readonly CollectedMetric[] {
    const state = this.#source.state();
    const isDue = this.#source.recount?.isDue(performance.now()) ?? true;
    if (isDue || this.#counts === null) this.#counts = countCaches(state);
    const values = metricValues(state, this.#counts);
    const { caches, isAvailable, groups } = state;
    const ofSite = groups?.site && siteValues(groups.site, groups.groups);
    return [
      ...withValues(METRICS, (name) => values[name]),
      ...(ofSite ? withValues(SITE_METRICS, (name) => ofSite[name]) : []),
      ...processValues,
      ...(this.#source.perCache()
        ? withValues(CACHE_METRICS, (name) => cacheValues(name, caches, isAvailable))
        : []),
    ];
  }
}

type LibraryMetric = Awaited<ReturnType<Registry['getMetricsAsJSON']>>[number];

function collectedMetric({ name, type, help, values }: LibraryMetric): CollectedMetric {
  // Histogram values have a `metricName`, which the library's type lacks.
  const samples = values.map((each: LibraryMetric['values'][number] & { metricName?: string }) => ({
    labels: each.labels as MetricValue['labels'],
    value: SAMPLED_LAG.test(name) ? Math.max(0, each.value - LAG_SAMPLE_MS / 1000) : each.value,
    suffix: (each.metricName ?? name).slice(name.length),
  }));
  return { name, type: String(type), help, values: samples };
}

/** Collects the state of the monitor for one scrape. */
export function monitorState(
  served: Served,
  pollCounters: Readonly<Record<PollerName, PollCounters>>,
  requestCounters: RequestCounters,
  ready: boolean,
): MonitorState {
  const { identity, views, combined, peering, statistics } = served;
  const { monitor, ops } = served.settings();
  const trafficOps = served.trafficOps();
  const { traffic } = statistics;
  const pollers: readonly PollerName[] = monitor.statPolling ? ['health', 'stat'] : ['health'];
  const nowMs = Date.now();
  const answersRouters = refusalOf(served) === null;
  return {
    nowMs,
    identity,
    nodeVersion: process.version,
    cdn: trafficOps.cdn ?? ops.cdnName,
    answersRouters,
    gateOpen: served.gateClosedReason() === null,
    ready,
    errors: served.errors(),
    events: served.events.revision,
    caches: views.sorted,
    isAvailable: ({ monitored }) => combined.get(monitored.name)?.isAvailable ?? false,
    isUnconfirmed: ({ monitored: { name, status } }) =>
      !answersRouters || (status === 'REPORTED' && served.network.isUnknown(name)),
    isFamilyDown: ({ monitored }, family) =>
      isFamilyDown(combined.get(monitored.name), family, monitor.cachePollingProtocol),
    lostFamily: () => lostFamily(views.sorted, combined, monitor.cachePollingProtocol),
    isOverridden: ({ monitored }) => combined.get(monitored.name)?.isOverridden ?? false,
    marksOf: (state) => marksOf(served, state),
    recentChanges: ({ monitored }) => combined.get(monitored.name)?.recentChanges(nowMs) ?? 0,
    peers: peering.states.sorted,
    groups: groupState(served, nowMs),
    isCutOff: served.network.isImpaired,
    quorum: peering.quorumProblem() === null,
    quorumMinimum: Math.max(0, monitor.peerOptimisticQuorumMin),
    deliveryServices: combined.deliveryServices,
    bandwidthKbps: () => (monitor.statPolling ? traffic.totalKbps : Number(bandwidthKbps(views.sorted))),
    capacityKbps: sharedValues(served).capacityKbps,
    answers: requestCounters.routes,
    peerTraffic: requestCounters.peers.collect(),
    polls: new Map(pollers.map((poller) => [poller, pollCounters[poller]])),
    pollsForOthers: served.secondOpinions.total,
    pollIntervalMs: served.healthIntervalMs(),
    snapshot: served.snapshot(),
    names: served.names(),
    isDiskFailing: served.disk.problem !== null,
    differingFiles: served.snapshots.differingFiles.length,
    trafficOps,
  };
}

function groupState({ groups, groupsView }: Served, nowMs: number): GroupState | null {
  if (groups === null) return null;
  const { view } = groupsView(nowMs);
  if (view.mode === 'legacy') return null;
  const { refusals, leaving, relievedGroups } = groups;
  return {
    group: view.group ?? '',
    handovers: view.handovers.length,
    revision: view.revision,
    groups: view.groups,
    relievedGroups,
    refusals,
    isRefused: view.refused !== null,
    leaving,
    ...(view.site && { site: view.site }),
  };
}

/**
 * Registers the default metrics of prom-client. A monitor has a socket per cache, and the library would list
 * them all synchronously to count the open files, so that gauge gets our own collector.
 */
function processMetrics(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: LAG_SAMPLE_MS });
  const openFiles = registry.getSingleMetric('process_open_fds');
  if (openFiles instanceof Gauge) Object.assign(openFiles, { collect: () => countOpenFiles(openFiles) });
  return registry;
}

async function countOpenFiles(gauge: Gauge): Promise<void> {
  const folder = '/proc/self/fd';
  try {
    // Linux 6.2 and later report the number of entries as the size. Listing it opens one more file.
    gauge.set((await stat(folder)).size || (await readdir(folder)).length - 1);
  } catch {
    // Listing fails when the process is out of file descriptors. Keep the last value.
  }
}
