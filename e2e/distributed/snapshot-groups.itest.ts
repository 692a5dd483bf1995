import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type CachegroupName, monitorName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { type MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { downAt } from './testing/down-at.ts';

interface View {
  readonly caches: Readonly<Record<string, { readonly group: string; readonly direct: boolean }>>;
}

/** The caches that a monitor polls. */
async function polledBy(folder: MonitorFolder): Promise<readonly string[]> {
  const { caches }: View = JSON.parse((await folder.get('/api/monitor-groups')).text);
  return Object.keys(caches)
    .filter((name) => caches[name]?.direct === true)
    .sort();
}

/** Two groups of one monitor each, which are computed from the snapshot. */
async function twoGroups(t: TestContext) {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 8,
      cachegroups: 4,
      intervals: { health: 300, peers: 300, trafficOps: 500 },
      // Long enough that simulated caches never time out on a busy host.
      profile: { connectionTimeoutMs: 4000 },
    },
  });
  t.after(() => cdn.close());
  const groups = cdn.world.cachegroups.slice(0, 2).map(({ cachegroup }) => cachegroup);
  const monitors: { cachegroup: CachegroupName; folder: MonitorFolder; child: MonitorChild }[] = [];
  const folders = await Promise.all(groups.map(() => MonitorFolder.create(t, cdn)));
  await cdn.relay({
    monitors: groups.map((cachegroup, at) => ({
      name: monitorName(`tm-0${at}`),
      fqdn: '127.0.0.1',
      ip: '127.0.0.1',
      port: folders[at]?.port ?? 0,
      cachegroup,
      status: 'ONLINE',
    })),
  });
  for (const [at, cachegroup] of groups.entries()) {
    const folder = folders[at];
    assert.ok(folder !== undefined);
    folder.write({
      monitor: { short_hostname_override: `tm-0${at}`, distributed_polling: true, http_timeout_ms: 10_000 },
    });
    monitors.push({ cachegroup, folder, child: folder.start(t) });
  }
  await Promise.all(monitors.map(({ folder, child }) => folder.untilOpen(child)));
  const [first, second] = monitors;
  assert.ok(first !== undefined && second !== undefined);
  return { cdn, first, second };
}

it('a parameter in Traffic Ops gives all cachegroups to one group; a developer sees all verdicts', async (t) => {
  const { cdn, first, second } = await twoGroups(t);
  const all = cdn.world.caches.map(({ name }) => name).sort();
  assert.equal((await polledBy(first.folder)).length, 4);
  assert.equal((await polledBy(second.folder)).length, 4);

  const { monitoring } = cdn.world;
  const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
  const parameter = `distributed_polling.cachegroups.${second.cachegroup}`;
  cdn.trafficOps.replace({
    ...cdn.world,
    monitoring: { ...monitoring, config: { ...monitoring.config, [parameter]: cachegroups.join(', ') } },
  });
  await until('the second monitor polls all caches, the first none', async () => {
    // No cache may be reported down during the handover.
    for (const { folder } of [first, second]) assert.deepEqual(await downAt(folder), []);
    return (
      String(await polledBy(second.folder)) === String(all) && (await polledBy(first.folder)).length === 0
    );
  });

  const cachesOf = (wanted: string): readonly string[] =>
    cdn.world.caches
      .filter(({ cachegroup }) => cachegroup === wanted)
      .map(({ name }) => name)
      .sort();
  const [chosen = '', other = ''] = cachegroups;
  const laptop = await MonitorFolder.create(t, cdn);
  laptop.write({
    ops: { cdnName: cdn.world.cdn },
    monitor: {
      short_hostname_override: 'laptop',
      developer_caches: chosen,
      developer_monitor: `127.0.0.1:${first.folder.port}`,
    },
  });
  const child = laptop.start(t);
  await laptop.untilOpen(child);
  assert.deepEqual(await polledBy(laptop), cachesOf(chosen));
  const [failing] = cdn.world.caches.filter(({ cachegroup }) => cachegroup === other);
  assert.ok(failing !== undefined);
  // The first monitor learns this cache's state from the second.
  for (const httpStatus of [500, 200]) {
    await cdn.farm.update(failing.name, { httpStatus });
    await until('the developer learns it', async () => {
      const states = await laptop.states();
      return states[failing.name]?.isAvailable === (httpStatus === 200);
    });
  }

  laptop.write({ monitor: { developer_caches: other } });
  child.signal('SIGHUP');
  await until(
    'the developer polls other caches, instead of the previous ones',
    async () => String(await polledBy(laptop)) === String(cachesOf(other)),
  );
});
