import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaseReport } from './lease-report.ts';
import { Liveness } from './liveness.ts';

const renewed = (renewTime: string, polledRevision = 1): LeaseReport => ({
  renewTime,
  appliedRevision: 1,
  polledRevision,
  ready: true,
  notReadyReason: '',
  unpolled: 0,
  trafficOpsProblem: '',
  unreachable: null,
});

/** Simulates a working watch until the given time. */
function watch(liveness: Liveness, untilMs: number): void {
  for (let nowMs = 0; nowMs <= untilMs; nowMs += 2000) liveness.confirm(nowMs);
}

test('a member is live for as long as its Lease is seen to change', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1'), 0);
  watch(liveness, 10_000);
  assert.ok(liveness.isLive('tm-a-0', 10_000));
  assert.ok(!liveness.isLive('tm-a-0', 10_001));
  liveness.observe('tm-a-0', renewed('t1'), 11_000);
  assert.ok(!liveness.isLive('tm-a-0', 11_000), 'the same renewal seen again is no renewal');
  liveness.observe('tm-a-0', renewed('t2'), 12_000);
  assert.ok(liveness.isLive('tm-a-0', 12_000));
});

test("the clock of a member's node does not matter", () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('1999-01-01T00:00:00.000000Z'), 0);
  assert.ok(liveness.isLive('tm-a-0', 5000));
});

test('a member that was away counts as live since its return', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1'), 0);
  liveness.observe('tm-a-0', renewed('t2'), 8000);
  assert.equal(liveness.of('tm-a-0')?.sinceMs, 0);
  watch(liveness, 30_000);
  liveness.observe('tm-a-0', renewed('t3'), 30_000);
  assert.equal(liveness.of('tm-a-0')?.sinceMs, 30_000);
});

test('a new report of a member counts even without a renewal', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1', 1), 0);
  liveness.observe('tm-a-0', renewed('t1', 2), 1000);
  assert.equal(liveness.of('tm-a-0')?.report.polledRevision, 2);
  assert.equal(liveness.of('tm-a-0')?.seenMs, 0);
});

test('a Lease that was never renewed does not count as a member', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', null, 0);
  assert.equal(liveness.of('tm-a-0'), null);
  assert.ok(!liveness.isLive('tm-a-0', 0));
});

test('a monitor stays live if its Lease is deleted and recreated', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1', 1), 0);
  liveness.observe('tm-a-0', null, 1000);
  assert.ok(liveness.isLive('tm-a-0', 2000));
});

test('time in which no Lease can be seen does not count as silence', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1', 1), 0);
  liveness.observe('tm-b-0', renewed('t1', 1), 3000);
  assert.ok(liveness.isLive('tm-a-0', 63_000), 'the API server may be away');
  liveness.observe('tm-b-0', renewed('t2', 1), 63_000);
  assert.ok(liveness.isLive('tm-a-0', 63_000));
  assert.ok(liveness.isLive('tm-b-0', 63_000));
  liveness.observe('tm-b-0', renewed('t3', 1), 66_000);
  assert.ok(liveness.isLive('tm-a-0', 67_000), 'it has been silent for 3 s that were seen, and 4 s since');
  liveness.observe('tm-b-0', renewed('t4', 1), 69_000);
  assert.ok(!liveness.isLive('tm-a-0', 71_000));
});

test('if all members are silent, and the Leases were checked meanwhile, they are dead', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1', 1), 0);
  watch(liveness, 12_000);
  assert.ok(!liveness.isLive('tm-a-0', 12_000));
});

test('a member that was dead before nothing could be seen stays dead until it renews its Lease', () => {
  const liveness = new Liveness(10_000);
  liveness.observe('tm-a-0', renewed('t1'), 0);
  liveness.observe('tm-b-0', renewed('t1'), 0);
  watch(liveness, 10_000); // nothing checks the Leases while no member is live
  liveness.observe('tm-a-0', renewed('t2'), 600_000);
  assert.ok(liveness.isLive('tm-a-0', 600_000));
  assert.ok(!liveness.isLive('tm-b-0', 600_000));
  liveness.observe('tm-b-0', renewed('t2'), 601_000);
  assert.equal(liveness.of('tm-b-0')?.sinceMs, 601_000);
});
