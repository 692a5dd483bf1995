/** A monitor's own trouble takes no cache down, in either mode. See docs/internals/own-network.md. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import {
  assertDown,
  cachesOf,
  change,
  crash,
  forbidDown,
  keepsDown,
  kill,
  replace,
  started,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

type Mode = 'legacy' | 'distributed';

const groups = {
  a: { members: 1, cachegroups: { a1: 2 } },
  b: { members: 1, cachegroups: { b1: 2 } },
  c: { members: 1, cachegroups: { c1: 2 } },
};
const MONITORS = ['a-0', 'b-0', 'c-0'];
const each = <T>(value: T): Record<string, T> => Object.fromEntries(MONITORS.map((name) => [name, value]));

/** Each group's caches are in a city of their own, wherever its monitors are. */
function cdnOf(mode: Mode, options: Partial<CdnOptions> = {}): SimulatedCdn {
  const cdn = new SimulatedCdn({
    groups,
    roundTripMs: 80,
    modes: each(mode),
    ...DEFAULT_FAILOVER,
    ...options,
  });
  for (const cache of cdn.caches) cache.place = cache.site;
  return cdn;
}

/** All monitors are in the building of cachegroup a1. */
const ONE_BUILDING = { places: { b: 'a', c: 'a' } };

/** Cuts the building of group a off. */
function loseUplink(cdn: SimulatedCdn): void {
  const crosses = (one: { place: string }, other: { place: string }) =>
    (one.place === 'a') !== (other.place === 'a');
  cdn.pathOf = (monitor, cache) => (crosses(monitor, cache) ? 'silent' : 'open');
  cdn.canConnect = (from, to) => !crosses(from, to);
}

function assertUp(
  { alive }: SimulatedCdn,
  cache: string,
  expected: readonly [ipv4: boolean, ipv6: boolean],
): void {
  for (const one of alive) {
    const { ipv4Available, ipv6Available } = one.verdictOn(cacheName(cache));
    assert.deepEqual([one.name, ipv4Available, ipv6Available], [one.name, ...expected]);
  }
}

for (const mode of ['legacy', 'distributed'] as const)
  describe(`in ${mode} mode`, () => {
    for (const [what, options] of [
      ['idle hosts', {}],
      ['hosts with a delay of 15 ms', { delaysMs: each(15) }],
      ['hosts with a delay of 100 ms', { delaysMs: each(100) }],
      ['throttled hosts', { throttled: MONITORS }],
    ] as const)
      it(`monitors on ${what} lose their shared uplink, and still see a cache in their building die`, async () => {
        const cdn = await started(cdnOf(mode, { ...ONE_BUILDING, ...options }));
        loseUplink(cdn);
        await keepsDown(cdn, [], 40_000);
        assert.ok(cdn.alive.every(({ monitoring }) => monitoring.mode.uplinkProblem !== null));
        crash(cdn, 'a1-0');
        await keepsDown(await cdn.run(10_000), ['a1-0'], 5000);
      });

    it('a monitor that cannot tell any distance does not take its own cachegroups for near', async () => {
      const four = { ...groups, a: { members: 1, cachegroups: { a1: 2, a2: 2 } } };
      const cdn = cdnOf(mode, { groups: four, ...ONE_BUILDING, roundTripMs: 12, delaysMs: each(100) });
      change(cdn, 'a2', { place: 'next door' });
      cdn.roundTripMs = (one, other) =>
        [one, other].every((place) => ['a', 'next door'].includes(place)) ? 2 : 12;
      loseUplink(await (await started(cdn)).run(20_000));
      await keepsDown(cdn, [], 40_000);
    });

    it('a monitor that has lost all its peers takes their cities down, because it reaches a third', async () => {
      const far = { ...groups, b: { members: 1, cachegroups: { b1: 2, b2: 1 } } };
      const cdn = cdnOf(mode, { groups: far });
      change(cdn, 'b2', { place: 'elsewhere' });
      await started(cdn);
      for (const group of ['b', 'c']) {
        kill(cdn, group);
        change(cdn, `${group}1`, { state: 'silent' });
      }
      assertDown(await cdn.run(30_000), [...cachesOf(cdn, 'b1'), ...cachesOf(cdn, 'c1')]);
    });

    it('two monitors keep answering while the only other city dies', async () => {
      const two = { a: { ...groups.a, members: 2 }, b: groups.b };
      const cdn = await started(cdnOf(mode, { groups: two, modes: { ...each(mode), 'a-1': mode } }));
      kill(cdn, 'b');
      change(cdn, 'b1', { state: 'silent' });
      for (let ms = 0; ms < 15_000; ms += 200)
        assert.ok((await cdn.run(200)).alive.every(({ answers }) => answers));
      assertDown(cdn, cachesOf(cdn, 'b1'));
    });

    it('a new monitor serves although firewalls keep it from most cachegroups', async () => {
      const cdn = cdnOf(mode, { groups: { a: { members: 1, cachegroups: { a1: 1, b1: 1, b2: 1, b3: 1 } } } });
      cdn.pathOf = (_, { cachegroup }) => (cachegroup === 'a1' ? 'open' : 'silent');
      assertDown(await cdn.start().run(20_000), cachesOf(cdn, 'b'));
    });

    for (const code of ['ENETUNREACH', 'EADDRNOTAVAIL', 'EMFILE', 'ENOBUFS'])
      it(`requests that end in ${code} on every host take nothing down, however long that lasts`, async () => {
        const cdn = await started(cdnOf(mode));
        forbidDown(cdn);
        cdn.hostError = () => code;
        for (const cache of cdn.caches) cache.connections.closeAll();
        await cdn.run(120_000);
        assert.ok(cdn.alive.every(({ log }) => log.some((line) => /host \S+ cannot send polls/.test(line))));
        cdn.hostError = () => null;
        assertDown(await cdn.run(20_000), []);
      });

    it('a monitor without sockets follows the others when a cache dies', async () => {
      const cdn = await started(cdnOf(mode));
      cdn.hostError = ({ name }, address) =>
        name === 'a-0' && address.startsWith('10.1.') ? 'EADDRNOTAVAIL' : null;
      for (const cache of cdn.caches) cache.connections.closeAll();
      await keepsDown(cdn, [], 40_000);
      crash(cdn, 'a1-0');
      assertDown(await cdn.run(15_000), ['a1-0']);
    });

    it('IPv6 follows IPv4 while no host has it, and is polled again when it returns', async () => {
      const cdn = cdnOf(mode, { families: ['ipv4', 'ipv6'] });
      cdn.hostError = (_, address) => (address.includes(':') ? 'ENETUNREACH' : null);
      crash(await started(cdn), 'a1-0');
      cdn.pathOf = (_, { name }, family) => (name === 'b1-0' && family === 'ipv6' ? 'refused' : 'open');
      await cdn.run(15_000);
      assertUp(cdn, 'a1-0', [false, false]);
      assertUp(cdn, 'b1-0', [true, true]);
      cdn.hostError = () => null;
      assertUp(await cdn.run(40_000), 'b1-0', [true, false]);
      assertUp(cdn, 'b1-1', [true, true]);
    });

    for (const keepsDisks of [true, false])
      it(`a restart without the uplink takes nothing down, ${keepsDisks ? 'with' : 'without'} the files`, async () => {
        const cdn = Object.assign(cdnOf(mode, { ...ONE_BUILDING, statesPlaces: !keepsDisks }), {
          keepsDisks,
        });
        change(await started(cdn), 'b1-0', { state: 'silent' });
        loseUplink(await cdn.run(30_000));
        await cdn.run(10_000);
        for (const name of MONITORS) cdn.monitors.find((one) => one.name === name)?.kill();
        await keepsDown(cdn.start(), ['b1-0'], 60_000);
        if (keepsDisks) assertDown(cdn, ['b1-0']);
      });
  });

describe('only in legacy mode', () => {
  const alone = { a: { members: 1, cachegroups: { a1: 2, b1: 2, c1: 2 } } };
  async function loneMonitor(): Promise<SimulatedCdn> {
    const cdn = cdnOf('legacy', { groups: alone });
    for (const place of ['b', 'c']) change(cdn, place, { place });
    return started(cdn);
  }

  it('one monitor keeps its last states while nothing answers, and takes refusing caches down', async () => {
    const cdn = await loneMonitor();
    cdn.pathOf = () => 'silent';
    await keepsDown(cdn, [], 60_000);
    assertDown(cdn, []);
    cdn.pathOf = () => 'open';
    crash(await cdn.run(10_000), '');
    await cdn.run(10_000);
    assert.ok(
      cdn.caches.every(
        ({ name }) => cdn.monitors[0]?.monitoring.states.get(name)?.own?.isAvailable === false,
      ),
    );
    assert.equal(cdn.monitors[0]?.monitoring.mode.isImpaired, false);
  });

  it('one monitor takes a dark city down', async () => {
    const cdn = await loneMonitor();
    change(cdn, 'b1', { state: 'silent' });
    assertDown(await cdn.run(10_000), cachesOf(cdn, 'b1'));
  });

  it('the only monitor with IPv6 decides that family', async () => {
    const cdn = cdnOf('legacy', { families: ['ipv4', 'ipv6'] });
    cdn.hostError = ({ name }, address) => (name !== 'c-0' && address.includes(':') ? 'EADDRNOTAVAIL' : null);
    await started(cdn);
    cdn.pathOf = (_, { name }, family) => (name === 'a1-0' && family === 'ipv6' ? 'silent' : 'open');
    assertUp(await cdn.run(30_000), 'a1-0', [true, false]);
    assertUp(cdn, 'a1-1', [true, true]);
  });

  it("a peer's verdict never comes back from a monitor that a firewall keeps from the cache", async () => {
    const cdn = cdnOf('legacy');
    cdn.pathOf = ({ name }, { cachegroup }) => (name !== 'a-0' && cachegroup === 'a1' ? 'silent' : 'open');
    crash(await started(cdn), 'a1-0');
    assertDown(await cdn.run(15_000), ['a1-0']);
    replace(cdn, 'b-0', 'legacy');
    await keepsDown(cdn, ['a1-0'], 30_000);
  });
});

it('a busy monitor that starts beside a dead group serves within 20 s', async () => {
  const cdn = cdnOf('distributed', { delaysMs: { 'b-0': 85 }, throttled: ['b-0'] });
  assertDown(await cdn.start((name) => name === 'b-0').run(20_000), []);
});
