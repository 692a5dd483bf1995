import { TextPieces } from '../http/pieces.ts';
import type { DeclaredMetric } from './definitions.ts';

/** The media type of `metricsText`. */
export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** After this many lines, an empty piece lets other work have its turn. */
const STEP_LINES = 32;

/** One value of a metric. */
export interface MetricValue {
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
  /** Of histograms: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string;
}

/** A metric with all its values. Each value is made when it is read. */
export interface CollectedMetric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly values: Iterable<MetricValue>;
}

/**
 * Metrics in Prometheus' text format, in pieces. The library would make the whole text at once, and thousands
 * of caches need tens of thousands of lines.
 */
export function* metricsText(metrics: Iterable<CollectedMetric>): Generator<string> {
  const text = new TextPieces();
  let lines = 0;
  for (const { name, type, help, values } of metrics) {
    text.add(`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`);
    for (const { suffix = '', labels, value } of values) {
      text.add(`${name}${suffix}${labelsText(labels)} ${value}\n`);
      if (text.isFull) yield text.take();
      else if (++lines % STEP_LINES === 0) yield '';
    }
  }
  yield text.take();
}

function labelsText(labels: MetricValue['labels']): string {
  let text = '';
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escaped(String(labels[name]))}"`;
  return text === '' ? '' : `${text}}`;
}

const SPECIAL = /["\\\n]/;

const escaped = (value: string): string =>
  SPECIAL.test(value) ? value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"') : value;

/** Declared metrics with the values that they have now. */
export const shownMetrics = <Name extends string>(
  declared: Readonly<Record<Name, DeclaredMetric>>,
  valuesOf: (name: Name) => Iterable<MetricValue>,
): readonly CollectedMetric[] =>
  (Object.entries(declared) as [Name, DeclaredMetric][]).map(([name, { type, help }]) => ({
    name,
    type,
    help,
    values: valuesOf(name),
  }));

export const one = (value: number, labels: MetricValue['labels'] = {}): MetricValue[] => [{ labels, value }];

export const flag = (isSo: boolean): MetricValue[] => one(isSo ? 1 : 0);
