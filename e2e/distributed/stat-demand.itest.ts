import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';
import { cachesOf } from './testing/same-statistics.ts';

const GROUPS = ['amer', 'emea'];
const EDGES = 4;

type States = Record<'caches' | 'deliveryServices', Record<string, { isAvailable: boolean }>>;

it('groups poll statistics, and enforce the limit of a delivery service, only while the snapshot has one', async (t) => {
  const intervals = { health: 500, stat: 500, peers: 500, trafficOps: 500 };
  const profile = { connectionTimeoutMs: 30_000, thresholds: {} };
  const cdn = await SimulatedCdn.start({
    world: { edges: EDGES, cachegroups: 2, deliveryServices: 1, intervals, profile },
  });
  t.after(() => cdn.close());
  const names = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroupName(cachegroup)))];
  const owners = new Map(GROUPS.map((group, at) => [groupName(group), names.slice(at, at + 1)]));
  const monitorCfg = { stat_polling: false, stat_polling_on_demand: true, group_failover_ms: 0 };
  const fleet = await Fleet.start(
    t,
    cdn,
    { groups: GROUPS, membersEach: 1, redundancy: 'All', monitorCfg },
    owners,
  );
  await fleet.untilOpen();

  for (const totalKbpsThreshold of [0, 1, 0, 1]) {
    const { monitoring } = cdn.world;
    const deliveryServices = monitoring.deliveryServices.map((one) => ({ ...one, totalKbpsThreshold }));
    cdn.trafficOps.replace({ ...cdn.world, monitoring: { ...monitoring, deliveryServices } });
    const isLimited = totalKbpsThreshold > 0;
    for (const { name, folder } of fleet.monitors)
      await until(`${name} to follow the limit ${totalKbpsThreshold}`, async () => {
        const states: States = JSON.parse((await folder.get('/publish/CrStates')).text);
        assert.ok(Object.values(states.caches).every(({ isAvailable }) => isAvailable));
        const { caches, incomplete } = await cachesOf(folder, '/publish/CacheStats?stats=kbps');
        const reporting = (await folder.get('/publish/DsStats?stats=caches-reporting')).text;
        return (
          Object.values(states.deliveryServices)[0]?.isAvailable === !isLimited &&
          incomplete === undefined &&
          Object.values(caches).filter((stats) => JSON.stringify(stats).includes('kbps')).length ===
            (isLimited ? EDGES : 0) &&
          reporting.includes(`"value":"${EDGES}"`) === isLimited
        );
      });
  }
});
