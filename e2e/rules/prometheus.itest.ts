import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { readDashboard } from '../dashboards/dashboard.ts';
import { queryDashboard } from '../dashboards/panel-queries.ts';
import { Fleet } from '../distributed/testing/fleet.ts';
import { missingPrometheus, Prometheus, targetsAsTheyAre } from './prometheus.ts';
import { DASHBOARDS_DIRECTORY } from './rule-files.ts';

const skip = missingPrometheus ?? false;
/** Also the longest time that a monitor may take to answer; a second is too short on a busy machine. */
const SCRAPE_SECONDS = 3;

interface Rule {
  readonly name: string;
  readonly health: string;
  readonly state: string;
  readonly lastError?: string;
}

it('Prometheus with our rules and two healthy groups of monitors', { skip }, async (t) => {
  const cdn = await SimulatedCdn.start({
    world: { edges: 6, cachegroups: 2, intervals: { health: 300, trafficOps: 500 } },
  });
  t.after(() => cdn.close());
  const [amer, emea] = [groupName('amer'), groupName('emea')];
  const [first, ...others] = new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup));
  assert.ok(first !== undefined);
  const owners = new Map([
    [amer, [first]],
    [emea, others],
  ]);
  const options = { groups: [amer, emea], membersEach: 2, redundancy: 1 } as const;
  const fleet = await Fleet.start(t, cdn, options, owners);
  await fleet.untilOpen();
  const prometheus = await Prometheus.start(
    targetsAsTheyAre(
      fleet.monitors.map(({ folder }) => ({ address: `127.0.0.1:${folder.port}`, labels: { cdn: 'cdn1' } })),
    ),
    SCRAPE_SECONDS,
  );
  t.after(() => prometheus.stop());
  const ask = (route: string): Promise<unknown> => prometheus.ask(route);
  const query = async (expr: string): Promise<readonly unknown[]> =>
    ((await ask(`query?query=${encodeURIComponent(expr)}`)) as { result: unknown[] }).result;
  const isScraped = async (): Promise<boolean> =>
    (await query(`count_over_time(up[${10 * SCRAPE_SECONDS}s]) > 4`)).length === fleet.monitors.length;
  await until('it has scraped for a while', isScraped);

  await t.test('scrapes them without errors', async () => {
    const healths = async (): Promise<readonly (readonly string[])[]> => {
      const { activeTargets } = (await ask('targets')) as {
        activeTargets: { health: string; lastError: string }[];
      };
      return activeTargets.map(({ health, lastError }) => [health, lastError]);
    };
    const right = fleet.monitors.map(() => ['up', '']);
    // One scrape may be late on a busy machine.
    await until('all are up', async () => isDeepStrictEqual(await healths(), right)).catch(async () =>
      assert.deepEqual(await healths(), right),
    );
  });

  await t.test('can evaluate every rule, and no alert fires', async () => {
    const rules = async (): Promise<Rule[]> => {
      const { groups } = (await ask('rules')) as { groups: { rules: Rule[] }[] };
      return groups.flatMap((group) => group.rules);
    };
    await until('all are evaluated', async () => (await rules()).every(({ health }) => health !== 'unknown'));
    // Polls come late on a machine that is busy with other things. Another alert may only begin, and end again.
    const isWell = ({ name, health, state }: Rule): boolean =>
      health === 'ok' &&
      (state === 'inactive' || (state === 'pending' && name.startsWith('TrafficMonitorPolls')));
    let all = await rules();
    const unwell = (): readonly Rule[] => all.filter((rule) => !isWell(rule));
    await until('no alert is pending', async () => {
      all = await rules();
      assert.deepEqual(
        unwell().filter(({ health, state }) => health !== 'ok' || state === 'firing'),
        [],
      );
      return unwell().length === 0;
    }).catch((error: Error) => assert.deepEqual(unwell(), [], error.message));
    assert.ok(all.length > 10);
  });

  for (const name of ['cdn-overview.json', 'monitors.json']) {
    await t.test(`has data for every panel of ${name}`, async () => {
      const dashboard = readDashboard(path.join(DASHBOARDS_DIRECTORY, name));
      let empty: readonly string[] = [];
      // A scrape may have been late.
      await until('data', async () => {
        const endSeconds = Math.floor(Date.now() / 1000);
        const span = { startSeconds: endSeconds - 10, endSeconds, scrapeSeconds: SCRAPE_SECONDS };
        // Panels that show only problems have a text for the case that there are none.
        empty = (await queryDashboard(dashboard, ask, span)).emptyPanels;
        return empty.length === 0;
      }).catch((error: Error) => assert.deepEqual(empty, [], error.message));
    });
  }
});
