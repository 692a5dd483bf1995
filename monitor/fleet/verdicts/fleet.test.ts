import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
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
