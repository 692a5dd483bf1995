/** Feeds promtool what real monitors export during outages in simulated time. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { readDashboard } from '../dashboards/dashboard.ts';
import { behindFirewalls, change, kill, started } from '../simulation/scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulation/simulated-cdn.ts';
import { CDN } from '../simulation/world.ts';
import { metricNamesIn } from './metric-names.ts';
import { assertUnitTest, missingPromtool } from './promtool.ts';
import { exampleIn, Recording, SCRAPE_SECONDS } from './recording.ts';
import { DASHBOARDS_DIRECTORY, filesIn, RULES_DIRECTORY, readAlerts } from './rule-files.ts';

/** Longer than any alert waits. */
const OUTAGE_MINUTES = 17;

const groups = {
  a: { members: 1, cachegroups: { a1: 4, a2: 4 } },
  b: { members: 1, cachegroups: { b1: 4 } },
  c: { members: 1, cachegroups: { c1: 4 } },
};

/** The tiles of the first row, except "Firing alerts". Null is a tile without a value, which is never green. */
type Tiles = readonly [
  available: number | null,
  down: number | null,
  unconfirmed: number,
  servicesDown: number | null,
  notServing: number,
];

interface Outage {
  readonly title: string;
  readonly options?: Partial<CdnOptions>;
  readonly before?: (cdn: SimulatedCdn) => unknown;
  readonly fault: (cdn: SimulatedCdn) => unknown;
  /** For each alert, one label and all its values. */
  readonly alerts: Readonly<Record<string, readonly [label: string, ...values: string[]]>>;
  readonly tiles: Tiles;
}

/** Lets nothing leave these places. With `isTwoWay`, nothing gets in either. */
function cut(cdn: SimulatedCdn, places: readonly string[], isTwoWay: boolean): void {
  const isOpen = (from: { readonly place: string }, to: { readonly place: string }): boolean =>
    places.includes(from.place) ? places.includes(to.place) : !(isTwoWay && places.includes(to.place));
  cdn.canConnect = isOpen;
  cdn.pathOf = (from, to) => (isOpen(from, to) ? 'open' : 'silent');
}

function loseSite(cdn: SimulatedCdn): void {
  kill(cdn, 'c');
  change(cdn, 'c', { state: 'silent' });
}

const cachesIn = (...cachegroups: readonly string[]): [string, ...string[]] => [
  'cache',
  ...cachegroups.flatMap((cachegroup) => [0, 1, 2, 3].map((index) => `${cachegroup}-${index}`)),
];

const dead = (cachegroup: string): Outage['alerts'] => ({
  TrafficMonitorCachegroupDown: ['cachegroup', cachegroup],
  TrafficMonitorCachegroupDegraded: ['cachegroup', cachegroup],
  TrafficMonitorCacheDown: cachesIn(cachegroup),
});

const outages: readonly Outage[] = [
  { title: 'a calm CDN', fault: () => {}, alerts: {}, tiles: [1, 0, 0, 0, 0] },
  {
    title: 'a dead cache',
    fault: (cdn) => change(cdn, 'a1-0', { state: 'silent' }),
    alerts: { TrafficMonitorCacheDown: ['cache', 'a1-0'] },
    tiles: [15 / 16, 1, 0, 0, 0],
  },
  {
    title: 'a dead site',
    fault: loseSite,
    alerts: { ...dead('c1'), TrafficMonitorGroupUnreachable: ['group', 'c'] },
    tiles: [0.75, 4, 0, 0, 1],
  },
  {
    title: 'a dead site of a CDN with sites',
    options: { groupsPerSite: 1 },
    fault: loseSite,
    alerts: { ...dead('c1'), TrafficMonitorSiteUnreachable: ['site', 'a', 'b'] },
    tiles: [0.75, 4, 0, 0, 1],
  },
  {
    title: 'a dead site whose caches no other group could ever reach',
    before: behindFirewalls,
    fault: loseSite,
    alerts: {
      TrafficMonitorCachegroupUnconfirmed: ['cachegroup', 'c1'],
      TrafficMonitorGroupUnreachable: ['group', 'c'],
      TrafficMonitorNoBackupGroup: ['cachegroup', 'c1'],
    },
    tiles: [0.75, 0, 4, 0, 1],
  },
  {
    title: 'an isolated group',
    fault: (cdn) => cut(cdn, ['c'], true),
    alerts: {
      ...dead('c1'),
      TrafficMonitorCutOff: ['instance', 'c-0'],
      TrafficMonitorGroupUnreachable: ['group', 'c'],
    },
    tiles: [0.75, 4, 0, 0, 1],
  },
  {
    title: 'a dead cachegroup that a group without egress cannot see',
    fault: async (cdn) => {
      cut(cdn, ['c'], false);
      change(await cdn.run(30_000), 'a2', { state: 'silent' });
    },
    alerts: {
      ...dead('a2'),
      TrafficMonitorCutOff: ['instance', 'c-0'],
    },
    tiles: [0.75, 4, 0, 0, 1],
  },
  {
    title: 'a dead cachegroup whose last states stay on monitors that keep answering routers',
    options: { groups: { a: groups.a, b: groups.b, c: { members: 2, cachegroups: { c1: 16 } } } },
    before: (cdn) => {
      cdn.pathOf = (from, to) => (from.place === 'c' && to.place === 'a' ? 'silent' : 'open');
    },
    fault: async (cdn) => {
      cdn.canConnect = (from, to) => (from.place === 'c') === (to.place === 'c');
      change(await cdn.run(30_000), 'a2', { state: 'silent' });
    },
    alerts: {
      ...dead('a2'),
      TrafficMonitorGroupUnreachable: ['group', 'a', 'b', 'c'],
      TrafficMonitorsDisagree: ['cachegroup', 'a2'],
    },
    tiles: [24 / 28, 4, 0, 0, 0],
  },
  {
    title: 'lost uplinks that leave no monitor answering routers',
    fault: (cdn) => {
      cdn.canConnect = (from, to) => from.place === to.place;
      cdn.pathOf = (from, to) => (from.place === to.place ? 'open' : 'silent');
    },
    alerts: {
      TrafficMonitorsDown: ['cdn', CDN],
      TrafficMonitorCutOff: ['instance', 'a-0', 'b-0', 'c-0'],
    },
    tiles: [null, null, 16, null, 3],
  },
  {
    title: 'a lost uplink of monitors that keep answering routers',
    options: { groups: { a: { members: 2, cachegroups: { a1: 4, b1: 4, c1: 4, d1: 4 } } } },
    before: ({ caches }) => {
      for (const cache of caches) cache.place = cache.cachegroup.charAt(0);
    },
    fault: (cdn) => cut(cdn, ['a'], true),
    alerts: {
      TrafficMonitorCachegroupUnconfirmed: ['cachegroup', 'b1', 'c1', 'd1'],
      TrafficMonitorCutOff: ['instance', 'a-0', 'a-1'],
    },
    tiles: [0.25, 0, 12, 0, 0],
  },
  {
    title: 'a total outage',
    fault: (cdn) => change(cdn, '', { state: 'silent' }),
    alerts: { TrafficMonitorsDown: ['cdn', CDN], TrafficMonitorCutOff: ['instance', 'a-0', 'b-0', 'c-0'] },
    tiles: [null, null, 16, null, 3],
  },
];

const { panels } = readDashboard(path.join(DASHBOARDS_DIRECTORY, 'cdn-overview.json'));
const firstRow = panels.flatMap((panel) => (panel.type === 'stat' && panel.gridPos.y === 0 ? [panel] : []));

/** The other metrics would only slow promtool down. */
const used = new Set(
  [...readAlerts(), ...firstRow.flatMap(({ targets }) => targets)].flatMap(({ expr }) => metricNamesIn(expr)),
);
// The certificate of simulated sites lacks their addresses.
used.delete('tm_site_certificate_valid');

const { route } = exampleIn('docs/guides/cdn-file-in-production.md', 'receiver: pager') as {
  route: { routes: readonly { receiver: string; matchers: readonly string[] }[] };
};

/** Returns true if the manual's Alertmanager configuration pages for an alert. */
function pages(name: string): boolean {
  const severity = readAlerts().find(({ alert }) => alert === name)?.labels.severity;
  const labels = [`alertname=${name}`, `severity=${severity}`];
  return route.routes.some(
    ({ receiver, matchers }) => receiver === 'pager' && matchers.every((one) => labels.includes(one)),
  );
}

const query = (expr: string, samples: readonly (readonly [labels: string, value: number])[]) => ({
  expr,
  exp_samples: samples.map(([labels, value]) => ({ labels, value })),
});

/** Returns the queries for the end of an outage, with their results. */
function expectations({ alerts, tiles }: Outage) {
  const named = Object.entries(alerts).map(([name, [label, ...values]]) => ({
    name,
    label,
    values,
  }));
  const [available, down, unconfirmed, servicesDown, notServing] = tiles;
  const shown: Readonly<Record<string, number | null>> = {
    'Firing alerts': named.flatMap(({ values }) => values).length,
    'Caches available': available,
    'Caches down': down,
    'Caches unconfirmed': unconfirmed,
    'Delivery services down': servicesDown,
    'Unpolled cachegroups': null,
    'Monitors not serving': notServing,
  };
  assert.deepEqual(
    firstRow.map(({ title }) => title),
    Object.keys(shown),
  );
  // A calm CDN must not even have a pending alert.
  const ever = named.length === 0 ? 'ALERTS' : 'ALERTS{alertstate="firing"}';
  return [
    query(
      `count by (alertname) (count_over_time(${ever}[1h]))`,
      named.map(({ name, values }) => [`{alertname="${name}"}`, values.length]),
    ),
    ...named.map(({ name, label, values }) =>
      query(
        `count by (${label}) (ALERTS{alertname="${name}", alertstate="firing"})`,
        values.map((value) => [`{${label}="${value}"}`, 1]),
      ),
    ),
    ...firstRow.map(({ title, targets }) => {
      const value = shown[title] ?? null;
      return query(targets[0]?.expr.replaceAll('$cdn', CDN) ?? '', value === null ? [] : [['{}', value]]);
    }),
  ];
}

for (const outage of outages) {
  it(outage.title, { skip: missingPromtool ?? false }, async () => {
    const cdn = new SimulatedCdn({ groups, ...DEFAULT_FAILOVER, ...outage.options });
    outage.before?.(cdn);
    const recording = new Recording(await started(cdn));
    await recording.run(1);
    await outage.fault(cdn);
    await recording.run(OUTAGE_MINUTES);

    const inputs = recording.inputSeries().filter(({ series }) => used.has(series.split('{')[0] ?? ''));
    const queries = expectations(outage).map((one) => ({ ...one, eval_time: `${recording.seconds}s` }));
    const interval = `${SCRAPE_SECONDS}s`;
    assertUnitTest({
      rule_files: filesIn(RULES_DIRECTORY, '.yaml'),
      evaluation_interval: interval,
      tests: [{ interval, input_series: inputs, promql_expr_test: queries }],
    });
    const names = Object.keys(outage.alerts);
    assert.equal(names.some(pages), names.length > 0, 'an outage pages');
  });
}
