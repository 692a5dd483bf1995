import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { NO_SITES } from './places.ts';
import type { FleetOptions } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

/** One monitor and one cachegroup of this size per group. */
const groupsOf = (sizes: Readonly<Record<string, number>>): FleetOptions => ({
  groups: Object.fromEntries(
    Object.entries(sizes).map(([name, size]) => [name, { members: 1, cachegroups: { [`${name}1`]: size } }]),
  ),
});

/** Group `a` keeps its own caches, and loses everything else. */
function cutOff(fleet: ScriptedFleet): ScriptedFleet {
  fleet.canConnect = (from, to) => from.group !== 'a' && to.group !== 'a';
  fleet.replyTo = ({ group, cachegroup }) =>
    (group === 'a') === (cachegroup === 'a1') ? 'healthy' : 'silent';
  return fleet;
}

/** Each group has only ever reached its own caches. */
function behindFirewalls(options: FleetOptions): ScriptedFleet {
  const fleet = new ScriptedFleet(options);
  fleet.replyTo = ({ group, cachegroup }) => (cachegroup.startsWith(group) ? 'healthy' : 'silent');
  return fleet.pass(15_000);
}

function kill(fleet: ScriptedFleet, ...names: readonly string[]): ScriptedFleet {
  for (const name of names) fleet.kill(name);
  return fleet;
}

function assertKeepsServing(fleet: ScriptedFleet): void {
  const monitor = fleet.monitor('a-0');
  fleet.until(() => monitor.refusal !== null, 25_000);
  assert.equal(monitor.refusal, null);
}

describe('a monitor that hears no other group', () => {
  it('refuses routers if it has lost its uplink, although it still reaches most caches', () => {
    const fleet = cutOff(ScriptedFleet.settled(groupsOf({ a: 5, b: 1, c: 1 })));
    const monitor = fleet.pass(20_000).monitor('a-0');
    assert.match(
      String(monitor.refusal),
      /hears no other group, and has only the last states of 2 of 7 caches/,
    );
    assert.deepEqual(monitor.down, []);
  });

  it('refuses routers if firewalls hide half of the caches from it', () => {
    const fleet = kill(behindFirewalls(groupsOf({ a: 2, b: 1, c: 1 })), 'b-0', 'c-0');
    assert.match(String(fleet.pass(25_000).monitor('a-0').refusal), /last states of 2 of 4 caches/);
  });

  it('keeps serving if they hide less than half', () => {
    assertKeepsServing(kill(behindFirewalls(groupsOf({ a: 3, b: 1, c: 1 })), 'b-0', 'c-0'));
  });

  it('keeps serving if it sees for itself that most caches are dead', () => {
    const fleet = kill(ScriptedFleet.settled(groupsOf({ a: 3, b: 1, c: 1 })), 'b-0', 'c-0');
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'erroring' : 'healthy');
    assertKeepsServing(fleet);
    assert.deepEqual(fleet.monitor('a-0').down, ['a1-0', 'a1-1', 'a1-2']);
  });

  it('keeps serving if it reaches their caches over IPv4 alone', () => {
    const fleet = new ScriptedFleet({ ...groupsOf({ a: 1, b: 1, c: 1 }), families: ['ipv4', 'ipv6'] });
    fleet.replyTo = ({ group, cachegroup, family }) =>
      family === 'ipv4' || cachegroup.startsWith(group) ? 'healthy' : 'silent';
    assertKeepsServing(kill(fleet.pass(15_000), 'b-0', 'c-0'));
  });

  it('serves again once all caches are drained', () => {
    const fleet = cutOff(ScriptedFleet.settled(groupsOf({ a: 1, b: 1, c: 1 }))).pass(20_000);
    const drained = { status: 'ADMIN_DOWN' } as const;
    fleet.replan({ servers: { 'a1-0': drained, 'b1-0': drained, 'c1-0': drained } });
    assert.equal(fleet.pass(8000).monitor('a-0').refusal, null);
  });

  it('speaks of sites if the others are sites', () => {
    const fleet = cutOff(ScriptedFleet.settled(groupsOf({ a: 1, b: 1, c: 1 })));
    const monitor = fleet.monitor('a-0');
    const { config, caches } = monitor.verdicts.known;
    const sites = { ...NO_SITES, others: new Map(['b', 'c'].map((one) => [groupName(one), []])) };
    const polling = new Map([...caches.all].map((cache) => [cache.name, cache]));
    monitor.verdicts.configure({ config: { ...config, sites }, polling });
    fleet.pass(20_000);
    assert.match(String(monitor.refusal), /hears no other site/);
  });
});

describe('of two groups', () => {
  it('one refuses routers if it cannot connect out while the requests of the other still arrive', () => {
    const fleet = cutOff(ScriptedFleet.settled(groupsOf({ a: 1, b: 2 })));
    fleet.canConnect = (from) => from.group !== 'a';
    const monitor = fleet.pass(20_000).monitor('a-0');
    assert.match(String(monitor.refusal), /this monitor is cut off/);
    assert.deepEqual(monitor.down, []);
  });

  it('one keeps serving if the other dies, even if firewalls hide most caches from it', () => {
    const fleet = kill(behindFirewalls(groupsOf({ a: 1, b: 2 })), 'b-0');
    assertKeepsServing(fleet);
  });
});

it('a monitor that still hears a group keeps serving, although most caches have only their last states', () => {
  assertKeepsServing(kill(behindFirewalls(groupsOf({ a: 1, b: 1, c: 3 })), 'c-0'));
});

describe('the two members of a group that loses its uplink', () => {
  function withoutUplink(): ScriptedFleet {
    const cachegroups = { a1: 1, x1: 1, y1: 1 };
    const fleet = ScriptedFleet.settled({ groups: { a: { members: 2, cachegroups } } });
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'silent');
    return fleet;
  }

  it('keep serving the last states, and log the start and the end of the outage once', () => {
    const fleet = withoutUplink();
    const monitor = fleet.monitor('a-0');
    const log = (): string[] => monitor.effects('log').map(({ level, text }) => `${level}: ${text}`);
    assertKeepsServing(fleet);
    assert.deepEqual(monitor.down, []);
    assert.match(String(monitor.verdicts.known.blindness.uplinkProblem), /2 of 3 cachegroups are silent/);
    assert.match(log().join('\n'), /^warning: this monitor seems cut off: .*$/);
    fleet.replyTo = () => 'healthy';
    fleet.pass(8000);
    assert.deepEqual(log().slice(1), ['info: this monitor no longer seems cut off']);
  });

  it('refuse routers if they also lose each other, because either may be the one that is cut off', () => {
    const fleet = withoutUplink();
    fleet.canConnect = () => false;
    for (const { refusal } of fleet.pass(20_000).monitors) assert.match(String(refusal), /seems cut off/);
  });
});

it('a member whose only peer dies keeps serving while its uplink works', () => {
  const fleet = ScriptedFleet.settled({ groups: { a: { members: 2, cachegroups: { a1: 1 } } } });
  assertKeepsServing(kill(fleet, 'a-1'));
});
