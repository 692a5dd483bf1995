import type { Registry } from 'prom-client';
import { Slicer } from '../../../common/slicer.ts';
import { oneStep, type Work } from '../../../common/work.ts';
import type { Reply } from '../http/reply.ts';
import { cacheValues } from './cache-values.ts';
import { CACHE_METRICS, METRICS } from './declared.ts';
import { processMetrics } from './process-metrics.ts';
import { shownMetrics } from './shown.ts';
import { type CollectedMetric, METRICS_TYPE, type MetricValue, metricsText } from './text.ts';
import { type MonitorFigures, metricValuesInSteps } from './values.ts';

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
