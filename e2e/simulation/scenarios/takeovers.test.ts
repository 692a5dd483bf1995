import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, deliveryServiceId } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  change,
  cutOwnersPath,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
} from '../scenarios.ts';
import { type CdnOptions, SimulatedCdn } from '../simulated-cdn.ts';
import { SERVICE_LIMIT_KBPS } from '../simulated-traffic-ops.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups: GROUPS, ...options }));

const pollersOf = ({ alive }: SimulatedCdn, cache: string): string =>
  alive.flatMap((one) => (one.polls(cacheName(cache)) ? one.name : [])).join(' ');

const servingVideo = (monitors: SimulatedCdn['alive']): string[] =>
  monitors.flatMap(({ name, monitoring }) =>
    monitoring.combined.deliveryServices.isAvailable(deliveryServiceId('video')) ? name : [],
  );

/** Fails unless `a1-0` and the delivery service stay down, and every monitor has the traffic of `a1-1`. */
async function keepsLimits(cdn: SimulatedCdn, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    await keepsDown(cdn, ['a1-0'], 1000);
    assert.deepEqual(servingVideo(cdn.alive), [], `after ${second} s`);
  }
}

/** Fails if a monitor in distributed mode serves the delivery service. */
async function keepsVideoDown(cdn: SimulatedCdn, seconds: number): Promise<void> {
  const distributed = cdn.alive.filter(({ mode }) => mode !== 'legacy');
  for (let second = 0; second < seconds; second++) {
    await cdn.run(1000);
    assert.deepEqual(servingVideo(distributed), [], `after ${second} s`);
  }
}

async function overLimits(options: Partial<CdnOptions>): Promise<SimulatedCdn> {
  const cdn = await cdnOf({ hasStatPolls: true, ...options });
  change(cdn, 'a1-0', { hasFailedDisk: true });
  change(cdn, 'a1-1', { videoKbps: 2 * SERVICE_LIMIT_KBPS });
  return cdn.run(25_000);
}

for (const options of [{}, { groupsPerSite: 1 }, { families: ['ipv4', 'ipv6'] }] as const) {
  describe(`payload thresholds and the limits of delivery services hold with ${JSON.stringify(options)}`, () => {
    it('while one group takes over after a lost path, and hands back', async () => {
      const cdn = await overLimits(options);
      cutOwnersPath(cdn);
      await keepsLimits(cdn, 60);
      assert.match(pollersOf(cdn, 'a1-0'), /^a-0 [bc]-0$/);
      cdn.pathOf = () => 'open';
      await keepsLimits(cdn, 40);
      assert.equal(pollersOf(cdn, 'a1-0'), 'a-0');
    });

    it('while a third group passes the statistics on', async () => {
      const cdn = await overLimits(options);
      cdn.canConnect = (from, to) => !(from.group === 'b' && to.group === 'a');
      await keepsLimits(cdn, 70);
    });
  });
}

it('a member that loses its path gets the traffic from the others', async () => {
  const cdn = await overLimits({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } } });
  cdn.pathOf = ({ name }, { cachegroup }) => (name === 'a-0' && cachegroup === 'a1' ? 'silent' : 'open');
  await keepsLimits(cdn, 60);
});

for (const redundancy of [1, 'All'] as const) {
  it(`a member in legacy mode behind a firewall erases no traffic, with redundancy ${redundancy}`, async () => {
    const groups = { ...GROUPS, c: { ...GROUPS.c, members: 2 } };
    const cdn = new SimulatedCdn({ groups, redundancy, modes: { 'c-0': 'legacy' }, hasStatPolls: true });
    cdn.pathOf = ({ group }, { site }) => (group === 'c' && site === 'a' ? 'silent' : 'open');
    change(cdn, 'a1-1', { videoKbps: 2 * SERVICE_LIMIT_KBPS });
    await keepsVideoDown(await cdn.start().run(25_000), 30);
  });
}

it("the stand-in's traffic counts after an owner in legacy mode loses its path", async () => {
  const cdn = await cdnOf({ hasStatPolls: true, modes: { 'a-0': 'legacy' } });
  change(cdn, 'a1-1', { videoKbps: 2 * SERVICE_LIMIT_KBPS });
  cutOwnersPath(await cdn.run(25_000));
  await keepsVideoDown(await cdn.run(25_000), 20);
});

it('a stand-in without rates lifts no overload on an owner in legacy mode', async () => {
  const cdn = await cdnOf({ modes: { 'a-0': 'legacy' }, families: ['ipv4', 'ipv6'] });
  change(cdn, 'a1-0', { state: 'full' });
  await cdn.run(25_000);
  cdn.onVerdict = ({ name }, cache, isAvailable) => assert.ok(cache !== 'a1-0' || !isAvailable, name);
  cdn.pathOf = ({ group }, { name }) => (group === 'a' && name === 'a1-1' ? 'silent' : 'open');
  assert.match(pollersOf(await cdn.run(40_000), 'a1-0'), /^a-0 [bc]-0$/);
});

for (const mode of ['legacy', 'go'] as const) {
  for (const options of [{}, { families: ['ipv4', 'ipv6'], format: 'stats_over_http' }] as const) {
    it(`second opinions lift no overload when an owner in mode ${mode} loses its path, with ${JSON.stringify(options)}`, async () => {
      const cdn = await cdnOf({ modes: { 'a-0': mode }, ...options });
      change(cdn, 'a1-0', { state: 'full' });
      await cdn.run(70_000);
      cdn.onVerdict = ({ name }, cache, isAvailable) => assert.ok(cache !== 'a1-0' || !isAvailable, name);
      cutOwnersPath(cdn);
      assert.match(pollersOf(await cdn.run(40_000), 'a1-0'), /^a-0 [bc]-0$/);
      cdn.onVerdict = null;
      change(cdn, 'a1-0', { state: 'healthy' });
      const { alive, caches } = await cdn.run(70_000);
      assertDown({ alive: alive.filter(({ group }) => group !== 'a'), caches }, []);
    });
  }
}

it("a dead cache's traffic ends before its report expires", async () => {
  const cdn = await overLimits({});
  change(cdn, 'a1-1', { state: 'refusing' });
  assert.deepEqual(servingVideo((await cdn.run(15_000)).alive), ['a-0', 'b-0', 'c-0']);
});

it("Traffic Stats gets the stand-in's values from every monitor", async () => {
  const cdn = await cdnOf({ hasStatPolls: true, roundTripMs: 2 });
  cutOwnersPath(cdn);
  change(await cdn.run(5000), 'a1-0', { load: 7 });
  const path = '/publish/CacheStats?hc=1&hosts=a1-0&stats=loadavg,kbps';
  for (const answer of await askAll(await cdn.run(40_000), cdn.alive, path, 1000)) {
    const { loadavg, kbps } = JSON.parse(answer?.body ?? '').caches['a1-0'];
    assert.deepEqual([Number(loadavg[0].value), Math.round(kbps[0].value / 1e5)], [7, 10]);
  }
});

it('the nearest group takes over, and the next one when that loses its path too', async () => {
  const cdn = new SimulatedCdn({ groups: GROUPS });
  cdn.roundTripMs = (one, other) => (one === other ? 2 : [one, other].includes('b') ? 300 : 20);
  forbidDown(await started(cdn));
  cutOwnersPath(cdn);
  assert.equal(pollersOf(await cdn.run(30_000), 'a1-0'), 'a-0 c-0');
  cdn.pathOf = ({ group }, { cachegroup }) => (group !== 'b' && cachegroup === 'a1' ? 'silent' : 'open');
  assert.equal(pollersOf(await cdn.run(40_000), 'a1-0'), 'a-0 b-0');
});

for (const options of [{}, { groupsPerSite: 1 }, { families: ['ipv4', 'ipv6'] }] as const) {
  it(`a group that is cut off is not the stand-in for a dead one, with ${JSON.stringify(options)}`, async () => {
    const cdn = new SimulatedCdn({ groups: GROUPS, ...options, groupFailoverMs: 20_000 });
    cdn.roundTripMs = (one, other) => (one === other ? 2 : [one, other].includes('c') ? 300 : 20);
    await started(cdn);
    kill(cdn, 'a');
    change(cdn, 'a1', { state: 'silent' });
    cdn.pathOf = ({ group }) => (group === 'b' ? 'silent' : 'open');
    cdn.canConnect = ({ group }, to) => group !== 'b' || to.group === 'b';
    const { alive, caches } = await cdn.run(29_000);
    assert.equal(pollersOf(cdn, 'a1-0'), 'c-0');
    assertDown({ alive: alive.filter(({ group }) => group === 'c'), caches }, ['a1-0', 'a1-1']);
  });
}

it('a stand-in finds a new violation, and lifts it again', async () => {
  const cdn = await cdnOf({ hasStatPolls: true });
  cdn.pathOf = ({ group }, { name }) => (group === 'a' && name === 'a1-0' ? 'forbidden' : 'open');
  change(await cdn.run(5000), 'a1-0', { hasFailedDisk: true });
  assertDown(await cdn.run(25_000), ['a1-0']);
  change(cdn, 'a1-0', { hasFailedDisk: false });
  assertDown(await cdn.run(15_000), []);
});

it('the other members take over from one that has lost its path', async () => {
  const cdn = await cdnOf({ groups: { a: { members: 2, cachegroups: { a1: 8, a2: 8 } } }, redundancy: 1 });
  const poller = pollersOf(cdn, 'a1-0');
  forbidDown(cdn);
  cdn.pathOf = ({ name }, { cachegroup }) => (name === poller && cachegroup === 'a1' ? 'silent' : 'open');
  assert.equal(pollersOf(await cdn.run(30_000), 'a1-0'), 'a-0 a-1');
  cdn.pathOf = () => 'open';
  assert.equal(pollersOf(await cdn.run(30_000), 'a1-0'), poller);
});

it('with groupFailoverMs 0, second opinions alone keep the caches up', async () => {
  const cdn = await cdnOf({ groupFailoverMs: 0 });
  cutOwnersPath(cdn);
  await keepsDown(cdn, [], 40_000);
  assert.equal(pollersOf(cdn, 'a1-0'), 'a-0');
});

for (const options of [
  {},
  { format: 'stats_over_http' },
  { format: 'stats_over_http', hasStatPolls: true },
] as const) {
  it(`an overload outlasts a restart and a failover, but not its cause, with ${JSON.stringify(options)}`, async () => {
    const cdn = await cdnOf(options);
    change(cdn, 'a1-0', { state: 'full' });
    kill(await cdn.run(120_000), 'a');
    await keepsDown(cdn.start(), ['a1-0'], 130_000);
    kill(cdn, 'a');
    await keepsDown(cdn, ['a1-0'], 30_000);
    change(cdn, 'a1-0', { state: 'healthy' });
    assertDown(await cdn.run(60_000), []);
  });
}
