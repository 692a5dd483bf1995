import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName, cacheName } from '../../common/ids.ts';
import { TrafficModel } from './traffic-model.ts';

/** Three caches, `a`, `b` and `c`, with links of 1,000 kbps. */
function threeCaches(demandKbps: number) {
  const dead = new Set<string>();
  const cachegroup = { name: cachegroupName('london'), caches: ['a', 'b', 'c'].map(cacheName) };
  const model = new TrafficModel(cachegroup, demandKbps, (name) => (dead.has(name) ? 0 : 1000), 0);
  let nowMs = 0;
  return {
    model,
    dead,
    set: (name: string, isAvailable: boolean): void => model.setStates(new Map([[name, { isAvailable }]])),
    /** Lets time pass, and returns the traffic of each cache. */
    after(ms: number): number[] {
      for (const endMs = nowMs + ms; nowMs < endMs;) {
        nowMs += 100;
        model.advance(nowMs);
      }
      return model.report().caches.map(({ kbps }) => Math.round(kbps));
    },
  };
}

test('the demand is spread with slightly unequal weights', () => {
  assert.deepEqual(threeCaches(1800).after(1000), [590, 600, 611]);
});

test('traffic leaves an unavailable cache gradually, and none is lost while the others have room', () => {
  const { model, set, after } = threeCaches(1800);
  set('b', false);
  assert.equal(after(4000)[1], Math.round(600 / Math.E));
  assert.deepEqual(after(60_000), [884, 0, 916]);
  const { carriedBits, demandBits } = model.report();
  assert.equal(demandBits, 1800 * 64_000);
  assert.ok(Math.abs(carriedBits - demandBits) < 1);
});

test('a dead cache carries nothing, and its share is lost until it is reported unavailable', () => {
  const { model, dead, after } = threeCaches(1800);
  dead.add('b');
  assert.deepEqual(after(1000), [590, 0, 611]);
  const { carriedBits, possibleBits } = model.report();
  assert.deepEqual([Math.round(carriedBits), possibleBits], [1_200_000, 1_800_000]);
});

test('link speeds limit what is carried and what could be', () => {
  const { model, dead, after } = threeCaches(3300);
  dead.add('b');
  assert.deepEqual(after(1000), [1000, 0, 1000]);
  const { demandBits, carriedBits, possibleBits } = model.report();
  assert.deepEqual([demandBits, carriedBits, possibleBits], [3_300_000, 2_000_000, 2_000_000]);
});

test('without an available cache, all traffic ends', () => {
  const { set, after } = threeCaches(1800);
  for (const name of ['a', 'b', 'c']) set(name, false);
  assert.deepEqual(after(60_000), [0, 0, 0]);
});

test('changes are counted per cache until the totals are reset', () => {
  const { model, set, after } = threeCaches(1800);
  const changes = (): number[] => model.report().caches.map((cache) => cache.changes);
  for (const isAvailable of [true, false, false, true]) set('a', isAvailable);
  set('c', false);
  after(1000);
  assert.deepEqual(changes(), [2, 0, 1]);
  model.resetTotals();
  assert.deepEqual([changes(), model.report().demandBits], [[0, 0, 0], 0]);
});

test('an invalid demand is rejected', () => {
  for (const kbps of [-1, Number.NaN]) assert.throws(() => threeCaches(kbps), /demand of london/);
});
