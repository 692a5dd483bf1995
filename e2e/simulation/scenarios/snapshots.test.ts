import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { FORMER_NAMES_MS } from '../../../monitor/fleet/snapshot-sync/moves.ts';
import { GONE_MS, TRIAL_WAIT_MS } from '../../../monitor/fleet/snapshot-sync/shared-trial.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  cachesOf,
  change,
  crash,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
} from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import type { Edit, SimulatedSnapshot } from '../world.ts';

const [OLD, NEW] = [FIRST_SNAPSHOT.date, FIRST_SNAPSHOT.date + 1];

const SETUPS: Readonly<Record<string, Partial<CdnOptions>>> = {
  groups: {},
  'sites, protections and both IP families': {
    groupsPerSite: 1,
    families: ['ipv4', 'ipv6'],
    protection: { fall: 3, rise: 2 },
  },
  'legacy mode': { modes: { 'a-0': 'legacy', 'b-0': 'legacy', 'c-0': 'legacy' } },
};

const cdnWith = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, snapshotIntervalMs: 5000, ...options });

function publish(cdn: SimulatedCdn, changes: Partial<SimulatedSnapshot>): void {
  const snapshot = { ...FIRST_SNAPSHOT, date: NEW, ...changes };
  for (const { name } of cdn.document.groups) cdn.snapshots.set(name, snapshot);
}

/** Returns these edits for the caches whose names begin with `prefix`. */
const edits = ({ caches }: SimulatedCdn, prefix: string, ...what: Edit[]) => ({
  edits: new Map(caches.flatMap(({ name }) => (name.startsWith(prefix) ? [[name, what] as const] : []))),
});

/** Returns the statuses of a snapshot that lacks the caches whose names begin with `prefix`. */
const without = (cdn: SimulatedCdn, prefix: string) => ({
  statuses: new Map(cachesOf(cdn, prefix).map((name) => [name, 'missing' as const])),
});

const documents = async (cdn: SimulatedCdn, route: string) =>
  (await askAll(cdn, cdn.alive, route, 200)).map((answer) => JSON.parse(answer?.body ?? ''));

const servedDates = async (cdn: SimulatedCdn) => [
  ...new Set((await documents(cdn, '/publish/CrConfig')).map(({ stats }) => stats.date)),
];

for (const [setup, options] of Object.entries(SETUPS)) {
  describe(`snapshots with ${setup}:`, () => {
    it('a port that is closed in one cachegroup is held back everywhere, and applies without a gap once it is open', async () => {
      const cdn = await started(behindFirewalls(cdnWith(options)));
      forbidDown(cdn);
      change(cdn, 'c1', { lacks: ['port'] });
      publish(cdn, edits(cdn, '', 'port'));
      assert.deepEqual(await servedDates(await cdn.run(40_000)), [OLD]);
      assert.match(
        cdn.monitors[0]?.log.join('\n') ?? '',
        /on monitor \S*c-0, the new snapshot changes the port/,
      );
      change(cdn, 'c1', { lacks: [] });
      assert.deepEqual(await servedDates(await cdn.run(30_000)), [NEW]);
      assertDown(cdn, []);
    });

    it('all follow a closed port that one monitor has released, and keep the path that works', async () => {
      const cdn = await started(cdnWith({ ...options, unguarded: ['a-0'] }));
      change(cdn, 'c1', { lacks: ['port'] });
      change(cdn, 'b1', { lacks: ['path'] });
      publish(cdn, edits(cdn, '', 'port', 'path'));
      await keepsDown(await cdn.run(15_000), ['c1-0', 'c1-1'], 30_000);
      assert.deepEqual(await servedDates(cdn), [NEW]);
    });

    it('a monitor without Traffic Ops follows new, removed and moved caches', async () => {
      const cdn = cdnWith(options);
      publish(cdn, { date: OLD, statuses: new Map([['b1-0', 'missing']]) });
      assertDown(await cdn.start().run(20_000), ['b1-0']);
      cdn.reachesTrafficOps = ({ group }) => group !== 'c';
      change(cdn, 'c1-0', { lacks: ['address'] });
      publish(cdn, { statuses: new Map([['a1-0', 'missing']]), ...edits(cdn, 'c1-0', 'address') });
      await keepsDown(await cdn.run(25_000), ['a1-0', 'c1-0'], 20_000);
    });

    it('an address that has never answered is not available, although its owner polls the old one', async () => {
      const cdn = await started(cdnWith(options));
      cdn.reachesTrafficOps = cdn.canConnect = ({ group }) => group !== 'c';
      change(cdn, 'c1-0', { lacks: ['address'] });
      publish(cdn, edits(cdn, 'c1-0', 'address'));
      const route = `/api/cache-health/${cdn.caches.find(({ name }) => name === 'c1-0')?.newAddresses.ipv4}`;
      const statuses = new Set<unknown>();
      for (let ms = 0; ms < 45_000; ms += 500)
        for (const answer of await askAll(cdn, cdn.alive.slice(0, 2), route, 500))
          statuses.add(answer?.status);
      assert.deepEqual([...statuses], [404, 503]);
    });

    it('the old address of a moving cache is available until the new one is', async () => {
      const cdn = await started(cdnWith(options));
      const cache = cdn.caches.find(({ name }) => name === 'c1-0');
      const addresses = [cache?.addresses.ipv4, cache?.newAddresses.ipv4];
      publish(cdn, edits(cdn, 'c1-0', 'address'));
      let statuses: unknown[] = [];
      for (let ms = 0; ms < 30_000; ms += 200) {
        statuses = [];
        for (const address of addresses)
          statuses.push(
            (await askAll(cdn, cdn.alive.slice(0, 1), `/api/cache-health/${address}`, 100))[0]?.status,
          );
        assert.ok(statuses.includes(200), `${statuses} after ${ms} ms`);
      }
      assert.deepEqual(statuses, [404, 200]);
    });

    it('a rename is tried, keeps the states, and routers find the former names for a while', async () => {
      const cdn = await started(cdnWith(options));
      change(cdn, 'b1-0', { state: 'full' });
      assertDown(await cdn.run(30_000), ['b1-0']);
      cdn.onVerdict = (_, cache, isAvailable) => assert.equal(isAvailable, !cache.startsWith('b1-0'), cache);
      publish(cdn, { ...edits(cdn, '', 'name'), pollingPath: '/_astat' });
      assert.deepEqual(await servedDates(await cdn.run(20_000)), [OLD]);
      publish(cdn, { ...edits(cdn, '', 'name'), date: NEW + 1 });
      for (const { caches } of await documents(await cdn.run(20_000), '/publish/CrStates'))
        assert.deepEqual(
          ['b1-0', 'b1-0-new', 'b1-1', 'b1-1-new'].map((one) => caches[one].isAvailable),
          [false, false, true, true],
        );
      for (const { caches } of await documents(await cdn.run(FORMER_NAMES_MS), '/publish/CrStates'))
        assert.deepEqual(
          Object.keys(caches),
          cdn.caches.map(({ name }) => `${name}-new`),
        );
    });
  });
}

describe('the trial of a snapshot', () => {
  it('keeps failing through the death of the group that has failed it, a restart and another snapshot', async () => {
    const cdn = await started(behindFirewalls(cdnWith()));
    cdn.keepsDisks = true;
    change(cdn, 'a', { lacks: ['path'] });
    publish(cdn, edits(cdn, '', 'path'));
    kill(await cdn.run(15_000), 'a');
    publish(cdn, { ...edits(cdn, '', 'path'), date: NEW + 1 });
    kill(await cdn.run(15_000), 'b');
    await cdn.start((_, group) => group === 'b').run(GONE_MS);
    assert.deepEqual(await servedDates(cdn), [OLD]);
    cdn.pathOf = () => 'open';
    await keepsDown(cdn, [], 20_000);
    change(cdn, 'a', { lacks: [] });
    assert.deepEqual(await servedDates(await cdn.run(30_000)), [NEW + 1]);
  });

  it('waits only briefly for a group that cannot try it, and tries its caches instead', async () => {
    for (const [lacks, date] of [
      [[], NEW],
      [['path'], OLD],
    ] as const) {
      const cdn = await started(cdnWith());
      cdn.reachesTrafficOps = ({ group }) => group !== 'c';
      change(cdn, 'c1', { lacks });
      publish(cdn, edits(cdn, '', 'path'));
      assert.equal((await servedDates(await cdn.run(TRIAL_WAIT_MS + 8000)))[0], date);
    }
  });

  it('gets the result of a group through a third one', async () => {
    const cdn = await started(behindFirewalls(cdnWith()));
    cdn.canConnect = (from, to) => from.group === 'b' || to.group === 'b';
    change(cdn, 'c1', { lacks: ['port'] });
    publish(await cdn.run(20_000), edits(cdn, '', 'port'));
    assert.deepEqual(await servedDates(await cdn.run(40_000)), [OLD]);
  });
});

for (const setup of ['groups', 'legacy mode'])
  it(`with ${setup}, the loss of most caches that answer is held back, also after restarts, until they are shut down`, async () => {
    const cdn = await started(behindFirewalls(cdnWith(SETUPS[setup])));
    cdn.keepsDisks = true;
    crash(cdn, 'b1');
    await cdn.run(15_000);
    publish(cdn, without(cdn, 'a'));
    assert.deepEqual(await servedDates(await cdn.run(12_000)), [OLD]);
    for (const monitor of cdn.monitors) monitor.kill();
    assert.deepEqual(await servedDates(await cdn.start().run(25_000)), [OLD]);
    assertDown(cdn, cachesOf(cdn, 'b1'));
    crash(cdn, 'a');
    assert.deepEqual(await servedDates(await cdn.run(20_000)), [NEW]);
  });

describe('a snapshot that a Go monitor serves', () => {
  const withGo = { modes: { 'a-0': 'go' }, unguarded: ['a-0'] } as const;

  it('is followed by monitors without Traffic Ops', async () => {
    const cdn = await started(cdnWith(withGo));
    cdn.reachesTrafficOps = ({ group }) => group === 'a';
    change(cdn, 'c1', { lacks: ['port'] });
    publish(cdn, edits(cdn, '', 'port'));
    await keepsDown(await cdn.run(30_000), ['c1-0', 'c1-1'], 10_000);
  });

  it('applies although it lacks many caches', async () => {
    const cdn = await started(
      cdnWith({ ...withGo, groups: { ...GROUPS, c: { members: 1, cachegroups: { c1: 12, c2: 1 } } } }),
    );
    const lost = cdn.caches.filter(({ cachegroup }) => cachegroup === 'c1');
    publish(cdn, { statuses: new Map(lost.map(({ name }) => [name, 'missing'])) });
    assert.deepEqual(await servedDates(await cdn.run(25_000)), [NEW]);
    assert.ok(cdn.alive.every((one) => !one.isAvailable(cacheName('c1-0'))));
  });
});
