import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, monitorName } from '../../../common/ids.ts';
import type { KnownToOthers } from '../../../monitor/fleet/verdicts/knowledge.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  change,
  cutOwnersPath,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
} from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups: GROUPS, ...options }));

const BOTH = { families: ['ipv4', 'ipv6'] } as const;

describe('a cache is as slow for another group as for its owner', () => {
  for (const roundTripMs of [2, 300]) {
    for (const state of ['slow', 'trickling'] as const) {
      it(`${state}, ${roundTripMs} ms away`, async () => {
        const cdn = await cdnOf({ roundTripMs, queryTimeMs: 1000 });
        change(cdn, 'a1-0', { state });
        await keepsDown(await cdn.run(12_000), ['a1-0'], 15_000);
        cutOwnersPath(cdn);
        await keepsDown(cdn, ['a1-0'], 40_000);
      });
    }
  }

  it('but one slow second opinion takes no cache down', async () => {
    const cdn = await cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b }, roundTripMs: 2, queryTimeMs: 1000 });
    cutOwnersPath(cdn);
    change(cdn, 'a1-0', { state: 'slow' });
    const atDeputy = cdn.alive[1]?.read(({ known }) => known.caches.get(cacheName('a1-0')));
    while (atDeputy?.addresses[0]?.own === null) await cdn.run(10);
    change(cdn, 'a1-0', { state: 'healthy' });
    assert.equal(atDeputy?.addresses[0]?.own?.result, 'healthy');
    await keepsDown(cdn, [], 20_000);
  });

  it('but the time of the path does not count', async () => {
    const cdn = await cdnOf({ roundTripMs: 400, queryTimeMs: 200 });
    cutOwnersPath(cdn);
    await keepsDown(cdn, [], 40_000);
  });
});

describe('a last state ends', () => {
  it('when a dead cache moves to a new cachegroup', async () => {
    const groups = { a: { members: 1, cachegroups: { a1: 3, a3: 0 } } };
    const cdn = await cdnOf({ groups, snapshotIntervalMs: 1000 });
    cdn.snapshots.set('a', { date: FIRST_SNAPSHOT.date + 1, statuses: new Map([['a1-0', 'ADMIN_DOWN']]) });
    change(await cdn.run(5000), 'a1-0', { state: 'refusing', cachegroup: 'a3' });
    cdn.snapshots.set('a', {
      date: FIRST_SNAPSHOT.date + 2,
      statuses: new Map(),
      moves: new Map([['a1-0', 'a3']]),
    });
    await keepsDown(cdn, ['a1-0'], 30_000);
  });

  it('over IPv6 when a group with ipv4forboth takes over a dead region', async () => {
    const cdn = await cdnOf({ ...BOTH, pollingProtocols: { a: 'ipv4forboth', c: 'ipv4forboth' } });
    kill(cdn, 'b');
    change(cdn, 'b', { state: 'silent' });
    assertDown(await cdn.run(30_000), ['b1-0', 'b1-1']);
  });

  for (const groupsPerSite of [0, 1]) {
    it(`when ${groupsPerSite ? 'sites' : 'groups'} hear no other but reach most cachegroups, also after a restart`, async () => {
      const cdn = await cdnOf({ groupsPerSite });
      cdn.canConnect = (from, to) => from === to;
      change(await cdn.run(25_000), 'a2', { state: 'silent' });
      assertDown(await cdn.run(15_000), ['a2-0']);
      kill(cdn, 'b');
      assertDown(await cdn.start().run(30_000), ['a2-0']);
    });
  }

  for (const groupsPerSite of [0, 1]) {
    it(`before a restarted monitor serves one from a ${groupsPerSite ? 'site' : 'group'} that has missed the failure`, async () => {
      const cdn = await cdnOf({ groupsPerSite, groups: { ...GROUPS, b: { ...GROUPS.b, members: 2 } } });
      cdn.pathOf = ({ group }, { cachegroup }) => (group === 'a' && cachegroup !== 'a2' ? 'silent' : 'open');
      await cdn.run(15_000);
      cdn.canConnect = (from, to) => from.group !== 'a' || from === to;
      change(cdn, 'a1-0', { state: 'silent' });
      await cdn.run(30_000);
      assert.ok(cdn.alive[0]?.isAvailable(cacheName('a1-0')));
      cdn.alive[1]?.kill();
      const restarted = cdn.start().alive[1] ?? assert.fail();
      for (let leftMs = 15_000; leftMs > 0 && !restarted.answers; leftMs -= 50) await cdn.run(50);
      assertDown({ alive: [restarted], caches: cdn.caches }, ['a1-0']);
    });
  }

  it('but not when a lone group gets only the 403 of a firewall from most cachegroups', async () => {
    const cdn = new SimulatedCdn({ groups: GROUPS });
    cdn.pathOf = ({ group }, { site }) => (group === 'c' && site === 'a' ? 'forbidden' : 'open');
    await (await started(cdn)).run(30_000);
    for (const group of ['a', 'b']) kill(cdn, group);
    cdn.pathOf = (_, { site }) => (site === 'a' ? 'forbidden' : site === 'b' ? 'silent' : 'open');
    await keepsDown(cdn, [], 60_000);
  });

  it('but not when a group with most cachegroups loses its uplink', async () => {
    const cachegroups = { a1: 1, a2: 1, a3: 1, a4: 1 };
    const cdn = await cdnOf({ groups: { ...GROUPS, a: { members: 1, cachegroups } } });
    for (const group of ['b', 'c']) kill(cdn, group);
    await keepsDown(behindFirewalls(cdn), [], 60_000);
  });
});

for (const mode of ['legacy', 'go'] as const) {
  it(`a dead cache and a dead address go down beside ${mode} monitors`, async () => {
    const groups = { ...GROUPS, a: { ...GROUPS.a, members: 2 } };
    const cdn = await cdnOf({ ...BOTH, groups, modes: { 'a-0': mode, 'b-0': mode } });
    change(cdn, 'a1-0', { state: 'silent' });
    change(cdn, 'a1-1', { silentFamily: 'ipv4' });
    assertDown(await cdn.run(25_000), ['a1-0']);
    for (const monitor of cdn.alive) assert.equal(monitor.verdictOn(cacheName('a1-1')).ipv4Available, false);
  });
}

for (const options of [{}, { protection: { fall: 3 } }, { hasStatPolls: true }]) {
  it(`a starting monitor in legacy mode tries both IP families, with ${JSON.stringify(options)}`, async () => {
    const cdn = new SimulatedCdn({
      ...BOTH,
      ...options,
      groups: { a: GROUPS.a },
      modes: { 'a-0': 'legacy' },
    });
    change(cdn, 'a1', { silentFamily: 'ipv4' });
    change(cdn, 'a2', { state: 'silent' });
    await keepsDown(cdn.start(), ['a2-0'], 20_000);
    assertDown(cdn, ['a2-0']);
  });
}

it("a stand-in's verdict does not come back over the routes of Go", async () => {
  const cdn = await cdnOf({ modes: { 'a-0': 'go' }, protection: { minPercent: 75 } });
  change(cdn, 'a1', { load: 40 });
  cutOwnersPath(cdn);
  const { alive, caches } = await cdn.run(25_000);
  assertDown({ alive: alive.slice(1), caches }, []);
  forbidDown(cdn);
  await cdn.run(60_000);
  assert.equal(alive.slice(1).filter((one) => one.polls(cacheName('a1-0'))).length, 1);
});

it('a status in a held-back snapshot applies on top of a snapshot that one group has missed', async () => {
  const cdn = await cdnOf({
    groups: { ...GROUPS, c: { members: 1, cachegroups: { c1: 12 } } },
    snapshotIntervalMs: 1000,
  });
  const lost = cdn.caches.slice(-12).map(({ name }) => [name, 'missing'] as const);
  cdn.snapshots.set('b', { date: FIRST_SNAPSHOT.date + 1, statuses: new Map([['c1-0', 'ADMIN_DOWN']]) });
  await cdn.run(9000);
  cdn.snapshots.set('a', {
    date: FIRST_SNAPSHOT.date + 2,
    statuses: new Map<string, 'missing' | 'ADMIN_DOWN'>([...lost, ['a1-0', 'ADMIN_DOWN']]),
  });
  assertDown(await cdn.run(9000), ['a1-0', 'c1-0']);
  cdn.snapshots.set('c', { date: FIRST_SNAPSHOT.date + 3, statuses: new Map(lost) });
  assertDown(await cdn.run(9000), ['c1-0']);
});

it("an older owner's ADMIN_DOWN counts until that owner gets the snapshot that ends it", async () => {
  const cdn = await cdnOf({ modes: { 'a-0': 'legacy' }, snapshotIntervalMs: 1000 });
  cdn.snapshots.set('a', { date: FIRST_SNAPSHOT.date + 1, statuses: new Map([['a1-0', 'ADMIN_DOWN']]) });
  assertDown(await cdn.run(9000), ['a1-0']);
  const newest = { date: FIRST_SNAPSHOT.date + 2, statuses: new Map() };
  cdn.snapshots.set('c', newest);
  await keepsDown(cdn, ['a1-0'], 30_000);
  cdn.snapshots.set('a', newest);
  assertDown(await cdn.run(9000), []);
});

it('a cache that dies and returns has no lost path, and a drained one does not fail', async () => {
  const cdn = await cdnOf({
    groups: { ...GROUPS, a: { ...GROUPS.a, members: 3 } },
    snapshotIntervalMs: 1000,
  });
  for (const state of ['silent', 'refusing', 'erroring'] as const) {
    change(cdn, 'a1-0', { state });
    change(await cdn.run(13_300), 'a1-0', { state: 'healthy' });
    await cdn.run(9000);
  }
  cdn.snapshots.set('b', { date: FIRST_SNAPSHOT.date + 1, statuses: new Map([['a1-0', 'ADMIN_DOWN']]) });
  await cdn.run(9000);
  cdn.snapshots.set('b', { date: FIRST_SNAPSHOT.date + 2, statuses: new Map() });
  for (const answer of await askAll(await cdn.run(9000), cdn.alive, '/api/changes')) {
    const { changes }: { changes: { name: string; kind: string; reason: string }[] } = JSON.parse(
      answer?.body ?? '',
    );
    const own = changes.filter(
      ({ name, kind }) => name === 'a1-0' && !['up', 'disputed', 'agreed'].includes(kind),
    );
    assert.deepEqual(own.map(({ kind }) => kind).sort(), ['down', 'down', 'down', 'out']);
    assert.equal(own.find(({ kind }) => kind === 'out')?.reason, 'ADMIN_DOWN - available');
  }
});

it("/publish/DistributedPeerStates has the other group's verdict", async () => {
  const cdn = await cdnOf();
  cutOwnersPath(cdn);
  assertDown(await cdn.run(20_000), []);
  const [answer] = await askAll(cdn, cdn.alive.slice(-1), '/publish/DistributedPeerStates');
  const { a } = JSON.parse(answer?.body ?? '').peers;
  assert.deepEqual([a['a1-0'][0].value, a['a2-0'][0].value], [false, true]);
});

describe('the late news of an older monitor keeps its age', () => {
  const addressIn = ({ caches }: KnownToOthers, name: string) =>
    caches.get(cacheName(name))?.addresses[0] ?? assert.fail();

  it('if it is the verdict of a member', async () => {
    const groups = { ...GROUPS, a: { ...GROUPS.a, members: 2 } };
    const cdn = new SimulatedCdn({ groups, modes: { 'a-1': 'go' } });
    cdn.roundTripMs = () => 600;
    await started(cdn);
    for (let ms = 0; ms < 6000; ms += 100) {
      (await cdn.run(100)).alive[0]?.read(({ known: knowledge }) => {
        const verdict = addressIn(knowledge, 'a1-0').observations.find(
          ({ observer }) => observer.name === 'a-1',
        );
        const ageMs = knowledge.self.heardMs - (verdict ?? assert.fail()).atMs;
        assert.ok(ageMs >= 400, `it seems ${ageMs} ms old`);
      });
    }
  });
});

it('a monitor in legacy mode announces that it has no reports, which saves the requests for them', async () => {
  const cdn = await cdnOf({ modes: { 'a-0': 'legacy' } });
  cdn.network.traffic.clear();
  await cdn.run(60_000);
  const routes = cdn.network.traffic.get(monitorName('a-0')) ?? assert.fail();
  assert.deepEqual([routes.has('/publish/CrStates'), routes.has('/api/observations')], [true, false]);
});
