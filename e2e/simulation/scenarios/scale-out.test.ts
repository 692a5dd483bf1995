import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName } from '../../../common/ids.ts';
import { type Costs, countCosts } from '../costs.ts';
import { assertDown, change, forbidDown, keepsDown, started, starve } from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { SimulatedMonitor } from '../simulated-monitor.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

/** Seven groups, each with one cachegroup of four caches. */
function cdnOf(options: Partial<CdnOptions> = {}, members = 1): SimulatedCdn {
  const groups = Object.fromEntries(
    NAMES.map((name) => [name, { members, cachegroups: { [`${name}1`]: 4 } }]),
  );
  return new SimulatedCdn({ groups, roundTripMs: 80, groupFailoverMs: 60_000, ...options });
}

/** Returns the requests that a cache gets per interval in the next 30 s. */
async function pollsOf(cdn: SimulatedCdn, cache: string): Promise<number> {
  cdn.network.polls.clear();
  await cdn.run(10 * cdn.rules.intervalMs);
  return (cdn.network.polls.get(cacheName(cache)) ?? 0) / 10;
}

const NONE = NAMES.map(() => 0);

const opinionsOf = ({ monitors }: SimulatedCdn): readonly number[] =>
  monitors.map(({ monitoring }) => monitoring.extraPolls.total);

/** Freezes a cache, and returns the monitors that keep polling it. */
async function deputiesOfDead(cdn: SimulatedCdn, cache: string): Promise<readonly SimulatedMonitor[]> {
  change(cdn, cache, { state: 'frozen' });
  assertDown(await cdn.run(9000), [cache]);
  const before = opinionsOf(await cdn.run(6000));
  const after = opinionsOf(await cdn.run(6000));
  const deputies = cdn.monitors.filter((_, index) => after[index] !== before[index]);
  assert.equal(deputies.length, 3);
  return deputies;
}

it('three times the groups cost a failing cache no more polls, and a monitor no more than their links', async () => {
  const costsOf = async (groups: number): Promise<Costs[]> => {
    const phases: Costs[] = [];
    for await (const costs of countCosts({ groups, members: 2, caches: 180, deadPercent: 25 }))
      phases.push(costs);
    return phases;
  };
  const [few, many] = [await costsOf(3), await costsOf(9)];
  for (const [index, costs] of many.entries()) {
    const { phase, healthyDown, deadUpUntilMs, pollsPerLive, pollsPerDead, routes } = costs;
    const text = `${phase}: ${JSON.stringify({ ...costs, routes: [...routes] })}`;
    assert.ok(healthyDown === 0 && deadUpUntilMs <= 9000 && pollsPerLive < 2.5, text);
    assert.ok(pollsPerDead <= 6 && pollsPerDead > 2 === (phase !== 'calm'), text);
    const [now, before] = [routes, few[index]?.routes].map(
      (one) => one?.get('/api/observations')?.bytes ?? 0,
    );
    // Each monitor has nine links instead of three. One is to its other member, whose reports are a little smaller.
    assert.ok(
      now !== undefined && before !== undefined && now < 3.1 * before,
      `${text}, against ${before} bytes`,
    );
  }
});

it('healthy caches of another group cost no bytes', async () => {
  const bytesFor = async (size: number): Promise<number> => {
    const groups = {
      a: { members: 1, cachegroups: { a1: size } },
      b: { members: 1, cachegroups: { b1: size } },
    };
    const cdn = await started(new SimulatedCdn({ groups }));
    cdn.network.traffic.clear();
    await cdn.run(30_000);
    return [...cdn.network.traffic.values()][0]?.get('/api/observations')?.sentBytes ?? Number.NaN;
  };
  assert.ok((await bytesFor(200)) < 1.2 * (await bytesFor(2)));
});

it('a member with another snapshot is asked early for reports at most four times a second, and never for CrStates', async () => {
  const groups = { a: { members: 2, cachegroups: { a1: 49, a2: 1 } } };
  const cdn = new SimulatedCdn({ groups, intervalMs: 1000, peerIntervalMs: 1000 });
  cdn.snapshots.set('a-1', { ...FIRST_SNAPSHOT, moves: new Map([['a1-1', 'a2']]) });
  await started(cdn);
  cdn.network.traffic.clear();
  for (const cache of cdn.caches) {
    cache.state = 'withdrawn';
    await cdn.run(200);
  }
  const traffic = [...cdn.network.traffic.values()][0];
  const requests = traffic?.get('/api/observations')?.requests ?? 0;
  // Eleven are regular, and four early ones may come at once.
  assert.ok(requests > 10 && requests <= 55, `${requests} requests in 10 s`);
  assert.equal(traffic?.get('/publish/CrStates'), undefined);
});

it('a monitor with other caches in its snapshot gets rows instead of summaries', async () => {
  const cdn = await started(cdnOf({ snapshotIntervalMs: 3000 }));
  cdn.snapshots.set('b', {
    date: FIRST_SNAPSHOT.date + 1,
    statuses: new Map([[cacheName('a1-0'), 'ONLINE']]),
  });
  change(cdn, 'c1-2', { state: 'withdrawn' });
  await cdn.run(9000);
  await keepsDown(cdn, ['c1-2'], 30_000);
  for (const monitor of cdn.monitors)
    assert.ok(cdn.caches.every(({ name }) => !monitor.read((mode) => mode.isUnknown(name))));
});

describe('deputies', () => {
  for (const state of ['frozen', 'erroring'] as const)
    it(`give a cache that is ${state} three polls beside its owner's`, async () => {
      const cdn = await started(cdnOf({}, 2));
      change(cdn, 'a1-0', { state });
      assertDown(await cdn.run(9000), ['a1-0']);
      const polls = await pollsOf(cdn, 'a1-0');
      assert.ok(polls > 4.5 && polls < 5.5, `${polls} polls`);
    });

  for (const helper of NAMES.slice(1))
    it(`include ${helper} at once if only it reaches a cachegroup`, async () => {
      const cdn = await started(cdnOf());
      forbidDown(cdn);
      cdn.pathOf = ({ group }, { site }) => (site === 'a' && group !== helper ? 'silent' : 'open');
      await cdn.run(20_000);
      assert.ok(cdn.monitors.some((monitor) => monitor.group === helper && monitor.polls(cacheName('a1-0'))));
    });

  for (const delayMs of [700, 1400, 2100])
    it(`repeat an answer that the owner's failure overtakes, with a cut after ${delayMs} ms`, async () => {
      const cdn = await (await started(cdnOf())).run(delayMs);
      forbidDown(cdn);
      cdn.pathOf = ({ group }, { site }) => (site === 'a' && group !== 'f' ? 'silent' : 'open');
      assertDown(await cdn.run(9000), []);
    });

  it('are found for all cachegroups at once, if each is left with one group', async () => {
    const cdn = await started(cdnOf());
    forbidDown(cdn);
    for (const [index, helper] of NAMES.entries()) {
      const site = NAMES[(index + 1) % NAMES.length];
      const before = cdn.pathOf;
      cdn.pathOf = (from, to, family) =>
        to.site === site && from.group !== helper ? 'refused' : before(from, to, family);
    }
    assertDown(await cdn.run(15_000), []);
  });

  it('bring a dead cachegroup back if any group reaches it again', async () => {
    const cdn = await started(cdnOf());
    for (const helper of ['d', 'g']) {
      cdn.pathOf = (_, { site }) => (site === 'a' ? 'silent' : 'open');
      assertDown(await cdn.run(30_000), ['a1-0', 'a1-1', 'a1-2', 'a1-3']);
      cdn.pathOf = ({ group }, { site }) => (site === 'a' && group !== helper ? 'silent' : 'open');
      assertDown(await cdn.run(9000), []);
    }
  });

  it('do not delay a verdict if only one of them is busy', async (t) => {
    const cdn = await started(cdnOf());
    const [busy] = (await deputiesOfDead(cdn, 'a1-0')) as [SimulatedMonitor];
    t.mock.method(busy.monitoring.extraPolls, 'send', () => {});
    starve(cdn, busy, 200);
    await cdn.run(5000);
    change(cdn, 'a1-1', { state: 'frozen' });
    assertDown(await cdn.run(9000), ['a1-0', 'a1-1']);
  });

  it('do not delay a verdict in a handover if the second group fails too, although all of them are busy', async (t) => {
    const cdn = await started(cdnOf({}, 2));
    const shared = cachegroupName('a1');
    const groups = cdn.document.groups.map((one) =>
      one.name === 'b' ? { ...one, cachegroups: [...one.cachegroups, shared] } : one,
    );
    cdn.assign({ ...cdn.document, groups });
    await cdn.run(15_000);
    for (const busy of await deputiesOfDead(cdn, 'a1-0')) {
      t.mock.method(busy.monitoring.extraPolls, 'send', () => {});
      starve(cdn, busy, 200);
    }
    await cdn.run(5000);
    change(cdn, 'a1-1', { state: 'frozen' });
    assertDown(await cdn.run(12_000), ['a1-0', 'a1-1']);
  });

  it("do not bring a dead member's answer back if they get busy after the wait", async () => {
    const groups = Object.fromEntries(
      ['a', 'b'].map((name) => [name, { members: 2, cachegroups: { [`${name}1`]: 4 } }]),
    );
    const cdn = await started(cdnOf({ groups, timeoutMs: 30_000, peerIntervalMs: 5000 }));
    cdn.monitors[0]?.kill();
    change(cdn, 'a1-0', { state: 'full' });
    assertDown(await cdn.run(29_000), ['a1-0']);
    for (const monitor of cdn.alive) starve(cdn, monitor, 200);
    await keepsDown(cdn, ['a1-0'], 15_000);
  });

  it('are joined by the next monitors if their second opinions do not arrive', async (t) => {
    const cdn = await started(cdnOf({ groupFailoverMs: 0 }));
    for (const { monitoring } of await deputiesOfDead(cdn, 'a1-0'))
      t.mock.method(monitoring.extraPolls, 'send', () => {});
    change(cdn, 'a1-0', { state: 'healthy' });
    cdn.pathOf = ({ group }, { name }) => (group === 'a' && name === 'a1-0' ? 'silent' : 'open');
    assertDown(await cdn.run(6000), ['a1-0']);
    assertDown(await cdn.run(18_000), []);
  });

  it('get the time for second opinions that have to queue', async () => {
    const groups = {
      a: { members: 1, cachegroups: { a1: 5000 } },
      b: { members: 1, cachegroups: { b1: 2 } },
    };
    const cdn = await started(new SimulatedCdn({ groups, groupFailoverMs: 0, roundTripMs: 400 }));
    forbidDown(cdn);
    const lost = new Set(cdn.caches.filter((_, index) => index % 10 > 0));
    cdn.pathOf = ({ group }, cache) => (group === 'a' && lost.has(cache) ? 'silent' : 'open');
    assertDown(await cdn.run(15_000), []);
  });
});

describe('at the start', () => {
  it('a group without a snapshot is not taken for dead', async () => {
    const cdn = cdnOf();
    cdn.reachesTrafficOps = ({ group }) => group !== 'a';
    await cdn.start().run(30_000);
    assert.deepEqual(opinionsOf(cdn), NONE);
    assertDown(
      { caches: cdn.caches, alive: (await cdn.run(50_000)).alive.filter(({ group }) => group !== 'a') },
      [],
    );
  });

  it('the first polls of healthy caches travel as summaries', async () => {
    const bytesFor = async (size: number): Promise<number> => {
      const groups = Object.fromEntries(
        ['a', 'b'].map((name) => [name, { members: 1, cachegroups: { [`${name}1`]: size } }]),
      );
      const cdn = await started(new SimulatedCdn({ groups }));
      return [...cdn.network.traffic.values()][0]?.get('/api/observations')?.sentBytes ?? Number.NaN;
    };
    const [few, many] = [await bytesFor(100), await bytesFor(1000)];
    assert.ok(many < 2 * few, `${many} bytes against ${few}`);
  });

  it('three monitors poll the caches of a dead group', async () => {
    const cdn = cdnOf();
    assertDown(await cdn.start((_, group) => group !== 'a').run(20_000), []);
    assert.ok((await pollsOf(cdn, 'a1-0')) < 3.5);
  });
});

describe('a monitor that is short of CPU', () => {
  it('blames no cache for its own lateness', async () => {
    const cdn = await started(cdnOf());
    forbidDown(cdn);
    starve(cdn, cdn.monitors[0] as SimulatedMonitor, 1200);
    await cdn.run(60_000);
    assert.deepEqual(opinionsOf(cdn), NONE);
  });

  it('waits longer at its start for a group that it has not heard yet', async () => {
    const cdn = cdnOf();
    cdn.canConnect = (from, to) => from.group !== 'a' && to.group !== 'a';
    for (const monitor of cdn.start().monitors) starve(cdn, monitor, 400);
    await cdn.run(55_000);
    assert.deepEqual(opinionsOf(cdn), NONE);
    cdn.canConnect = () => true;
    assertDown(await cdn.run(15_000), []);
  });

  it('waits only a little longer for a dead group if it is only a little late', async () => {
    const cdn = cdnOf();
    for (const monitor of cdn.start((_, group) => group !== 'a').monitors) starve(cdn, monitor, 160);
    assertDown(await cdn.run(25_000), []);
  });

  it('stops waiting for a dead group as soon as it has enough CPU', async () => {
    const cdn = cdnOf();
    for (const monitor of cdn.start((_, group) => group !== 'a').monitors) starve(cdn, monitor, 400, 10_000);
    assertDown(await cdn.run(25_000), []);
  });

  it('waits longer for the news of other groups before it polls their caches', async () => {
    const cdn = await started(cdnOf());
    const [monitor] = cdn.monitors as [SimulatedMonitor];
    const hasOwnersAnswer = (): boolean =>
      monitor.read(
        ({ known }) => known.caches.get(cacheName('b1-0'))?.addresses[0]?.decision.row === 'owner',
      );
    starve(cdn, monitor, 300);
    await cdn.run(10_000);
    cdn.canConnect = (from) => from !== monitor;
    await cdn.run(7000);
    assert.equal(hasOwnersAnswer(), true);
    await cdn.run(15_000);
    assert.equal(hasOwnersAnswer(), false);
  });

  it('still finds a dead cachegroup, and keeps it down', async () => {
    const cdn = await started(cdnOf());
    for (const monitor of cdn.monitors) starve(cdn, monitor, 800);
    await cdn.run(10_000);
    change(cdn, 'a1', { state: 'frozen' });
    await cdn.run(30_000);
    for (let second = 0; second < 20; second++) {
      await keepsDown(cdn, ['a1-0', 'a1-1', 'a1-2', 'a1-3'], 1000);
      assert.equal(
        cdn.monitors[0]?.read((mode) => mode.isUnknown(cacheName('a1-0'))),
        false,
      );
    }
  });
});
