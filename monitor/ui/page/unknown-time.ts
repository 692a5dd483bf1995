/** Says when the monitors could not tell whether caches were down. The table of outages lacks these times. */

import { element } from './dom.ts';
import { count, dayAndTime, duration, plural } from './format.ts';
import { writeState } from './page-state.ts';
import { withPeriod } from './reasons.ts';
import { gapsText, minuteText, overlaps } from './time-filter.ts';
import type { OutagesDocument, PageState } from './types.ts';

const SPANS_MS = { '24h': 86_400_000, '7d': 604_800_000 };
const MINUTE_MS = 60_000;
const MAX_NAMES = 5;
const MAX_PERIODS = 4;

type Period = OutagesDocument['withoutVerdicts']['first'][number];

/** Returns one list item for each finding. */
export function drawUnknownTime(document: OutagesDocument, state: PageState, nowMs: number) {
  const { unknown, withoutVerdicts, historyGaps } = document;
  const periods = withoutVerdicts.first;
  const unexplained = historyGaps.filter((gap) => !periods.some((period) => overlaps(period, ...gap)));
  const gaps = gapsText(unexplained, { fromMs: nowMs - SPANS_MS[state.outageRange], toMs: null });
  const earlier = withoutVerdicts.count - MAX_PERIODS;
  const allLink = element('a', { href: writeState({ view: 'events', event: 'verdicts' }) }, 'Show all');
  return [
    ...periods.slice(0, MAX_PERIODS).map((period) => periodItem(period, nowMs)),
    ...(earlier > 0 ? [item(`${plural(earlier, 'earlier period')} without verdicts. `, allLink)] : []),
    ...(unknown.count > 0 ? [cachesItem(unknown, state)] : []),
    ...(gaps === '' ? [] : [item(gaps)]),
  ];
}

const item = (...content: (Node | string)[]) => element('li', {}, ...content);

function periodItem({ monitor, fromMs, toMs, reason, incident }: Period, nowMs: number) {
  const lasting = duration((toMs ?? nowMs) - fromMs);
  const start = `${dayAndTime(fromMs)} UTC`;
  const text =
    toMs === null
      ? `${monitor} has had no verdicts for routers since ${start}, for ${lasting}`
      : `${monitor} had no verdicts for routers from ${start}, for ${lasting}`;
  const [from, to] = [minuteText(fromMs - MINUTE_MS), toMs === null ? '' : minuteText(toMs + MINUTE_MS)];
  const href = writeState({ view: 'events', period: 'custom', from, to, incident });
  return item(element('b', {}, text), `: ${withPeriod(reason)} `, element('a', { href }, 'Show events'));
}

function cachesItem({ count: all, first }: OutagesDocument['unknown'], state: PageState) {
  const links = first
    .slice(0, MAX_NAMES)
    .map(({ name }) => element('a', { href: writeState({ ...state, cache: name }) }, name));
  const longest = `${all > 1 ? 'up to ' : ''}${duration(first[0]?.unknownMs ?? 0)}`;
  return item(
    element('b', {}, `The state of ${plural(all, 'cache')} was unknown for ${longest}`),
    `, so ${all > 1 ? 'they' : 'it'} may have been down: `,
    ...links.flatMap((link, at) => (at === 0 ? [link] : [', ', link])),
    all > links.length ? ` and ${count(all - links.length)} more.` : '.',
  );
}
