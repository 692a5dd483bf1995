import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName } from '../../../common/ids.ts';
import type { CacheState, Phase } from '../../health/cache-state.ts';
import { PollProgress } from './handover.ts';

const document = (revision: number, ...cachegroups: string[]): AssignmentDocument => ({
  version: 1,
  revision,
  cdn: cdnName('cdn1'),
  group: groupName('emea'),
  redundancy: 'All',
  groups: [
    { name: groupName('apac'), cachegroups: [cachegroupName('cg-far')], members: [] },
    { name: groupName('emea'), cachegroups: cachegroups.map(cachegroupName), members: [] },
  ],
  handovers: [],
  failovers: [],
});

/** The part of a cache's state that is used. */
const cache = (cachegroup: string, phase: Phase): CacheState =>
  ({ phase, monitored: { server: { cachegroup } } }) as unknown as CacheState;

describe('the progress of a monitor', () => {
  test('names the cachegroups with an unpolled cache, and reaches the revision when there is none', () => {
    const progress = new PollProgress();
    const states = [cache('cg-a', 'local'), cache('cg-b', 'local'), cache('cg-b', 'starting')];
    assert.deepEqual(progress.update(document(3, 'cg-a', 'cg-b'), states), {
      polledRevision: 0,
      unpolled: ['cg-b'],
    });
    const polled = [cache('cg-a', 'local'), cache('cg-b', 'local')];
    assert.deepEqual(progress.update(document(3, 'cg-a', 'cg-b'), polled), {
      polledRevision: 3,
      unpolled: [],
    });
  });

  test('does not count the share of another member, nor caches that are polled for a silent group', () => {
    const states = [cache('cg-a', 'remote'), cache('cg-far', 'starting')];
    assert.deepEqual(new PollProgress().update(document(3, 'cg-a'), states), {
      polledRevision: 3,
      unpolled: [],
    });
  });

  test('stays at the revision that it has reached while it works on the next', () => {
    const progress = new PollProgress();
    progress.update(document(3, 'cg-a'), []);
    assert.equal(progress.update(document(4, 'cg-a'), [cache('cg-a', 'starting')]).polledRevision, 3);
    assert.equal(progress.update(document(4, 'cg-a'), [cache('cg-a', 'local')]).polledRevision, 4);
  });

  test('has all cachegroups left while the assignment is not applied', () => {
    assert.deepEqual(new PollProgress().update(document(3, 'cg-a', 'cg-b'), null), {
      polledRevision: 0,
      unpolled: ['cg-a', 'cg-b'],
    });
  });
});
