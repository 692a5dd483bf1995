import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { Quorum } from './quorum.ts';

const SETTLE_MS = 10_000;

function quorumOf(minimum: number): Quorum {
  const quorum = new Quorum();
  quorum.apply({ minimum, settleMs: SETTLE_MS });
  return quorum;
}

const isLost = (quorum: Quorum, nowMs: number): boolean => quorum.problem(nowMs) !== null;

/** A rolling update: a pod is replaced when all new ones have been ready for 5 s. Old ones never answer. */
function secondsToReplaceBroken(replicas: number, minimum: number): number {
  const replaced: Quorum[] = [];
  let readySinceMs = Number.NEGATIVE_INFINITY;
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 1000) {
    for (const quorum of replaced) quorum.observe(replaced.length - 1, replicas - 1, nowMs);
    if (replaced.some((quorum) => quorum.notReadyReason(nowMs) !== null)) readySinceMs = nowMs;
    if (nowMs - readySinceMs < 5000) continue;
    if (replaced.length === replicas) return nowMs / 1000;
    replaced.push(quorumOf(minimum));
    readySinceMs = nowMs;
  }
  return Number.POSITIVE_INFINITY;
}

describe('the quorum', () => {
  it('is required only with a minimum, and with three monitors or more', () => {
    for (const [minimum, peers] of [
      [0, 5],
      [-1, 5],
      [1, 1],
      [1, 0],
    ] as const) {
      const quorum = quorumOf(minimum);
      quorum.observe(0, peers, 0);
      assert.equal(quorum.problem(0), null, `minimum ${minimum}, ${peers} peers`);
    }
  });

  it('holds while new peers could still complete it, and no longer', () => {
    const quorum = quorumOf(2);
    quorum.observe(2, 2, 0);
    quorum.observe(1, 3, 1000, 1);
    assert.equal(isLost(quorum, 1000), false);
    quorum.observe(0, 3, 2000, 1);
    assert.equal(isLost(quorum, 2000), true);
  });

  it('holds when a third monitor is added while the second one is down', () => {
    const quorum = quorumOf(1);
    quorum.observe(0, 1, 0);
    quorum.observe(0, 2, 1000, 1);
    assert.equal(quorum.problem(1000), null);
  });

  it('is reached as soon as enough peers have answered once', () => {
    const quorum = quorumOf(2);
    for (const available of [0, 1]) {
      quorum.observe(available, 3, 0);
      assert.equal(
        quorum.problem(0),
        `number of peers available (${available}/3) is less than the minimum number of 2 required for optimistic peer quorum`,
      );
    }
    quorum.observe(2, 3, 1);
    assert.equal(quorum.problem(1), null);
  });

  it('is lost immediately, and restored only when it has held for a while', () => {
    const quorum = quorumOf(1);
    quorum.observe(1, 2, 0);
    quorum.observe(0, 2, 1000);
    assert.equal(isLost(quorum, 1000), true);
    quorum.observe(1, 2, 2000);
    assert.equal(
      quorum.problem(3000),
      'number of peers available (1/2) is enough again for the minimum number of 1 required for optimistic peer quorum, but must stay so for another 9000 ms',
    );
    quorum.observe(2, 2, 9000);
    assert.equal(isLost(quorum, 2000 + SETTLE_MS - 1), true);
    assert.equal(isLost(quorum, 2000 + SETTLE_MS), false);
  });

  it('does not flap with a peer that comes and goes', () => {
    const quorum = quorumOf(1);
    quorum.observe(1, 2, 0);
    for (let nowMs = 1000; nowMs < 60_000; nowMs += 5000) {
      quorum.observe(0, 2, nowMs);
      quorum.observe(1, 2, nowMs + 4000);
      assert.equal(isLost(quorum, nowMs + 4999), true);
    }
  });

  it('can be disabled by a new config', () => {
    const quorum = quorumOf(1);
    quorum.observe(0, 2, 0);
    assert.equal(isLost(quorum, 0), true);
    quorum.observe(0, 1, 1);
    assert.equal(isLost(quorum, 1), false);
    quorum.observe(0, 2, 2);
    quorum.apply({ minimum: 0, settleMs: SETTLE_MS });
    assert.equal(isLost(quorum, 2), false);
  });

  it('keeps a monitor from being ready while it is lost, but for a minute at most', () => {
    const quorum = quorumOf(1);
    quorum.observe(1, 2, 0);
    assert.equal(quorum.notReadyReason(0), null);
    quorum.observe(0, 2, 1000);
    assert.match(quorum.notReadyReason(1000) ?? '', /^number of peers available \(0\/2\)/);
    quorum.observe(0, 2, 60_999);
    assert.notEqual(quorum.notReadyReason(60_999), null);
    assert.equal(quorum.notReadyReason(61_000), null);
    assert.equal(isLost(quorum, 61_000), true, 'CrStates stays shut');
    quorum.observe(2, 2, 70_000);
    quorum.observe(2, 2, 70_000 + SETTLE_MS);
    quorum.observe(0, 2, 90_000);
    assert.notEqual(quorum.notReadyReason(90_000), null, 'each loss gets its own minute');
  });

  it('lets a StatefulSet replace monitors that are all broken, whatever the minimum', () => {
    for (const replicas of [3, 4, 5]) {
      for (let minimum = 1; minimum < replicas; minimum++) {
        const seconds = secondsToReplaceBroken(replicas, minimum);
        assert.ok(seconds < replicas * 70, `${replicas} replicas, minimum ${minimum}: ${seconds} s`);
      }
    }
  });

  it('is always lost while there are too few peers, and never when there have been enough for a while', async () => {
    const steps = fc.array(fc.record({ available: fc.nat(3), waitMs: fc.nat(6000) }), { maxLength: 30 });
    await fc.assert(
      fc.property(steps, (history) => {
        const quorum = quorumOf(2);
        let nowMs = 0;
        let enoughSinceMs: number | null = null;
        for (const { available, waitMs } of history) {
          nowMs += waitMs;
          quorum.observe(available, 3, nowMs);
          if (available < 2) enoughSinceMs = null;
          else enoughSinceMs ??= nowMs;
          if (available < 2) assert.equal(isLost(quorum, nowMs), true);
          else if (enoughSinceMs !== null && nowMs - enoughSinceMs >= SETTLE_MS)
            assert.equal(isLost(quorum, nowMs), false);
        }
      }),
    );
  });
});
