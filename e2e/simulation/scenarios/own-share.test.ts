import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import { assertDown, change, forbidDown, keepsDown, kill, started } from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { SimulatedMonitor } from '../simulated-monitor.ts';

/** News keeps a cache awake for a while. */
const CALM_MS = 60_000;

/** Group `a` has two caches, and `b` has two cachegroups of this size. */
async function calmCdn(size: number, options: Partial<CdnOptions> = {}, members = 2) {
  const groups = {
    a: { members, cachegroups: { a1: 2 } },
    b: { members, cachegroups: { b1: size, b2: size } },
  };
  const cdn = await started(new SimulatedCdn({ groups, roundTripMs: 80, ...options }));
  await cdn.run(CALM_MS);
  return { cdn, first: cdn.monitors[0] ?? assert.fail() };
}

const awakeOf = (monitor: SimulatedMonitor): readonly string[] =>
  monitor.read(({ known }) => Array.from(known.caches.awake, ({ name }) => name));

async function documentOf(cdn: SimulatedCdn, monitor: SimulatedMonitor, route: string) {
  const [answer] = await askAll(cdn, [monitor], route);
  return JSON.parse(answer?.body ?? assert.fail(`${monitor.name} does not answer ${route}`));
}

/** Returns the requests for a route that the first monitor gets in the next minute. */
async function requestsOf(cdn: SimulatedCdn, route: string): Promise<number> {
  cdn.network.traffic.clear();
  await cdn.run(60_000);
  return cdn.network.traffic.get(cdn.monitors[0]?.name ?? assert.fail())?.get(route)?.requests ?? 0;
}

describe('a healthy cachegroup of another group', () => {
  for (const [name, options] of Object.entries<Partial<CdnOptions>>({
    'by default': {},
    'over both IP families': { families: ['ipv4', 'ipv6'] },
    'with protections': { protection: { fall: 2, minPercent: 50, maxErrorPercent: 10 } },
    'in another site': { groupsPerSite: 1 },
  }))
    it(`rests ${name}, except for a cache that is down`, async () => {
      const { cdn, first } = await calmCdn(6, options);
      assert.deepEqual(awakeOf(first), []);
      change(cdn, 'b1-3', { state: 'frozen' });
      await keepsDown(await cdn.run(15_000), ['b1-3'], 30_000);
      assert.deepEqual(awakeOf(first), ['b1-3']);
      change(cdn, 'b1-3', { state: 'healthy' });
      await keepsDown(await cdn.run(15_000), [], CALM_MS);
      assert.deepEqual(awakeOf(first), []);
    });

  it('takes as many updates with 40 caches as with 4', async (t) => {
    const updatesFor = async (size: number): Promise<number> => {
      const { cdn, first } = await calmCdn(size, {}, 1);
      const { mock } = t.mock.method(
        (first.monitoring.distributed ?? assert.fail()).decider.views,
        'noteReceived',
      );
      await cdn.run(30_000);
      return mock.callCount();
    };
    const [few, many] = [await updatesFor(4), await updatesFor(40)];
    assert.ok(few > 0 && many < 1.2 * few, `${few} and ${many} updates`);
  });

  it('gets a new poll time for each of its caches', async () => {
    const { cdn, first } = await calmCdn(6, { clockErrorMs: 0 });
    const { caches } = await documentOf(cdn, first, '/publish/CrStates');
    const agesMs = cdn.caches.map(({ name }) => first.machine.nowMs - Date.parse(caches[name].lastPoll));
    assert.ok(Math.max(...agesMs) < 12_000, `${agesMs}`);
  });

  it('follows a snapshot for each of its caches', async () => {
    const { cdn } = await calmCdn(6, { snapshotIntervalMs: 3000 });
    const statuses = new Map(['b1-0', 'b2-4'].map((name) => [name, 'ADMIN_DOWN'] as const));
    for (const group of ['a', 'b']) cdn.snapshots.set(group, { date: FIRST_SNAPSHOT.date + 1, statuses });
    await keepsDown(await cdn.run(9000), ['b1-0', 'b2-4'], CALM_MS);
  });

  it('has each of its caches polled when its group dies', async () => {
    const { cdn } = await calmCdn(6, { groupFailoverMs: 60_000 });
    kill(cdn, 'b');
    change(cdn, 'b2-5', { state: 'frozen' });
    await keepsDown(await cdn.run(15_000), ['b2-5'], 30_000);
  });
});

describe('the members of a group', () => {
  it('send their verdicts only in reports, and still show them as peers', async () => {
    const { cdn, first } = await calmCdn(2);
    change(cdn, 'a1-1', { state: 'withdrawn' });
    assert.equal(await requestsOf(cdn, '/publish/CrStates'), 0);
    const { peers } = await documentOf(cdn, first, '/publish/PeerStates');
    assert.deepEqual([peers['a-1']['a1-0'][0].value, peers['a-1']['a1-1'][0].value], [true, false]);
  });

  it('poll a Go monitor for its verdicts', async () => {
    const { cdn } = await calmCdn(2, { modes: { 'a-0': 'go' } });
    assert.ok((await requestsOf(cdn, '/publish/CrStates')) >= 20);
  });

  it('need no other request while their snapshots have different cachegroups', async () => {
    const { cdn, first } = await calmCdn(2, { snapshotIntervalMs: 3000 });
    const moves = new Map([['b1-0', 'b2']]);
    cdn.snapshots.set('a-1', { ...FIRST_SNAPSHOT, date: FIRST_SNAPSHOT.date + 1, moves });
    assert.equal(await requestsOf(cdn, '/publish/CrStates'), 0);
    const { peers } = await documentOf(cdn, first, '/publish/PeerStates');
    assert.deepEqual(Object.keys(peers['a-1']).sort(), ['a1-0', 'a1-1']);
  });

  it('notice the death and the return of a member', async () => {
    const { cdn, first } = await calmCdn(2);
    const { states } = first.monitoring.peering;
    forbidDown(cdn);
    cdn.monitors[1]?.kill();
    await cdn.run(9000);
    assert.equal(states.available.length, 0);
    assertDown(await cdn.start().run(20_000), []);
    assert.deepEqual([states.available.length, await requestsOf(cdn, '/publish/CrStates')], [1, 0]);
  });
});

it('the load of other groups refreshes slowly, until a client reads it', async (t) => {
  const { cdn, first } = await calmCdn(2);
  const { values } = first.monitoring.distributed ?? assert.fail();
  const receive = t.mock.method(values, 'receive');
  await cdn.run(60_000);
  assert.ok(receive.mock.callCount() < 30, `${receive.mock.callCount()} reports with values`);
  const loadOf = async (): Promise<number> =>
    (await documentOf(cdn, first, '/api/cache-statuses'))['b1-1'].load_average;
  for (const load of [2, 3, 4]) {
    change(cdn, 'b1-1', { load });
    assert.equal(await loadOf(), load - 1);
    await cdn.run(10_000);
  }
});

it('a router gets new times every 2 s if another group polls 4,000 caches, and a verdict at once', async () => {
  const groups = {
    a: { members: 1, cachegroups: { a1: 30 } },
    b: { members: 1, cachegroups: { b1: 4000 } },
  };
  const cdn = await started(new SimulatedCdn({ groups }));
  const first = cdn.monitors[0] ?? assert.fail();
  const versions = new Set<string>();
  for (let read = 0; read < 16; read++) {
    const { caches } = await documentOf(await cdn.run(500), first, '/publish/CrStates');
    versions.add(JSON.stringify(caches));
  }
  assert.ok(versions.size >= 4 && versions.size <= 5, `${versions.size} versions in 8 s`);

  change(cdn, 'a1-7', { state: 'withdrawn' });
  for (let read = 0; read < 40; read++) {
    const { caches } = await documentOf(await cdn.run(100), first, '/publish/CrStates');
    assert.equal(caches['a1-7'].isAvailable, first.isAvailable(cacheName('a1-7')));
  }
  assert.equal(first.isAvailable(cacheName('a1-7')), false);
});
