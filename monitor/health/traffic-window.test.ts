import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Reading } from './reading.ts';
import { TrafficWindow } from './traffic-window.ts';

const AVERAGING = { polls: 1, error: 1 / 24 };
const BYTES_PER_MS = 1000;

/** A steady cache that refreshes its counter every 5 s, `offsetMs` before the monitor's clock, and resets it once. */
function readingAt(nowMs: number, offsetMs: number, resetMs: number): Reading {
  const countedMs = Math.floor((nowMs + offsetMs) / 5000) * 5000;
  const bytes = BigInt(countedMs * BYTES_PER_MS) + (countedMs < resetMs ? 10n ** 12n : 0n);
  const times = { requestedMs: nowMs - 5, arrivedMs: nowMs, stampMs: null };
  return { bytesOut: [bytes], ...times, isLive: false, missedPolls: 0 };
}

it('a skipped step does not raise the rate beyond the allowed error', () => {
  for (let offsetMs = 0; offsetMs < 5000; offsetMs += 250) {
    for (const resetMs of [15_000, 30_000, 60_000, 120_000]) {
      const window = new TrafficWindow(['eth0'], readingAt(0, offsetMs, resetMs), AVERAGING);
      for (let nowMs = 3000; nowMs < 240_000; nowMs += 3000) {
        window.add(readingAt(nowMs, offsetMs, resetMs), AVERAGING);
        const share = window.bytesPerSecond / (1000 * BYTES_PER_MS);
        assert.ok(
          share <= 1 + AVERAGING.error,
          `${share} times the traffic at ${nowMs} ms, reset at ${resetMs} ms`,
        );
      }
    }
  }
});

it('a burst between a regular poll and an extra one does not become the rate', () => {
  const live = (nowMs: number, sent: number): Reading => ({
    ...{ bytesOut: [BigInt(1e9 + sent)], requestedMs: nowMs, arrivedMs: nowMs },
    ...{ stampMs: null, isLive: true, missedPolls: 0 },
  });
  const window = new TrafficWindow(['eth0'], live(0, 0), AVERAGING);
  window.add(live(3000, 3000), AVERAGING);
  window.add({ ...live(3100, 4650), isExtra: true }, AVERAGING);
  assert.equal(window.bytesPerSecond, 1500);
});
