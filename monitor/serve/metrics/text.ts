import { TextPieces } from '../http/pieces.ts';
import type { DeclaredMetric } from './definitions.ts';

/** The media type of `metricsText`. */
export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** An empty piece after this many lines lets other work run. */
const STEP_LINES = 32;

/** One value of a metric. */
export interface MetricValue {
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
  /** Set for histograms: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string;
}

/** A metric with its values, which are computed lazily. */
export interface CollectedMetric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly values: Iterable<MetricValue>;
}

/**
 * Writes the Prometheus text format in pieces. The library would build the whole text in one go, which is
 * tens of thousands of lines for thousands of caches.
 */
export function* metricsText(metrics: Iterable<CollectedMetric>): Generator<string> {
  const text = new TextPieces();
  let lines = 0;
  for (const { name, type, help, values } of metrics) {
    text.add(`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`);
    for (const { suffix = '', labels, value } of values) {
      text.add(`${name}${suffix}${labelsText(labels)} ${value}\n`);
      if (text.isFull) yield text.flush();
      else if (++lines % STEP_LINES === 0) yield '';
    }
  }
  yield text.flush();
}

function labelsText(labels: MetricValue['labels']): string {
  let text = '';
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escaped(String(labels[name]))}"`;
  return text === '' ? '' : `${text}}`;
}

const SPECIAL = /["\\\n]/;

const escaped = (value: string): string =>
  SPECIAL.test(value) ? value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"') : value;

/** Pairs the declared metrics with their current values. */
export const withValues = <Name extends string>(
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

export const flag = (isTrue: boolean): MetricValue[] => one(isTrue ? 1 : 0);
