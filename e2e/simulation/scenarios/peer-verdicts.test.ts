/** When a monitor in legacy mode believes a peer. Each scenario runs at several points of the polling interval. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { assertDown, behindFirewalls, cachesOf, change, kill, started } from '../scenarios.ts';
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
  const verdict = cdn.alive[0]?.verdictOn(cacheName(cache));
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
