import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { FORGET_MS } from '../../../monitor/fleet/verdicts/timing.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  change,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, ...options }));

const statusesOf = async (cdn: SimulatedCdn, route = '/publish/CrStates'): Promise<unknown[]> =>
  (await askAll(cdn, cdn.alive, route)).map((answer) => answer?.status);

describe('a monitor that hears no other', () => {
  function setEgress(cdn: SimulatedCdn, isUp: boolean): SimulatedCdn {
    cdn.canConnect = (from, to) => isUp || (from.group === 'b') === (to.group === 'b');
    cdn.pathOf = ({ group }, { site }) => (isUp || group !== 'b' || site === 'b' ? 'open' : 'silent');
    return cdn;
  }

  for (const groupsPerSite of [0, 1]) {
    it(`${groupsPerSite ? 'site' : 'group'} refuses routers until it has caught up, but stays ready`, async () => {
      const cdn = await setEgress(await cdnOf({ groupsPerSite }), false).run(10_000);
      for (const route of ['/publish/CrStates', '/api/cache-health/b1-0'])
        assert.deepEqual(await statusesOf(cdn, route), [200, 503, 200], route);
      for (const route of ['/readyz', '/healthz', '/publish/CrConfig', '/publish/CrStates?local'])
        assert.deepEqual(await statusesOf(cdn, route), [200, 200, 200], route);
      assert.match(cdn.alive[1]?.refusal ?? '', /last states of 5 of 7 caches/);
      assert.match((await askAll(cdn, cdn.alive, '/metrics'))[1]?.body ?? '', /^tm_cut_off 1$/m);
      change(cdn, 'a1-0', { state: 'silent' });
      await keepsDown(await cdn.run(9000), ['a1-0'], 60_000);
      await keepsDown(setEgress(cdn, true), ['a1-0'], 15_000);
      assertDown(cdn, ['a1-0']);
    });
  }

  for (const options of [{ protocol: 'pessimistic' }, { secondOpinionMs: 0 }] as const) {
    it(`has its failing caches polled by the others, with ${JSON.stringify(options)}`, async () => {
      const groups = { ...GROUPS, b: { members: 1, cachegroups: { b1: 1, b2: 1 } } };
      const cdn = await setEgress(await cdnOf({ groups, ...options }), false).run(20_000);
      const others = cdn.alive.filter(({ group }) => group !== 'b');
      const { pathOf } = cdn;
      cdn.pathOf = (one, cache, ...rest) =>
        one.group === 'b' && cache.name === 'b1-0' ? 'silent' : pathOf(one, cache, ...rest);
      for (const state of ['silent', 'healthy'] as const) {
        change(cdn, 'b1', { state });
        await cdn.run(15_000);
        for (const one of others)
          assert.equal(one.isAvailable(cacheName('b1-0')), state === 'healthy', state);
      }
    });
  }

  it('can be replaced in a rollout, even after the other sites are forgotten', async () => {
    const cdn = await cdnOf({ groupsPerSite: 1, groups: { ...GROUPS, b: { ...GROUPS.b, members: 2 } } });
    for (const group of ['a', 'c']) kill(cdn, group);
    forbidDown(setEgress(cdn, false));
    for (const monitor of (await cdn.run(FORGET_MS + 60_000)).alive) {
      monitor.kill();
      await cdn.start((_, group) => group === 'b').run(20_000);
      assert.deepEqual(await statusesOf(cdn, '/readyz'), [200, 200]);
      assert.deepEqual(await statusesOf(cdn), [503, 503]);
    }
  });

  it('and has most caches itself refuses routers only if it has lost the rest', async () => {
    const groups = { ...GROUPS, b: { members: 1, cachegroups: { b1: 8 } } };
    assert.deepEqual(
      await statusesOf(await setEgress(await cdnOf({ groups }), false).run(10_000)),
      [200, 503, 200],
    );
    const cdn = await started(behindFirewalls(new SimulatedCdn({ groups })));
    for (const group of ['a', 'c']) kill(cdn, group);
    assertDown(await cdn.run(30_000), []);
  });

  it('keeps answering if there is only one other group', async () => {
    const cdn = await cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } });
    assert.deepEqual(await statusesOf(await setEgress(cdn, false).run(30_000)), [200, 200]);
  });

  it('keeps answering if it reaches the caches', async () => {
    const cdn = await cdnOf();
    for (const group of ['a', 'c']) kill(cdn, group);
    for (let ms = 0; ms < 70_000; ms += 500) assertDown(await cdn.run(500), []);
  });
});

describe('groups behind one uplink', () => {
  /** Each of `count` groups has the same share of nine cachegroups, `x0` to `x8`. */
  function room(count: number, size: number, more: Partial<CdnOptions> = {}): Promise<SimulatedCdn> {
    const groups = Array.from({ length: count }, (_, group) => {
      const own = Array.from({ length: 9 / count }, (_, index) => [`x${group + count * index}`, size]);
      return [`g${group}`, { members: count === 1 ? 2 : 1, cachegroups: Object.fromEntries(own) }];
    });
    return cdnOf({ groups: Object.fromEntries(groups), roundTripMs: 2, snapshotIntervalMs: 3000, ...more });
  }

  /** Silences all but the first `left` cachegroups, and returns their caches. */
  function silence(cdn: SimulatedCdn, left: number): string[] {
    cdn.pathOf = (_, { cachegroup }) => (cachegroup < `x${left}` ? 'open' : 'silent');
    return cdn.caches.flatMap(({ name, cachegroup }) => (cachegroup < `x${left}` ? [] : name));
  }

  const variants = [
    [1, 1, {}],
    [3, 4, { protocol: 'pessimistic' }],
    [3, 2, { families: ['ipv4', 'ipv6'], protection: { fall: 3, rise: 2 } }],
  ] as const;
  for (const [count, size, more] of variants) {
    it(`take no cache down when it fails: ${count} groups, ${JSON.stringify(more)}`, async () => {
      const cdn = await room(count, size, more);
      forbidDown(cdn);
      for (const ms of [16_000, 17_300, 18_600]) {
        silence(cdn, 2);
        assertDown(await cdn.run(ms), []);
        for (const answer of await askAll(cdn, cdn.alive, '/metrics'))
          assert.match(answer?.body ?? '', /^tm_cut_off 1$/m);
        for (const answer of await askAll(cdn, cdn.alive, '/api/overview', 100))
          assert.match(JSON.parse(answer?.body ?? '').uplinkProblem, /7 of 9 cachegroups are silent/);
        silence(cdn, 9);
        assertDown(await cdn.run(15_000), []);
        for (const answer of await askAll(cdn, cdn.alive, '/metrics'))
          assert.match(answer?.body ?? '', /^tm_cut_off 0$/m);
      }
      assert.equal(cdn.alive[0]?.log.filter((line) => line.includes('seems cut off')).length, 3);
    });
  }

  it('pass a drain and a death in the building on while it is down', async () => {
    const cdn = await room(3, 2);
    silence(cdn, 2);
    const statuses = new Map([['x8-0', 'ADMIN_DOWN' as const]]);
    (await cdn.run(20_000)).snapshots.set('g0', { date: FIRST_SNAPSHOT.date + 1, statuses });
    change(cdn, 'x0-0', { state: 'silent' });
    assertDown(await cdn.run(9000), ['x0-0', 'x8-0']);
    change(cdn, 'x1', { state: 'silent' });
    assertDown(await cdn.run(9000), ['x0-0', 'x1-0', 'x1-1', 'x8-0']);
  });

  it('refuse routers while it is down only if they hear at most half of each other', async () => {
    const cdn = await room(3, 2);
    forbidDown(cdn);
    silence(cdn, 1);
    kill(await cdn.run(20_000), 'g2');
    assert.deepEqual(await statusesOf(await cdn.run(20_000)), [200, 200]);
    kill(cdn, 'g1');
    assert.deepEqual(await statusesOf(await cdn.run(20_000)), [503]);
  });

  it('can restart one after the other meanwhile', async () => {
    const cdn = await room(3, 2);
    forbidDown(cdn);
    silence(cdn, 1);
    for (const monitor of (await cdn.run(20_000)).alive) {
      monitor.kill();
      assert.deepEqual(await statusesOf(await cdn.start().run(20_000), '/readyz'), [200, 200, 200]);
      assertDown(cdn, []);
    }
  });

  it('follow the snapshot once the lost caches are ADMIN_DOWN', async () => {
    const cdn = await room(3, 2);
    const lost = silence(cdn, 2);
    const statuses = new Map(lost.map((name) => [name, 'ADMIN_DOWN' as const]));
    (await cdn.run(20_000)).snapshots.set('g0', { date: FIRST_SNAPSHOT.date + 1, statuses });
    assertDown(await cdn.run(15_000), lost);
  });

  it('follow the snapshot once all caches are ONLINE, so that none is polled', async () => {
    const cdn = await room(3, 2);
    silence(cdn, 2);
    const statuses = new Map(cdn.caches.map(({ name }) => [name, 'ONLINE' as const]));
    (await cdn.run(20_000)).snapshots.set('g0', { date: FIRST_SNAPSHOT.date + 1, statuses });
    assertDown(await cdn.run(15_000), []);
  });

  it('report two thirds of the cachegroups down within 9 s, and more that die later', async () => {
    const cdn = await room(3, 2);
    for (const left of [3, 1]) {
      const lost = silence(cdn, left);
      assertDown(await cdn.run(9000), lost);
    }
  });

  for (const more of [
    { roundTripMs: 100 },
    { roundTripMs: 12 },
    { groupsPerSite: 1 },
    { uplinks: { g0: 'one', g1: 'two', g2: 'three' } },
  ]) {
    it(`do not include those with ${JSON.stringify(more)}, which confirm each other`, async () => {
      const cdn = await room(3, 2, more);
      const lost = silence(cdn, 1);
      assertDown(await cdn.run(9000), lost);
    });
  }
});
