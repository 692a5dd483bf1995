import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { Cause } from '../health/cause.ts';
import { HEALTHY } from '../health/cause.ts';
import { described } from '../health/findings.ts';
import { cacheServer, profile, statesOf } from '../testing/configs.ts';
import { withOverloads } from './combine.ts';
import type { Decision } from './combined-states.ts';

const DEAD = described('dead');

/** Four caches have a minimum of two. `e0` is held and `e1` is dead. */
function cachegroup() {
  const names = ['e0', 'e1', 'e2', 'e3'].map(cacheName);
  const profiles = [profile({ protection: { 'health.min.available.percent': 50 } })];
  const states = statesOf({ caches: names.map((name) => cacheServer(name)), profiles });
  const { combined } = states;
  const decision = (index: number, cause: Cause): Decision => {
    const isAvailable = cause === HEALTHY;
    const verdict = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, cause };
    const { state } = combined.sorted[index] ?? assert.fail();
    return { state, ...withOverloads(state.monitored, verdict), isDisputed: false };
  };
  for (const [index, cause] of [described('held', { overload: 'held' }), DEAD, HEALTHY, HEALTHY].entries())
    combined.update([decision(index, cause)], 0);
  const swapDeadCache = [decision(2, DEAD), decision(1, HEALTHY)];
  return { combined, swapDeadCache, held: combined.get(cacheName('e0')) ?? assert.fail() };
}

it('a minimum sees no state between the changes of one batch', () => {
  const { combined, swapDeadCache, held } = cachegroup();
  combined.update(swapDeadCache, 0);
  assert.deepEqual([held.isAvailable, held.changes], [false, 0]);
  assert.deepEqual(
    combined.sorted.map(({ isAvailable }) => isAvailable),
    [false, true, false, true],
  );
});

it('a held cache stays available for at most 20 s after its minimum', () => {
  const { combined, swapDeadCache, held } = cachegroup();
  for (const decision of swapDeadCache) combined.update([decision], 0);
  combined.reviewMinimums(19_999);
  assert.equal(held.isAvailable, true);
  combined.reviewMinimums(20_000);
  assert.equal(held.isAvailable, false);
});
