import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { assertDown, change, crash, forbidDown, GROUPS, keepsDown, reload, started } from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

const cache = cacheName('a1-0');
const INTERVAL_MS = 3000;

const ONE = { groups: { a: GROUPS.a } };
const LEGACY = { ...ONE, modes: { 'a-0': 'legacy' } } as const;

const cdnOf = (options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups: GROUPS, roundTripMs: 2, ...DEFAULT_FAILOVER, ...options }));

const restart = (cdn: SimulatedCdn): void => change(cdn, cache, { state: 'healthy' });

/** Runs the CDN, and returns the requests that each cache has received meanwhile. */
async function pollsIn(cdn: SimulatedCdn, ms: number): Promise<number[]> {
  cdn.network.polls.clear();
  await cdn.run(ms);
  return cdn.caches.map(({ name }) => cdn.network.polls.get(name) ?? 0);
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b);

describe('a crashed cache is down everywhere, and soon up after a restart,', () => {
  const variants: readonly (readonly [withinMs: number, Partial<CdnOptions>])[] = [
    [50, LEGACY],
    [100, { ...LEGACY, families: ['ipv4', 'ipv6'], hasServiceUrl: true }],
    [150, ONE],
    [200, {}],
    [300, { families: ['ipv4', 'ipv6'], hasServiceUrl: true, hasStatPolls: true }],
    [200, { protocol: 'pessimistic' }],
    [600, { roundTripMs: 100, groupsPerSite: 1 }],
    [1700, { protection: { fall: 3 } }],
  ];
  for (const [withinMs, { groups = GROUPS, ...options }] of variants) {
    it(`within ${withinMs} ms, with the groups ${Object.keys(groups)} and ${JSON.stringify(options)}`, async () => {
      const cdn = await cdnOf({ groups, ...options });
      for (const calmMs of [10_050, 10_750, 11_450]) {
        crash(await cdn.run(calmMs), cache);
        assertDown(await cdn.run(withinMs), [cache]);
        restart(await cdn.run(900));
        assertDown(await cdn.run(1200), []);
      }
    });
  }
});

describe('a cache that restarts within a second', () => {
  it('stays up with health.fall 3', async () => {
    const cdn = await cdnOf({ protection: { fall: 3 } });
    forbidDown(cdn);
    for (let round = 0; round < 6; round++) {
      crash(await cdn.run(8500), cache);
      restart(await cdn.run(1000));
    }
  });

  it('is out for less than an interval, even if it has closed no connection', async () => {
    const cdn = await cdnOf(LEGACY);
    change(cdn, cache, { state: 'refusing' });
    while (cdn.alive[0]?.isAvailable(cache)) await cdn.run(100);
    restart(await cdn.run(900));
    assertDown(await cdn.run(800), []);
  });
});

it('a crashed cache is never without a poll for longer than an interval', async () => {
  const cdn = await cdnOf(LEGACY);
  for (let round = 0; round < 8; round++) {
    crash(await cdn.run(9000), cache);
    restart(await cdn.run(INTERVAL_MS + 400));
    assertDown(await cdn.run(INTERVAL_MS), []);
  }
});

describe('a cache that crashes again and again changes its verdict at most once per interval', () => {
  for (const [title, options] of Object.entries({ 'in legacy mode': LEGACY, 'with groups': {} })) {
    it(title, async () => {
      const cdn = await cdnOf(options);
      let [changes, wasUp] = [0, true];
      cdn.onVerdict = ({ name }, changed, isUp) => {
        if (name !== 'a-0' || changed !== cache || isUp === wasUp) return;
        [changes, wasUp] = [changes + 1, isUp];
      };
      for (const [upMs, downMs] of [
        [500, 400],
        [1100, 1000],
        [2900, 3000],
        [4500, 500],
        [6500, 500],
      ] as const) {
        const { nowMs } = (await cdn.run(10_000)).clock;
        for (changes = 0; cdn.clock.nowMs < nowMs + 20 * INTERVAL_MS; await cdn.run(upMs)) {
          crash(cdn, cache);
          restart(await cdn.run(downMs));
        }
        // The first crash is found and ended early.
        const allowed = (cdn.clock.nowMs - nowMs) / INTERVAL_MS + 2;
        assert.ok(changes <= allowed, `${changes} changes, with ${upMs} ms up and ${downMs} ms down`);
      }
    });
  }
});

describe('closed connections of healthy caches', () => {
  it('cost no polls with a keep-alive timeout below the interval', async () => {
    const pollsWith = (keepAliveMs: number): Promise<number[]> => {
      const cdn = new SimulatedCdn({ ...LEGACY, hasServiceUrl: true });
      for (const { connections } of cdn.caches) connections.keepAliveMs = keepAliveMs;
      return pollsIn(cdn.start(), 10 * INTERVAL_MS);
    };
    const usual = await pollsWith(Infinity);
    for (const keepAliveMs of [0, 1000, 2500]) assert.deepEqual(await pollsWith(keepAliveMs), usual);
  });

  it('cost one poll after a reload, for both URLs and both IP families', async () => {
    const cdn = await cdnOf({ ...LEGACY, families: ['ipv4', 'ipv6'], hasServiceUrl: true });
    forbidDown(cdn);
    reload(await cdn.run(50), '');
    assert.deepEqual(await pollsIn(cdn, 45), [2, 2, 2]);
    assert.ok(Math.max(...(await pollsIn(cdn, INTERVAL_MS))) <= 2);
  });

  it('cost at most 500 more polls a second if thousands close at once', async () => {
    const groups = { a: { members: 1, cachegroups: { a1: 3000 } } };
    const cdn = await new SimulatedCdn({ ...LEGACY, groups }).start().run(3 * INTERVAL_MS);
    forbidDown(cdn);
    const regular = sum(await pollsIn(cdn, 300));
    reload(await cdn.run(INTERVAL_MS - 300), '');
    const early = sum(await pollsIn(cdn, 300)) - regular;
    assert.ok(early > 100 && early <= 200, `${early} early polls in 300 ms`);
    assert.ok(Math.max(...(await pollsIn(cdn, INTERVAL_MS - 300))) <= 2);
  });

  it('take no cache down if a firewall refuses only the owner', async () => {
    const cdn = await cdnOf();
    cdn.pathOf = ({ group }, { site }) => (group === 'a' && site === 'a' ? 'refused' : 'open');
    reload(cdn, 'a');
    await keepsDown(cdn, [], 15_000);
  });

  it('take no cache down if a firewall refuses all connections of all monitors', async () => {
    const cdn = await cdnOf();
    forbidDown(cdn);
    for (let round = 0; round < 15; round++) {
      await cdn.run(12_210);
      cdn.pathOf = () => 'blocked';
      reload(cdn, '');
      await cdn.run([20, 100, 700, 1500, 4000][round % 5] ?? 0);
      cdn.pathOf = () => 'open';
    }
  });
});
