import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type CachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';
import { KnownVerdicts } from './testing/known-verdicts.ts';
import { SiteNetwork } from './testing/site-network.ts';

const CUT = 'REPORTED - down from emea, up from amer: ';

/** Starts two groups of two monitors. emea has its own network path to the caches. */
async function twoSites(t: TestContext) {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 12,
      cachegroups: 4,
      intervals: { health: 1000, peers: 5000, trafficOps: 5000 },
      // Long enough that simulated caches never time out on a busy host.
      profile: { connectionTimeoutMs: 4000, thresholds: { loadavg: '25.0' } },
    },
  });
  t.after(() => cdn.close());
  const network = await SiteNetwork.start(t, cdn);
  const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
  const owners = new Map([
    [groupName('emea'), cachegroups.slice(0, 2)],
    [groupName('amer'), cachegroups.slice(2)],
  ]);
  const options = {
    groups: ['emea', 'amer'],
    membersEach: 2,
    redundancy: 'All',
    trafficOps: new Map([['emea', network.trafficOps]]),
    // The other site may be slow to answer, if this machine is busy.
    monitorCfg: { second_opinion_ms: 30_000 },
  } as const;
  const fleet = await Fleet.start(t, cdn, options, owners);
  await fleet.untilOpen();
  /** Waits until all monitors report a status with this prefix for every cache of the cachegroup. */
  const untilReported = async (cachegroup: CachegroupName, beginning: string): Promise<void> => {
    const names = cdn.world.caches.filter((cache) => cache.cachegroup === cachegroup).map(({ name }) => name);
    await until(`all monitors to report: ${beginning}`, async () => {
      const responses = await Promise.all(fleet.monitors.map(({ folder }) => folder.states()));
      return responses.every((states) => names.every((name) => states[name]?.status.startsWith(beginning)));
    });
  };
  return { cdn, network, fleet, untilReported, cutOff: cachegroups[0] };
}

it('a broken path from one site to a cachegroup takes no cache out of service', async (t) => {
  const { cdn, network, fleet, untilReported, cutOff } = await twoSites(t);
  const cache = cdn.world.caches.find(({ cachegroup }) => cachegroup === cutOff)?.name;
  assert.ok(cutOff !== undefined && cache !== undefined);
  const verdicts = new KnownVerdicts(t, cdn, fleet);
  await verdicts.untilAllUp();
  network.set(cutOff, 'reset');
  await untilReported(cutOff, CUT);
  const before = network.refused;
  await until('all paths to be tried several times more', () => network.refused > before + 30);
  const { text: metrics } = (await fleet.monitors[0]?.folder.get('/metrics')) ?? { text: '' };
  const lost = `tm_cachegroup_caches_path_lost{cachegroup="${cutOff}",up_from="amer"} 3`;
  assert.ok(metrics.includes(lost), metrics.match(/.*path_lost.*/g)?.join('\n'));
  await verdicts.change(cache, { loadAverage: 60 }, false);
  await verdicts.change(cache, { loadAverage: 0.2 }, true);
  network.set(cutOff, null);
  await untilReported(cutOff, 'REPORTED - available');
  network.set(cutOff, 'silence');
  await untilReported(cutOff, CUT);
  t.diagnostic(`${await verdicts.stop()} answers read`);

  const { text } = (await fleet.monitors[0]?.folder.get('/publish/EventLog')) ?? { text: '' };
  const { events }: { events: { name: string; description: string; isAvailable: boolean }[] } =
    JSON.parse(text);
  const descriptions = events.filter(({ name }) => name === cache).map(({ description }) => description);
  assert.ok(
    descriptions.some((description) => description.startsWith(`Protocol (IPv4) ${CUT}`)),
    descriptions.join('\n'),
  );
  assert.ok(descriptions.includes('Protocol (IPv4) REPORTED - available (health) '), descriptions.join('\n'));
});
