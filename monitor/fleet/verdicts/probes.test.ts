import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import { networkInterface } from '../../testing/configs.ts';
import type { Path } from './roster-rows.ts';
import { REPLIES, type Request } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { NEVER, PROBE_INTERVAL_MS, SLOW_TICK_MS } from './timing.ts';

const groupsWith = (ofA: Record<string, number>, ofB: Record<string, number> = { b1: 2 }) => ({
  a: { members: 1, cachegroups: ofA },
  b: { members: 1, cachegroups: ofB },
  c: { members: 1, cachegroups: { c1: 2 } },
});

const silentIf =
  (fails: (request: Request) => boolean): ScriptedFleet['replyTo'] =>
  (request) =>
    fails(request) ? 'silent' : 'healthy';

/** Lets time pass, and returns the probes that a monitor has sent meanwhile. */
function probesIn(fleet: ScriptedFleet, ms: number, from: string, to?: string): Request[] {
  const before = fleet.requests.length;
  return fleet
    .pass(ms)
    .requests.slice(before)
    .filter(
      ({ kind, monitor, cachegroup }) =>
        kind === 'probe' && monitor === from && cachegroup === (to ?? cachegroup),
    );
}

const cachegroupsOf = (probes: readonly Request[]): string[] => probes.map((one) => one.cachegroup).sort();

/** What `b-0` reports of its path to `a1`. */
const pathOf = (fleet: ScriptedFleet): Path =>
  fleet.monitor('b-0').verdicts.known.self.paths.get('ipv4 a1') ?? assert.fail();

describe('in a healthy CDN', () => {
  it('a monitor probes each other cachegroup once per half minute, and not its own', () => {
    const probes = probesIn(ScriptedFleet.settled(), PROBE_INTERVAL_MS, 'a-0');
    assert.deepEqual(cachegroupsOf(probes), ['b1', 'c1']);
  });

  it('a monitor probes each of 600 cachegroups once a minute', () => {
    const many = Object.fromEntries(Array.from({ length: 600 }, (_, at) => [`b${at}`, 1]));
    const fleet = new ScriptedFleet({ groups: groupsWith({ a1: 1 }, many) });
    for (const name of ['b-0', 'c-0']) fleet.kill(name);
    fleet.replan({ settings: { groupFailoverMs: 0 } });
    assert.equal(probesIn(fleet.pass(120_000), 4 * PROBE_INTERVAL_MS, 'a-0', 'b7').length, 2);
  });

  it('an owner soon knows that its cachegroup is beyond the uplink, and keeps measuring that', () => {
    const fleet = new ScriptedFleet();
    fleet.roundTripMs = () => 50;
    const { uplink } = fleet.pass(4 * INTERVAL_MS).monitor('a-0').verdicts.known;
    assert.equal(uplink.isFar(cachegroupName('a1')), true);
    assert.equal(probesIn(fleet, PROBE_INTERVAL_MS, 'a-0', 'a1').length, 1);
  });

  it('a starting monitor spreads the probes of many cachegroups over time', () => {
    const many = Object.fromEntries(Array.from({ length: 50 }, (_, index) => [`b${index}`, 1]));
    const fleet = new ScriptedFleet({ groups: groupsWith({ a1: 1 }, many) });
    const first = probesIn(fleet, SLOW_TICK_MS, 'a-0');
    const all = [...first, ...probesIn(fleet, 2 * SLOW_TICK_MS, 'a-0')];
    assert.ok(first.length < 25, `${first.length} probes at once`);
    assert.ok(new Set(cachegroupsOf(all)).size >= 50);
  });

  it('a cache without an IPv6 address gets no probes over IPv6', () => {
    const v4 = { interfaces: [networkInterface(['192.0.2.1/24'])] };
    const fleet = new ScriptedFleet({
      families: ['ipv4', 'ipv6'],
      servers: { 'a1-0': v4, 'a1-1': v4, 'c1-0': v4, 'c1-1': v4 },
    });
    const probes = probesIn(fleet, 3 * INTERVAL_MS, 'b-0').filter(({ family }) => family === 'ipv6');
    assert.deepEqual(
      probes.map(({ cache }) => cache),
      ['a1-2', 'a1-2', 'a1-2'],
    );
  });
});

describe('a firewall between a monitor and a cachegroup', () => {
  const FIREWALL = silentIf(({ group, cachegroup }) => group === 'b' && cachegroup === 'a1');

  /** Returns a fleet in which the first probe has just run into it. */
  function blocked(fleet = ScriptedFleet.settled()): ScriptedFleet {
    fleet.replyTo = FIREWALL;
    fleet.until(() => pathOf(fleet).failingMs !== null);
    return fleet;
  }

  function reopen(fleet: ScriptedFleet, delayMs = 1): void {
    fleet.replyTo = ({ group }) => ({ ...REPLIES.healthy, delayMs: group === 'b' ? delayMs : 1 });
    fleet.until(() => pathOf(fleet).failingMs === null);
  }

  it('is soon tried on the other caches, and then only every half minute', () => {
    const fleet = blocked();
    const quick = probesIn(fleet, 3 * INTERVAL_MS, 'b-0', 'a1');
    assert.equal(new Set(quick.map(({ cache }) => cache)).size, 2);
    assert.equal(probesIn(fleet, PROBE_INTERVAL_MS, 'b-0', 'a1').length, 1);
  });

  it('is reported from its first failure on, so that other monitors see that the path is lost', () => {
    const fleet = blocked();
    const { failingMs } = pathOf(fleet);
    const { known } = fleet.pass(3 * INTERVAL_MS).monitor('c-0').verdicts;
    assert.equal(pathOf(fleet).failingMs, failingMs);
    assert.deepEqual(known.unreachableCachegroups(groupName('b')), ['a1']);
  });

  it('does not make the monitor seem distant because the first answer had to wait', () => {
    const fleet = blocked();
    const { probeMs } = pathOf(fleet);
    reopen(fleet, 900);
    assert.equal(pathOf(fleet).probeMs, probeMs);
    assert.ok(
      pathOf(fleet.pass(PROBE_INTERVAL_MS + 2000)).probeMs > 900,
      'a path that stays slow is measured',
    );
  });

  it('does not make the monitor seem nearest if it has been there from the start', () => {
    const fleet = new ScriptedFleet();
    fleet.replyTo = FIREWALL;
    reopen(fleet.pass(INTERVAL_MS));
    assert.ok(pathOf(fleet).probeMs >= fleet.roundTripMs('b', 'a'));
  });

  it('is soon tried on the other caches again, if it closes right after it has opened', () => {
    const fleet = blocked().pass(3 * INTERVAL_MS);
    reopen(fleet);
    fleet.replyTo = FIREWALL;
    const { self, paths } = fleet.pass(100).monitor('b-0').verdicts.known;
    // A second opinion has failed.
    paths.mergePath(self, 'ipv4 a1', { failingMs: fleet.nowMs });
    assert.ok(probesIn(fleet, 3 * INTERVAL_MS, 'b-0', 'a1').length >= 2);
  });

  it('is not hidden by a cache whose polls use no network', () => {
    const fleet = new ScriptedFleet();
    const unsent = { ...REPLIES.healthy, response: 'unsent' } as const;
    fleet.replyTo = (request) => (request.cache === 'a1-0' ? unsent : FIREWALL(request));
    assert.equal(pathOf(fleet.pass(4 * INTERVAL_MS)).answeredMs, NEVER);
  });

  it('is not suspected if only one cache blocks the probes, while another answers', () => {
    const fleet = new ScriptedFleet();
    let probes = 0;
    fleet.replyTo = silentIf(
      ({ group, cachegroup }) => group === 'b' && cachegroup === 'a1' && probes++ === 0,
    );
    fleet.pass(500).monitor('b-0').poll('a1-1');
    assert.equal(pathOf(fleet.pass(2000)).failingMs, null);
  });
});

describe('a cachegroup that fails its owner', () => {
  const OUTAGE = silentIf(({ cachegroup }) => cachegroup === 'a1');

  it('gets a probe per interval from each other group for as long as it is dead, and none from its owner', () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = OUTAGE;
    fleet.pass(15_000);
    const { length } = probesIn(fleet, 10 * INTERVAL_MS, 'b-0', 'a1');
    assert.ok(length >= 8 && length <= 10, `${length} probes in 10 intervals`);
    assert.deepEqual(probesIn(fleet, PROBE_INTERVAL_MS, 'a-0', 'a1'), []);
  });

  it('is probed at the one cache that was still up over that IP family', () => {
    const fleet = ScriptedFleet.settled({ groups: groupsWith({ a1: 4 }), families: ['ipv4', 'ipv6'] });
    const lacksIpv6 = ({ cachegroup, cache, family }: Request): boolean =>
      cachegroup === 'a1' && cache !== 'a1-2' && family === 'ipv6';
    fleet.replyTo = silentIf(lacksIpv6);
    fleet.pass(12_000);
    fleet.replyTo = silentIf((one) => lacksIpv6(one) || (one.group === 'a' && one.cachegroup === 'a1'));
    const probes = probesIn(fleet, 45_000, 'b-0', 'a1').filter(({ family }) => family === 'ipv6');
    assert.deepEqual([...new Set(probes.map(({ cache }) => cache))], ['a1-2']);
  });
});

describe('a monitor that has lost its uplink', () => {
  /** Returns its probes in five intervals of `b1`, which is in its building but belongs to another group. */
  function probesOfNearCachegroup(dead: readonly string[]): number {
    const fleet = new ScriptedFleet({
      groups: groupsWith({ a1: 3, a2: 1 }),
      settings: { groupFailoverMs: 0 },
    });
    fleet.placeOf = (cachegroup) => (cachegroup === 'c1' ? 'c' : 'a');
    fleet.pass(15_000).canConnect = () => false;
    fleet.replyTo = silentIf(({ cachegroup, cache }) => cachegroup === 'c1' || dead.includes(cache));
    return probesIn(fleet.pass(15_000), 5 * INTERVAL_MS, 'a-0', 'b1').length;
  }

  it('looks for proof of its network in every interval, while it cannot confirm a failure', () => {
    assert.ok(probesOfNearCachegroup(['a1-0', 'a1-1', 'a1-2']) >= 4);
  });

  it('probes no more than usual if a neighbour of the dead cache has confirmed the failure', () => {
    assert.ok(probesOfNearCachegroup(['a1-0']) <= 1);
  });
});

it('a monitor that hears no other group probes no more than usual while all caches answer it', () => {
  const fleet = ScriptedFleet.settled();
  fleet.canConnect = () => false;
  assert.ok(probesIn(fleet.pass(15_000), 5 * INTERVAL_MS, 'a-0', 'b1').length <= 1);
});

it('one dead cache does not make its deputies probe the whole CDN', () => {
  const many = Object.fromEntries(Array.from({ length: 10 }, (_, index) => [`a${index}`, 2]));
  const fleet = ScriptedFleet.settled({ groups: groupsWith(many) });
  fleet.replyTo = silentIf(({ cache }) => cache === 'a1-0');
  const probed = new Set(cachegroupsOf(probesIn(fleet, 3 * INTERVAL_MS, 'b-0')));
  assert.ok(probed.size <= 5, `it has probed ${[...probed]}`);
});

describe('when all polled caches are dead', () => {
  function outage(isOnlineCacheDead: boolean): ScriptedFleet {
    const fleet = ScriptedFleet.settled({
      groups: groupsWith({ a1: 2, a2: 1 }),
      servers: { 'a2-0': { status: 'ONLINE' } },
    });
    fleet.replyTo = silentIf(({ cache }) => isOnlineCacheDead || cache !== 'a2-0');
    return fleet.pass(20_000);
  }

  it('an ONLINE cache is tried too, but at most once per interval', () => {
    const { length } = probesIn(outage(true), 20 * INTERVAL_MS, 'a-0', 'a2');
    assert.ok(length >= 1 && length <= 20, `${length} probes in 20 intervals`);
  });

  it('an ONLINE cache that answers shows that the network works, so routers get no 503 now and then', () => {
    const fleet = outage(false);
    assert.equal(
      fleet.until(() => fleet.monitors.some(({ refusal }) => refusal !== null)),
      Infinity,
    );
  });
});

describe('the cachegroups of a group that is late with a response', () => {
  it('get one probe each, and those of other groups none', () => {
    const fleet = ScriptedFleet.settled({ groups: groupsWith({ a1: 2, a2: 1 }) });
    fleet.canConnect = (from, to) => from.group !== 'b' || to.group !== 'a';
    assert.deepEqual(cachegroupsOf(probesIn(fleet, 4 * INTERVAL_MS, 'b-0')), ['a1', 'a2']);
  });

  it('go down with the first second opinion if their probe has failed', () => {
    const fleet = ScriptedFleet.settled();
    Object.assign(fleet.monitor('a-0').does, { tick: false, poll: false, ask: false, answer: false });
    fleet.replyTo = silentIf(({ cachegroup }) => cachegroup === 'a1');
    fleet.until(() => fleet.monitor('b-0').down.length === 3);
    const opinions = fleet.requests.filter((one) => one.kind === 'opinion' && one.monitor === 'b-0');
    const firstMs = opinions[0]?.sentMs ?? assert.fail();
    assert.ok(fleet.nowMs - firstMs < 3000, `${fleet.nowMs - firstMs} ms`);
  });
});

it('a slow probe from just before an outage does not prolong the waits after it', () => {
  const fleet = ScriptedFleet.settled();
  const { probeMs } = pathOf(fleet);
  fleet.replyTo = ({ group }) => (group === 'b' ? { ...REPLIES.healthy, delayMs: 900 } : 'healthy');
  assert.equal(pathOf(fleet.pass(PROBE_INTERVAL_MS)).probeMs, probeMs + 899);
  fleet.replyTo = silentIf(({ group, cachegroup }) => group === 'b' && cachegroup === 'a1');
  assert.equal(pathOf(fleet.pass(PROBE_INTERVAL_MS)).probeMs, probeMs);
});
