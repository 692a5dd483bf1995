import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheReach } from '../../../monitor/fleet/verdicts/cache-reach.ts';
import { groupsOf } from '../protection-steps.ts';
import { assertDown, behindFirewalls, change, forbidDown, keepsDown, started } from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { SimulatedMonitor } from '../simulated-monitor.ts';
import type { SimulatedSnapshot } from '../world.ts';

const BOTH = ['ipv4', 'ipv6'] as const;

const SETUPS: Readonly<Record<string, Partial<CdnOptions>>> = {
  groups: {},
  'redundancy 1 and both IP families': { redundancy: 1, families: BOTH },
  'sites and protections': { groupsPerSite: 1, hasServiceUrl: true, protection: { minPercent: 75, fall: 3 } },
  'a Go monitor': { modes: { 'amer-0': 'go' } },
};

const cdnWith = (options: Partial<CdnOptions>): SimulatedCdn =>
  new SimulatedCdn({ groups: groupsOf(2), snapshotIntervalMs: 5000, ...options });

function publish(cdn: SimulatedCdn, changes: Partial<SimulatedSnapshot>): void {
  const snapshot = { ...FIRST_SNAPSHOT, date: FIRST_SNAPSHOT.date + 1, ...changes };
  for (const { name } of cdn.document.groups) cdn.snapshots.set(name, snapshot);
}

const pathsInForce = ({ alive }: SimulatedCdn): string[] => [
  ...new Set(
    alive.flatMap(({ monitoring }) =>
      [...(monitoring.applied?.snapshot.monitoring.profiles.values() ?? [])].map(
        ({ pollingUrl }) => /\}(\/\w+)/.exec(pollingUrl)?.[1] ?? '',
      ),
    ),
  ),
];

const named = ({ monitors }: SimulatedCdn, name: string): SimulatedMonitor =>
  monitors.find((one) => one.name === name) ?? assert.fail(name);

/** Restarts a monitor, and runs until it serves. */
async function restarted(cdn: SimulatedCdn, name: string): Promise<SimulatedMonitor> {
  named(cdn, name).kill();
  (await cdn.run(5000)).start();
  for (let ms = 0; ms < 60_000 && !named(cdn, name).answers; ms += 100) await cdn.run(100);
  assert.ok(named(cdn, name).answers);
  return named(cdn, name);
}

const reachOf = (monitor: SimulatedMonitor) =>
  monitor.read(({ known }) => cacheReach(known, monitor.monitoring.states));

for (const [setup, options] of Object.entries(SETUPS)) {
  describe(`mistakes with ${setup}:`, () => {
    it('a mistyped polling URL is held back, through an outage and a restart, and statuses apply', async () => {
      const cdn = await started(behindFirewalls(cdnWith(options)));
      cdn.keepsDisks = true;
      publish(cdn, { pollingPath: '/_astat' });
      await keepsDown(cdn, [], 20_000);
      change(cdn, '', { state: 'silent' });
      await cdn.run(30_000);
      change(cdn, '', { state: 'healthy' });
      await cdn.run(30_000);
      await restarted(cdn, 'emea-0');
      await keepsDown(cdn, [], 20_000);
      publish(cdn, { pollingPath: '/_astat', statuses: new Map([['lon-1', 'ADMIN_DOWN']]) });
      assertDown(await cdn.run(10_000), ['lon-1']);
      assert.deepEqual(pathsInForce(cdn), ['/_astats']);
    });

    it('a new polling URL that works applies, although a cache is dead', async () => {
      const cdn = await started(cdnWith(options));
      change(cdn, 'lon-0', { state: 'silent' });
      await cdn.run(20_000);
      publish(cdn, { pollingPath: '/_astats2' });
      await keepsDown(cdn, ['lon-0'], 20_000);
      assert.deepEqual(pathsInForce(cdn), ['/_astats2']);
    });

    it('a new monitor that the caches refuse says so as soon as it serves, and takes none down', async () => {
      const cdn = await started(cdnWith(options));
      forbidDown(cdn);
      const old = named(cdn, 'emea-1');
      cdn.pathOf = (from) => (from.name === old.name && from !== old ? 'forbidden' : 'open');
      const monitor = await restarted(cdn, old.name);
      assert.ok(reachOf(monitor).missed > 0);
      for (const ms of [5000, 60_000]) {
        await cdn.run(ms);
        const { missed, missedCachegroups, example } = reachOf(monitor);
        assert.ok(missed > 0, `after ${ms} ms`);
        assert.deepEqual(missedCachegroups, ['lon']);
        assert.match(example, /^lon-\d over IPv4: .*403/);
      }
      cdn.pathOf = () => 'open';
      await cdn.run(15_000);
      assert.equal(reachOf(monitor).unanswered, 0);
    });
  });
}

describe('a new monitor', () => {
  it('misses one cache that refuses it, but not one that is dead', async () => {
    const cdn = await started(cdnWith({}));
    change(cdn, 'lon-0', { state: 'silent' });
    await cdn.run(20_000);
    cdn.pathOf = ({ name }, cache) => (name === 'emea-1' && cache.name === 'lon-2' ? 'forbidden' : 'open');
    const monitor = await restarted(cdn, 'emea-1');
    await cdn.run(10_000);
    const reach = reachOf(monitor);
    assert.partialDeepStrictEqual(reach, { answering: 2, unanswered: 2, missed: 1, isBlind: false });
    assert.deepEqual([reach.missedBy[0], reach.missedCachegroups], ['emea/emea-0', []]);
  });

  it('misses the caches over an IP family that only it lacks', async () => {
    const cdn = await started(cdnWith({ families: BOTH }));
    cdn.pathOf = ({ name }, _, family) => (name === 'emea-1' && family === 'ipv6' ? 'silent' : 'open');
    const monitor = await restarted(cdn, 'emea-1');
    await cdn.run(5000);
    assert.equal(reachOf(monitor).missed, 4);
    assert.match(reachOf(monitor).example, /over IPv6/);
    assert.equal(monitor.monitoring.lostFamily(), null);
    cdn.pathOf = (_from, _cache, family) => (family === 'ipv6' ? 'silent' : 'open');
    await cdn.run(30_000);
    assert.equal(monitor.monitoring.lostFamily(), 'ipv6');
  });

  it('has not reached a cache that is too slow for queryTime, and does not miss it if all find it slow', async () => {
    const cdn = await started(cdnWith({ queryTimeMs: 1000 }));
    change(cdn, 'lon-0', { state: 'slow' });
    const monitor = await restarted(cdn, 'emea-1');
    await cdn.run(10_000);
    assert.partialDeepStrictEqual(reachOf(monitor), { answering: 4, unanswered: 1, missed: 0 });
  });
});
