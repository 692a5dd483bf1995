/**
 * The history of a cache, in its details: the latest polls, and the last hours.
 * @import { CachePoint, HistoryPoll, Trend } from '../types.ts'
 */
import { availabilityChart, chart, spanOf } from './chart.js';
import { monitorNow } from './clock.js';
import { element } from './dom.js';
import { bitRate, decimal, interval, timeOfDay } from './format.js';
import { sparkline, verdictBand } from './sparkline.js';

/** @param {readonly HistoryPoll[]} polls oldest first */
export function historyOf(polls) {
  const [first, last] = [polls[0], polls.at(-1)];
  if (first === undefined || last === undefined) {
    return [element('p', { class: 'quiet' }, 'This monitor has not polled it yet.')];
  }
  const up = polls.filter(({ isAvailable }) => isAvailable).length;
  const told = `${polls.length} polls since ${timeOfDay(first.timeMs)}: up after ${up}, down after ${polls.length - up}`;
  /** @type {(value: (poll: HistoryPoll) => number) => { timeMs: number, value: number | null }[]} */
  const points = (value) =>
    polls.map((poll) => ({ timeMs: poll.timeMs, value: poll.isAnswered ? value(poll) : null }));
  const figure = (
    /** @type {string} */ name,
    /** @type {(poll: HistoryPoll) => number} */ value,
    /** @type {(value: number) => string} */ say,
  ) => {
    const values = polls.filter(({ isAnswered }) => isAnswered).map(value);
    const [now, most] = [values.at(-1), values.length === 0 ? undefined : Math.max(...values)];
    const text = now === undefined || most === undefined ? '–' : `${say(now)} · max ${say(most)}`;
    return element(
      'div',
      { class: 'figure' },
      element('span', { class: 'figure-name' }, name),
      element('span', { class: 'figure-now' }, text),
      sparkline(points(value), { label: `${name}: ${text}` }),
    );
  };
  return [
    verdictBand(polls, told),
    element('p', { class: 'quiet' }, `${told} · last ${timeOfDay(last.timeMs)}`),
    figure(
      'Load average',
      ({ loadAverage }) => loadAverage,
      (value) => decimal(value, 2),
    ),
    figure('Sending', ({ kbpsOut }) => kbpsOut, bitRate),
    figure('Time of a poll', ({ durationMs }) => durationMs, interval),
  ];
}

/** @param {Trend<CachePoint>} trend */
export function trendOf({ points, stepMs }) {
  if (points.length === 0)
    return [element('p', { class: 'quiet' }, 'This monitor has no history of it yet.')];
  const options = { span: spanOf(points, Number.POSITIVE_INFINITY, monitorNow()), stepMs };
  /** @type {(name: string, key: 'kbps' | 'loadAverage', say: (value: number) => string) => Element[]} */
  const chartOf = (name, key, say) => {
    const line = points.map((point) => ({ timeMs: point.timeMs, value: point[key] }));
    return line.some(({ value }) => value !== null) ? [chart(name, line, { ...options, say })] : [];
  };
  return [
    availabilityChart(points, options),
    ...chartOf('Sending', 'kbps', bitRate),
    ...chartOf('Load average', 'loadAverage', (value) => decimal(value, 2)),
  ];
}
