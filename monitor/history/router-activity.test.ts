import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RouterActivity } from './router-activity.ts';

const monitor = (name: string) => new RouterActivity(() => name);

it('a router is a client that asks again, and its address is listed for 15 s', () => {
  const tm = monitor('tm-1');
  tm.asked('192.0.2.9', 0);
  tm.asked('::ffff:192.0.2.1', 0);
  assert.deepEqual(tm.summary(1), { ageMs: null, monitor: null, addresses: { count: 0, first: [] } });
  tm.asked('::ffff:192.0.2.1', 2000);
  assert.deepEqual(tm.summary(2500), {
    ageMs: 500,
    monitor: 'tm-1',
    addresses: { count: 1, first: ['192.0.2.1'] },
  });
  assert.partialDeepStrictEqual(tm.summary(17_000), { ageMs: 15_000, addresses: { count: 0 } });
});

it('curl is a router only when it has kept asking for ten minutes, and PowerDNS at its second request', () => {
  const tm = monitor('tm-1');
  for (const timeMs of [0, 100, 5000, 64_000]) tm.asked('192.0.2.1', timeMs, 'curl/7.88.1');
  for (let timeMs = 200_000; timeMs < 800_000; timeMs += 30_000) tm.asked('192.0.2.1', timeMs, 'curl/7.88.1');
  assert.equal(tm.row(800_000), null);
  tm.asked('192.0.2.1', 800_000, 'curl/7.88.1');
  assert.deepEqual(tm.row(900_000), ['tm-1', 100_000]);
  for (const timeMs of [900_000, 902_000]) tm.asked('192.0.2.2', timeMs, 'PowerDNS Authoritative Server');
  assert.deepEqual(tm.row(1_000_000), ['tm-1', 98_000]);
});

it('monitors pass the last request on, and it grows old however often it comes back with delay', () => {
  const [asked, near, far] = [monitor('asked'), monitor('near'), monitor('far')];
  for (const timeMs of [0, 1000]) asked.asked('192.0.2.1', timeMs);
  for (let nowMs = 5000; nowMs <= 600_000; nowMs += 5000)
    for (const [from, to] of [
      [asked, near],
      [near, far],
      [far, near],
      [near, asked],
    ] as const)
      to.receive(from.row(nowMs), nowMs + 400);
  assert.deepEqual(far.row(601_000), ['asked', 599_200]);
  assert.deepEqual(asked.row(601_000), ['asked', 600_000]);
});

it('an invalid row is ignored', () => {
  const tm = monitor('tm-1');
  for (const row of [null, {}, [], ['tm-2'], ['tm-2', -1], [1, 1], ['x'.repeat(300), 1]]) tm.receive(row, 0);
  assert.equal(tm.row(0), null);
});
