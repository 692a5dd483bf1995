/** docs/operations/status-command.md and the filters of `/api/caches`, with real monitors. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { groupName } from '../../common/ids.ts';
import { isFullRun } from '../../common/testing/full-run.ts';
import { until } from '../../common/testing/waiting.ts';
import type { CacheReport } from '../../monitor/commands/status/cache-report.ts';
import { askStatus } from '../../monitor/commands/status/status.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet, type FleetMonitor } from './testing/fleet.ts';

const CONNECTIONS = 'proxy.process.http.current_client_connections';

const status = ({ folder }: FleetMonitor, ...args: readonly string[]) =>
  askStatus(['--opsCfg', folder.opsCfg, '--timeout', '600', ...args]);

it('every monitor explains a cache, also one that another member or group polls', async (t) => {
  const thresholds = { loadavg: '25.0', [CONNECTIONS]: '1000' };
  const intervals = { health: 300, stat: 300, peers: 300 };
  const cdn = await SimulatedCdn.start({
    world: { edges: 4, cachegroups: 2, intervals, profile: { connectionTimeoutMs: 8000, thresholds } },
  });
  t.after(() => cdn.close());
  const [full] = cdn.world.caches;
  assert.ok(full !== undefined);
  await cdn.farm.update(full.name, { loadAverage: 30, connections: 900 });
  const groups = ['emea', 'amer'];
  const owners = new Map(
    cdn.world.cachegroups
      .slice(0, 2)
      .map(({ cachegroup }, index) => [groupName(groups[index] ?? ''), [cachegroup]]),
  );
  const fleet = await Fleet.start(
    t,
    cdn,
    { groups, membersEach: isFullRun ? 2 : 1, redundancy: 1, monitorCfg: { stat_polling: true } },
    owners,
  );
  await fleet.untilOpen();

  for (const monitor of fleet.monitors) {
    let seen = '';
    await until(`${monitor.name} to show the overload with its values`, async () => {
      const { exitCode, stdout, stderr } = await status(monitor, full.name, '--json');
      seen = stdout + stderr;
      if (exitCode !== 1) return false;
      const { measuredBy, limits, polls } = JSON.parse(stdout) as CacheReport;
      const margins = limits.map(({ name, margin }) => `${name} ${margin}`).sort();
      return (
        `${measuredBy}`.startsWith('emea-') &&
        polls.length > 0 &&
        `${margins}` === `health.errors.max.percent null,loadavg -5,${CONNECTIONS} 100`
      );
    }).catch((cause: unknown) => {
      throw new Error(seen, { cause });
    });
  }
  const far = fleet.monitors.at(-1);
  assert.ok(far !== undefined);
  await until('the list to have the overload', async () =>
    new RegExp(`^${full.name} +${full.cachegroup} +down .*loadavg too high`, 'm').test(
      (await status(far)).stdout,
    ),
  );

  const names = async (query: string): Promise<readonly string[]> =>
    JSON.parse((await far.folder.get(`/api/caches${query}`)).text).rows.map(([name]: [string]) => name);
  assert.deepEqual(await names(`?name=${full.name}&cachegroup=${full.cachegroup}`), [full.name]);
  assert.equal((await names('')).length, cdn.world.caches.length);
  for (const filter of ['', `name=${full.name}`]) {
    const { rows, ignoredParameters } = JSON.parse((await far.folder.get(`/api/caches?t=1&${filter}`)).text);
    assert.deepEqual([rows.length, ignoredParameters], [filter ? 1 : cdn.world.caches.length, ['t']]);
  }
  for (const route of ['cache-statuses', 'overview', 'incidents'])
    assert.equal(await far.folder.statusOf(`/api/${route}?colour=red`), 200, route);
});
