import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { UnreachableGroups } from './failover.ts';

const AFTER_MS = 60_000;
const apac = groupName('apac');
const emea = groupName('emea');

const noNews = (): number => Number.POSITIVE_INFINITY;

/** Both are tracked since 0. */
function followed(): UnreachableGroups {
  const groups = new UnreachableGroups();
  groups.track([apac, emea]);
  groups.tick(0, AFTER_MS, noNews);
  return groups;
}

/** Ticks every second, given the time of each group's last news. Returns the groups that are silent then. */
function passing(
  groups: UnreachableGroups,
  fromMs: number,
  toMs: number,
  heardMs: Readonly<Record<string, number>> = {},
): string[] {
  for (let nowMs = fromMs + 1000; nowMs <= toMs; nowMs += 1000)
    groups.tick(nowMs, AFTER_MS, (group) => nowMs - (heardMs[group] ?? Number.NEGATIVE_INFINITY));
  return [...groups.groups];
}

describe('a group of which no member answers', () => {
  it('is silent after a while, until one does', () => {
    const groups = followed();
    passing(groups, 0, 30_000);
    assert.deepEqual(passing(groups, 30_000, 59_000, { emea: 30_000 }), []);
    assert.deepEqual(passing(groups, 59_000, 60_000, { emea: 30_000 }), [apac]);
    assert.deepEqual(passing(groups, 60_000, 61_000, { emea: 30_000, apac: 60_000 }), []);
  });

  it('is never silent if that is switched off', () => {
    const groups = followed();
    groups.tick(1_000_000, 0, noNews);
    assert.deepEqual([...groups.groups], []);
  });

  it('is forgotten with the assignment that named it', () => {
    const groups = followed();
    assert.deepEqual(passing(groups, 0, 60_000), [apac, emea]);
    groups.track([emea]);
    assert.deepEqual([...groups.groups], [emea]);
  });
});

describe('a monitor that was stopped, or whose clock was set,', () => {
  it('does not count the time in which it was stopped as silence', () => {
    const groups = followed();
    passing(groups, 0, 10_000);
    groups.tick(100_000, AFTER_MS, noNews);
    assert.deepEqual([...groups.groups], []);
    assert.deepEqual(passing(groups, 100_000, 149_000), []);
    assert.deepEqual(passing(groups, 149_000, 150_000), [apac, emea]);
  });

  it('does not count the change of its clock as silence', () => {
    for (const leapMs of [3_600_000, -3_600_000]) {
      const groups = followed();
      passing(groups, 0, 10_000);
      groups.tick(leapMs, AFTER_MS, noNews);
      assert.deepEqual(passing(groups, leapMs, leapMs + 49_000), [], `${leapMs}`);
      assert.deepEqual(passing(groups, leapMs, leapMs + 50_000), [apac, emea], `${leapMs}`);
    }
  });
});
