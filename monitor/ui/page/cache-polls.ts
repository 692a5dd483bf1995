/** Shows the recent health polls of a cache, from whichever monitor polls it. */

import { sparkline, verdictBand } from './chart.ts';
import { element } from './dom.ts';
import { bitRate, decimal, interval, moment, plural } from './format.ts';
import type { CacheHistory, HistoryPoll } from './types.ts';

/**
 * Counts the polls by their result. A cache can stay up without an answer, if another monitor reaches it.
 * @param polls oldest first
 */
export function pollsText(polls: readonly HistoryPoll[], nowMs: number) {
  const answered = polls.filter(({ isAnswered }) => isAnswered);
  const up = answered.filter(({ isAvailable }) => isAvailable).length;
  const results = [
    [up, 'up'],
    [answered.length - up, 'answered but down'],
    [polls.length - answered.length, 'failed'],
  ].filter(([number]) => number !== 0);
  const [from, to] = [polls[0], polls.at(-1)].map((poll) => moment(poll?.timeMs ?? nowMs, nowMs));
  return `${plural(polls.length, 'poll')}, ${from} to ${to}: ${results.map((each) => each.join(' ')).join(', ')}`;
}

/** @param poller such as `group emea`, or empty */
export function drawPolls({ polls, polledBy, pollerError }: CacheHistory, poller: string, nowMs: number) {
  if (pollerError != null)
    return [element('p', { class: 'note' }, `Polled by ${poller || 'another monitor'}; ${pollerError}`)];
  const source =
    polledBy == null
      ? []
      : [
          element(
            'p',
            { class: 'quiet polled-by' },
            `Polled by ${polledBy.monitor} of group ${polledBy.group}`,
          ),
        ];
  if (polls.length === 0) return [...source, element('p', { class: 'quiet' }, 'No polls yet.')];
  const label = pollsText(polls, nowMs);
  return [
    ...source,
    verdictBand(polls, label),
    element('p', { class: 'quiet' }, label),
    ...(polls.some(({ loadAverage }) => loadAverage !== null)
      ? [
          figureOf('Load average', polls, 'loadAverage', (value) => decimal(value, 2)),
          figureOf('Sending', polls, 'kbpsOut', bitRate),
        ]
      : []),
    figureOf('Poll time', polls, 'durationMs', interval),
  ];
}

function figureOf(
  name: string,
  polls: readonly HistoryPoll[],
  key: 'loadAverage' | 'kbpsOut' | 'durationMs',
  format: (value: number) => string,
) {
  const points = polls.map((poll) => ({ timeMs: poll.timeMs, value: poll.isAnswered ? poll[key] : null }));
  const values = points.map(({ value }) => value).filter((value) => value !== null);
  const now = points.at(-1)?.value ?? null;
  const current = now === null ? 'no current value' : format(now);
  const text = values.length === 0 ? '–' : `${current} · max ${format(Math.max(...values))}`;
  return element(
    'div',
    { class: 'figure' },
    element('span', { class: 'figure-name' }, name),
    element('span', { class: 'figure-now' }, text),
    sparkline(points, { label: `${name}: ${text}` }),
  );
}
