import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { Sampler, visibleForMs } from './sampler.ts';

/** No monitor polled the cache from 100 s to 110 s; noticing a change may take 4 s. */
const gap = { fromMs: 100_000, untilMs: 110_000 };
const goesOn = { ...gap, untilMs: Number.POSITIVE_INFINITY };
const noticeMs = 4000;

type Row = readonly [sinceMs: number, nowMs: number, unseen: typeof gap, visible: number, why: string];

const rows: readonly Row[] = [
  [90_000, 105_000, goesOn, 15_000, 'seen before the gap'],
  [Number.NEGATIVE_INFINITY, 105_000, goesOn, Number.POSITIVE_INFINITY, 'never changed'],
  [98_000, 105_000, goesOn, Number.NEGATIVE_INFINITY, 'just before the gap'],
  [103_000, 108_000, goesOn, Number.NEGATIVE_INFINITY, 'within the gap, which continues'],
  [103_000, 113_000, gap, 3000, 'within the gap, which has ended'],
  [112_000, 113_000, gap, 1000, 'after the gap'],
];

describe('how long the state of a cache was visible around a gap in polling', () => {
  for (const [sinceMs, nowMs, unseen, visible, why] of rows)
    it(`${why}: ${visible} ms`, () =>
      assert.equal(visibleForMs(nowMs - sinceMs, unseen, noticeMs, nowMs), visible));
});

test('a healthy cache may be reported as unavailable only after the simulating process stalled', async (t) => {
  const cache = cacheName('edge-1');
  let isAvailable = true;
  const read = async () => ({ status: 200, text: JSON.stringify({ caches: { [cache]: { isAvailable } } }) });
  const sampled = async (pollTimeoutMs: number): Promise<Sampler> => {
    isAvailable = true;
    const sampler = new Sampler({
      monitors: [{ name: 'tm-1', read, explain: async () => 'it was overloaded' }],
      truth: { brokenForMs: () => null, workingForMs: () => Number.POSITIVE_INFINITY },
      caches: [cache],
      recoveredAfterMs: 60_000,
      pollTimeoutMs,
    });
    t.after(() => sampler.stop());
    sampler.start();
    const endMs = performance.now() + 300;
    while (performance.now() < endMs);
    await until('the stall to be noticed', () => sampler.stalledMs > 200);
    isAvailable = false;
    // The next response may predate the change, and the second is checked only once the third arrives.
    const judged = sampler.answers + 3;
    await until('more answers', () => sampler.answers >= judged);
    return sampler;
  };
  // A stall much shorter than the poll timeout excuses nothing.
  assert.equal((await sampled(3_600_000)).falseDowns.length, 1);
  assert.equal((await sampled(400)).falseDowns.length, 0);
});
