import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';
import { shownPathsMs } from './timing.ts';

describe('an owner that has lost its path', () => {
  /** Group `b` has had an answer 20 s ago, long after the owner began to fail. */
  function leavesToOthers(failingForMs: number | null, hasOlderGroup = false): boolean {
    const { known } = new ScriptedFleet().monitor('a-0').verdicts;
    const { self, roster, paths, caches, nowMs } = known;
    const address = caches.find(cacheName('a1-0'), 'ipv4') ?? assert.fail();
    const b = roster.register({ group: groupName('b'), name: 'b-0', sharesPaths: true });
    if (hasOlderGroup) roster.register({ group: groupName('c'), name: '', sharesPaths: false });
    paths.mergePath(self, address.path, { answeredMs: nowMs - 60_000, failingMs: nowMs - 59_000 });
    const failingMs = failingForMs === null ? null : nowMs - failingForMs;
    paths.mergePath(b, address.path, { answeredMs: nowMs - 20_000, failingMs });
    return known.leavesToOthers(self, address);
  }

  it('leaves the verdict to a group that reaches the cachegroup, or has only just begun to fail', () => {
    assert.deepEqual([leavesToOthers(null), leavesToOthers(1000)], [true, true]);
  });

  it('counts again once that group has had the time for its polls', () => {
    assert.equal(leavesToOthers(19_000), false);
  });

  it('does not leave it to an older monitor, which may never have reached the cachegroup', () => {
    assert.equal(leavesToOthers(19_000, true), false);
  });

  it('takes the caches down if they die together with the only group that reached them', () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = ({ group, cachegroup }) => (cachegroup === 'a1' && group !== 'b' ? 'silent' : 'healthy');
    assert.deepEqual(fleet.pass(15_000).monitor('a-0').down, []);
    fleet.kill('b-0');
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'silent' : 'healthy');
    assert.deepEqual(fleet.pass(20_000).monitor('a-0').down, ['a1-0', 'a1-1', 'a1-2']);
  });
});

it('every monitor shows which group a firewall keeps from a cachegroup, until that group has long been silent', () => {
  const fleet = new ScriptedFleet();
  fleet.replyTo = ({ group, cachegroup }) => (group === 'b' && cachegroup === 'c1' ? 'silent' : 'healthy');
  const [a, b] = [fleet.monitor('a-0').verdicts.known, fleet.monitor('b-0').verdicts.known];
  fleet.pass(45_000);
  const shown = () => ['a', 'b', 'c'].map((group) => a.unreachableCachegroups(groupName(group)));
  assert.deepEqual(b.unreachableCachegroups(), ['c1']);
  assert.deepEqual(shown(), [[], ['c1'], []]);
  fleet.kill('b-0');
  fleet.pass(shownPathsMs(a.config) + 1000);
  assert.deepEqual(shown(), [[], [], []]);
});
