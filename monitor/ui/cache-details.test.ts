import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { availabilityTexts } from './page/cache-availability.ts';
import { limitLines } from './page/cache-limits.ts';
import { pollsText } from './page/cache-polls.ts';
import { newCache } from './page/cache-rows.ts';
import { currentRow } from './page/cache-summary.ts';
import type { Availability, CacheDetail, Limit } from './page/types.ts';

const DAY_MS = 86_400_000;

it('limits are listed with violated ones first, then the closest, then those without a value', () => {
  const limit = (name: string, changes: Partial<Limit>): Limit => ({
    kind: 'threshold',
    name,
    comparator: '<',
    limit: 25,
    value: null,
    margin: null,
    result: 'passes',
    note: null,
    ...changes,
  });
  const lines = limitLines(
    [
      limit('ats.x', { result: 'not-checked', note: 'stat_polling is false' }),
      limit('loadavg5', { result: 'unknown', note: 'the last poll failed' }),
      limit('queryTime', { value: 100, limit: 1000 }),
      limit('bond0', { kind: 'maxBandwidth', comparator: '<=', value: 7_200_000, limit: 14_400_000 }),
      limit('availableBandwidthInKbps', { comparator: '>', value: 2_800_000, limit: 2_000_000 }),
      limit('loadavg', { value: 40.5, result: 'violated' }),
      limit('loadavg15', { value: 1, limit: 'inf' }),
    ],
    7_200_000,
  );
  assert.deepEqual(
    lines.map((line) => Object.values(line).join(' | ')),
    [
      'loadavg | 40.5 · limit 25 | 1 | violated | ',
      'availableBandwidthInKbps | 2.80 Gbps · lower limit 2.00 Gbps | 0.9 | close | ',
      'traffic of bond0 | 7.20 Gbps · limit 14.4 Gbps | 0.5 | passes | ',
      'queryTime | 100 ms · limit 1,000 ms | 0.1 | passes | ',
      'loadavg15 | 1 · limit inf |  | passes | ',
      'loadavg5 | limit 25 |  | unknown | Unknown: the last poll failed',
      'ats.x | limit 25 |  | not-checked | Not checked: stat_polling is false',
    ],
  );
});

describe('the availability of a day', () => {
  const rows: readonly [changes: Partial<Availability>, isDown: boolean, shown: string][] = [
    [{}, false, '100 % | no outage | '],
    [{ share: 0.999_999, outages: 1, downMs: 86 }, false, '99.99 % | 1 outage, down for 86 ms | '],
    [{}, true, '99.99 % | 1 outage, down for 0 ms | '],
    [{ share: 0.579, outages: 2, downMs: 60_000 }, false, '57.90 % | 2 outages, down for 1 min 0 s | '],
    [{ watchedMs: 3_600_000 }, false, '100 % | no outage | covers only 1 h 0 min'],
    [{ unknownMs: 70_000 }, false, '99.91–100 % | no known outage, unknown for 1 min 10 s | '],
    [{ share: null, watchedMs: 0 }, false, '– | no history in service | '],
  ];
  for (const [changes, isDown, shown] of rows) {
    const availability = { share: 1, outages: 0, downMs: 0, watchedMs: DAY_MS, unknownMs: 0, ...changes };
    it(shown, () =>
      assert.equal(Object.values(availabilityTexts(availability, DAY_MS, isDown)).join(' | '), shown),
    );
  }
});

it('a failed poll does not count as up, even if the cache stays in service', () => {
  const poll = (timeMs: number, isAnswered: boolean, isAvailable: boolean) => ({
    timeMs,
    isAnswered,
    isAvailable,
    loadAverage: 0,
    kbpsOut: 0,
    durationMs: 0,
  });
  const polls = [poll(0, true, true), poll(1000, true, false), poll(2000, false, true)];
  assert.equal(pollsText(polls, 3000), '3 polls, 00:00:00 to 00:00:02: 1 up, 1 answered but down, 1 failed');
});

it('the details show their own state while the table is older or not loaded', () => {
  const own = { isAvailable: false, reason: 'REPORTED - gone' };
  const detail = { name: 'edge-1', status: 'REPORTED', isAvailable: false, own } as CacheDetail;
  for (const row of [undefined, { ...newCache('edge-1'), condition: 'available' } as const]) {
    const { condition, reason } = currentRow(detail, row);
    assert.deepEqual([condition, reason], ['down', own.reason]);
  }
});
