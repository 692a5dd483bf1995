import type { DeclaredMetric } from '../../serve/metrics/definitions.ts';
import { type MetricValue, metricsText, one, withValues } from '../../serve/metrics/text.ts';
import {
  type ComparisonRun,
  type Disagreement,
  durationMs,
  type SampleOutcome,
  SIDES,
  type Side,
} from './comparison-run.ts';
import { DIFFERENCE_KINDS, type Difference, type DifferenceKind } from './differences.ts';

const kindNames: Readonly<Record<DifferenceKind, string>> = {
  cache: 'cache isAvailable',
  cache_ipv4: 'cache ipv4Available',
  cache_ipv6: 'cache ipv6Available',
  cache_missing: 'cache missing',
  delivery_service: 'delivery service isAvailable',
  delivery_service_missing: 'delivery service missing',
};

/** Formats the events of a comparison, one line each. */
export class ComparisonReport {
  #lastProblem = '';

  /** Records a sample, and returns its lines if there is anything to report. */
  record(outcome: SampleOutcome, timeMs: number): string[] {
    const at = new Date(timeMs).toISOString();
    const lines = this.#recordProblem(outcome).map((line) => `${at} ${line}`);
    if (outcome.kind !== 'compared') return lines;
    const { exceeded, ended } = outcome.change;
    return [
      ...lines,
      ...exceeded.map((one) => `${at} DISAGREE ${describe(one)}`),
      ...ended.map((one) => `${at} OVER     ${titleOf(one.difference)}, after ${seconds(durationMs(one))}`),
    ];
  }

  /** Reports a problem once, and its end. */
  #recordProblem(outcome: SampleOutcome): string[] {
    const problem = problemOf(outcome);
    if (problem === this.#lastProblem) return [];
    this.#lastProblem = problem;
    return [problem === '' ? 'COMPARED both answer' : `NOT COMPARED ${problem}`];
  }
}

function problemOf(outcome: SampleOutcome): string {
  switch (outcome.kind) {
    case 'compared':
      return '';
    case 'nothing-in-common':
      return 'the two answers have no cache in common: are both monitors of the same CDN?';
    case 'not-compared':
      return (Object.entries(outcome.failures) as [Side, string][])
        .map(([side, reason]) => `${side} does not answer: ${reason}`)
        .join('; ');
  }
}

/** Returns the summary that is printed at the end. */
export function summaryOf(run: ComparisonRun, toleranceMs: number, spanMs: number): string[] {
  const { compared, notCompared, failed, disagreements } = run;
  const lines = [
    '',
    `${compared} samples compared in ${seconds(spanMs)}, ${notCompared} not compared (ours failed ${failed.ours} times, theirs ${failed.theirs})`,
  ];
  if (compared === 0) return [...lines, 'COULD NOT COMPARE: there was no sample in which both answered'];
  lines.push(
    `no difference in ${percent(run.agreed, compared)} of the samples, and in ${percent(run.matchingItems, run.totalItems)} of all caches and delivery services`,
    '',
    `disagreements                 up to ${seconds(toleranceMs).padStart(7)}    longer   longest`,
  );
  for (const kind of DIFFERENCE_KINDS) {
    const { short, long, longestMs } = disagreements.counts[kind];
    const numbers = `${String(short).padStart(13)}${String(long).padStart(10)}${seconds(longestMs).padStart(10)}`;
    lines.push(`${kindNames[kind].padEnd(30)}${numbers}`);
  }
  const long = disagreements.longest.filter((one) => durationMs(one) > toleranceMs);
  if (long.length > 0) lines.push('', 'the longest:', ...long.map((one) => `  ${describe(one)}`));
  const verdict = run.exitStatus === 0 ? 'AGREED' : 'DISAGREED';
  return [...lines, '', `${verdict}: tolerance ${seconds(toleranceMs)}`];
}

function describe(disagreement: Disagreement): string {
  const { difference, startMs } = disagreement;
  const since = `since ${new Date(startMs).toISOString()} for ${seconds(durationMs(disagreement))}`;
  const side = (name: Side, opinion: string, status: string): string =>
    `${name}: ${opinion}${status === '' ? '' : ` (${status})`}`;
  const ours = side('ours', difference.ours, difference.ourStatus);
  const theirs = side('theirs', difference.theirs, difference.theirStatus);
  return `${titleOf(difference)} ${since}; ${ours}; ${theirs}`;
}

const titleOf = ({ kind, name }: Difference): string => {
  const [thing, ...what] = kindNames[kind].split(/ (?=\w+$)/);
  return `${thing} ${name} ${what.join(' ')}`;
};

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

const percent = (part: number, whole: number): string =>
  // Never rounded up to 100 %.
  whole === 0 ? '100 %' : `${(Math.floor((part / whole) * 100_000) / 1000).toFixed(3)} %`;

/** The metrics of a long-running comparison. */
export const COMPARE_METRICS = {
  tm_compare_samples_total: {
    type: 'counter',
    labels: ['result'],
    help: 'Samples, by result: agreed, disagreed (even briefly), not_compared.',
  },
  tm_compare_side_up: {
    type: 'gauge',
    labels: ['side'],
    help: '1: this side (ours, theirs) answered in the newest sample.',
  },
  tm_compare_open_disagreements: {
    type: 'gauge',
    labels: ['kind'],
    help: 'Disagreements in the newest compared sample, including short ones.',
  },
  tm_compare_disagreements_total: {
    type: 'counter',
    labels: ['kind', 'length'],
    help: 'Disagreements that have ended: short, or longer than the tolerance (long).',
  },
  tm_compare_longest_disagreement_seconds: {
    type: 'gauge',
    labels: ['kind'],
    help: 'The longest disagreement that has ended.',
  },
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

type CompareMetricName = keyof typeof COMPARE_METRICS;

/** Formats the run's counters as Prometheus text. `newest` is null before the first sample. */
export function comparisonMetrics(run: ComparisonRun, newest: SampleOutcome | null): string {
  const { disagreements } = run;
  const values: Readonly<Record<CompareMetricName, readonly MetricValue[]>> = {
    tm_compare_samples_total: [
      ...one(run.agreed, { result: 'agreed' }),
      ...one(run.compared - run.agreed, { result: 'disagreed' }),
      ...one(run.notCompared, { result: 'not_compared' }),
    ],
    tm_compare_side_up: SIDES.flatMap((side) => {
      const isDown = newest === null || (newest.kind === 'not-compared' && side in newest.failures);
      return one(isDown ? 0 : 1, { side });
    }),
    tm_compare_open_disagreements: DIFFERENCE_KINDS.flatMap((kind) =>
      one(disagreements.open.filter(({ difference }) => difference.kind === kind).length, { kind }),
    ),
    tm_compare_disagreements_total: DIFFERENCE_KINDS.flatMap((kind) => [
      ...one(disagreements.counts[kind].short, { kind, length: 'short' }),
      ...one(disagreements.counts[kind].long, { kind, length: 'long' }),
    ]),
    tm_compare_longest_disagreement_seconds: DIFFERENCE_KINDS.flatMap((kind) =>
      one(disagreements.counts[kind].longestMs / 1000, { kind }),
    ),
  };
  return [...metricsText(withValues(COMPARE_METRICS, (name) => values[name]))].join('');
}
