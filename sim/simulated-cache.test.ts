import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cacheName } from '../common/ids.ts';
import { bodyOf } from './payloads.ts';
import { SimulatedCache, TrafficCounter } from './simulated-cache.ts';

test('grows by exactly kbps times milliseconds, however often the rate changes', () => {
  const counter = new TrafficCounter(9_007_199_254_740_993n, 3, 0);
  let bits = 9_007_199_254_740_993n * 8n;
  let now = 0;
  for (const [rate, milliseconds] of [
    [3, 1],
    [1, 7],
    [800_001, 13],
    [0, 1000],
    [19_600_000, 86_400_000],
  ] as const) {
    counter.setRate(rate, now);
    now += milliseconds;
    bits += BigInt(rate) * BigInt(milliseconds);
    assert.equal(counter.bytesAt(now), bits / 8n);
  }
});

test('wraps at 64 bits', () => {
  const counter = new TrafficCounter(2n ** 64n - 1n, 8, 0);
  assert.equal(counter.bytesAt(0), 2n ** 64n - 1n);
  assert.equal(counter.bytesAt(1), 0n);
});

/** A cache with two delivery services that sends 2,000 responses a second. */
function busyCache(): SimulatedCache {
  const names = { name: cacheName('edge-1'), fqdn: 'edge-1.test', address: '127.1.0.1' };
  const description = { ...names, format: 'astats', interfaceName: 'bond0', remapHosts: ['a', 'b'] } as const;
  return new SimulatedCache(description, { kbps: 800_000 }, 0n, 0);
}

const statsAt = (cache: SimulatedCache, nowMs: number): Record<string, number> =>
  JSON.parse(bodyOf(cache.payload(nowMs, true, false)).toString()).ats;

test('`errorShare` applies from the moment of the update, and the totals are sums of the remap counters', () => {
  const cache = busyCache();
  cache.update({ errorShare: 0.25 }, 10_000);
  const stats = statsAt(cache, 20_000);
  const sum = (pattern: RegExp): number =>
    Object.entries(stats).reduce((all, [name, count]) => all + (pattern.test(name) ? count : 0), 0);
  assert.equal(stats['proxy.process.http.5xx_responses'], 20 + 5000);
  assert.equal(sum(/status_5xx$/), 20 + 5000);
  assert.equal(stats['proxy.process.http.completed_requests'], sum(/status_.xx$/));
  assert.ok(Math.abs(sum(/status_.xx$/) - 40_000) <= 6);
});

test('no counter goes backwards when `errorShare` changes', () => {
  const cache = busyCache();
  let before = statsAt(cache, 0);
  for (let nowMs = 1; nowMs < 500; nowMs++) {
    cache.update({ errorShare: [1, 0, 0.5][nowMs % 3] ?? 0 }, nowMs);
    const stats = statsAt(cache, nowMs);
    for (const [name, count] of Object.entries(stats)) assert.ok(!(count < (before[name] ?? 0)), name);
    before = stats;
  }
});

test('an `errorShare` outside 0 to 1 is rejected', () => {
  for (const errorShare of [-0.1, 50, Number.NaN])
    assert.throws(() => busyCache().update({ errorShare }, 0), /errorShare must be from 0 to 1/);
});
