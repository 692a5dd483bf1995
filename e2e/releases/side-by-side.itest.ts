import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { groupName, monitorName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { read } from '../../monitor/api/reader.ts';
import { snapshotState } from '../../monitor/api/snapshot-state-route.ts';
import { MonitorFolder, type Program } from '../../monitor/testing/monitor-child.ts';
import { freePort } from '../../sim/listening.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import type { WorldMonitor } from '../../sim/world-parts.ts';
import { Fleet } from '../distributed/testing/fleet.ts';
import { KnownVerdicts } from '../distributed/testing/known-verdicts.ts';
import { SiteNetwork } from '../distributed/testing/site-network.ts';
import { checkOutLastRelease } from './last-release.ts';

/** Group emea is half upgraded, amer fully, and apac not at all. */
const OLD = ['emea-0', 'apac-0', 'apac-1'];
const GROUPS = ['emea', 'amer', 'apac'];

const WORLD = {
  edges: 9,
  cachegroups: 3,
  intervals: { health: 1000, peers: 1000, trafficOps: 5000 },
  profile: { connectionTimeoutMs: 4000, thresholds: { loadavg: '25.0' } },
};

describe('monitors of the last release and current ones', { timeout: 900_000 }, () => {
  let release: Awaited<ReturnType<typeof checkOutLastRelease>>;
  const program = (): Program => [process.execPath, join(release.path, 'dist/monitor/main.js')];
  before(async () => {
    release = await checkOutLastRelease();
  });
  after(() => release?.remove());

  it('give the same verdicts', (t) => runBeside(t, program()));
  it('both hold a snapshot back whose trial fails on only one of them', (t) => closePorts(t, program()));
  it('in legacy mode, share overloads and history files', (t) => swap(t, program()));
});

async function runBeside(t: TestContext, released: Program): Promise<void> {
  const cdn = await SimulatedCdn.start({ world: WORLD });
  t.after(() => cdn.close());
  const network = await SiteNetwork.start(t, cdn);
  const samples = [...new Map(cdn.world.caches.map((cache) => [cache.cachegroup, cache])).values()];
  const ownersFrom = (first: number) =>
    new Map(
      samples.map(({ cachegroup }, index) => [groupName(GROUPS[(first + index) % 3] ?? ''), [cachegroup]]),
    );
  const fleet = await Fleet.start(
    t,
    cdn,
    {
      ...{ groups: GROUPS, membersEach: 2, redundancy: 'All' },
      // The other groups may be slow to answer, if this machine is busy.
      monitorCfg: { second_opinion_ms: 30_000 },
      trafficOps: new Map([['emea', network.trafficOps]]),
      programOf: (name) => (OLD.includes(name) ? released : undefined),
    },
    ownersFrom(0),
  );
  await fleet.untilOpen();
  const verdicts = new KnownVerdicts(t, cdn, fleet);
  await verdicts.untilAllUp();
  const failEach = async (): Promise<void> => {
    for (const { name } of samples) {
      await verdicts.change(name, { loadAverage: 60 }, false);
      await verdicts.change(name, { loadAverage: 0.2 }, true);
      await verdicts.change(name, { behaviour: { kind: 'reset' } }, false);
      await verdicts.change(name, { behaviour: { kind: 'healthy' } }, true);
    }
  };
  const { name, cachegroup } = samples[0] ?? assert.fail();
  const untilPolledBy = (...choices: string[]): Promise<unknown> =>
    until(`${choices.join(' or ')} to poll ${name}`, async () => {
      const views = await Promise.all(fleet.monitors.map(({ folder }) => folder.get('/api/monitor-groups')));
      const pollers = fleet.monitors.filter((_, at) => JSON.parse(views[at]?.text ?? '').caches[name].direct);
      return choices.includes([...new Set(pollers.map(({ group }) => group))].join());
    });

  await t.test('because the default protections wait', async () => {
    for (const { folder } of fleet.monitors)
      await until('no protection to be in force', async () => {
        return JSON.parse((await folder.get(`/api/cache?name=${name}`)).text).protection === null;
      });
  });

  await t.test('while caches fail and recover', failEach);

  await t.test('while another group takes over after a lost path, and hands back', async () => {
    network.set(cachegroup, 'reset');
    // The group with the faster probes wins.
    await untilPolledBy('emea,amer', 'emea,apac');
    await verdicts.change(name, { loadAverage: 60 }, false);
    await verdicts.change(name, { loadAverage: 0.2 }, true);
    network.set(cachegroup, null);
    await untilPolledBy('emea');
  });

  await t.test('while overloaded caches are handed over, and afterwards', async () => {
    for (const one of samples) await verdicts.change(one.name, { loadAverage: 60 }, false);
    fleet.assign(ownersFrom(1));
    await untilPolledBy('amer');
    await failEach();
  });
  t.diagnostic(`${await verdicts.stop()} answers read`);
}

async function closePorts(t: TestContext, released: Program): Promise<void> {
  const cdn = await SimulatedCdn.start({ world: { ...WORLD, edges: 6, cachegroups: 2 } });
  t.after(() => cdn.close());
  const groups = ['old', 'current'];
  const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
  const programOf = (name: string) => (name === 'old-0' ? released : undefined);
  const owners = new Map(groups.map((name, index) => [groupName(name), cachegroups.slice(index, index + 1)]));
  const fleet = await Fleet.start(t, cdn, { groups, membersEach: 1, redundancy: 'All', programOf }, owners);
  await fleet.untilOpen();
  const { content } = cdn.trafficOps;
  const port = await freePort();
  // The new URL works, so the other group passes its own trial.
  const closeIn = (closed: string | undefined): void =>
    cdn.trafficOps.replace({
      ...content,
      monitoring: {
        ...JSON.parse(JSON.stringify(content.monitoring).replaceAll('/_astats?', '$&new&')),
        trafficServers: content.monitoring.trafficServers.map((one) =>
          one.cachegroup === closed ? { ...one, port } : one,
        ),
      },
    });
  for (const [index, group] of groups.entries()) {
    closeIn(cachegroups[index]);
    const { date } = cdn.trafficOps.content.snapshot.stats;
    await until(`the failure of ${group}-0 to count on both monitors`, async () => {
      const answers = fleet.monitors.map(({ folder }) => folder.get(`/api/snapshot-state?trial=${date}`));
      return (await Promise.all(answers)).every(({ text }) => {
        const { id, trial } = read(snapshotState, JSON.parse(text));
        const hasFailed = trial?.results.some((one) => one.monitor === `${group}-0` && one.failure !== null);
        return hasFailed === true && id !== String(date);
      });
    });
    for (const { folder } of fleet.monitors)
      assert.ok(Object.values(await folder.states()).every(({ isAvailable }) => isAvailable));
  }
}

/** Two monitors exchange their programs, so one is upgraded and the other rolled back. */
async function swap(t: TestContext, released: Program): Promise<void> {
  const parameters = { 'health.hold.max.ms': 300_000, 'health.min.available.percent': 75 };
  const cdn = await SimulatedCdn.start({ world: { ...WORLD, profile: { ...WORLD.profile, parameters } } });
  t.after(() => cdn.close());
  const { name: full, cachegroup } = cdn.world.caches[0] ?? assert.fail();
  const { name: dead } = cdn.world.caches.find((one) => one.cachegroup !== cachegroup) ?? assert.fail();
  const folders = [await MonitorFolder.create(t, cdn), await MonitorFolder.create(t, cdn)] as const;
  const monitors = folders.map((folder, at): WorldMonitor => {
    const name = monitorName(`tm-${at}`);
    folder.write({ monitor: { short_hostname_override: name, log_location_warning: 'stderr' } });
    return { name, fqdn: '127.0.0.1', ip: '127.0.0.1', port: folder.port, cachegroup, status: 'ONLINE' };
  });
  await cdn.relay({ monitors });
  const network = await SiteNetwork.start(t, cdn);
  folders[0].write({ ops: { url: network.trafficOps.url } });
  const untilBoth = async (route: string, pattern: RegExp): Promise<void> => {
    for (const folder of folders)
      await until(`${route} to match ${pattern}`, async () => pattern.test((await folder.get(route)).text));
  };
  const runWith = async (programs: readonly (Program | undefined)[], check: () => Promise<void>) => {
    const started = folders.map((folder, at) => ({ folder, child: folder.start(t, programs[at]) }));
    for (const { folder, child } of started) await folder.untilOpen(child);
    // Only its peer can tell the first monitor that the cache is overloaded, and not dead.
    await until('the first monitor to keep the cache that it cannot reach', async () => {
      const { keptBy, own } = JSON.parse((await folders[0].get(`/api/cache?name=${full}`)).text);
      return keptBy !== null && /fetch error/.test(own?.reason);
    });
    await check();
    for (const { child } of started) child.signal('SIGINT');
    for (const { child } of started) {
      await child.ended;
      assert.doesNotMatch(child.stderr, /cannot read/);
    }
  };
  const changes = `/api/changes?q=${dead}`;

  network.set(cachegroup, 'reset');
  await cdn.farm.update(full, { loadAverage: 60 });
  await runWith([released, undefined], async () => {
    await untilBoth('/api/outages', /"historyFromMs":\d/);
    await cdn.farm.update(dead, { httpStatus: 500 });
    await untilBoth(changes, /bad HTTP status: 500/);
  });
  await cdn.farm.update(dead, { httpStatus: 200 });
  await runWith([undefined, released], () => untilBoth(changes, /bad HTTP status: 500/));
}
