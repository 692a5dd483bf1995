import assert from 'node:assert/strict';
import { test } from 'node:test';
import { feedHarness, until } from '../snapshot/testing/feed-harness.ts';
import { ManualClock } from '../testing/manual-time.ts';
import { retryAfterMs } from './backoff.ts';

test('Retry-After is read as seconds or as a date, up to five minutes', () => {
  const nowMs = Date.UTC(2026, 0, 1);
  const pauses = [
    '30',
    'Thu, 01 Jan 2026 00:01:00 GMT',
    '86400',
    'Wed, 31 Dec 2025 00:00:00 GMT',
    '-1',
    'soon',
    undefined,
  ];
  assert.deepEqual(
    pauses.map((header) => retryAfterMs(header, nowMs)),
    [30_000, 60_000, 300_000, 0, 0, 0, 0],
  );
});

for (const [route, status] of [
  ['user/login', 429],
  ['servers', 429],
  ['configs/monitoring', 503],
  ['snapshot', 429],
] as const) {
  test(`after ${status} with Retry-After for ${route}, Traffic Ops gets no request until then`, async (t) => {
    const clock = new ManualClock(Date.now());
    const { trafficOps, feed, snapshots } = await feedHarness(t, { clock, configuredCdn: 'test-cdn' });
    trafficOps.faults = { [route]: { status, headers: { 'Retry-After': '120' } } };
    feed.start();
    await until(() => clock.nextMs !== null);
    assert.equal(clock.nextMs, 120_000);
    assert.equal(
      trafficOps.requests.findIndex((request) => request.status === status),
      trafficOps.requests.length - 1,
    );
    // The documents are fetched even if the server record stays refused.
    if (route !== 'servers') trafficOps.faults = {};
    await clock.advance(120_000);
    await until(() => snapshots.length === 1);
  });
}
