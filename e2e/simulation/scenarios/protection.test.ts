import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { randomRuns } from '../../../common/testing/full-run.ts';
import type { Protection } from '../../../monitor/health/protection.ts';
import { statusText } from '../../../monitor/health/status-text.ts';
import {
  breakExporters,
  FIRST,
  first,
  groupsOf,
  msUntil,
  protectedCdn,
  serveErrors,
  setLoad,
  staysDown,
} from '../protection-steps.ts';
import { GAP_MS } from '../protections.ts';
import { assertDown, forbidDown, kill, started } from '../scenarios.ts';
import type { SimulatedCache } from '../simulated-cache.ts';
import type { CdnOptions, SimulatedCdn } from '../simulated-cdn.ts';

const BOTH = ['ipv4', 'ipv6'] as const;

const SETUPS: Readonly<Record<string, Partial<CdnOptions>>> = {
  'redundancy All': { groups: groupsOf(2) },
  'redundancy 1 and both IP families': { groups: groupsOf(2), redundancy: 1, families: BOTH },
  'redundancy 2, pessimistic': { groups: groupsOf(3), redundancy: 2, protocol: 'pessimistic' },
  'one member': { groups: groupsOf(1) },
  sites: { groups: groupsOf(2), groupsPerSite: 2 },
};

const SEEDS = randomRuns(1, 20).numRuns;

for (const [setup, options] of Object.entries(SETUPS)) {
  describe(`protection with ${setup}`, () => {
    type Start = (protection: Partial<Protection>) => Promise<SimulatedCdn>;
    const scenario = (title: string, play: (start: Start) => Promise<void>): void =>
      void it(title, async () => {
        for (let seed = 1; seed <= SEEDS; seed++)
          await play((protection) => started(protectedCdn(protection, { ...options, seed })));
      });

    scenario('keeps the same caches on every monitor, but not one that dies', async (start) => {
      const cdn = await start({ minPercent: 75 });
      setLoad(cdn, 1, 30);
      assertDown(await cdn.run(10_000), ['lon-0']);
      setLoad(cdn, 3, 30);
      forbidDown(await cdn.run(10_000));
      for (const monitor of (await cdn.run(20_000)).alive) {
        const { ipv4Available, ipv6Available, ...verdict } = monitor.verdictOn(FIRST);
        assert.match(statusText(verdict), /kept available: only 1 of 4 caches/);
        assert.deepEqual([ipv4Available, ipv6Available], [true, cdn.rules.families.length === 2]);
      }
      cdn.onVerdict = () => {};
      first(cdn).state = 'silent';
      assertDown(await cdn.run(9000), ['lon-0']);
      first(cdn).state = 'healthy';
      setLoad(cdn, 3, 1);
      setLoad(cdn, 1, 30);
      assertDown(await cdn.run(10_000), ['lon-0']);
    });

    scenario(
      'keeps caches whose exporters fail, also after restarts, but not one that dies',
      async (start) => {
        const cdn = await start({ minPercent: 75, fall: 3, rise: 2, maxHoldMs: 300_000 });
        breakExporters(cdn, 1);
        assertDown(await cdn.run(GAP_MS + 15_000), ['lon-0']);
        breakExporters(cdn, 6);
        forbidDown(await cdn.run(GAP_MS + 15_000));
        for (const monitor of (await cdn.run(30_000)).alive) {
          const { ipv4Available, ipv6Available, ...verdict } = monitor.verdictOn(FIRST);
          assert.match(statusText(verdict), /kept available: only 0 of 4 caches.*service URL passes/);
          assert.deepEqual([ipv4Available, ipv6Available], [true, cdn.rules.families.length === 2]);
          monitor.kill();
          assertDown(await cdn.start().run(20_000), []);
        }
        cdn.onVerdict = () => {};
        first(cdn).state = 'refusing';
        assertDown(await cdn.run(15_000), ['lon-0']);
      },
    );

    scenario('keeps no ejected cache whose exporter fails', async (start) => {
      const cdn = await start({ minPercent: 75, maxErrorPercent: 10 });
      serveErrors(cdn, ({ name }) => (name === FIRST ? 1 : 0));
      await msUntil(cdn, false);
      breakExporters(cdn, 4);
      await staysDown(cdn, 20_000);
      assertDown(cdn, ['lon-0']);
    });

    scenario("gives a mild cache's slot to a broken one, which keeps it", async (start) => {
      const cdn = await start({ maxErrorPercent: 10 });
      const shares = new Map([['lon-0', 0.15]]);
      serveErrors(cdn, ({ name }) => shares.get(name) ?? 0);
      for (const isAvailable of [false, true, false]) await msUntil(cdn, isAvailable);
      shares.set('lon-1', 1);
      serveErrors(cdn, ({ name }) => shares.get(name) ?? 0);
      assertDown(await cdn.run(40_000), ['lon-1']);
      cdn.onVerdict = (_, cache, isAvailable) => assert.ok(isAvailable || cache !== FIRST);
      await cdn.run(120_000);
    });

    scenario(
      'applies the minimum of the CDN across groups, also with a link that fails one way',
      async (start) => {
        const cdn = await start({ cdnMinPercent: 30 });
        cdn.canConnect = (from, to) => from.group !== 'apac' || to.group !== 'emea';
        setLoad(cdn, 4, 30);
        assertDown(await cdn.run(15_000), ['lon-0', 'lon-1', 'lon-2', 'lon-3']);
        setLoad(cdn, 6, 30);
        assertDown(await cdn.run(15_000), []);
      },
    );

    scenario('agrees on a minimum that stays after relapses, also after restarts', async (start) => {
      const cdn = await start({ minPercent: 75 });
      for (let round = 0; round < 3; round++) {
        setLoad(cdn, 2, 30);
        setLoad(await cdn.run(10_000), 2, 1);
        setLoad(cdn, 1, 30);
        await cdn.run(10_000);
      }
      for (const monitor of cdn.alive) {
        monitor.kill();
        assertDown(await cdn.start().run(12_000), []);
      }
    });

    scenario('takes no held cache out when a mistyped threshold is corrected', async (start) => {
      const cdn = await start({ cdnMinPercent: 50, maxHoldMs: 300_000 });
      setLoad(cdn, 6, 30);
      forbidDown(await cdn.run(15_000));
      setLoad(cdn, 6, 1);
      for (const monitor of (await cdn.run(25_000)).alive)
        assert.equal(statusText(monitor.verdictOn(FIRST)), 'REPORTED - available');
    });

    for (const state of ['erroring', 'refusing', 'silent'] as const) {
      scenario(`ignores a cache that is ${state} for less than health.fall polls`, async (start) => {
        const cdn = await start({ fall: 3 });
        forbidDown(cdn);
        for (let round = 0; round < 8; round++) {
          first(cdn).state = state;
          await cdn.run(state === 'silent' ? 3000 : 700);
          first(cdn).state = 'healthy';
          await cdn.run(6700);
        }
      });
    }

    for (const state of ['erroring', 'refusing'] as const) {
      scenario(`adds less than one interval for a cache that is ${state}`, async (start) => {
        const detectionMs = async (fall: number) => {
          const cdn = await start({ fall });
          first(cdn).state = state;
          return await msUntil(cdn, false);
        };
        const [plain, damped] = [await detectionMs(1), await detectionMs(3)];
        assert.ok(damped < plain + 3000, `${plain} and ${damped} ms`);
      });
    }

    scenario('does not take a cache back for single answers, not even to a second opinion', async (start) => {
      const cdn = await start({ rise: 3 });
      first(cdn).state = 'erroring';
      await msUntil(cdn, false);
      for (let round = 0; round < 8; round++) {
        await staysDown(cdn, 4000);
        first(cdn).state = 'healthy';
        await staysDown(cdn, 700);
        first(cdn).state = 'erroring';
      }
      first(cdn).state = 'healthy';
      assert.ok((await msUntil(cdn, true)) < 7000);
    });

    const faults: Readonly<Record<string, (cdn: SimulatedCdn) => Promise<void>>> = {
      'a restart of each member': async (cdn) => {
        for (const monitor of cdn.alive.filter(({ group }) => group === 'emea')) {
          monitor.kill();
          await staysDown(cdn.start(), 12_000);
        }
      },
      'a failover and its end': async (cdn) => {
        kill(cdn, 'emea');
        await staysDown(cdn, 35_000);
        cdn.start();
      },
    };
    for (const [fault, cause] of Object.entries(faults)) {
      scenario(`keeps a hold through ${fault}`, async (start) => {
        const cdn = await start({ maxHoldMs: 600_000 });
        for (let round = 0; round < 4; round++) {
          await msUntil(cdn, true);
          setLoad(await cdn.run(7000), 1, 30);
          setLoad(await cdn.run(7000), 1, 1);
        }
        // The fourth hold lasts between one and two minutes.
        const startMs = cdn.clock.nowMs;
        await cause(cdn);
        await staysDown(cdn, startMs + 55_000 - cdn.clock.nowMs);
        assert.ok((await msUntil(cdn, true)) < 75_000);
      });
    }

    scenario(
      'ejects only one of two bad caches, shows the other everywhere, and tries again',
      async (start) => {
        const cdn = await start({ maxErrorPercent: 10 });
        serveErrors(cdn, ({ name }) => (name === 'lon-0' || name === 'lon-1' ? 0.9 : 0));
        assertDown(await cdn.run(30_000), ['lon-0']);
        for (const { monitoring } of cdn.alive)
          assert.equal(monitoring.protectionLoop.outliers.get(cacheName('lon-1'))?.typicalShare, 0);
        serveErrors(cdn, () => 0);
        assertDown(await cdn.run(40_000), []);
      },
    );

    scenario('ejects nothing for a broken origin', async (start) => {
      const cdn = await start({ maxErrorPercent: 10 });
      serveErrors(cdn, () => 0);
      forbidDown(await cdn.run(15_000));
      serveErrors(cdn, () => 0.8);
      await cdn.run(30_000);
      serveErrors(cdn, () => 0);
      await cdn.run(30_000);
    });
  });
}

describe('protection while a path fails', () => {
  const start = (protection: Partial<Protection>, more: Partial<CdnOptions> = {}) =>
    started(protectedCdn(protection, more));
  const cutOwnerOff = (cdn: SimulatedCdn): void => {
    cdn.pathOf = ({ group }, { name }) => (group === 'emea' && name === FIRST ? 'silent' : 'open');
  };
  const during = async (cdn: SimulatedCdn, state: SimulatedCache['state'], ms: number): Promise<void> => {
    first(cdn).state = state;
    await cdn.run(ms);
    first(cdn).state = 'healthy';
  };

  it('lets no other group overtake health.fall while polls hang', async () => {
    const cdn = await start({ fall: 5 });
    forbidDown(cdn);
    for (let round = 0; round < 4; round++) await during(await cdn.run(6700), 'silent', 8000);
  });

  it('applies health.fall to the second opinions that keep a cache up', async () => {
    const cdn = await start({ fall: 3 });
    cutOwnerOff(cdn);
    forbidDown(cdn);
    for (const state of ['erroring', 'silent', 'silent', 'silent'] as const)
      await during(await cdn.run(20_300), state, 5500);
    cdn.onVerdict = () => {};
    first(cdn).state = 'erroring';
    assertDown(await cdn.run(15_000), ['lon-0']);
  });

  it('lets no other group overtake health.fall while those second opinions hang', async () => {
    const cdn = await start({ fall: 5 });
    cutOwnerOff(cdn);
    forbidDown(cdn);
    for (let round = 0; round < 4; round++) await during(await cdn.run(30_700), 'silent', 8000);
  });

  it('keeps a cache whose service URL only another group reaches', async () => {
    const cdn = await start({ minPercent: 75 });
    cutOwnerOff(cdn);
    breakExporters(await cdn.run(10_000), 4);
    assertDown(await cdn.run(GAP_MS + 15_000), []);
    forbidDown(cdn);
    await cdn.run(60_000);
  });

  it('takes no cache down whose exporter refuses only its owner', async () => {
    const cdn = await start({ minPercent: 75 });
    forbidDown(cdn);
    breakExporters(cdn, 1, ({ group }) => group === 'emea');
    assertDown(await cdn.run(30_000), []);
  });

  it('applies thresholds while exporters listen only on IPv4', async () => {
    const cdn = await start({ minPercent: 75 }, { families: BOTH });
    breakExporters(cdn, 4, (_, family) => family === 'ipv6');
    setLoad(await cdn.run(15_000), 1, 30);
    await staysDown(await cdn.run(15_000), 30_000);
    assertDown(cdn, ['lon-0']);
  });

  it('ejects no second cache while the first is dead', async () => {
    const cdn = await start({ maxErrorPercent: 10 });
    serveErrors(cdn, ({ name }) => (name === FIRST || name === 'lon-1' ? 0.9 : 0));
    await msUntil(cdn, false);
    first(cdn).state = 'erroring';
    assertDown(await cdn.run(20_000), ['lon-0']);
  });

  it('lets second opinions keep a hold until its end, also after the cache was dead', async () => {
    const cdn = await start({ maxHoldMs: 600_000 });
    for (let round = 0; round < 4; round++) {
      await msUntil(cdn, true);
      setLoad(await cdn.run(7000), 1, 30);
      setLoad(await cdn.run(7000), 1, 1);
    }
    cutOwnerOff(cdn);
    await during(cdn, 'erroring', 10_000);
    await staysDown(cdn, 45_000);
    assert.ok((await msUntil(cdn, true)) < 75_000);
  });

  it('keeps a cache only over the family that answers', async () => {
    const cdn = await start({ minPercent: 75 }, { families: BOTH });
    cdn.pathOf = (_, { name }, family) => (name === FIRST && family === 'ipv6' ? 'forbidden' : 'open');
    setLoad(cdn, 4, 30);
    forbidDown(await cdn.run(15_000));
    for (const monitor of (await cdn.run(15_000)).alive) {
      const { ipv4Available, ipv6Available } = monitor.verdictOn(FIRST);
      assert.deepEqual([ipv4Available, ipv6Available], [true, false]);
    }
  });

  it('reports an ejection whichever family was polled last', async () => {
    const cdn = await start({ maxErrorPercent: 10 }, { families: BOTH });
    cdn.pathOf = (_from, _to, family) => (family === 'ipv6' ? 'forbidden' : 'open');
    serveErrors(cdn, ({ name }) => (name === FIRST ? 1 : 0));
    await msUntil(await cdn.run(10_000), false);
    for (let seconds = 0; seconds < 12; seconds++)
      for (const monitor of (await cdn.run(1000)).alive)
        assert.match(statusText(monitor.verdictOn(FIRST)), /share of 5xx/);
  });

  for (const state of ['erroring', 'withdrawn'] as const) {
    it(`takes a kept cache down as quickly as any other when it is ${state}`, async () => {
      for (let seed = 1; seed <= 5; seed++) {
        const detectionMs = async (load: number) => {
          const cdn = await start({ minPercent: 75 }, { families: BOTH, seed });
          setLoad(cdn, 4, load);
          first(await cdn.run(10_000)).state = state;
          return await msUntil(cdn, false);
        };
        const [healthy, kept] = [await detectionMs(1), await detectionMs(30)];
        assert.ok(kept <= healthy + 500, `${healthy} and ${kept} ms`);
      }
    });
  }
});

it('pessimistic monitors keep no cache that one cannot measure and the other finds notAvailable', async () => {
  const cdn = await started(
    protectedCdn({ minPercent: 100 }, { groups: groupsOf(2), protocol: 'pessimistic' }),
  );
  first(cdn).state = 'withdrawn';
  breakExporters(await cdn.run(10_000), 1, ({ name }) => name === 'emea-0');
  await staysDown(cdn, 20_000);
});

it('a minimum that stays after relapses ends after five minutes, although no verdict changes', async () => {
  const cdn = await started(protectedCdn({ minPercent: 75 }, { groups: { emea: groupsOf(1).emea } }));
  for (let round = 0; round < 3; round++) {
    setLoad(await cdn.run(10_000), 2, 30);
    setLoad(await cdn.run(10_000), 2, 1);
    setLoad(cdn, 1, 30);
  }
  assertDown(await cdn.run(290_000), []);
  assertDown(await cdn.run(20_000), ['lon-0']);
});
