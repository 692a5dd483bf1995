import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CloseHints } from './close-hints.ts';

/** A URL that is polled every 3 s from time 0. `isHint` closes its connection. */
function url() {
  let hints = 0;
  const closes = new CloseHints({ intervalMs: 3000, roundMs: 3000, onHint: () => hints++ }, 0);
  const isHint = (nowMs: number, idleMs: number): boolean => {
    const before = hints;
    closes.closed(nowMs, idleMs);
    return hints > before;
  };
  return { closes, isHint };
}

it('a keep-alive timeout gives no hint, even if it is not exact', () => {
  const { isHint } = url();
  for (const [poll, idleMs] of [1000, 1900, 1200, 2900, 1000].entries())
    assert.equal(isHint(3000 * poll + idleMs, idleMs), false);
});

it('a limit on requests gives one hint, and a crash of that server another', () => {
  const { isHint } = url();
  const hints = [isHint(30_000, 5), isHint(60_000, 20), isHint(90_000, 3), isHint(100_000, 1000)];
  assert.deepEqual(hints, [true, false, false, true]);
});

it('each crash gives a hint, even at the same moment after a poll', () => {
  const { isHint, closes } = url();
  for (const nowMs of [10_000, 20_000]) {
    assert.equal(isHint(nowMs, 1000), true);
    closes.failed(nowMs + 30);
  }
});

it('a close within two intervals of a failure or another close gives no hint', () => {
  const { isHint, closes } = url();
  closes.failed(10_000);
  for (const nowMs of [15_000, 20_000, 25_000]) assert.equal(isHint(nowMs, nowMs % 3000), false);
});
