import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cachegroupName, groupName } from '../ids.ts';
import { decodeAssignment } from './decode-document.ts';
import {
  type GroupProgress,
  type HandoverStep,
  type Ownership,
  ownershipIn,
  planHandover,
} from './handover.ts';
import { handoverHistories, runHistory } from './testing/handover-model.ts';

const TIMEOUT_MS = 30_000;
const cg = cachegroupName('cg');
const [a, b, c] = [groupName('a'), groupName('b'), groupName('c')];

const live = (polledRevision: number | null = null): GroupProgress => ({
  live: true,
  polledRevision,
  handoverTimeoutMs: TIMEOUT_MS,
});
const down: GroupProgress = { live: false, polledRevision: null, handoverTimeoutMs: TIMEOUT_MS };

const ownedBy = (...owners: string[]): Ownership => ({
  revision: 7,
  owners: new Map([[cg, owners.map(groupName)]]),
  pending: [],
});

function step(
  current: Ownership,
  to: string | null,
  progress: Readonly<Record<string, GroupProgress>>,
  nowMs = 0,
): HandoverStep {
  return planHandover({
    current,
    desired: to === null ? new Map() : new Map([[cg, groupName(to)]]),
    progress: new Map(Object.entries(progress).map(([name, one]) => [groupName(name), one])),
    nowMs,
  });
}

const ownersIn = ({ next }: HandoverStep) => next.owners.get(cg);

describe('a handover', () => {
  const begun = step(ownedBy('a'), 'b', { a: live(7), b: live(7) }, 1000);

  it('first adds the new owner alongside the old one, in the next revision', () => {
    assert.deepEqual(begun.next, {
      revision: 8,
      owners: new Map([[cg, [a, b]]]),
      pending: [{ cachegroup: cg, from: a, to: b, revision: 8, sinceMs: 1000 }],
    });
    assert.equal(begun.changed, true);
  });

  it('waits while the new owner has not polled that revision', () => {
    for (const polled of [null, 7]) {
      const waiting = step(begun.next, 'b', { a: live(8), b: live(polled) }, 2000);
      assert.equal(waiting.changed, false);
      assert.deepEqual(waiting.next, begun.next);
      assert.equal(waiting.wakeAtMs, 1000 + TIMEOUT_MS);
    }
  });

  it('removes the old owner when the new one has polled that revision, or a later one', () => {
    for (const polled of [8, 9]) {
      const done = step(begun.next, 'b', { a: live(8), b: live(polled) }, 2000);
      assert.deepEqual(done.next, { revision: 9, owners: new Map([[cg, [b]]]), pending: [] });
      assert.equal(done.wakeAtMs, null);
    }
  });

  it('removes the old owner at the timeout, if the new one is live', () => {
    assert.deepEqual(ownersIn(step(begun.next, 'b', { a: live(8), b: live(7) }, 1000 + TIMEOUT_MS)), [b]);
  });

  it('never ends while the new owner is down, and does not wake the operator for it', () => {
    const late = step(begun.next, 'b', { a: live(8), b: down }, 1000 + TIMEOUT_MS);
    assert.deepEqual(ownersIn(late), [a, b]);
    assert.equal(late.changed, false);
    assert.equal(late.wakeAtMs, null);
  });

  it('does not wait for an old owner that is down', () => {
    assert.deepEqual(ownersIn(step(ownedBy('a'), 'b', { a: down, b: live(7) })), [b]);
    assert.deepEqual(ownersIn(step(begun.next, 'b', { a: down, b: live(7) })), [b]);
  });

  it('keeps an old owner that is down while the new one is down too: either may be back first', () => {
    assert.deepEqual(ownersIn(step(ownedBy('a'), 'b', { a: down, b: down })), [a, b]);
  });

  it('removes an old owner that has been deleted', () => {
    assert.deepEqual(ownersIn(step(ownedBy('a'), 'b', { b: down })), [b]);
  });

  it('goes back at once if the old owner is desired again and has polled all the time', () => {
    const back = step(begun.next, 'a', { a: live(8), b: live(7) }, 2000);
    assert.deepEqual(back.next, { revision: 9, owners: new Map([[cg, [a]]]), pending: [] });
  });

  it('does not go back to an old owner that was restarted before it has polled again', () => {
    const back = step(begun.next, 'a', { a: live(), b: live(7) }, 2000);
    assert.deepEqual(ownersIn(back), [a, b]);
    assert.deepEqual(ownersIn(step(back.next, 'a', { a: live(8), b: live(7) }, 3000)), [a]);
  });

  it('continues from the old owner if a third one is desired', () => {
    const third = step(begun.next, 'c', { a: live(8), b: live(7), c: live(7) }, 2000);
    assert.deepEqual(third.next, {
      revision: 9,
      owners: new Map([[cg, [a, c]]]),
      pending: [{ cachegroup: cg, from: a, to: c, revision: 9, sinceMs: 2000 }],
    });
  });

  it('continues from the new owner if a third one is desired and the old one is down or was restarted', () => {
    for (const old of [down, live()]) {
      const third = step(begun.next, 'c', { a: old, b: live(8), c: live(7) }, 2000);
      assert.deepEqual(ownersIn(third), [b, c]);
    }
  });

  it('does not change if an owner that is down is desired again', () => {
    const waiting = step(begun.next, 'a', { a: down, b: live(8) }, 2000);
    assert.equal(waiting.changed, false);
    assert.deepEqual(ownersIn(step(waiting.next, 'a', { a: live(8), b: live(8) }, 3000)), [a]);
  });
});

describe('without a handover', () => {
  it('nothing changes', () => {
    const settled = step(ownedBy('a'), 'a', { a: live(7) });
    assert.equal(settled.changed, false);
    assert.deepEqual(settled.next, ownedBy('a'));
  });

  it('a new cachegroup has one owner at once', () => {
    const empty: Ownership = { revision: 7, owners: new Map(), pending: [] };
    assert.deepEqual(ownersIn(step(empty, 'a', { a: live(7) })), [a]);
  });

  it('a cachegroup that is not desired is dropped', () => {
    const dropped = step(ownedBy('a', 'b'), null, { a: live(7), b: live(7) });
    assert.deepEqual(dropped.next, { revision: 8, owners: new Map(), pending: [] });
  });
});

it('an operator that has just started reads from the document which handovers have not ended', () => {
  const document = decodeAssignment(
    JSON.stringify({
      version: 1,
      revision: 8,
      cdn: 'cdn',
      group: 'a',
      redundancy: 'All',
      groups: [
        { name: 'a', cachegroups: ['cg'], members: [] },
        { name: 'b', cachegroups: ['cg'], members: [] },
      ],
      handovers: [{ cachegroup: 'cg', from: 'a', to: 'b' }],
    }),
  );
  const current = ownershipIn(document, 5000);
  const waiting = step(current, 'b', { a: live(8), b: live(7) }, 5001);
  assert.equal(waiting.changed, false);
  assert.equal(waiting.wakeAtMs, 5000 + TIMEOUT_MS);
  assert.deepEqual(ownersIn(step(current, 'b', { a: live(8), b: live(8) }, 5001)), [b]);
  assert.deepEqual(ownersIn(step(current, 'c', { a: live(8), b: live(8), c: live(8) }, 5001)), [a, c]);
});

describe('for any sequence of events', () => {
  it('a cachegroup that a live group polls is always polled by a live group', async () => {
    await fc.assert(
      fc.property(handoverHistories, (history) => {
        for (const { at, polledBefore, polledAfter, liveOwner, liveCandidate } of runHistory(
          history,
          'patient',
        )) {
          if (polledBefore) assert.ok(polledAfter, `unpolled after step ${at}`);
          if (liveCandidate) assert.ok(liveOwner, `no live owner after step ${at}`);
        }
      }),
      { numRuns: 1000 },
    );
  });

  it('a cachegroup has a live owner if it had one or can get one, even after timeouts', async () => {
    await fc.assert(
      fc.property(handoverHistories, (history) => {
        for (const { at, liveOwner, liveCandidate } of runHistory(history, 'hasty'))
          if (liveCandidate) assert.ok(liveOwner, `no live owner after step ${at}`);
      }),
      { numRuns: 1000 },
    );
  });

  it('a cachegroup has one or two owners, one of them the desired one; each change raises the revision by one', async () => {
    await fc.assert(
      fc.property(handoverHistories, (history) => {
        let revision = 0;
        for (const {
          owners,
          desired,
          step: { next, changed },
        } of runHistory(history, 'hasty')) {
          assert.equal(next.revision, changed ? revision + 1 : revision);
          revision = next.revision;
          assert.ok(owners.length <= 2 && owners.includes(desired), `${owners}`);
          assert.equal(next.pending.length > 0, owners.length === 2);
        }
      }),
    );
  });

  it('when all groups are live and report, two steps are enough, and the third changes nothing', async () => {
    await fc.assert(
      fc.property(handoverHistories, (history) => {
        const last = runHistory(history, 'patient').at(-1);
        if (last === undefined) return;
        let current = last.step.next;
        const desired = new Map([[cg, c]]);
        const next = () =>
          planHandover({
            current,
            desired,
            progress: new Map([a, b, c].map((name) => [name, live(current.revision)])),
            nowMs: 1e9,
          });
        current = next().next;
        current = next().next;
        assert.deepEqual(current.owners, new Map([[cg, [c]]]));
        assert.equal(next().changed, false);
      }),
    );
  });
});
