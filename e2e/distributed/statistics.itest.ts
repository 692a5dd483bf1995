// Runs alone: on a share of one core, its seven monitors hit their write timeout and close the connection.
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Redundancy } from '../../common/assignment/document.ts';
import { type CachegroupName, cachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';
import { assertAgreement, cachesOf, EDGES, outBytesOf } from './testing/same-statistics.ts';

const GROUPS = ['amer', 'apac', 'emea'];

/** The redundancies that one fleet goes through. CI runs one order, `FULL=yes` both. */
const SEQUENCES: readonly (readonly Redundancy[])[] =
  process.env['FULL'] === 'yes'
    ? [
        ['All', 1],
        [1, 'All'],
      ]
    : [['All', 1]];

const world = {
  edges: EDGES,
  cachegroups: 6,
  deliveryServices: 4,
  intervals: { health: 2000, stat: 1000, peers: 1000, trafficOps: 5000 },
  // Long enough that simulated caches never time out on a busy host.
  profile: { connectionTimeoutMs: 30_000 },
};

/** A CDN with three groups of two monitors, and a monitor in legacy mode that polls all of it. */
async function start(t: TestContext, redundancy: Redundancy) {
  const cdn = await SimulatedCdn.start({ world });
  t.after(() => cdn.close());
  const names = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))].map(cachegroupName);
  const owners = new Map(
    GROUPS.map((group, at) => [groupName(group), names.slice(2 * at, 2 * at + 2) as CachegroupName[]]),
  );
  const monitorCfg = { stat_polling: true, stat_flush_interval_ms: 20, group_failover_ms: 0 };
  const fleet = await Fleet.start(t, cdn, { groups: GROUPS, membersEach: 2, redundancy, monitorCfg }, owners);
  const legacy = await MonitorFolder.create(t, cdn);
  legacy.write({ ops: { cdnName: cdn.world.cdn }, monitor: { stat_polling: true } });
  const child = legacy.start(t);
  await Promise.all([fleet.untilOpen(), legacy.untilOpen(child)]);
  return { fleet, legacy, owners };
}

/** Kills a group, and asserts that the others publish the rest and name what is missing. */
async function assertWithoutGroup(fleet: Fleet, lost: string): Promise<void> {
  const [watcher] = fleet.monitors;
  assert.ok(watcher !== undefined && watcher.group !== lost);
  const bytes = await outBytesOf(watcher.folder);
  for (const monitor of fleet.monitors.filter(({ group }) => group === lost)) await fleet.kill(monitor);
  // Members of the other groups may distribute their caches again at the same moment: see wholeCachesOf.
  await until('the caches of the other groups, and only this group blamed', async () => {
    const { caches, incomplete = {} } = await cachesOf(watcher.folder, '/publish/CacheStats?stats=kbps');
    const blamed = Object.keys(incomplete);
    const isBlamed = blamed.length > 0 && blamed.every((name) => name.startsWith(lost));
    return isBlamed && Object.keys(caches).length === (EDGES * 2) / 3;
  });
  const reporting = async (): Promise<number> => {
    const { text } = await watcher.folder.get('/publish/DsStats?stats=caches-reporting');
    const services: Record<string, Record<string, [{ value: string }]>> = JSON.parse(text).deliveryService;
    return Math.max(...Object.values(services).map((stats) => Number(stats['caches-reporting']?.[0].value)));
  };
  await until('unconfirmed rates to expire', async () => (await reporting()) === (EDGES * 2) / 3);
  assert.ok((await outBytesOf(watcher.folder)) >= bytes, 'counters stay');
}

for (const redundancies of SEQUENCES) {
  it(`three groups of two monitors, with redundancy ${redundancies.join(' and then ')}, report statistics like one monitor, and say when a group is missing`, async (t) => {
    const { fleet, legacy, owners } = await start(t, redundancies[0] ?? 'All');
    for (const redundancy of redundancies) {
      fleet.redundancy = redundancy;
      fleet.assign(owners);
      await fleet.untilAssigned();
      await assertAgreement(t, fleet.monitors, legacy);
    }
    await assertWithoutGroup(fleet, 'emea');
  });
}
