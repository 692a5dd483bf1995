/** Two or three faults that meet at the wrong moment. Each runs at several points of the polling interval. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  cachesOf,
  change,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  replace,
  started,
  starve,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { Edit, SimulatedSnapshot } from '../world.ts';

const BOTH = { families: ['ipv4', 'ipv6'] } as const;
const ONE_BUILDING = { places: { b: 'a', c: 'a' } };
const LEGACY = {
  modes: { 'a-0': 'legacy', 'a-1': 'legacy', 'b-0': 'legacy', 'b-1': 'legacy', 'c-0': 'legacy' },
} as const;
const PAIRS = { a: { members: 2, cachegroups: { a1: 3, a2: 3 } }, b: { members: 2, cachegroups: { b1: 3 } } };
const FALL = { protection: { fall: 3, rise: 2 } };

function scenario(
  title: string,
  options: Partial<CdnOptions>,
  run: (cdn: SimulatedCdn) => Promise<void>,
  prepare: (cdn: SimulatedCdn) => unknown = () => {},
): void {
  it(title, async () => {
    for (const calmMs of [0, 1000, 2000]) {
      const cdn = new SimulatedCdn({
        groups: GROUPS,
        roundTripMs: 40,
        snapshotIntervalMs: 5000,
        ...DEFAULT_FAILOVER,
        ...options,
      });
      for (const cache of cdn.caches) cache.place = cache.site;
      prepare(cdn);
      await run(await (await started(cdn)).run(10_000 + calmMs));
    }
  });
}

function publish(cdn: SimulatedCdn, changes: Partial<SimulatedSnapshot>): void {
  for (const { name } of cdn.document.groups)
    cdn.snapshots.set(name, { ...FIRST_SNAPSHOT, date: FIRST_SNAPSHOT.date + 1, ...changes });
}

const editAll = ({ caches }: SimulatedCdn, ...what: Edit[]) => ({
  edits: new Map(caches.map(({ name }) => [name, what])),
});

function setUplink(cdn: SimulatedCdn, state: 'open' | 'silent' | 'blocked'): void {
  cdn.pathOf = (monitor, cache) => (monitor.place === 'a' && cache.place !== 'a' ? state : 'open');
  cdn.canConnect = (from, to) => state === 'open' || (from.place === 'a') === (to.place === 'a');
}

scenario(
  'a timeout from one outage does not confirm a refusal in the next',
  { ...ONE_BUILDING, ...BOTH },
  async (cdn) => {
    forbidDown(cdn);
    for (const downMs of [3000, 4000, 5100, 6000]) {
      setUplink(cdn, 'silent');
      setUplink(await cdn.run(downMs), 'open');
      setUplink(await cdn.run(2200), 'blocked');
      for (const cache of cdn.caches) cache.connections.closeIdle();
      setUplink(await cdn.run(10_000), 'open');
      await cdn.run(20_000);
    }
  },
);

scenario('the last answer of a retired group ends with its silence', ONE_BUILDING, async (cdn) => {
  const [a, b, c] = cdn.document.groups;
  assert.ok(a && b && c);
  for (const group of ['a', 'c']) kill(cdn, group);
  cdn.assign({ ...cdn.document, groups: [{ ...a, cachegroups: [...a.cachegroups, ...c.cachegroups] }, b] });
  change(cdn, 'c1-0', { state: 'silent' });
  assertDown(await cdn.run(12_000), ['c1-0']);
});

scenario(
  'an undated answer from before a move is no last state',
  {
    groups: { ...GROUPS, a: { members: 1, cachegroups: { a1: 2, a3: 0 } } },
    modes: { 'c-0': 'legacy' },
    snapshotIntervalMs: 1000,
  },
  async (cdn) => {
    cdn.canConnect = (from) => from.group !== 'a';
    cdn.pathOf = ({ group }, { site }) => (group === 'a' && site !== 'a' ? 'silent' : 'open');
    change(await cdn.run(20_000), 'a1-0', { state: 'silent', cachegroup: 'a3' });
    publish(cdn, { moves: new Map([['a1-0', 'a3']]) });
    assert.equal((await cdn.run(25_000)).monitors[1]?.isAvailable(cacheName('a1-0')), false);
  },
);

scenario(
  'health.fall does not start again when a stalling monitor takes a dead cache over',
  { groupsPerSite: 1, roundTripMs: 150, ...FALL },
  async (cdn) => {
    for (const monitor of cdn.monitors) starve(cdn, monitor, 1000);
    kill(await cdn.run(8000), 'a');
    change(await cdn.run(5700), 'a1-0', { state: 'silent' });
    kill(cdn, 'b');
    change(cdn, 'b', { state: 'silent' });
    assert.equal((await cdn.run(28_000)).alive[0]?.isAvailable(cacheName('a1-0')), false);
  },
);

scenario(
  'health.fall does not delay the start of an owner whose caches are down already',
  FALL,
  async (cdn) => {
    kill(cdn, 'b');
    change(cdn, 'b1', { state: 'silent' });
    const owner = (await (await cdn.run(30_000)).start().run(7500)).monitors[1];
    assert.deepEqual(
      cachesOf(cdn, 'b1').map((name) => owner?.monitoring.states.get(name)?.own?.isAvailable),
      [false, false],
    );
  },
);

scenario(
  'a timeout on a starved host is not taken for a refusal, which needs a third poll',
  { groups: PAIRS, roundTripMs: 80, protocol: 'pessimistic' },
  async (cdn) => {
    for (const monitor of cdn.monitors) starve(cdn, monitor, 400);
    change(await cdn.run(26_000), 'a2', { state: 'silent' });
    assertDown(await cdn.run(12_500), cachesOf(cdn, 'a2'));
  },
  behindFirewalls,
);

scenario(
  'the dead cache of a paused member goes down as soon as that of a dead group',
  { groups: PAIRS, redundancy: 1, protocol: 'pessimistic' },
  async (cdn) => {
    const [paused, other] = cdn.monitors;
    const cache = cdn.caches.find(({ name }) => paused?.polls(name));
    assert.ok(paused && cache);
    paused.machine.stalledUntilMs = cdn.clock.nowMs + 14_000;
    cache.state = 'silent';
    await cdn.run(9500);
    assert.equal(other?.isAvailable(cache.name), false);
  },
);

scenario(
  'a takeover does not clear the failed trial of the caches that it takes',
  {
    groups: {
      a: { members: 1, cachegroups: { a1: 8 } },
      b: { members: 1, cachegroups: { b1: 5, b2: 3 } },
      c: { members: 1, cachegroups: { c1: 4 } },
    },
  },
  async (cdn) => {
    cdn.canConnect = (from, to) => (from.group === 'a') === (to.group === 'a');
    change(cdn, 'b1', { lacks: ['port'] });
    publish(await cdn.run(8000), editAll(cdn, 'port'));
    for (const answer of await askAll(await cdn.run(80_000), cdn.alive, '/publish/CrConfig', 200))
      assert.equal(JSON.parse(answer?.body ?? '').stats.date, FIRST_SNAPSHOT.date);
  },
);

scenario(
  'the others have the new names well before a monitor that starts with them serves',
  { snapshotIntervalMs: 600_000 },
  async (cdn) => {
    publish(cdn, editAll(cdn, 'name'));
    replace(cdn, 'a-0', 'distributed');
    assert.ok((await cdn.run(2000)).alive.slice(1).every((one) => one.isAvailable(cacheName('a1-0-new'))));
  },
);

scenario(
  'a poll that has waited for the uplink takes no cache down for its slowness',
  { ...LEGACY, protocol: 'pessimistic', queryTimeMs: 500 },
  async (cdn) => {
    forbidDown(cdn);
    for (const downMs of [20_000, 20_700, 21_400]) {
      setUplink(cdn, 'silent');
      setUplink(await cdn.run(downMs), 'open');
      await cdn.run(15_000);
    }
  },
);

scenario(
  'in legacy mode, the only other city goes down over both IP families at once',
  { groups: PAIRS, ...LEGACY, ...BOTH, delaysMs: { 'a-0': 90, 'a-1': 60 } },
  async (cdn) => {
    kill(cdn, 'b');
    change(cdn, 'b1', { state: 'silent' });
    assertDown(await cdn.run(16_500), cachesOf(cdn, 'b1'));
  },
);

scenario(
  'in legacy mode, the only caches that a monitor may reach go down while its neighbour has others',
  {
    groups: { a: { members: 1, cachegroups: { a1: 2 } }, b: { members: 1, cachegroups: { b1: 2 } } },
    places: { a: 'b' },
    ...LEGACY,
  },
  async (cdn) => {
    change(cdn, 'a1', { state: 'silent' });
    await keepsDown(await cdn.run(15_000), cachesOf(cdn, 'a1'), 10_000);
  },
  behindFirewalls,
);

scenario('all monitors get the notifications of one that has lost power and returned', {}, async (cdn) => {
  replace(cdn, 'a-0', 'distributed');
  change(await cdn.run(12_000), 'a1-0', { state: 'withdrawn' });
  while (cdn.monitors[0]?.isAvailable(cacheName('a1-0'))) await cdn.run(50);
  assertDown(await cdn.run(400), ['a1-0']);
});

scenario(
  'a near city goes down although delays hide its distance',
  { ...LEGACY, places: { b: 'a' }, roundTripMs: 12, delaysMs: { 'c-0': 90 } },
  async (cdn) => {
    for (const group of ['a', 'b']) {
      kill(cdn, group);
      change(cdn, group, { state: 'silent' });
    }
    assertDown(await cdn.run(25_000), [...cachesOf(cdn, 'a'), ...cachesOf(cdn, 'b')]);
  },
  (cdn) => change(cdn, 'b', { place: 'a' }),
);

scenario(
  'in legacy mode, a cache outlasts the restart of the only peer that reaches it',
  { groups: PAIRS, ...LEGACY },
  async (cdn) => {
    cdn.keepsDisks = true;
    forbidDown(cdn);
    cdn.pathOf = ({ name }, { cachegroup }) => (cachegroup === 'b1' && name !== 'a-0' ? 'silent' : 'open');
    replace(await cdn.run(20_000), 'a-0', 'legacy');
    assertDown(await cdn.run(20_000), []);
  },
);

scenario(
  'an uplink that returns for a moment confirms no failure over the other IP family',
  { ...ONE_BUILDING, ...BOTH },
  async (cdn) => {
    forbidDown(cdn);
    for (const downMs of [20_000, 20_500]) {
      setUplink(cdn, 'silent');
      setUplink(await cdn.run(downMs), 'open');
      setUplink(await cdn.run(200), 'silent');
      setUplink(await cdn.run(10_000), 'open');
      await cdn.run(15_000);
    }
  },
);

scenario(
  'in legacy mode, a restarted monitor keeps what only a peer reaches until that peer is back',
  LEGACY,
  async (cdn) => {
    cdn.keepsDisks = true;
    for (const monitor of cdn.monitors) monitor.kill();
    await keepsDown(
      cdn.start((name) => name !== 'c-0'),
      [],
      20_000,
    );
    change(cdn, 'c1-0', { state: 'silent' });
    assertDown(await cdn.start().run(20_000), ['c1-0']);
    kill(cdn, 'c');
    await keepsDown(cdn, ['c1-0'], 20_000);
  },
  behindFirewalls,
);

scenario(
  'a firewall that begins to refuse during an outage does not pass for the hosts',
  { ...ONE_BUILDING, ...LEGACY },
  async (cdn) => {
    forbidDown(cdn);
    setUplink(cdn, 'silent');
    for (const silentMs of [10_000, 5300, 5600, 5900]) {
      setUplink(await cdn.run(silentMs), 'blocked');
      setUplink(await cdn.run(3000), 'silent');
    }
  },
);

scenario('in legacy mode, stalls do not lose the only peer that reaches a cache', LEGACY, async (cdn) => {
  forbidDown(cdn);
  cdn.pathOf = ({ name }, { cachegroup }) => (cachegroup === 'a1' && name !== 'c-0' ? 'silent' : 'open');
  await cdn.run(20_000);
  for (const monitor of cdn.monitors) starve(cdn, monitor, 1000, 60_000);
  assertDown(await cdn.run(70_000), []);
});

scenario(
  'a throttled legacy monitor believes the failures that a member of a group has confirmed',
  {
    groups: {
      a: { members: 2, cachegroups: { a1: 1 } },
      b: { members: 1, cachegroups: { b1: 1, b2: 2 } },
      c: { members: 2, cachegroups: { c1: 2, c2: 2, c3: 2 } },
    },
    places: { b: 'a' },
    roundTripMs: 12,
    modes: { 'a-0': 'legacy' },
    delaysMs: { 'a-0': 8, 'a-1': 33, 'b-0': 36, 'c-0': 70, 'c-1': 15 },
    throttled: ['a-0', 'c-1'],
  },
  async (cdn) => {
    for (const prefix of ['a1', 'b1', 'c']) change(cdn, prefix, { state: 'silent' });
    const { alive } = await cdn.run(30_000);
    for (const monitor of alive) assert.equal(monitor.isAvailable(cacheName('a1-0')), false, monitor.name);
  },
  (cdn) => change(cdn, 'b', { place: 'a' }),
);

it('no monitor can tell the death of the last far city from a lost uplink that hides the return of others', async () => {
  const verdicts = async (fault: (cdn: SimulatedCdn) => void): Promise<string[]> => {
    const groups = { a: { members: 2, cachegroups: { near: 2, far1: 2, far2: 2, far3: 2 } } };
    const cdn = new SimulatedCdn({ groups, roundTripMs: 40, ...DEFAULT_FAILOVER, ...LEGACY });
    for (const cache of cdn.caches) cache.place = cache.cachegroup === 'near' ? 'a' : cache.cachegroup;
    await started(cdn);
    for (const prefix of ['far2', 'far3']) change(await cdn.run(30_000), prefix, { state: 'silent' });
    const changes: string[] = [];
    fault(await cdn.run(30_000));
    cdn.onVerdict = ({ name }, cache, isUp) => changes.push(`${cdn.clock.nowMs} ${name} ${cache} ${isUp}`);
    assertDown(await cdn.run(30_000), cachesOf(cdn, 'far'));
    return changes;
  };
  const afterDeath = await verdicts((cdn) => change(cdn, 'far1', { state: 'silent' }));
  const afterCut = await verdicts((cdn) => {
    change(cdn, 'far', { state: 'healthy' });
    setUplink(cdn, 'silent');
  });
  assert.deepEqual(afterCut, afterDeath);
});

scenario(
  'stalls on all hosts do not cut a group off whose own caches are dead',
  { throttled: ['a-0', 'c-0'], delaysMs: { 'a-0': 18, 'b-0': 20, 'c-0': 6 } },
  async (cdn) => {
    change(cdn, 'b1', { state: 'silent' });
    await cdn.run(20_000);
    for (const monitor of cdn.monitors) starve(cdn, monitor, 1000, 30_000);
    for (let seconds = 0; seconds < 30; seconds++) {
      const { alive, caches } = await cdn.run(1000);
      assertDown({ alive: alive.filter(({ group }) => group === 'b'), caches }, cachesOf(cdn, 'b1'));
    }
  },
);
