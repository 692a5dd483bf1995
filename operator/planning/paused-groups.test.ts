import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName } from '../../common/ids.ts';
import { type CdnPlan, planCdn } from './cdn-plan.ts';
import type { GroupFacts } from './group-facts.ts';
import { cachegroups, cachegroupsOf, facts, group, settled, written } from './testing/plans.ts';

const paused = group('a', { state: 'paused' });

/** Plans with `a` paused, and then with all groups active. @returns who polls what in each plan */
function pausedAndAfter(others: readonly GroupFacts[], before: CdnPlan, nowMs = 0) {
  const { documents } = before;
  const during = settled(facts([paused, ...others], { documents, nowMs }), before.memory);
  const current = { documents: new Map([...documents, ...during.documents]), nowMs };
  const after = settled(facts([group('a'), ...others], current), during.memory);
  return [during.plan.owners, after.plan.owners];
}

test('what a paused group polls in a failover goes back to the other group when that one is back', () => {
  const start = settled(facts([group('a'), group('b'), group('c')]));
  const dead = group('c', { live: false, polledRevision: null });
  const down = settled(
    facts([group('a'), group('b'), dead], { ...written(start), nowMs: 10_000 }),
    start.memory,
  );
  assert.ok(down.plan.failovers.some(({ standIn }) => standIn === 'a'));
  const back = group('c', { sinceMs: 20_000 });
  const { owners } = start.plan;
  assert.deepEqual(pausedAndAfter([group('b'), back], down, 40_000), [owners, owners]);
});

test('a handover goes on if the old owner is paused before it ends', () => {
  const start = settled(facts([group('a')]));
  const young = group('b', { polledRevision: 0 });
  const both = settled(facts([group('a'), young], written(start)), start.memory);
  assert.notEqual(both.memory.ownership.pending.length, 0);
  const { owners } = both.plan;
  assert.deepEqual(pausedAndAfter([group('b')], both), [owners, owners]);
});

test('a claim on a cachegroup that a paused group keeps is not reported as claimed twice', () => {
  const before = settled(facts([group('a'), group('b')]));
  const kept = cachegroupsOf(before, 'a').slice(0, 1).map(cachegroupName);
  const claiming = group('b', { claims: kept });
  assert.deepEqual(settled(facts([paused, claiming], written(before)), before.memory).plan.problems, []);
  const both = settled(facts([group('a', { claims: kept }), claiming], written(before)), before.memory);
  assert.deepEqual(
    both.plan.problems.map(({ kind }) => kind),
    ['claimed-twice'],
  );
});

test('an excluded cachegroup stays with its group while the next owner is paused and does not know of it', () => {
  const before = settled(facts([group('a'), group('b')]));
  const [excluded = ''] = cachegroupsOf(before, 'b');
  const name = cachegroupName(excluded);
  const giving = group('b', { excludes: [name], polledRevision: before.revision });
  const both = planCdn(facts([group('a'), giving], written(before)), before.memory);
  assert.deepEqual(both.memory.ownership.owners.get(name), ['b', 'a']);
  // Another change makes a new revision.
  const next = { ...written(before), cachegroups: cachegroups.slice(0, -1) };
  const early = planCdn(facts([paused, giving], { ...next, nowMs: 1000 }), both.memory);
  const late = settled(facts([paused, giving], { ...next, nowMs: 70_000 }), early.memory);
  assert.deepEqual(late.memory.ownership.owners.get(name), ['b']);
});
