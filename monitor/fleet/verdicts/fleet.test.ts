import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName } from '../../../common/ids.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const assertDown = ({ monitors }: ScriptedFleet, expected: readonly string[]): void => {
  for (const { name, down, refusal } of monitors)
    assert.deepEqual([name, down, refusal], [name, expected, null]);
};

for (const families of [['ipv4'], ['ipv4', 'ipv6']] as const) {
  describe(`three groups over ${families.join(' and ')}`, () => {
    for (const reply of ['silent', 'refusing', 'erroring', 'overloaded', 'withdrawn'] as const) {
      it(`take down a cache that is ${reply}, and bring it back`, () => {
        const fleet = ScriptedFleet.settled({ families });
        assertDown(fleet, []);
        fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? reply : 'healthy');
        assertDown(fleet.pass(7000), ['a1-0']);
        fleet.replyTo = () => 'healthy';
        assertDown(fleet.pass(4000), []);
      });
    }

    it("keep the caches up if only their owner's path is lost", () => {
      const fleet = ScriptedFleet.settled({ families });
      fleet.replyTo = ({ group, cachegroup }) =>
        group === 'a' && cachegroup === 'a1' ? 'silent' : 'healthy';
      assert.equal(
        fleet.until(() => fleet.monitors.some(({ down }) => down.length > 0), 30_000),
        Infinity,
      );
      assert.match(fleet.monitor('b-0').statusOf('a1-0'), /down from a, up from [bc]/);
    });

    it('take down a site that loses power with its monitor', () => {
      const fleet = ScriptedFleet.settled({ families });
      fleet.kill('a-0');
      fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'silent' : 'healthy');
      assertDown(fleet.pass(15_000), ['a1-0', 'a1-1', 'a1-2']);
    });

    it('have a monitor refuse routers while it is cut off, and take no cache down for it', () => {
      const fleet = ScriptedFleet.settled({ families });
      const cutOff = fleet.monitor('a-0');
      fleet.canConnect = (from, to) => from !== cutOff && to !== cutOff;
      fleet.replyTo = ({ group }) => (group === 'a' ? 'silent' : 'healthy');
      assert.equal(
        fleet.until(() => fleet.monitors.some(({ down }) => down.length > 0), 30_000),
        Infinity,
      );
      assert.match(String(cutOff.refusal), /no cache has answered/);
      fleet.canConnect = () => true;
      fleet.replyTo = () => 'healthy';
      assertDown(fleet.pass(12_000), []);
    });
  });
}

describe('a cache that moves to a new cachegroup, where other groups get no answer', () => {
  const groups = {
    a: { members: 1, cachegroups: { a1: 2, a2: 0 } },
    b: { members: 1, cachegroups: { b1: 2 } },
  };
  function moved(prepare: (fleet: ScriptedFleet) => void): ScriptedFleet {
    const fleet = ScriptedFleet.settled({ groups });
    prepare(fleet);
    fleet.replyTo = ({ group, cachegroup }) =>
      group === 'b' && cachegroup === 'a2' ? 'forbidden' : 'healthy';
    fleet.replan({ servers: { 'a1-0': { cachegroup: cachegroupName('a2') } } });
    return fleet.pass(20_000);
  }

  it('stays up while its owner runs, and has not polled it yet', () => {
    const fleet = moved((one) => Object.assign(one.monitor('a-0').does, { poll: false }));
    assert.ok(fleet.requests.some(({ kind, cachegroup }) => kind === 'opinion' && cachegroup === 'a2'));
    assert.deepEqual(fleet.monitor('b-0').down, []);
  });

  it('goes down if its owner is dead', () => {
    assert.deepEqual(moved((fleet) => fleet.kill('a-0')).monitor('b-0').down, ['a1-0']);
  });
});

it('a monitor that starts without its network publishes no verdicts, because no state has ended', () => {
  const fleet = new ScriptedFleet({ groups: { a: { members: 1, cachegroups: { a1: 2 } } } });
  fleet.replyTo = () => 'silent';
  assert.deepEqual(fleet.pass(20_000).monitor('a-0').effects('publish'), []);
});
