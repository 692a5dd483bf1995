import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { read } from '../../monitor/api/reader.ts';
import { snapshotState } from '../../monitor/api/snapshot-state-route.ts';
import { releases } from '../../scripts/promises/releases.ts';
import { freePort } from '../../sim/listening.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { checkOutRelease } from '../cluster/testing/earlier-release.ts';
import { Fleet } from '../distributed/testing/fleet.ts';
import { KnownVerdicts } from '../distributed/testing/known-verdicts.ts';
import { SiteNetwork } from '../distributed/testing/site-network.ts';

const chosen = process.env['EARLIER_RELEASE'];

/** Group emea is half upgraded, amer fully, and apac not at all. */
const OLD = ['emea-0', 'apac-0', 'apac-1'];
const GROUPS = ['emea', 'amer', 'apac'];

const WORLD = {
  edges: 9,
  cachegroups: 3,
  intervals: { health: 1000, peers: 1000, trafficOps: 5000 },
  profile: { connectionTimeoutMs: 4000, thresholds: { loadavg: '25.0' } },
};

for (const commit of chosen === undefined ? releases.slice(-2) : [chosen])
  it(`monitors of ${commit} and current ones give the same verdicts`, { timeout: 900_000 }, (t) =>
    runBeside(t, commit),
  );

async function runBeside(t: TestContext, commit: string): Promise<void> {
  const earlier = await checkOutRelease(commit);
  t.after(() => earlier.remove());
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
      monitorCfg: commit === 'b073774' ? {} : { second_opinion_ms: 30_000 },
      trafficOps: new Map([['emea', network.trafficOps]]),
      programOf: (name) =>
        OLD.includes(name) ? [process.execPath, join(earlier.sources, 'monitor/main.ts')] : undefined,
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

  await t.test('while caches fail and recover', failEach);

  // The first release takes a cache down when its owner cannot reach it.
  if (commit !== 'b073774') {
    await t.test('while another group takes over after a lost path, and hands back', async () => {
      network.set(cachegroup, 'reset');
      // From 352a3896 on, the old group can take over too, and the one with the faster probes wins.
      const canOldTakeOver = releases.indexOf(commit) >= releases.indexOf('352a3896');
      await untilPolledBy('emea,amer', ...(canOldTakeOver ? ['emea,apac'] : []));
      await verdicts.change(name, { loadAverage: 60 }, false);
      await verdicts.change(name, { loadAverage: 0.2 }, true);
      network.set(cachegroup, null);
      await untilPolledBy('emea');
    });
  }

  await t.test('while overloaded caches are handed over, and afterwards', async () => {
    for (const one of samples) await verdicts.change(one.name, { loadAverage: 60 }, false);
    fleet.assign(ownersFrom(1));
    await untilPolledBy('amer');
    await failEach();
  });
  t.diagnostic(`${await verdicts.stop()} answers read`);
  await t.test('while a snapshot closes the port of one cachegroup', (step) => {
    for (const { child } of fleet.monitors) child.signal('SIGKILL');
    return closePorts(step, commit, earlier.sources);
  });
}

async function closePorts(t: TestContext, commit: string, sources: string): Promise<void> {
  const cdn = await SimulatedCdn.start({ world: { ...WORLD, edges: 6, cachegroups: 2 } });
  t.after(() => cdn.close());
  const groups = ['old', 'current'];
  const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
  const programOf = (name: string) =>
    name === 'old-0' ? ([process.execPath, join(sources, 'monitor/main.ts')] as const) : undefined;
  const owners = new Map(groups.map((name, index) => [groupName(name), cachegroups.slice(index, index + 1)]));
  const fleet = await Fleet.start(t, cdn, { groups, membersEach: 1, redundancy: 'All', programOf }, owners);
  await fleet.untilOpen();
  const { folder } = fleet.monitors.find(({ group }) => group === 'current') ?? assert.fail();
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
  // Only this release runs a trial, and keeps the result to itself.
  if (commit === '352a3896') {
    closeIn(cachegroups[0]);
    await until('its failure to count', async () => {
      const { text } = await folder.get(
        `/api/snapshot-state?trial=${cdn.trafficOps.content.snapshot.stats.date}`,
      );
      const { trial } = read(snapshotState, JSON.parse(text));
      return trial?.results.some(({ monitor, failure }) => monitor === 'old-0' && failure !== null) === true;
    });
  }
  if (releases.indexOf(commit) > releases.indexOf('352a3896')) return;
  closeIn(cachegroups[1]);
  await until('the current monitor to follow the snapshot that the old one serves', async () => {
    const states = await folder.states();
    return cdn.world.caches.every(
      ({ name, cachegroup }) => states[name]?.isAvailable === (cachegroup !== cachegroups[1]),
    );
  });
}
