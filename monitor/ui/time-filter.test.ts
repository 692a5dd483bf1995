import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  allTimes,
  choosePeriod,
  coverageOf,
  gapsText,
  overlaps,
  parseMinute,
  rangeOf,
  rangeQuery,
} from './page/time-filter.ts';

const at = (time: string) => Date.parse(`2026-12-29T${time}Z`);
const now = at('10:20:30');

it('a quick range keeps its query within a minute', () => {
  for (const nowMs of [at('10:20:00'), at('10:20:59')])
    assert.equal(rangeQuery(rangeOf({ ...allTimes, period: '1h' }, nowMs)), `&from=${at('09:20')}`);
  assert.equal(rangeQuery(rangeOf(allTimes, now)), '');
});

it('a custom range is in UTC and includes its last minute', () => {
  const range = rangeOf({ period: 'custom', from: '2026-12-29T02:00', to: '2026-12-29T03:00' }, now);
  const times = ['01:59:59', '02:00:00', '03:00:59', '03:01:00'];
  assert.deepEqual(
    times.map((time) => overlaps(range, at(time))),
    [false, true, true, false],
  );
  assert.ok(overlaps(range, at('01:59:30'), at('02:00:10')));
});

it('a custom range starts as the range shown before, and a quick range clears it', () => {
  const custom = choosePeriod('custom', { ...allTimes, period: '12h' }, now);
  assert.deepEqual(custom, { period: 'custom', from: '2026-12-28T22:20', to: '2026-12-29T10:20' });
  assert.deepEqual(choosePeriod('1h', custom, now), { period: '1h', from: '', to: '' });
});

it('invalid times are ignored', () => {
  for (const text of ['', 'now', '2026-02-31T00:00', '0002-01-01T00:00', '2026-12-29T25:00'])
    assert.equal(parseMinute(text), null, text);
});

it('a range that starts before the history says so', () => {
  const coverage = (from: string, to: string) =>
    coverageOf('The history', at('08:00'), { fromMs: at(from), toMs: at(to) }, now);
  const start = 'The history starts 29 Dec 08:00:00 UTC, 2 h 20 min ago.';
  assert.deepEqual(coverage('09:00', '10:00'), { text: start, isShort: false });
  assert.deepEqual(coverage('07:00', '10:00'), {
    text: `${start} Anything earlier is unknown.`,
    isShort: true,
  });
  assert.match(coverage('02:00', '03:00').text, /^Nothing is known about the chosen time/);
});

it('a range names its gaps', () => {
  const gaps = [
    [at('01:00'), at('01:05')],
    [at('02:00'), at('06:00')],
    [at('07:00:00'), at('07:00:20')],
  ] as const;
  const text = (from: string) => gapsText(gaps, { fromMs: at(from), toMs: null });
  const night = 'The state of the caches is unknown from 29 Dec 02:00:00 to 29 Dec 06:00:00 UTC';
  assert.deepEqual(['00:00', '03:00', '06:30'].map(text), [
    `${night}, and in 1 shorter period.`,
    `${night}.`,
    '',
  ]);
});
