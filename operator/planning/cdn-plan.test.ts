import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type AssignmentDocument, succession } from '../../common/assignment/document.ts';
import { leavesGap } from '../../common/assignment/plan.ts';
import { cachegroupName, type GroupName, groupName, monitorName } from '../../common/ids.ts';
import { type CdnPlan, isReleased, planCdn } from './cdn-plan.ts';
import type { GroupFacts } from './group-facts.ts';
import { cachegroups, cachegroupsOf, facts, group, settled, written } from './testing/plans.ts';

describe('the plan of a CDN', () => {
  test('begins with revision 1, and every cachegroup has a group', () => {
    const plan = planCdn(facts([group('a'), group('b')]), null);
    assert.equal(plan.revision, 1);
    assert.equal(cachegroupsOf(plan, 'a').length + cachegroupsOf(plan, 'b').length, 12);
    assert.deepEqual([...plan.documents.keys()], ['a', 'b']);
  });

  test('stays the same while its input does: no new revision, the same bytes', () => {
    const start = facts([group('a'), group('b')]);
    const first = settled(start);
    const again = planCdn({ ...start, ...written(first), nowMs: 99_000 }, first.memory);
    assert.equal(again.revision, first.revision);
    for (const [name, document] of again.documents) {
      assert.equal(succession(first.documents.get(name) ?? null, document), 'same');
    }
  });

  test('a new group polls together with the old owner at first, and alone when it has polled everything', () => {
    const before = settled(facts([group('a')]));
    const young = group('b', { polledRevision: null });
    const both = planCdn(facts([group('a'), young], written(before)), before.memory);
    assert.equal(both.revision, before.revision + 1);
    assert.ok(cachegroupsOf(both, 'b').length > 0);
    assert.equal(cachegroupsOf(both, 'a').length, 12, 'the old owner polls on');
    const waiting = planCdn(facts([group('a'), young], { ...written(both), nowMs: 1000 }), both.memory);
    assert.equal(waiting.revision, both.revision);
    const done = planCdn(
      facts([group('a'), group('b', { polledRevision: both.revision })], { ...written(both), nowMs: 2000 }),
      both.memory,
    );
    assert.equal(cachegroupsOf(done, 'a').length + cachegroupsOf(done, 'b').length, 12);
  });

  test('a deleted group polls until others have taken over', () => {
    const before = settled(facts([group('a'), group('b')]));
    const leaving = group('b', { state: 'leaving' });
    const both = planCdn(facts([group('a', { polledRevision: 0 }), leaving], written(before)), before.memory);
    assert.ok(!isReleased(groupName('b'), both));
    assert.equal(cachegroupsOf(both, 'a').length, 12);
    assert.ok(cachegroupsOf(both, 'b').length > 0);
    const after = settled(facts([group('a'), leaving], written(both)), both.memory);
    assert.ok(isReleased(groupName('b'), after));
  });

  test('a deleted group polls a cachegroup that all others exclude until one of them polls it anyway', () => {
    const excluded = cachegroupName('cg-03');
    const other = group('b', { excludes: [excluded] });
    const before = settled(facts([group('a'), other]));
    const leaving = group('a', { state: 'leaving' });
    const young = { ...other, polledRevision: 0 };
    const both = planCdn(facts([leaving, young], written(before)), before.memory);
    assert.deepEqual(both.memory.ownership.owners.get(excluded), ['a', 'b']);
    const after = settled(facts([leaving, other], written(both)), both.memory);
    assert.deepEqual(after.memory.ownership.owners.get(excluded), ['b']);
    assert.ok(isReleased(groupName('a'), after));
  });

  test('a paused group keeps its cachegroups and gets no new ones, and its document stays as it is', () => {
    const before = settled(facts([group('a'), group('b')]));
    const kept = cachegroupsOf(before, 'b');
    const paused = settled(
      facts([group('a'), group('b', { state: 'paused' }), group('c')], written(before)),
      before.memory,
    );
    assert.deepEqual(cachegroupsOf(paused, 'b'), kept);
    assert.ok(!paused.documents.has(groupName('b')));
  });

  test('a group that is deleted while all others are paused polls until the pause of one of them ends', () => {
    const before = settled(facts([group('a'), group('b')]));
    const leaving = group('b', { state: 'leaving' });
    const paused = group('a', { state: 'paused' });
    const current = new Map(before.documents);
    const waiting = settled(facts([paused, leaving], { documents: current }), before.memory);
    assert.ok(!isReleased(groupName('b'), waiting));
    assert.deepEqual(cachegroupsOf(waiting, 'b'), cachegroupsOf(before, 'b'));
    assert.deepEqual(waiting.plan.problems, []);
    const after = settled(facts([group('a'), leaving], { documents: current }), waiting.memory);
    assert.ok(isReleased(groupName('b'), after));
  });

  test('a redundancy that changes during a pause makes a new revision when the pause ends', () => {
    const before = settled(facts([group('a'), group('b')]));
    const changed = { redundancy: 1 } as const;
    const paused = [group('a'), group('b', { ...changed, state: 'paused' })];
    const during = settled(facts(paused, written(before)), before.memory);
    const current = { documents: new Map([...before.documents, ...during.documents]) };
    const after = planCdn(facts([group('a'), group('b', changed)], current), during.memory);
    assert.equal(after.revision, during.revision + 1);
  });

  test('while all groups are paused there is no new revision, but there is one when the pause ends', () => {
    const before = settled(facts([group('a')]));
    const paused = [group('a', { state: 'paused' })];
    const during = settled(facts(paused, written(before)), before.memory);
    assert.equal(during.revision, before.revision);
    const after = settled(facts([group('a')], written(before)), during.memory);
    assert.equal(after.revision, before.revision + 1);
  });

  test('a cachegroup that is new while all groups are paused is not reported as excluded or unpolled', () => {
    const before = settled(facts([group('a')]));
    const more = [...cachegroups, { name: cachegroupName('cg-new'), coordinates: null }];
    const paused = [group('a', { state: 'paused' })];
    const during = settled(facts(paused, { ...written(before), cachegroups: more }), before.memory);
    assert.deepEqual(during.plan.problems, [{ kind: 'awaits-paused', cachegroup: 'cg-new' }]);
    assert.ok(!during.plan.problems.some(leavesGap));
    const excluding = group('a', { state: 'paused', excludes: [cachegroupName('cg-new')] });
    const excluded = settled(facts([excluding], { ...written(before), cachegroups: more }), before.memory);
    assert.deepEqual(excluded.plan.problems, [{ kind: 'excluded-by-all', cachegroup: 'cg-new' }]);
  });

  test('others take over from a group that is down long enough, until it has been back for a while', () => {
    const start = settled(facts([group('a'), group('b')]));
    const own = cachegroupsOf(start, 'b');
    const down = group('b', { live: false, sinceMs: 5000, polledRevision: null });
    const early = planCdn(facts([group('a'), down], { ...written(start), nowMs: 14_000 }), start.memory);
    assert.equal(early.revision, start.revision);
    assert.equal(early.wakeAtMs, 15_000);
    const late = planCdn(facts([group('a'), down], { ...written(start), nowMs: 15_000 }), start.memory);
    assert.ok(late.inactiveGroups.has(groupName('b')));
    assert.equal(cachegroupsOf(late, 'a').length, 12);
    const back = group('b', { live: true, sinceMs: 30_000 });
    const stayed = settled(facts([group('a'), back], { ...written(late), nowMs: 50_000 }), late.memory);
    assert.deepEqual(cachegroupsOf(stayed, 'b'), own);
  });

  const moved = group('b', { members: [{ name: monitorName('tm-b-0'), host: '198.18.0.9', port: 8080 }] });

  test('a group that was never live is active as soon as it is live', () => {
    const young = { hasLived: false, live: false, polledRevision: null };
    const start = settled(facts([group('a'), group('b', young)]));
    const late = { ...facts([group('a'), group('b', young)], written(start)), nowMs: 11_000 };
    const down = planCdn(late, start.memory);
    assert.deepEqual([...down.inactiveGroups], ['b']);
    const alive = group('b', { sinceMs: 12_000 });
    const up = planCdn(facts([group('a'), alive], { ...written(down), nowMs: 12_000 }), down.memory);
    assert.deepEqual([...up.inactiveGroups], []);
  });

  describe('when no group is active', () => {
    const dead = (sinceMs: number): Partial<GroupFacts> => ({ live: false, sinceMs, polledRevision: null });
    const start = settled(facts([group('a'), group('b')]));
    const plan = (groups: readonly GroupFacts[], nowMs: number, before: CdnPlan): CdnPlan =>
      settled(facts(groups, { ...written(before), nowMs }), before.memory);

    test('a group that has just come back is active immediately', () => {
      const aDown = plan([group('a', dead(0)), group('b')], 10_000, start);
      const aBack = plan([group('a', { sinceMs: 12_000 }), group('b')], 12_000, aDown);
      assert.deepEqual([...aBack.inactiveGroups], ['a']);
      const groups = [group('a', { sinceMs: 12_000 }), group('b', dead(11_000))];
      const bSilent = plan(groups, 20_999, aBack);
      assert.deepEqual([...bSilent.inactiveGroups], []);
      assert.deepEqual(cachegroupsOf(bSilent, 'a'), cachegroupsOf(start, 'a'));
      const bDown = plan(groups, 21_000, bSilent);
      assert.deepEqual([...bDown.inactiveGroups], ['b']);
      assert.equal(cachegroupsOf(bDown, 'a').length, 12);
      assert.deepEqual(bDown.plan.problems, []);
    });

    test('each group that comes back is active immediately, so that the first one does not have to poll everything', () => {
      const allDown = plan([group('a', dead(0)), group('b', dead(0))], 10_000, start);
      assert.deepEqual([...allDown.inactiveGroups], ['a', 'b']);
      const aBack = plan([group('a', { sinceMs: 50_000 }), group('b', dead(0))], 50_000, allDown);
      assert.deepEqual([...aBack.inactiveGroups], ['b']);
      const both = [group('a', { sinceMs: 50_000 }), group('b', { sinceMs: 51_000 })];
      const bBack = plan(both, 51_000, aBack);
      assert.deepEqual([...bBack.inactiveGroups], []);
      assert.deepEqual(cachegroupsOf(bBack, 'b'), cachegroupsOf(start, 'b'));
    });

    test('a paused group does not count, because it cannot take over from others', () => {
      const groups = [group('a'), group('b'), group('c', { state: 'paused' })];
      const before = settled(facts(groups));
      const paused = groups.slice(2);
      const aDown = plan([group('a', dead(0)), group('b'), ...paused], 10_000, before);
      const bDown = plan(
        [group('a', { sinceMs: 12_000 }), group('b', dead(11_000)), ...paused],
        21_000,
        aDown,
      );
      assert.deepEqual([...bDown.inactiveGroups], ['b']);
    });
  });

  test('a group that was inactive is still inactive after a restart of the operator', () => {
    const down = { live: false, sinceMs: 100_000, polledRevision: null, wasOnDuty: false };
    const plan = planCdn(facts([group('a'), group('b', down)], { nowMs: 100_000 }), null);
    assert.deepEqual([...plan.inactiveGroups], ['b']);
    assert.equal(cachegroupsOf(plan, 'a').length, 12);
  });

  test('a new address of a pod makes a new revision for all groups, after a wait for more addresses', () => {
    const before = settled(facts([group('a'), group('b')]));
    const early = planCdn(facts([group('a'), moved], written(before)), before.memory);
    assert.equal(early.revision, before.revision);
    assert.deepEqual(early.documents, before.documents);
    assert.equal(early.wakeAtMs, 1040);
    const after = planCdn(facts([group('a'), moved], { ...written(early), nowMs: 1040 }), early.memory);
    assert.equal(after.revision, before.revision + 1);
    assert.match(JSON.stringify(after.documents.get(groupName('a'))), /198\.18\.0\.9/);
  });

  describe('with many groups', () => {
    const many = Array.from({ length: 120 }, (_, index) => group(`g${index}`));
    const changed = many.map((one, index) => (index === 0 ? { ...one, redundancy: 1 } : one));
    const last = groupName('g119');
    const before = settled(facts(many));
    /** The last group has not got its document yet. */
    const half = new Map([...before.documents].filter(([name]) => name !== last));

    test('a change waits until the last revision is written everywhere, and has no effect before', () => {
      const early = planCdn(facts(changed, { documents: half, nowMs: 400 }), before.memory);
      assert.equal(early.revision, before.revision);
      assert.deepEqual(early.memory.ownership, before.memory.ownership);
      const after = planCdn(facts(changed, { ...written(early), nowMs: 500 }), early.memory);
      assert.equal(after.revision, before.revision + 1);
    });

    test('a group that is added meanwhile gets no document without itself: its monitors would refuse it', () => {
      const coming = groupName('new');
      const early = planCdn(facts([...many, group(coming)], { documents: half, nowMs: 400 }), before.memory);
      assert.equal(early.revision, before.revision);
      assert.ok(!early.documents.has(coming));
      const all = facts([...many, group(coming)], { ...written(early), nowMs: 500 });
      const own = planCdn(all, early.memory).documents.get(coming);
      assert.ok(own?.groups.some(({ name }) => name === coming));
    });

    test('a document that cannot be written does not delay changes forever', () => {
      const early = planCdn(facts(changed, { documents: half, nowMs: 400 }), before.memory);
      assert.equal(early.wakeAtMs, 3000);
      const after = planCdn(facts(changed, { documents: half, nowMs: 3000 }), early.memory);
      assert.equal(after.revision, before.revision + 1);
    });

    test('a failover does not wait', () => {
      const dead = many.map((one, index) =>
        index === 0 ? { ...one, live: false, sinceMs: 0, polledRevision: null } : one,
      );
      const after = planCdn(facts(dead, { documents: half, nowMs: 10_000 }), {
        ...before.memory,
        revisedMs: 9900,
      });
      assert.deepEqual([...after.inactiveGroups], ['g0']);
      assert.equal(after.revision, before.revision + 1);
    });
  });

  test('a new address does not wait if there is another change', () => {
    const before = settled(facts([group('a'), group('b')]));
    const after = planCdn(facts([group('a', { redundancy: 1 }), moved], written(before)), before.memory);
    assert.equal(after.revision, before.revision + 1);
    assert.match(JSON.stringify(after.documents.get(groupName('a'))), /198\.18\.0\.9/);
  });

  test('planning again before the documents are seen makes no new revision', () => {
    const young = group('b', { polledRevision: 0 });
    const before = settled(facts([group('a')]));
    const both = planCdn(facts([group('a'), young], written(before)), before.memory);
    const again = planCdn(facts([group('a'), young], { ...written(before), nowMs: 50 }), both.memory);
    assert.equal(again.revision, both.revision);
    assert.deepEqual(again.documents, both.documents);
    assert.equal(again.plan, both.plan, 'the same input is not planned again');
  });

  test('another order of the groups makes no new plan', () => {
    const before = settled(facts([group('a'), group('b')]));
    const after = planCdn(facts([group('b'), group('a')], written(before)), before.memory);
    assert.equal(after.plan, before.plan);
  });

  test('a document that was edited by hand is replaced by a higher revision, because its monitors may have read it', () => {
    const before = settled(facts([group('a'), group('b')]));
    const own = before.documents.get(groupName('b'));
    assert.ok(own);
    const edited = new Map(before.documents).set(groupName('b'), { ...own, groups: own.groups.slice(0, 1) });
    const after = planCdn(facts([group('a'), group('b')], { documents: edited }), before.memory);
    assert.equal(after.revision, before.revision + 1);
    assert.deepEqual(after.documents.get(groupName('b'))?.groups, own.groups);
  });

  test('after documents were set back, the next revision is higher than all that monitors have', () => {
    const before = settled(facts([group('a'), group('b')]));
    const after = planCdn(facts([group('a'), group('b')], { ...written(before), reportedRevision: 9 }), null);
    assert.equal(after.revision, 10);
  });

  test('a new redundancy makes a new revision: the documents of one revision never change', () => {
    const before = settled(facts([group('a'), group('b')]));
    const after = planCdn(facts([group('a', { redundancy: 1 }), group('b')], written(before)), before.memory);
    assert.equal(after.revision, before.revision + 1);
  });

  test('if an operator ends between two writes, the next one finishes them', () => {
    const before = settled(facts([group('a'), group('b')]));
    const changed = [group('a', { redundancy: 1 }), group('b')];
    const after = planCdn(facts(changed, written(before)), before.memory);
    const half = new Map<GroupName, AssignmentDocument>(before.documents);
    const fresh = after.documents.get(groupName('a'));
    assert.ok(fresh);
    half.set(groupName('a'), fresh);
    const finished = planCdn(facts(changed, { documents: half }), null);
    assert.equal(finished.revision, after.revision);
    assert.equal(succession(fresh, finished.documents.get(groupName('a')) ?? fresh), 'same');
    assert.equal(finished.documents.get(groupName('b'))?.revision, after.revision);
  });

  test('if all ConfigMaps are lost, the next revision is higher than what the monitors have', () => {
    const plan = planCdn(facts([group('a')], { reportedRevision: 41 }), null);
    assert.equal(plan.revision, 42);
  });
});

test('a blocked path makes no revision, but is reported and decides a failover', () => {
  const before = settled(facts([group('a'), group('b'), group('c')]));
  const ofA = cachegroupsOf(before, 'a').map(cachegroupName);
  const [hidden = assert.fail()] = ofA;
  const others = [group('b', { unreachable: ofA }), group('c', { unreachable: [hidden] })];
  const blocked = planCdn(facts([group('a'), ...others], written(before)), before.memory);
  assert.equal(blocked.revision, before.revision);
  assert.deepEqual([...blocked.withoutBackup], [['a', [hidden]]]);
  const later = { ...written(blocked), nowMs: 60_000 };
  const { plan } = settled(facts([group('a', { live: false }), ...others], later), blocked.memory);
  assert.deepEqual(
    ofA.map((name) => plan.owners.get(name)),
    ['b', 'c', 'c', 'c'],
  );
});
