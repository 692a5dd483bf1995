/** Distances show nothing in these CDNs, so the monitors have to guess whether their uplink works. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const CACHEGROUPS = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2'];
const NINE = [...CACHEGROUPS, 'd1', 'd2', 'd3'];

/** Everything is 2 ms away. A cachegroup has one cache, and belongs to the group of its letter, or else to `a`. */
function room(names: string, cachegroups = CACHEGROUPS, members = 1): ScriptedFleet {
  const ownerOf = (one: string): string => [...names].find((name) => one.startsWith(name)) ?? 'a';
  const groups = [...names].map((name) => {
    const own = cachegroups.filter((one) => ownerOf(one) === name);
    return [name, { members, cachegroups: Object.fromEntries(own.map((one) => [one, 1])) }];
  });
  const fleet = new ScriptedFleet({ groups: Object.fromEntries(groups) });
  fleet.roundTripMs = () => 2;
  return fleet;
}

/** Silences all other cachegroups. */
function leave(fleet: ScriptedFleet, left: readonly string[]): ScriptedFleet {
  fleet.replyTo = ({ cachegroup }) => (left.includes(cachegroup) ? 'healthy' : 'silent');
  return fleet;
}

function assertAllStayUp(fleet: ScriptedFleet, ms: number, monitors = fleet.monitors): void {
  const down = (): string[] => monitors.flatMap((one) => one.down);
  fleet.until(() => down().length > 0, ms);
  assert.deepEqual(down(), []);
}

for (const names of ['a', 'abc']) {
  describe(`with the groups ${[...names]} in one room`, () => {
    it('two thirds of the cachegroups go down, without a warning about the uplink', () => {
      const fleet = leave(room(names).pass(15_000), ['a1', 'a2']).pass(9000);
      for (const monitor of fleet.monitors) {
        assert.deepEqual(monitor.down, ['b1-0', 'b2-0', 'c1-0', 'c2-0']);
        assert.deepEqual(monitor.effects('log'), []);
      }
    });

    it('more than that keep their last states, also at the moment when the uplink returns', () => {
      const fleet = room(names).pass(15_000);
      for (const outageMs of [12_000, 13_300]) {
        assertAllStayUp(leave(fleet, ['a1']), outageMs);
        assert.match(
          String(fleet.monitor('a-0').verdicts.known.blindness.uplinkProblem),
          /5 of 6 cachegroups/,
        );
        assertAllStayUp(leave(fleet, CACHEGROUPS), 6000);
      }
    });
  });
}

it('the uplink is not taken for lost while the last third of the cachegroups waits for its next polls', () => {
  const fleet = leave(room('a', NINE).pass(15_000), ['a1', 'a2', 'b1']).pass(9000);
  const monitor = fleet.monitor('a-0');
  assert.deepEqual([monitor.down.length, monitor.effects('log')], [6, []]);
});

it('after a bad release, all cachegroups but one go down if their hosts refuse connections', () => {
  const fleet = room('a').pass(15_000);
  fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'refusing');
  assert.deepEqual(fleet.pass(9000).monitor('a-0').down, ['a2-0', 'b1-0', 'b2-0', 'c1-0', 'c2-0']);
});

describe('a group with two spare neighbours that the caches do not admit', () => {
  function withSpares(): ScriptedFleet {
    const fleet = room('abc', ['a1', 'a2']);
    fleet.replyTo = ({ group }) => (group === 'a' ? 'healthy' : 'silent');
    fleet.pass(6000).replyTo = ({ group, cachegroup }) =>
      group === 'a' && cachegroup === 'a1' ? 'healthy' : 'silent';
    return fleet;
  }

  it('takes a silent cachegroup down while they respond', () => {
    assert.deepEqual(withSpares().pass(9000).monitor('a-0').down, ['a2-0']);
  });

  it('keeps it up if they fall silent with it', () => {
    const fleet = withSpares();
    fleet.canConnect = () => false;
    assertAllStayUp(fleet, 15_000, [fleet.monitor('a-0')]);
  });
});

describe('while the uplink is lost', () => {
  const withoutUplink = (left: readonly string[]) => leave(room('a', NINE).pass(15_000), left).pass(20_000);

  it('a cachegroup that has gone on answering goes down when it dies', () => {
    assert.deepEqual(
      leave(withoutUplink(['a1', 'a2']), ['a1'])
        .pass(9000)
        .monitor('a-0').down,
      ['a2-0'],
    );
  });

  it('a cachegroup that gets through for a moment stays up', () => {
    const fleet = leave(withoutUplink(['a1']), ['a1', 'b1']).pass(4000);
    assertAllStayUp(leave(fleet, ['a1']), 12_000);
  });

  for (const [who, names, members] of [
    ['another group', 'abc', 1],
    ['another member of the only group', 'a', 2],
  ] as const) {
    it(`a cachegroup that answers ${who} gets few probes`, () => {
      const fleet = room(names, NINE, members);
      fleet.monitor('a-0').pollOnly('a', 'd');
      const startMs = leave(fleet.pass(15_000), ['a1', 'b1']).pass(15_000).nowMs;
      const probes = fleet
        .pass(30_000)
        .requests.filter((one) => one.monitor === 'a-0' && one.cachegroup === 'b1' && one.sentMs > startMs);
      assert.ok(probes.length <= 2, `${probes.length} probes in 30 s`);
    });
  }
});

it('a group whose switch cuts it off from its two neighbours takes nothing down, and refuses routers', () => {
  const fleet = room('abc').pass(15_000);
  const monitor = fleet.monitor('a-0');
  fleet.canConnect = (from, to) => from !== monitor && to !== monitor;
  fleet.replyTo = ({ group, cachegroup }) =>
    (group === 'a') === cachegroup.startsWith('a') ? 'healthy' : 'silent';
  assertAllStayUp(fleet, 20_000, [monitor]);
  assert.match(String(monitor.refusal), /this monitor is cut off/);
});

it('in a CDN of three cachegroups, one that answers is enough to take the others down', () => {
  const fleet = leave(room('a', ['a1', 'a2', 'a3']).pass(15_000), ['a1']);
  assert.deepEqual(fleet.pass(9000).monitor('a-0').down, ['a2-0', 'a3-0']);
});

it('cachegroups that only a dead group has reached do not keep another from going down', () => {
  const fleet = room('ab', ['a1', 'a2', 'b1', 'b2', 'b3']);
  fleet.replyTo = ({ group, cachegroup }) => (cachegroup.startsWith(group) ? 'healthy' : 'silent');
  fleet.pass(15_000).kill('b-0');
  assert.deepEqual(leave(fleet.pass(15_000), ['a1']).pass(9000).monitor('a-0').down, ['a2-0']);
});

describe('a group that has never been heard', () => {
  for (const [what, cachegroups] of [
    ['whose caches answer', ['a1', 'a2', 'b1', 'c1']],
    ['that has no cachegroups', ['a1', 'a2']],
  ] as const) {
    it(`and ${what} is not running yet, so it is no sign of a lost uplink`, () => {
      const fleet = room('abc', [...cachegroups]);
      for (const name of ['b-0', 'c-0']) fleet.kill(name);
      leave(fleet.pass(6000), ['a1', 'b1', 'c1']);
      assert.deepEqual(fleet.pass(9000).monitor('a-0').down, ['a2-0']);
    });
  }

  it('and whose caches are silent is such a sign, so a monitor that starts cut off gives them no verdict', () => {
    const fleet = leave(room('abc'), ['a1', 'a2']);
    for (const name of ['b-0', 'c-0']) fleet.kill(name);
    assert.equal(fleet.pass(25_000).monitor('a-0').statusOf('b1-0'), '');
  });
});
