import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Redundancy } from '../../common/assignment/document.ts';
import { type CachegroupName, cachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';

const EDGES = 12;
const GROUPS = ['amer', 'apac', 'emea'];
/** Traffic is constant, but polls happen at different times and values are rounded. */
const TOLERANCE = 0.05;
/** Each cache's count may be off by one response per poll, which matters for rare status codes. */
const ANSWERS_TOLERANCE = 1.2 * EDGES;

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

type StatValues = Readonly<Record<string, string>>;

/** Returns the published values by delivery service and name, except counters, which keep growing. */
async function ratesOf(monitor: MonitorFolder): Promise<StatValues> {
  const values: Record<string, string> = {};
  const { text } = await monitor.get('/publish/DsStats');
  const services: Record<string, Record<string, [{ value: unknown }]>> = JSON.parse(text).deliveryService;
  for (const [id, stats] of Object.entries(services)) {
    for (const [name, [{ value }]] of Object.entries(stats)) {
      if (!/bytes|status_/.test(name)) values[`${id} ${name}`] = String(value);
    }
  }
  for (const route of ['/api/bandwidth-kbps', '/api/bandwidth-capacity-kbps'])
    values[route] = (await monitor.get(route)).text;
  return values;
}

/** Sums `out_bytes` over all delivery services. */
async function outBytesOf(monitor: MonitorFolder): Promise<number> {
  const { text } = await monitor.get('/publish/DsStats?stats=out_bytes');
  const services: Record<string, Record<string, [{ value: string }]>> = JSON.parse(text).deliveryService;
  return Object.values(services).reduce(
    (sum, { 'total.out_bytes': total }) => sum + Number(total?.[0].value),
    0,
  );
}

/** Lists the values that differ by more than the tolerance. */
function differences(ours: StatValues, theirs: StatValues): string[] {
  const found: string[] = [];
  for (const name of new Set([...Object.keys(ours), ...Object.keys(theirs)])) {
    const [one, other] = [ours[name], theirs[name]];
    const [a, b] = [Number(one), Number(other)];
    const isClose =
      Number.isNaN(a) || one === ''
        ? one === other
        : Math.abs(a - b) <=
          TOLERANCE * Math.max(Math.abs(a), Math.abs(b)) + (name.includes('tps') ? ANSWERS_TOLERANCE : 0);
    if (!isClose) found.push(`${name}: ${one}, should be ${other}`);
  }
  return found;
}

interface CachesBody {
  readonly caches: Readonly<Record<string, unknown>>;
  readonly incomplete?: Readonly<Record<string, string>>;
}

async function cachesOf(monitor: MonitorFolder, path: string): Promise<CachesBody> {
  const { status, text } = await monitor.get(path);
  assert.equal(status, 200, `${path}: ${text.slice(0, 200)}`);
  return JSON.parse(text);
}

/**
 * Retries while the response is incomplete. On a busy host a group may reassign its caches, and the new owner
 * needs time to collect statistics.
 */
async function wholeCachesOf(monitor: MonitorFolder, path: string): Promise<CachesBody> {
  let answer = await cachesOf(monitor, path);
  const isWhole = async (): Promise<boolean> => {
    if (answer.incomplete !== undefined) answer = await cachesOf(monitor, path);
    return answer.incomplete === undefined;
  };
  await until(`all of ${path}`, isWhole);
  return answer;
}

/** Asserts that every monitor publishes the same statistics as one that polls the whole CDN. */
async function assertAgreement(t: TestContext, fleet: Fleet, legacy: MonitorFolder): Promise<void> {
  let last: string[] = [];
  for (const { name, folder } of fleet.monitors) {
    const agrees = async (): Promise<boolean> => {
      last = differences(await ratesOf(folder), await ratesOf(legacy));
      return last.length === 0;
    };
    await until(`${name} agrees`, agrees).catch((error: Error) =>
      assert.fail(`${error.message}: ${last.slice(0, 10).join('; ')}`),
    );
    const [ours, theirs] = [await outBytesOf(folder), await outBytesOf(legacy)];
    assert.ok(Math.abs(ours - theirs) < TOLERANCE * theirs, `${ours} bytes, should be ${theirs}`);
  }
  t.diagnostic(
    `${Object.keys(await ratesOf(legacy)).length} values of ${fleet.monitors.length} monitors agree`,
  );

  const paths = [
    '/publish/CacheStats?stats=kbps,ats.server',
    '/publish/CacheStatsNew?stats=kbps&hc=3',
    '/publish/StatSummary',
    '/publish/CacheStats?hosts=absent',
  ];
  for (const { name, folder } of fleet.monitors) {
    for (const path of paths) {
      const [ours, theirs] = [await wholeCachesOf(folder, path), await cachesOf(legacy, path)];
      assert.deepEqual(Object.keys(ours.caches).sort(), Object.keys(theirs.caches).sort(), `${name} ${path}`);
      for (const [cache, stats] of Object.entries(ours.caches)) {
        const names = Object.keys(Object(stats));
        assert.deepEqual(names, Object.keys(Object(theirs.caches[cache])), `${name} ${path} ${cache}`);
      }
    }
    const some = await wholeCachesOf(
      folder,
      `/publish/CacheStatsNew/${Object.keys(await legacy.states())[7]}`,
    );
    assert.equal(Object.keys(some.caches).length, 1);
  }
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
      await assertAgreement(t, fleet, legacy);
    }
    await assertWithoutGroup(fleet, 'emea');
  });
}
