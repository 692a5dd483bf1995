/** When a monitor in legacy mode believes a peer. Each scenario runs at several points of the polling interval. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import {
  assertDown,
  behindFirewalls,
  cachesOf,
  change,
  keepsDown,
  kill,
  replace,
  started,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

const modes = { 'a-0': 'legacy', 'b-0': 'legacy', 'b-1': 'legacy' } as const;
const groups = {
  a: { members: 1, cachegroups: { a1: 2, a2: 2 } },
  b: { members: 2, cachegroups: { b1: 2 } },
};

/** All monitors are in one building, and so are the cachegroups that are not `far`. */
function scenario(
  title: string,
  { far, ...options }: Partial<CdnOptions> & { far: readonly string[] },
  run: (cdn: SimulatedCdn) => Promise<void>,
): void {
  it(title, async () => {
    for (const calmMs of [0, 1000, 2000]) {
      const places = { b: 'a' };
      const cdn = new SimulatedCdn({
        groups,
        modes,
        places,
        roundTripMs: 40,
        ...DEFAULT_FAILOVER,
        ...options,
      });
      for (const cache of cdn.caches) cache.place = far.includes(cache.cachegroup) ? cache.cachegroup : 'a';
      await run(await (await started(behindFirewalls(cdn))).run(10_000 + calmMs));
    }
  });
}

/** Fails from now on if a-0 takes a cache down over an IP family. */
function forbidLoss(cdn: SimulatedCdn, cache: string, family: 'ipv4' | 'ipv6'): void {
  const verdict = cdn.alive.find(({ name }) => name === 'a-0')?.verdictOn(cacheName(cache));
  assert.equal(verdict?.[`${family}Available`], true, `a-0 has ${cache} up over ${family}`);
  cdn.clock.after(50, () => forbidLoss(cdn, cache, family));
}

scenario('a peer that dies with a cache does not keep it up', { far: ['b1'] }, async (cdn) => {
  cdn.monitors.find(({ name }) => name === 'b-1')?.kill();
  change(cdn, 'b1-0', { state: 'refusing' });
  assertDown(await cdn.run(15_000), ['b1-0']);
});

scenario(
  'a lost peer keeps the IP family up that only it has reached',
  { far: ['a1', 'a2', 'b1'], families: ['ipv4', 'ipv6'] },
  async (cdn) => {
    cdn.pathOf = ({ name }, { cachegroup }, family) =>
      name === 'a-0' && cachegroup === 'b1' && family === 'ipv4' ? 'silent' : 'open';
    forbidLoss(await cdn.run(30_000), 'b1-0', 'ipv4');
    kill(cdn, 'b');
    cdn.pathOf = () => 'silent';
    await cdn.run(20_000);
  },
);

for (const [state, outageMs] of [
  ['silent', 30_000],
  ['blocked', 4000],
] as const) {
  scenario(
    `a peer that takes a ${state} uplink for the death of its only far cachegroup is not believed`,
    { far: ['a1', 'a2', 'b1'], groups: { ...groups, b: { members: 2, cachegroups: { b1: 2, b2: 1 } } } },
    async (cdn) => {
      forbidLoss(cdn, 'b1-0', 'ipv4');
      const { pathOf } = cdn;
      cdn.pathOf = (monitor, cache, family) => (cache.place === 'a' ? pathOf(monitor, cache, family) : state);
      for (const cache of state === 'blocked' ? cdn.caches : []) cache.connections.closeIdle();
      assertDown(await behindFirewalls(await cdn.run(outageMs)).run(20_000), []);
    },
  );
}

scenario(
  "far caches that outlast a monitor's own on a peer show that it works",
  { far: ['b1'] },
  async (cdn) => {
    change(cdn, 'a', { state: 'silent' });
    assertDown(await cdn.run(20_000), cachesOf(cdn, 'a'));
  },
);

const FAR = { far: ['a1', 'a2', 'b1'], places: {} };

scenario("a peer's failure that the own polls have refuted never replaces them", FAR, async (cdn) => {
  cdn.pathOf = ({ name }, { cachegroup }) => (name === 'b-0' && cachegroup === 'b1' ? 'silent' : 'open');
  forbidLoss(await cdn.run(20_000), 'b1-0', 'ipv4');
  cdn.pathOf = ({ name }, { cachegroup }) =>
    name === 'a-0' || (name === 'b-0' && cachegroup === 'b1') ? 'silent' : 'open';
  cdn.canConnect = (from, to) => from.name !== 'a-0' || to.name === 'b-0';
  (await cdn.run(4000)).canConnect = (from) => from.name !== 'a-0';
  await cdn.run(20_000);
});

scenario('a cachegroup that only peers still reach shows that a monitor works', FAR, async (cdn) => {
  const reach = (paths: RegExp): Promise<SimulatedCdn> => {
    cdn.pathOf = ({ group }, { cachegroup }) => (paths.test(`${group} ${cachegroup}`) ? 'open' : 'silent');
    return cdn.run(20_000);
  };
  await reach(/a a2|b a1|b b1/);
  change(cdn, 'b1', { state: 'silent' });
  await reach(/a a2|b a1/);
  assertDown(await reach(/b a1/), [...cachesOf(cdn, 'a2'), ...cachesOf(cdn, 'b1')]);
});

scenario(
  'a restarted monitor keeps its states while the only peers that know are in doubt',
  FAR,
  async (cdn) => {
    cdn.keepsDisks = true;
    cdn.pathOf = ({ group }, { site }) => (group === 'a' && site === 'a' ? 'open' : 'silent');
    cdn.canConnect = (from, to) => from.group === 'a' || to.group === 'b';
    replace(await cdn.run(20_000), 'a-0', 'legacy');
    await keepsDown(cdn, [], 20_000);
  },
);

scenario(
  'a last state over one IP family does not reach peers',
  { ...FAR, families: ['ipv4', 'ipv6'] },
  async (cdn) => {
    cdn.pathOf = () => 'open';
    await cdn.run(20_000);
    cdn.pathOf = ({ group }) => (group === 'b' ? 'silent' : 'open');
    cdn.canConnect = (from, to) => from.group === to.group;
    change(await cdn.run(20_000), 'a1-0', { state: 'erroring' });
    await cdn.run(15_000);
    cdn.onVerdict = ({ name }, cache, isUp) =>
      assert.ok(name !== 'a-0' || !isUp, `a-0 has ${cache} up again`);
    cdn.pathOf = ({ group }, _, family) => (group === 'b' && family === 'ipv4' ? 'silent' : 'open');
    cdn.canConnect = () => true;
    assertDown(await cdn.run(20_000), ['a1-0']);
  },
);

scenario(
  'a restarted monitor keeps what a peer reached, although that peer is lost soon',
  FAR,
  async (cdn) => {
    // Until its own caches answer, its failures are in doubt.
    change(cdn, 'a', { state: 'silent' });
    replace(cdn, 'a-0', 'legacy');
    change(await cdn.run(3000), 'a', { state: 'healthy' });
    replace(cdn, 'b-1', 'legacy');
    kill(await cdn.run(5000), 'b');
    forbidLoss(cdn, 'b1-0', 'ipv4');
    await cdn.run(20_000);
  },
);

scenario(
  "a peer's HTTP error counts although nothing else answers",
  { far: ['a1', 'a2', 'b1'] },
  async (cdn) => {
    change(cdn, 'a', { state: 'silent' });
    change(await cdn.run(5000), 'b1-0', { state: 'erroring' });
    const { alive } = await cdn.run(10_000);
    for (const monitor of alive) assert.equal(monitor.isAvailable(cacheName('b1-0')), false, monitor.name);
  },
);
