import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { assertDown, change, crash, GROUPS, started } from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

const cache = cacheName('a1-0');
const LEGACY = { groups: { a: GROUPS.a }, modes: { 'a-0': 'legacy' } } as const;
const BOTH_FAMILIES = { families: ['ipv4', 'ipv6'], hasServiceUrl: true, hasStatPolls: true } as const;

async function cdnOf(options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> {
  const cdn = new SimulatedCdn({ groups: GROUPS, roundTripMs: 2, ...DEFAULT_FAILOVER, ...options });
  return (await started(cdn)).run(10_000);
}

const restart = (cdn: SimulatedCdn): void => change(cdn, cache, { state: 'healthy' });

/** Crashes the cache again and again. Returns how often it went down, at the monitor where that was most often. */
async function outagesIn(cdn: SimulatedCdn, crashes: number, upMs: number, downMs: number): Promise<number> {
  const outages = new Map<string, number>();
  cdn.onVerdict = ({ name }, changed, isUp) => {
    if (changed === cache && !isUp) outages.set(name, (outages.get(name) ?? 0) + 1);
  };
  for (let count = 0; count < crashes; count++) {
    crash(cdn, cache);
    restart(await cdn.run(downMs));
    await cdn.run(upMs);
  }
  return Math.max(0, ...outages.values());
}

describe('with groups, only the first short crashes of a loop take the cache down:', () => {
  const loops: readonly (readonly [upMs: number, downMs: number, outages: number, Partial<CdnOptions>])[] = [
    [1000, 1200, 1, {}],
    [2000, 2000, 1, {}],
    [2000, 2000, 1, BOTH_FAMILIES],
    [2000, 2000, 1, { protocol: 'pessimistic' }],
    [2900, 3000, 1, { roundTripMs: 100, groupsPerSite: 1 }],
    [4000, 5000, 1, { protection: { fall: 3 } }],
    [9000, 1000, 5, {}],
    [9000, 1000, 5, BOTH_FAMILIES],
  ];
  for (const [upMs, downMs, outages, options] of loops) {
    it(`${outages}, with ${upMs} ms up, ${downMs} ms down and ${JSON.stringify(options)}`, async () => {
      const cdn = await cdnOf(options);
      assert.equal(await outagesIn(cdn, 5, upMs, downMs), outages);
      assert.equal(await outagesIn(cdn, 15, upMs, downMs), 0);
    });
  }
});

it('in legacy mode, only the regular polls find the crashes of a loop', async () => {
  const cdn = await cdnOf(LEGACY);
  assert.equal(await outagesIn(cdn, 5, 9000, 1000), 5);
  // One crash in three meets a poll.
  const outages = await outagesIn(cdn, 18, 9000, 1000);
  assert.ok(outages >= 4 && outages <= 8, `${outages} outages`);
});

describe('after a crash loop', () => {
  for (const options of [{}, BOTH_FAMILIES]) {
    it(`a crash that lasts takes the cache down, with ${JSON.stringify(options)}`, async () => {
      const cdn = await cdnOf(options);
      await outagesIn(cdn, 5, 2000, 2000);
      crash(cdn, cache);
      // An interval, and three retries half the timeout apart.
      assertDown(await cdn.run(6500), [cache]);
      restart(cdn);
      assertDown(await cdn.run(3500), []);
    });
  }

  // With the long timeout, regular polls over the other family come between the retries.
  for (const [timeoutMs, withinMs] of [
    [2000, 15_000],
    [8000, 25_000],
  ] as const) {
    it(`an IP family that goes on refusing goes down within ${withinMs} ms, while the other answers`, async () => {
      const cdn = await cdnOf({ ...BOTH_FAMILIES, timeoutMs });
      await outagesIn(cdn, 5, 2000, 2000);
      cdn.pathOf = (_, { name }, family) => (name === cache && family === 'ipv6' ? 'refused' : 'open');
      for (const monitor of (await cdn.run(withinMs)).alive) {
        const { ipv4Available, ipv6Available } = monitor.verdictOn(cache);
        assert.deepEqual([ipv4Available, ipv6Available], [true, false]);
      }
    });
  }

  it('closed connections count again only after 100 calm intervals', async () => {
    const cdn = await cdnOf(LEGACY);
    await outagesIn(cdn, 5, 2000, 2000);
    // The regular polls miss these crashes, so only their closed connections prolong the loop.
    assert.equal(await outagesIn(cdn, 3, 200_000, 50), 0);
    assert.equal(await outagesIn(await cdn.run(100_000), 1, 1000, 50), 1);
  });
});

it('a cache that closes no connections is soon up after each restart, if those are ten intervals apart', async () => {
  const cdn = await cdnOf(LEGACY);
  for (let round = 0; round < 3; round++) {
    change(await cdn.run(30_000), cache, { state: 'refusing' });
    while (cdn.alive[0]?.isAvailable(cache)) await cdn.run(100);
    restart(await cdn.run(900));
    assertDown(await cdn.run(800), []);
  }
});
