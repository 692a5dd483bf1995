import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  cachesOf,
  change,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
  starve,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import { NO_DEFAULTS } from '../world.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, roundTripMs: 100, ...options });

function setUplink(cdn: SimulatedCdn, place: string, isUp: boolean): SimulatedCdn {
  const passes = (from: { place: string }, to: { place: string }): boolean =>
    isUp || (from.place === place) === (to.place === place);
  cdn.canConnect = passes;
  cdn.pathOf = (from, to) => (passes(from, to) ? 'open' : 'silent');
  return cdn;
}

/** Asserts that the other sites have the caches of `c` down after this time, and no others. */
async function assertDarkAfter(cdn: SimulatedCdn, ms: number): Promise<void> {
  const { alive, caches } = await setUplink(cdn, 'c', false).run(ms);
  assertDown({ alive: alive.filter(({ group }) => group !== 'c'), caches }, cachesOf(cdn, 'c'));
}

for (const options of [{}, { groupsPerSite: 1 }, { families: ['ipv4', 'ipv6'] }] as const) {
  describe(`a site is down within 15 s, with ${JSON.stringify(options)},`, () => {
    it('if its uplink fails, returns for a while, and fails again', async () => {
      for (const upMs of [2000, 4500, 8000, 13_000, 25_000]) {
        const cdn = await started(cdnOf({ ...options, seed: upMs }));
        await assertDarkAfter(cdn, 20_000);
        await assertDarkAfter(await setUplink(cdn, 'c', true).run(upMs), 15_000);
      }
    });

    it('if it loses most packets before it goes dark', async () => {
      for (let seed = 1; seed <= 6; seed++) {
        const cdn = await started(cdnOf({ ...options, seed }));
        cdn.uplinkLoss.set('c', seed % 2 === 0 ? 0.5 : 0.7);
        await assertDarkAfter(await cdn.run(40_000), 15_000);
      }
    });
  });
}

it('a cachegroup that only its owner has reached for a quarter of an hour goes down with that owner', async () => {
  const cdn = await started(cdnOf());
  cdn.pathOf = ({ group }, { site }) => (site !== 'c' || group === 'c' ? 'open' : 'silent');
  assertDown(await cdn.run(900_000), []);
  await assertDarkAfter(cdn, 15_000);
});

it('a dark site is down within 30 s although all monitors stall for 1 s at a time', async () => {
  for (let seed = 0; seed < 8; seed++) {
    const options = seed === 0 ? {} : ({ groupsPerSite: 1, families: ['ipv4', 'ipv6'], seed } as const);
    const cdn = await (await started(cdnOf(options))).run(500 * seed);
    for (const monitor of cdn.monitors) starve(cdn, monitor, 1000);
    await assertDarkAfter(await cdn.run(8000), 30_000);
  }
});

it('so is a cache whose owner has died, if only a monitor in legacy mode still polls it', async () => {
  const groups = {
    ...GROUPS,
    a: { ...GROUPS.a, members: 2 },
    b: { members: 1, cachegroups: { b1: 1, b2: 1 } },
  };
  const cdn = cdnOf({ groups, modes: { 'a-0': 'legacy' }, families: ['ipv4', 'ipv6'], places: { b: 'a' } });
  for (const name of ['a2', 'b2']) change(cdn, name, { place: name });
  kill(await started(cdn), 'b');
  change(cdn, 'b1', { state: 'silent' });
  for (const monitor of cdn.monitors) starve(cdn, monitor, 1000);
  const { alive } = await setUplink(await cdn.run(8000), 'c', false).run(22_000);
  assert.equal(alive[1]?.isAvailable(cacheName('b1-0')), false);
});

it('with `pessimistic`, the failures of a cut-off group take no cache down when it returns', async () => {
  for (let delayMs = 0; delayMs < 3000; delayMs += 500) {
    const cdn = await started(cdnOf({ protocol: 'pessimistic', groupFailoverMs: 10_000 }));
    await setUplink(cdn, 'a', false).run(20_000 + delayMs);
    // A gateway that returns has forgotten its connections, so requests from before get no response.
    const { machine } = cdn.alive[0] ?? assert.fail();
    for (const connection of machine.connections) connection.drop();
    cdn.onVerdict = (_, cache, isAvailable) => assert.ok(isAvailable || cache.startsWith('a'), cache);
    await setUplink(cdn, 'a', true).run(600);
    machine.stalledUntilMs = cdn.clock.nowMs + 1500;
    assertDown(await cdn.run(15_000), []);
  }
});

it('with `pessimistic`, neither do its failures from before it was cut off', async () => {
  const cdn = await started(cdnOf({ protocol: 'pessimistic', groupFailoverMs: 10_000 }));
  cdn.pathOf = ({ group }, { site }) => (group === 'a' && site === 'a' ? 'silent' : 'open');
  assertDown(await cdn.run(10_000), cachesOf(cdn, 'a'));
  change(cdn, 'a', { place: 'elsewhere' });
  await setUplink(cdn, 'a', false).run(40_000);
  cdn.onVerdict = ({ group }, cache, isAvailable) => assert.ok(isAvailable || group === 'a', cache);
  assertDown(await setUplink(cdn, 'a', true).run(15_000), []);
});

it('with `pessimistic`, a cache whose owner has died goes down, although a monitor in legacy mode polls it', async () => {
  const cdn = await started(cdnOf({ protocol: 'pessimistic', modes: { 'a-0': 'legacy' } }));
  kill(cdn, 'b');
  change(await cdn.run(10_000), 'b1-0', { state: 'silent' });
  assert.equal((await cdn.run(15_000)).alive[1]?.isAvailable(cacheName('b1-0')), false);
});

it("a group that is cut off just after its second opinion does not count the owner's earlier failure", async () => {
  const cdn = await started(cdnOf({ roundTripMs: 20 }));
  const deputy = cdn.alive[1] ?? assert.fail();
  const isPathOpen = (group: string, name: string): boolean => group !== 'a' || name !== 'a1-0';
  cdn.pathOf = ({ group }, { name }) => (isPathOpen(group, name) ? 'open' : 'forbidden');
  const opinion = () => deputy.read(({ known }) => known.caches.find(cacheName('a1-0'), 'ipv4')?.own);
  while (opinion()?.result !== 'healthy') await cdn.run(10);
  cdn.onVerdict = (monitor, cache, isAvailable) => assert.ok(isAvailable || monitor !== deputy, cache);
  await setUplink(cdn, 'b', false).run(20_000);
});

it('a probe that has waited for the uplink prolongs no later wait', async () => {
  for (let outageMs = 20_000; outageMs < 23_000; outageMs += 500) {
    const cdn = await started(cdnOf({ roundTripMs: 20 }));
    await setUplink(cdn, 'c', false).run(outageMs);
    for (const monitor of (await setUplink(cdn, 'c', true).run(10_000)).alive)
      for (const [path, { probeMs }] of monitor.read(({ known }) => known.self.paths))
        assert.ok(probeMs < 100, `${monitor.name} to ${path}: ${probeMs} ms`);
  }
});

for (const families of [['ipv4'], ['ipv4', 'ipv6']] as const) {
  it(`answers that take longer than the interval cause no 503, over ${families.join(' and ')}`, async () => {
    const cdn = cdnOf({ intervalMs: 500, peerIntervalMs: 500, roundTripMs: 2, families });
    cdn.congestionMs = () => 1800;
    forbidDown(await started(cdn));
    for (let ms = 0; ms < 20_000; ms += 100) assertDown(await cdn.run(100), []);
  });
}

it('a restarted stand-in serves a cache only once it knows both of its IP families', async () => {
  const cdn = await started(cdnOf({ families: ['ipv4', 'ipv6'], protection: { fall: 3, rise: 2 } }));
  kill(cdn, 'c');
  await cdn.run(100_000);
  for (const group of ['a', 'b']) {
    kill(cdn, group);
    cdn.start((_, its) => its === group);
    for (let second = 0; second < 30; second++) {
      const answers = await askAll(await cdn.run(500), cdn.alive, '/publish/CrStates', 500);
      for (const answer of answers.filter((one) => one?.status === 200))
        assert.doesNotMatch(answer?.body ?? '', /Available":false/);
    }
  }
});

it('so does a restarted owner that loses its path between its first polls', async () => {
  for (let cutMs = 3000; cutMs < 7000; cutMs += 500) {
    const cdn = await started(cdnOf({ families: ['ipv4', 'ipv6'], groupsPerSite: 1 }));
    kill(cdn, 'b');
    await (await cdn.run(2000)).start().run(cutMs);
    cdn.pathOf = ({ group }, { site }) => (group === 'b' && site === 'b' ? 'silent' : 'open');
    for (let ms = 0; ms < 8000; ms += 100)
      for (const monitor of (await cdn.run(100)).alive.filter(({ answers }) => answers))
        for (const name of cachesOf(cdn, 'b')) {
          const { ipv4Available, ipv6Available } = monitor.verdictOn(name);
          assert.ok(ipv4Available && ipv6Available, `${monitor.name} on ${name}, cut after ${cutMs} ms`);
        }
  }
});

describe("beside Go's monitors, an owner that no cache answers", () => {
  const besideGo = (): SimulatedCdn => cdnOf({ modes: { 'b-0': 'go', 'c-0': 'go' } });
  const ownerOf = ({ alive }: SimulatedCdn) => alive.find(({ group }) => group === 'a') ?? assert.fail();

  it('takes its caches down, if firewalls keep it from all others', async () => {
    const cdn = await started(behindFirewalls(besideGo()));
    change(cdn, 'a', { state: 'silent' });
    assertDown(await cdn.run(15_000), cachesOf(cdn, 'a'));
  });

  it('refuses routers, if it has also lost caches that the others have up', async () => {
    const cdn = await started(besideGo());
    forbidDown(cdn);
    cdn.pathOf = ({ group }) => (group === 'a' ? 'silent' : 'open');
    assert.match(ownerOf(await cdn.run(30_000)).refusal ?? '', /no cache has answered/);
  });

  it('refuses routers, if it has never had an answer', async () => {
    const cdn = besideGo();
    cdn.pathOf = ({ group }) => (group === 'a' ? 'silent' : 'open');
    assert.match(ownerOf(await cdn.start().run(30_000)).refusal ?? '', /no cache has answered/);
  });
});

it('a cache that admits only its own group stays up while the member that polls it is paused', async () => {
  const groups = {
    ...GROUPS,
    a: { members: 2, cachegroups: { a1: 8 } },
    d: { members: 1, cachegroups: { d1: 1 } },
  };
  const cdn = cdnOf({ groups, redundancy: 1 });
  cdn.pathOf = ({ group }, { name }) => (group !== 'a' && name === 'a1-0' ? 'silent' : 'open');
  forbidDown(await started(cdn));
  const poller = cdn.alive.find((one) => one.polls(cacheName('a1-0'))) ?? assert.fail();
  poller.machine.stalledUntilMs = cdn.clock.nowMs + 14_000;
  assertDown(await cdn.run(30_000), []);
});

it('a restarted monitor in legacy mode brings no full cache back with its first rough rates', async () => {
  const groups = { a: { members: 2, cachegroups: { a1: 2 } } };
  const options = { format: 'stats_over_http', protection: { ...NO_DEFAULTS, fall: 3, rise: 2 } } as const;
  const cdn = cdnOf({ groups, modes: { 'a-0': 'legacy', 'a-1': 'legacy' }, ...options });
  change(cdn, 'a1-0', { state: 'full' });
  await cdn.start().run(30_000);
  for (let restarts = 0; restarts < 3; restarts++) {
    cdn.alive[0]?.kill();
    await keepsDown(cdn.start(), ['a1-0'], 21_300);
    assertDown(cdn, ['a1-0']);
  }
});

it('a monitor without Traffic Ops takes new names from a current monitor, not from an older one', async () => {
  const cdn = await started(cdnOf({ modes: { 'a-0': 'go' }, unguarded: ['a-0'], snapshotIntervalMs: 1000 }));
  cdn.reachesTrafficOps = ({ group }) => group !== 'c';
  const snapshot = {
    ...FIRST_SNAPSHOT,
    date: FIRST_SNAPSHOT.date + 1,
    edits: new Map([['b1-0', ['name' as const]]]),
  };
  for (const group of ['a', 'b']) cdn.snapshots.set(group, snapshot);
  const [answer] = await askAll(await cdn.run(20_000), cdn.alive.slice(2), '/publish/CrStates');
  assert.equal(JSON.parse(answer?.body ?? '').caches['b1-0-new']?.isAvailable, true);
});

describe('no monitor can know', () => {
  it("that only the owner's path is slow, if the only other monitor is Go's, which gives no second opinion", async () => {
    for (const [mode, down] of [
      ['go', ['b1-0', 'b1-1']],
      ['distributed', []],
    ] as const) {
      const cdn = await started(
        cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b }, modes: { 'a-0': mode }, queryTimeMs: 1000 }),
      );
      cdn.congestionMs = ({ group }, { site }) => (group === 'b' && site === 'b' ? 1200 : 0);
      assertDown(await cdn.run(15_000), down);
    }
  });

  it('that a slow cache has recovered before it is polled, so a minimum may drop it until health.rise is met', async () => {
    const groups = { ...GROUPS, a: { members: 1, cachegroups: { a1: 4 } } };
    const cdn = await started(
      cdnOf({ groups, queryTimeMs: 1000, protection: { fall: 3, rise: 2, minPercent: 50 } }),
    );
    change(cdn, 'a1', { state: 'slow' });
    assertDown(await cdn.run(30_000), []);
    change(cdn, 'a1', { state: 'healthy' });
    for (let ms = 0; ms < 9000; ms += 100)
      for (const monitor of (await cdn.run(100)).alive)
        assert.ok(cachesOf(cdn, 'a1').filter((name) => monitor.isAvailable(name)).length >= 2);
    assertDown(cdn, []);
  });
});
