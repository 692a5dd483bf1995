/** History charts for one cache in its details, and for the whole CDN in the Trends view. */
import type { CachePoint, CdnPoint, HistoryPoll, Trend, TrendRange } from '../types.ts';
import { availabilityChart, chart, fitSpan, sparkline, verdictBand, withGaps } from './chart.ts';
import { byId, element, replaceChanged } from './dom.ts';
import { bitRate, count, decimal, interval, timeOfDay } from './format.ts';
import { monitorNow } from './monitor-api.ts';

/** @param polls oldest first */
export function drawPolls(polls: readonly HistoryPoll[]) {
  const [first, last] = [polls[0], polls.at(-1)];
  if (first === undefined || last === undefined) {
    return [element('p', { class: 'quiet' }, 'This monitor has not polled it yet.')];
  }
  const up = polls.filter(({ isAvailable }) => isAvailable).length;
  const label = `${polls.length} polls since ${timeOfDay(first.timeMs)}: up after ${up}, down after ${polls.length - up}`;
  const points = (value: (poll: HistoryPoll) => number): { timeMs: number; value: number | null }[] =>
    polls.map((poll) => ({ timeMs: poll.timeMs, value: poll.isAnswered ? value(poll) : null }));
  const metric = (name: string, value: (poll: HistoryPoll) => number, format: (value: number) => string) => {
    const values = polls.filter(({ isAnswered }) => isAnswered).map(value);
    const [now, max] = [values.at(-1), values.length === 0 ? undefined : Math.max(...values)];
    const text = now === undefined || max === undefined ? '–' : `${format(now)} · max ${format(max)}`;
    return element(
      'div',
      { class: 'figure' },
      element('span', { class: 'figure-name' }, name),
      element('span', { class: 'figure-now' }, text),
      sparkline(points(value), { label: `${name}: ${text}` }),
    );
  };
  return [
    verdictBand(polls, label),
    element('p', { class: 'quiet' }, `${label} · last ${timeOfDay(last.timeMs)}`),
    metric(
      'Load average',
      ({ loadAverage }) => loadAverage,
      (value) => decimal(value, 2),
    ),
    metric('Sending', ({ kbpsOut }) => kbpsOut, bitRate),
    metric('Poll time', ({ durationMs }) => durationMs, interval),
  ];
}

export function drawTrend({ points, stepMs }: Trend<CachePoint>) {
  if (points.length === 0) return [element('p', { class: 'quiet' }, 'No history yet.')];
  const options = { span: fitSpan(points, Number.POSITIVE_INFINITY, monitorNow()), stepMs };
  const chartOf = (
    name: string,
    key: 'kbps' | 'loadAverage',
    format: (value: number) => string,
  ): Element[] => {
    const line = points.map((point) => ({ timeMs: point.timeMs, value: point[key] }));
    return line.some(({ value }) => value !== null) ? [chart(name, line, { ...options, format })] : [];
  };
  return [
    availabilityChart(points, options),
    ...chartOf('Sending', 'kbps', bitRate),
    ...chartOf('Load average', 'loadAverage', (value) => decimal(value, 2)),
  ];
}

const rangesMs: Record<TrendRange, number> = { '15m': 900_000, '1h': 3_600_000, '6h': 21_600_000 };

/** The points of the chosen range. */
export function pointsIn({ points }: Trend<CdnPoint>, range: TrendRange) {
  const fromMs = monitorNow() - rangesMs[range];
  return points.filter(({ timeMs }) => timeMs >= fromMs);
}

const lineOf = (points: readonly CdnPoint[], key: 'kbps' | 'available' | 'down') =>
  points.map((point) => ({ timeMs: point.timeMs, value: point[key] }));

export function showTrends({ points, stepMs }: Trend<CdnPoint>, range: TrendRange) {
  byId('trends-empty').hidden = points.length > 0;
  const options = { span: fitSpan(points, rangesMs[range], monitorNow()), stepMs };
  replaceChanged(
    byId('trends-charts'),
    points.length === 0
      ? []
      : [
          chart('Sending', lineOf(points, 'kbps'), { ...options, format: bitRate }),
          chart('Caches available', lineOf(points, 'available'), { ...options, format: count, kind: 'good' }),
          chart('Caches down', lineOf(points, 'down'), { ...options, format: count, kind: 'bad' }),
        ],
  );
}

/** Draws the sparkline in the bandwidth tile. */
export function showRecentTraffic(trend: Trend<CdnPoint>) {
  const line = withGaps(lineOf(pointsIn(trend, '1h'), 'kbps'), trend.stepMs);
  byId('bandwidth-spark').replaceChildren(sparkline(line, { label: 'Total bandwidth in the last hour' }));
}
