import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { Cause } from '../health/cause.ts';
import { HEALTHY } from '../health/cause.ts';
import { described } from '../health/findings.ts';
import { cacheServer, profile, statesOf } from '../testing/configs.ts';

const DEAD = described('dead');

/** Another monitor polls four caches with a minimum of two. `e0` is held and `e1` is dead. */
function cachegroup() {
  const names = ['e0', 'e1', 'e2', 'e3'].map(cacheName);
  const profiles = [profile({ protection: { 'health.min.available.percent': 50 } })];
  const states = statesOf({ caches: names.map((name) => cacheServer(name)), profiles });
  states.setPolledElsewhere(new Set(names));
  const report = (index: number, cause: Cause): void => {
    const isAvailable = cause === HEALTHY;
    const verdict = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, cause };
    states.receive(cacheName(`e${index}`), { verdict, lastPollMs: 0, from: 'apac', receivedMs: 0 });
  };
  for (const [index, cause] of [described('held', { overload: 'held' }), DEAD, HEALTHY, HEALTHY].entries())
    report(index, cause);
  const swapDeadCache = (): void => {
    report(2, DEAD);
    report(1, HEALTHY);
  };
  const { combined } = states;
  return { combined, swapDeadCache, held: combined.get(cacheName('e0')) ?? assert.fail() };
}

it('a minimum sees no state between the changes of one batch', () => {
  const { combined, swapDeadCache, held } = cachegroup();
  combined.inBatch(swapDeadCache, 0);
  assert.deepEqual([held.isAvailable, held.changes], [false, 0]);
  assert.deepEqual(
    combined.sorted.map(({ isAvailable }) => isAvailable),
    [false, true, false, true],
  );
});

it('a held cache stays available for at most 20 s after its minimum', () => {
  const { combined, swapDeadCache, held } = cachegroup();
  swapDeadCache();
  combined.reviewMinimums(19_999);
  assert.equal(held.isAvailable, true);
  combined.reviewMinimums(20_000);
  assert.equal(held.isAvailable, false);
});
