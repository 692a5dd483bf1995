import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { cacheServer, snapshotOf } from '../testing/configs.ts';
import { withOtherStatuses } from './other-statuses.ts';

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
