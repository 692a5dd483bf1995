import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import { ask, askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  cachesOf,
  change,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { PathState } from '../world.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, snapshotIntervalMs: 3000, ...options });

/** Lets nothing leave the place `a`. Requests from outside still arrive. */
function cutEgress(cdn: SimulatedCdn, path: PathState = 'silent'): SimulatedCdn {
  cdn.canConnect = (from, to) => from.place !== 'a' || to.place === 'a';
  cdn.pathOf = (from, to) => (from.place !== 'a' || to.place === 'a' ? 'open' : path);
  return cdn;
}

describe('one group, as the chart installs it', () => {
  /** The cachegroups `in0` and `in1` are in its building, and `out0` to `out2` are `roundTripMs` away. */
  function oneGroup(roundTripMs: number, options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> {
    const cachegroups = { in0: 2, in1: 1, out0: 2, out1: 2, out2: 1 };
    const cdn = cdnOf({ groups: { a: { members: 2, cachegroups } }, roundTripMs, ...options });
    for (const cache of cdn.caches) if (cache.name.startsWith('out')) cache.place = cache.cachegroup;
    return started(cdn);
  }

  for (const [roundTripMs, state] of [
    [2, 'refusing'],
    [30, 'refusing'],
    [30, 'frozen'],
  ] as const) {
    it(`reports a bad release within 15 s: all but one cachegroup are ${state}, ${roundTripMs} ms away`, async () => {
      const cdn = await oneGroup(roundTripMs);
      for (const prefix of ['in1', 'out']) change(cdn, prefix, { state });
      await cdn.run(15_000);
      for (const monitor of cdn.alive)
        assert.ok(monitor.answers && cachesOf(cdn, 'out').every((name) => !monitor.isAvailable(name)));
      assertDown(await cdn.run(15_000), ['in1-0', ...cachesOf(cdn, 'out')]);
    });
  }

  it('reports all other cachegroups down if one beyond the uplink answers', async () => {
    const cdn = await oneGroup(8);
    for (const prefix of ['in', 'out0', 'out1']) change(cdn, prefix, { state: 'silent' });
    assertDown(await cdn.run(9000), cachesOf(cdn, '').slice(0, -1));
  });

  for (const path of ['silent', 'blocked'] as const) {
    it(`takes no cache down if its uplink is ${path}, although two of five cachegroups answer`, async () => {
      const cdn = cutEgress(await oneGroup(8), path);
      await keepsDown(cdn, [], 30_000);
      cdn.alive[0]?.kill();
      await keepsDown(cdn.start(), [], 30_000);
      assertDown(cdn, []);
    });
  }

  for (const state of ['silent', 'refusing'] as const) {
    it(`answers 503 while all caches are ${state}, until all are drained`, async () => {
      const cdn = await oneGroup(30);
      const drain = (count: number): unknown =>
        cdn.snapshots.set('a', {
          date: FIRST_SNAPSHOT.date + count,
          statuses: new Map(cdn.caches.slice(0, count).map(({ name }) => [name, 'ADMIN_DOWN'])),
        });
      change(cdn, '', { state });
      drain(7);
      for (const { refusal } of (await cdn.run(20_000)).alive)
        assert.match(refusal ?? '', /no cache has answered/);
      drain(8);
      assertDown(await cdn.run(9000), cachesOf(cdn, ''));
      cdn.alive[0]?.kill();
      assertDown(await cdn.start().run(20_000), cachesOf(cdn, ''));
    });
  }
});

it('one group needs no regular poll beyond its uplink to take a cachegroup down', async () => {
  for (let delayMs = 0; delayMs < 3000; delayMs += 300) {
    const cdn = cdnOf({ groups: { a: { members: 1, cachegroups: { in0: 4, out0: 2, out1: 1 } } } });
    for (const name of ['out0', 'out1']) change(cdn, name, { place: name });
    change(await (await started(cdn)).run(delayMs), 'out0', { state: 'silent' });
    assertDown(await cdn.run(7500), cachesOf(cdn, 'out0'));
  }
});

it('cut-off groups take nothing down, although firewalls let each see only one distant cachegroup', async () => {
  const groups = {
    a: { members: 1, cachegroups: { a1: 1, out0: 2 } },
    b: { members: 1, cachegroups: { b1: 2, out1: 1 } },
  };
  for (let delayMs = 0; delayMs < 3000; delayMs += 500) {
    const cdn = cdnOf({ groups, places: { b: 'a' } });
    for (const name of ['out0', 'out1']) change(cdn, name, { place: name });
    await (await started(behindFirewalls(cdn))).run(delayMs);
    cdn.pathOf = ({ group }, { site, place }) => (group === site && place === 'a' ? 'open' : 'silent');
    await keepsDown(cdn, [], 15_000);
  }
});

it('a distant cachegroup goes down within 9 s, although the only distant group has just died', async () => {
  for (let delayMs = 0; delayMs < 3000; delayMs += 500) {
    const groups = { a: { members: 1, cachegroups: { a1: 4, out: 1 } }, b: GROUPS.b };
    const cdn = cdnOf({ groups, roundTripMs: 40 });
    change(cdn, 'out', { place: 'out' });
    kill(await (await started(cdn)).run(delayMs), 'b');
    change(cdn, 'out', { state: 'silent' });
    assertDown(await cdn.run(9000), ['out-0']);
  }
});

describe('the key `uplink`', () => {
  /** Two buildings, 30 ms apart, reach the cachegroups `x` only through one gateway. */
  async function behindGateway(statesUplinks: boolean): Promise<SimulatedCdn> {
    const groups = {
      a: { members: 1, cachegroups: { a1: 1, x1: 1 } },
      b: { members: 1, cachegroups: { b1: 1, x2: 1 } },
    };
    const cdn = cdnOf({ groups, uplinks: statesUplinks ? { a: 'gateway', b: 'gateway' } : {} });
    for (const cache of cdn.caches) if (cache.name.startsWith('x')) cache.place = cache.cachegroup;
    cdn.roundTripMs = (one, other) => (one === other ? 2 : (one + other).includes('x') ? 80 : 30);
    (await started(cdn)).pathOf = (_, { name }) => (name.startsWith('x') ? 'silent' : 'open');
    return cdn.run(20_000);
  }

  it('keeps distant groups with the same name from confirming each other', async () => {
    assertDown(await behindGateway(true), []);
    assertDown(await behindGateway(false), ['x1-0', 'x2-0']);
  });
});

it('a data centre with two groups that loses power is one place, and goes down', async () => {
  const groups = { ...GROUPS, d: { members: 1, cachegroups: { d1: 1 } } };
  const cdn = await started(cdnOf({ groups, places: { b: 'a', d: 'c' } }));
  for (const group of ['c', 'd']) {
    kill(cdn, group);
    change(cdn, group, { state: 'silent' });
  }
  assertDown(await cdn.run(15_000), ['c1-0', 'c1-1', 'd1-0']);
});

it('a distant site goes down although the neighbouring group has died too, if its caches still answer', async () => {
  const cdn = await started(cdnOf({ places: { b: 'a' } }));
  for (const group of ['b', 'c']) kill(cdn, group);
  change(cdn, 'c', { state: 'silent' });
  assertDown(await cdn.run(15_000), cachesOf(cdn, 'c'));
});

describe('what has left is forgotten:', () => {
  /** Gives the cachegroups of `c` to `b`. */
  function retire(cdn: SimulatedCdn): SimulatedCdn {
    const [a, b] = cdn.document.groups;
    assert.ok(a !== undefined && b !== undefined);
    kill(cdn, 'c');
    cdn.assign({
      ...cdn.document,
      groups: [a, { ...b, cachegroups: [...b.cachegroups, cachegroupName('c1')] }],
    });
    return cdn;
  }

  it('a retired distant group vouches for no uplink, and prolongs no wait', async () => {
    const cdn = cdnOf({ places: { b: 'a' } });
    for (const prefix of ['a2', 'b1']) change(cdn, prefix, { place: prefix });
    await retire(await started(cdn)).run(20_000);
    for (const monitor of cdn.alive) assert.ok(monitor.read(({ known }) => known.roster.roundTripMs) < 10);
    await keepsDown(cutEgress(cdn), [], 60_000);
  });

  it("a retired group's answers excuse no failure of its successor", async () => {
    const cdn = cdnOf();
    cdn.pathOf = ({ group }, { site }) => (site !== 'c' || group === 'c' ? 'open' : 'silent');
    assertDown(await retire(await started(cdn)).run(15_000), ['c1-0', 'c1-1']);
  });

  it('a new group with the name of a retired one does not inherit its paths', async () => {
    const cdn = await started(cdnOf({ groups: { ...GROUPS, c: { members: 1, cachegroups: { c1: 1 } } } }));
    const { document } = cdn;
    await retire(cdn).run(20_000);
    cdn.pathOf = ({ group }, { site }) => (group === 'c' && site === 'a' ? 'silent' : 'open');
    cdn.assign(document);
    const { alive } = await cdn.start().run(40_000);
    const paths = alive.flatMap((one) =>
      one.read(({ known: { roster, paths } }) =>
        roster.observers.flatMap((it) =>
          it.group === groupName('c') ? paths.hasReached(it, 'ipv4 a1') : [],
        ),
      ),
    );
    assert.deepEqual(paths, [false, false, false]);
  });
});

describe('of two groups', () => {
  const groups = { a: { ...GROUPS.a, members: 3 }, b: GROUPS.b };

  for (const hasNat of [false, true]) {
    it(`one that cannot connect out keeps the other's caches, and refuses routers${hasNat ? ', behind NAT' : ''}`, async () => {
      const cdn = await started(cdnOf({ groups, hasNat }));
      forbidDown(cutEgress(cdn));
      (await cdn.run(40_000)).alive[3]?.kill();
      const answers = await askAll(await cdn.start().run(40_000), cdn.alive, '/publish/CrStates');
      assert.deepEqual(
        answers.map((one) => one?.status),
        [503, 503, 503, 200],
      );
    });

    it(`one that loses power goes down although a client asks in its name${hasNat ? ', behind NAT' : ''}`, async () => {
      const cdn = await started(cdnOf({ groups, hasNat }));
      const [report] = await askAll(cdn, cdn.alive.slice(3), '/api/observations', 100);
      const request = { group: 'b', monitor: 'b-0', key: JSON.parse(report?.body ?? '').keyHash };
      const repeat = (): void => {
        for (const one of cdn.alive)
          ask(cdn, one, `/api/observations?request=${encodeURIComponent(JSON.stringify(request))}`, () => {});
        cdn.clock.after(1000, repeat);
      };
      repeat();
      kill(await cdn.run(10_000), 'b');
      change(cdn, 'b', { state: 'silent' });
      assertDown(await cdn.run(15_000), ['b1-0', 'b1-1']);
    });
  }
});
