import assert from 'node:assert/strict';
import { it } from 'node:test';
import { snapshotNotice, snapshotTile } from './page/snapshot-texts.ts';
import type { Overview } from './page/types.ts';

const nowMs = Date.parse('2026-12-29T10:20Z');
const snapshot = { source: 'traffic-ops' as const, dateMs: nowMs - 7_500_000, acceptedMs: nowMs - 3000 };
const overview = (other: Partial<Overview>) =>
  ({
    nowMs,
    snapshot,
    isTrafficOpsReachable: true,
    usingDummyTO: false,
    trafficOpsError: null,
    ...other,
  }) as Overview;
const held = {
  dateMs: nowMs - 60_000,
  sinceMs: nowMs,
  untilMs: nowMs + 240_000,
  reason: 'it lacks 12 caches',
};

it("the snapshot's tile shows its age, and is green only while it is the newest", () => {
  const cases: [Partial<Overview>, string][] = [
    [{}, 'good: confirmed 3 s ago'],
    [{ snapshot: { ...snapshot, acceptedMs: nowMs - 660_000 } }, 'warn: confirmed 11 min 0 s ago'],
    [{ heldSnapshot: held, trafficOpsError: 'held' }, 'bad: new one held back'],
    [{ refusedSnapshot: { sinceMs: nowMs, reason: 'not JSON' } }, 'bad: new one refused'],
    [{ isTrafficOpsReachable: false, trafficOpsError: 'timeout' }, 'bad: Traffic Ops failing'],
    [{ usingDummyTO: true, isTrafficOpsReachable: false }, 'bad: from backup files'],
  ];
  for (const [other, expected] of cases) {
    const { level, age, text } = snapshotTile(overview(other));
    assert.deepEqual([age, `${level}: ${text}`], ['2 h 5 min', expected]);
  }
});

it('the notice for a hold says what is held and until when', () => {
  assert.equal(snapshotNotice(overview({})), '');
  assert.match(
    snapshotNotice(overview({ heldSnapshot: held })),
    /^The snapshot of 10:19:00 UTC is held back until 10:24:00 UTC \(4 min 0 s left\), and then applied: it lacks 12 caches\.$/,
  );
  assert.match(
    snapshotNotice(overview({ heldSnapshot: { ...held, untilMs: null } })),
    /until it is corrected/,
  );
});
