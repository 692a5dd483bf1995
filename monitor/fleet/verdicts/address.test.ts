import assert from 'node:assert/strict';
import { it } from 'node:test';
import { newAddress, type ObservedCache } from './address.ts';

it('a wait that a shortage of CPU has prolonged is reviewed less and less often, and at its end', () => {
  const address = newAddress({ cachegroup: 'a1', state: {} } as ObservedCache, 'ipv4', 0);
  const reviews = [0];
  for (let nowMs = 0; nowMs < 30_000; nowMs = address.reviewMs) {
    address.expire(() => true);
    address.reviewAt(6000, 30_000, nowMs);
    reviews.push(address.reviewMs);
  }
  assert.deepEqual(reviews, [0, 6000, 8000, 10_000, 14_000, 22_000, 30_000]);
});
