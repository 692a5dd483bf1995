import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName } from '../../common/ids.ts';
import { cacheServer, snapshotOf } from '../testing/configs.ts';
import { withNamesHere, withOtherStatuses } from './other-snapshots.ts';
import { answerOf } from './testing/answers.ts';

describe('the answer of a peer', () => {
  const answer = answerOf({ old: 'up 4', moved: 'up 4' });

  it('is not copied if the peer has the same snapshot', () =>
    assert.equal(withNamesHere(answer, null), answer));

  it('counts for a renamed cache, but not for one that the peer polls at its old address', () => {
    const nameHere = (name: CacheName) => (name === 'old' ? cacheName('new') : null);
    assert.deepEqual(withNamesHere(answer, nameHere), answerOf({ new: 'up 4' }));
  });
});

describe('a snapshot', () => {
  const snapshot = snapshotOf({ caches: [cacheServer('edge-1')] });

  it('is not copied if no other monitor has a newer status', () =>
    assert.equal(withOtherStatuses(snapshot, new Map()), snapshot));

  it('takes the drains of another monitor, except for caches that it lacks', () => {
    const drains = new Map(['edge-1', 'edge-9'].map((name) => [cacheName(name), 'ADMIN_DOWN']));
    const { caches } = withOtherStatuses(snapshot, drains).monitoring;
    assert.deepEqual([...caches.values()], [cacheServer('edge-1', { status: 'ADMIN_DOWN' })]);
  });
});
