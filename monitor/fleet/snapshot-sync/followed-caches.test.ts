import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, cdnName, profileName } from '../../../common/ids.ts';
import type { CacheServer, Snapshot } from '../../../common/snapshot/monitoring.ts';
import { cacheServer, snapshotOf } from '../../testing/configs.ts';
import { FollowedCaches } from './followed-caches.ts';

function dated(date: number, ...caches: CacheServer[]): Snapshot {
  const snapshot = snapshotOf({ caches });
  return { ...snapshot, crConfig: { ...snapshot.crConfig, stats: { date } } };
}

function after(...snapshots: Snapshot[]): FollowedCaches {
  const followed = new FollowedCaches();
  for (const snapshot of snapshots) followed.apply(snapshot, followed.follow(snapshot).monitoring);
  return followed;
}

const [a, b, moved] = [cacheServer('a'), cacheServer('b'), cacheServer('b', { port: 81 })];
const first = dated(1, a, b, cacheServer('gone'));

describe('the followed caches', () => {
  it("are another monitor's newer ones, with the own profiles, until the own snapshot or another CDN replaces them", () => {
    const ahead = after(first, dated(2, a, moved, cacheServer('new', { profile: profileName('UNKNOWN') })));
    assert.equal([...ahead.changesSince(1).servers].length, 2);
    for (const next of [dated(2, a), { ...dated(1, a), cdn: cdnName('another') }]) {
      const behind = after(first);
      behind.receive(2, ahead.changesSince(1));
      assert.deepEqual([...behind.follow(first).monitoring.caches.values()], [a, moved, cacheServer('new')]);
      assert.equal(behind.follow(next), next);
    }
  });

  it('stay as they are after an unusable answer', () => {
    const followed = after(first);
    for (const servers of [[], [{ hostName: 'x', port: 'eighty' }]])
      assert.throws(() => followed.receive(2, { names: [cacheName('x')], servers, cachegroups: [] }));
    assert.equal(followed.follow(first), first);
  });
});
