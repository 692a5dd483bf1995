import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { type FleetOptions, REPLIES } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const ALONE: FleetOptions = { groups: { a: { members: 1, cachegroups: { a1: 2 } } } };
const NO_ANSWER = /no cache has answered/;

/** Fails if a monitor has any cache down in this time. */
function assertAllStayUp(fleet: ScriptedFleet, ms: number): void {
  const down = (): string[] => fleet.monitors.flatMap((one) => one.down);
  fleet.until(() => down().length > 0, ms);
  assert.deepEqual(down(), []);
}

describe('a monitor that no cache answers', () => {
  function silenced(options: FleetOptions = {}) {
    const fleet = ScriptedFleet.settled({ ...ALONE, ...options });
    fleet.replyTo = () => 'silent';
    return { fleet, monitor: fleet.monitor('a-0') };
  }

  it('refuses routers from its start, and serves them without catching up once a cache answers', () => {
    const fleet = new ScriptedFleet(ALONE);
    const monitor = fleet.monitor('a-0');
    assert.match(String(monitor.refusal), /no cache has answered since the start/);
    assert.ok(fleet.until(() => monitor.refusal === null) < 1000);
  });

  it('refuses routers in time although new snapshots keep arriving', () => {
    const { fleet, monitor } = silenced();
    for (let count = 0; count < 4; count++) fleet.pass(3000).replan({});
    assert.match(String(monitor.refusal), /no cache has answered for 1\d s/);
  });

  it('keeps refusing them when a snapshot shortens the timeout', () => {
    const { fleet, monitor } = silenced({ profile: { connectionTimeoutMs: 5000 } });
    fleet.pass(15_000).replan({ profile: {} });
    assert.match(String(monitor.refusal), NO_ANSWER);
  });

  it('does not refuse them for a silence that was normal before a snapshot shortened the timeout', () => {
    const { fleet, monitor } = silenced({ profile: { connectionTimeoutMs: 10_000 } });
    fleet.pass(12_000).replan({ profile: {} });
    assert.equal(monitor.refusal, null);
  });

  it('serves them once all caches are drained', () => {
    const { fleet, monitor } = silenced();
    fleet
      .pass(12_000)
      .replan({ servers: { 'a1-0': { status: 'ADMIN_DOWN' }, 'a1-1': { status: 'ADMIN_DOWN' } } });
    assert.equal(monitor.refusal, null);
  });

  it('serves them if the profile needs no network, and goes on when it does again', () => {
    const fleet = new ScriptedFleet({ ...ALONE, profile: { pollingType: 'noop' } });
    fleet.replyTo = () => ({ ...REPLIES.healthy, response: 'unsent' });
    const monitor = fleet.pass(15_000).monitor('a-0');
    assert.equal(monitor.refusal, null);
    fleet.replan({ profile: {} });
    assert.equal(monitor.refusal, null);
  });

  it('serves them only when it has polled all caches again', () => {
    const { fleet, monitor } = silenced();
    fleet.pass(12_000).replyTo = () => 'healthy';
    fleet.until(() => !NO_ANSWER.test(String(monitor.refusal)));
    assert.match(String(monitor.refusal), /has not yet asked all of them/);
    assert.ok(fleet.until(() => monitor.refusal === null) < 7000);
  });
});

describe('if the monitors hear each other', () => {
  it('and reach no cache at all, they refuse routers instead of taking the CDN down', () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = () => 'silent';
    assertAllStayUp(fleet, 15_000);
    for (const { refusal } of fleet.monitors) assert.match(String(refusal), NO_ANSWER);
    // Reports of old answers keep arriving. They must not start a catch-up, which would outlast a drain.
    const caches = fleet.monitor('a-0').states.sorted.map(({ monitored }) => monitored.name);
    fleet.replan({ servers: Object.fromEntries(caches.map((name) => [name, { status: 'ADMIN_DOWN' }])) });
    for (const { refusal } of fleet.monitors) assert.equal(refusal, null);
  });

  it('and firewalls show each only its own caches, all caches of one group can go down', () => {
    const fleet = new ScriptedFleet();
    const dead = new Set<string>();
    fleet.replyTo = ({ group, cachegroup }) =>
      cachegroup.startsWith(group) && !dead.has(cachegroup) ? 'healthy' : 'silent';
    fleet.pass(15_000);
    dead.add('b1');
    for (const { down } of fleet.pass(12_000).monitors) assert.deepEqual(down, ['b1-0', 'b1-1']);
  });
});

describe('a group with two distant cachegroups and a near one', () => {
  const groups = { a: { members: 2, cachegroups: { a1: 2, x1: 2, y1: 1 } } };

  it('takes one of them down while the other answers', () => {
    const fleet = ScriptedFleet.settled({ groups });
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'x1' ? 'silent' : 'healthy');
    assert.deepEqual(fleet.pass(9000).monitor('a-0').down, ['x1-0', 'x1-1']);
  });

  it('takes a near cache down in the usual time, although the uplink fails at the same moment', () => {
    const fleet = ScriptedFleet.settled({ groups });
    fleet.replyTo = ({ cache }) => (cache === 'a1-1' ? 'healthy' : 'silent');
    assert.deepEqual(fleet.pass(7000).monitor('a-0').down, ['a1-0']);
  });

  it('takes both down if their hosts refuse connections after a bad release', () => {
    const fleet = ScriptedFleet.settled({ groups });
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'refusing');
    assert.deepEqual(fleet.pass(15_000).monitor('a-0').down, ['x1-0', 'x1-1', 'y1-0']);
  });

  for (const afterMs of [0, 12_000]) {
    it(`keeps both up if a member restarts ${afterMs} ms after the uplink fails`, () => {
      const fleet = ScriptedFleet.settled({ groups });
      fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'silent');
      fleet.pass(afterMs).kill('a-0');
      const restarted = fleet.start('a-0');
      const other = fleet.monitor('a-1');
      fleet.until(() => other.down.length > 0, 15_000);
      assert.deepEqual([other.down, restarted.down], [[], []]);
    });
  }
});

it('two groups in one building notice a lost uplink, although firewalls show each only one distant cachegroup', () => {
  for (const delayMs of [0, 1500]) {
    const fleet = new ScriptedFleet({
      groups: {
        a: { members: 1, cachegroups: { a1: 1, x1: 1 } },
        b: { members: 1, cachegroups: { b1: 1, y1: 1 } },
      },
    });
    fleet.roundTripMs = (_, other) => ('xy'.includes(other) ? 100 : 2);
    const reachable = new Set(['a a1', 'a x1', 'b b1', 'b y1']);
    fleet.replyTo = ({ group, cachegroup }) =>
      reachable.has(`${group} ${cachegroup}`) ? 'healthy' : 'silent';
    fleet.pass(15_000 + delayMs);
    for (const path of ['a x1', 'b y1']) reachable.delete(path);
    assertAllStayUp(fleet, 15_000);
    for (const { verdicts } of fleet.monitors)
      assert.match(String(verdicts.known.blindness.uplinkProblem), /2 of 4 cachegroups are silent/);
  }
});

it('a short outage takes no cache down, although requests that have waited for its end are answered', () => {
  const fleet = ScriptedFleet.settled(ALONE);
  const [startMs, endMs] = [fleet.nowMs, fleet.nowMs + 1900];
  // New connections get through when their handshake is repeated. The old ones are lost.
  fleet.replyTo = ({ kind, sentMs }) => {
    if (sentMs < startMs || sentMs >= endMs) return 'healthy';
    return kind === 'probe' ? { ...REPLIES.healthy, delayMs: endMs - sentMs } : 'silent';
  };
  assertAllStayUp(fleet, 8000);
});

it('polls from afar keep their allowance for the measured path when a snapshot arrives', () => {
  const fleet = ScriptedFleet.settled();
  const { verdicts } = fleet.monitor('a-0');
  verdicts.pathTo(cacheName('b1-0'))?.handshakes.add(250);
  fleet.replan({});
  assert.equal(verdicts.pathTo(cacheName('b1-1'))?.roundTripMs, 250);
  assert.equal(verdicts.pathTo(cacheName('removed')), undefined);
});
