import assert from 'node:assert/strict';
import { it } from 'node:test';
import { metricNamesIn } from './metric-names.ts';
import { assertUnitTest, missingPromtool } from './promtool.ts';
import { DASHBOARDS_DIRECTORY, filesIn, readDashboardQueries } from './rule-files.ts';

const skip = missingPromtool ?? false;
const queries = filesIn(DASHBOARDS_DIRECTORY, '.json').flatMap(readDashboardQueries);

/** Metrics of one monitor by their names, some with additional labels. A counter grows by its value each second. */
type Scraped = Readonly<Record<string, number>>;

/** The values that a panel shows, keyed by the labels of their series, written as in Prometheus. */
type Shown = Readonly<Record<string, number>>;

/** Runs queries with promtool, for monitors with these metrics. */
function assertResults(
  monitors: readonly Scraped[],
  results: readonly (readonly [expr: string, shown: Shown])[],
) {
  const series = monitors.flatMap((metrics, i) =>
    Object.entries(metrics).map(([metric, value]) => {
      const [name = '', labels = ''] = metric.split(/[{}]/);
      const all = ['cdn="cdn1"', `instance="tm-${i}"`, ...(labels === '' ? [] : [labels])];
      const values = /_(total|count|bucket)$/.test(name) ? `0+${60 * value}x10` : `${value}x10`;
      return { series: `${name}{${all.join()}}`, values };
    }),
  );
  const tests = results.map(([expr, shown]) => ({
    expr: expr
      .replaceAll('$cdn', 'cdn1')
      .replaceAll('$instance', '.+')
      .replaceAll('$namespace', '')
      .replace(/\$__(range|rate_interval)/g, '4m'),
    eval_time: '5m',
    exp_samples: Object.entries(shown).map(([labels, value]) => ({ labels, value })),
  }));
  assertUnitTest({ tests: [{ interval: '1m', input_series: series, promql_expr_test: tests }] });
}

/** Checks panels by their titles. If a panel has several queries, the first one counts. */
function assertShown(monitors: readonly Scraped[], panels: Readonly<Record<string, Shown>>) {
  const exprOf = (title: string): string =>
    queries.find(({ panel }) => panel === title)?.expr ?? assert.fail(`no panel "${title}"`);
  assertResults(
    monitors,
    Object.entries(panels).map(([title, shown]) => [exprOf(title), shown]),
  );
}

it('no panel shows a value if nothing is scraped', { skip }, () => {
  assertResults(
    [],
    queries.map(({ expr }) => [expr, {}]),
  );
});

it('no panel shows NaN or infinity if every metric is 0', { skip }, () => {
  const names = new Set(queries.flatMap(({ expr }) => metricNamesIn(expr)));
  const series = [...names].flatMap((name) =>
    name.endsWith('_bucket') ? [`${name}{le="1"}`, `${name}{le="+Inf"}`] : [name],
  );
  const idle = { ...Object.fromEntries(series.map((name) => [name, 0])), tm_answers_routers: 1 };
  assertResults(
    [idle],
    queries.map(({ expr }) => [`(${expr}) * 0 != 0`, {}]),
  );
});

it('a CDN has no good news about an operator, groups or delivery services that it lacks', { skip }, () => {
  const monitor = {
    tm_build_info: 1,
    tm_answers_routers: 1,
    tm_delivery_services: 0,
    tm_delivery_services_down: 0,
  };
  assertShown([monitor], {
    'Firing alerts': { '{}': 0 },
    'Delivery services down': {},
    'Unpolled cachegroups': {},
    'Unreachable groups': {},
    'Handovers in progress': {},
    'Monitors behind': {},
    'Degraded groups': {},
  });
});

it("the operator's tiles count what is wrong, and a surplus hides no missing monitor", { skip }, () => {
  const group = (name: string, degraded: number, live: number): Scraped => ({
    [`tm_operator_group_condition{group="${name}",type="Degraded",status="True"}`]: degraded,
    [`tm_operator_group_monitors{group="${name}",state="desired"}`]: 2,
    [`tm_operator_group_monitors{group="${name}",state="live"}`]: live,
  });
  assertShown([group('a', 0, 2)], { 'Degraded groups': { '{}': 0 }, 'Monitors missing': { '{}': 0 } });
  assertShown([{ ...group('a', 0, 3), ...group('b', 1, 1) }], {
    'Degraded groups': { '{}': 1 },
    'Monitors missing': { '{}': 1 },
  });
});

it('one of three sites that is cut off counts once, even while it serves', { skip }, () => {
  const sees = (groups: Scraped): Scraped => ({
    tm_answers_routers: 1,
    ...Object.fromEntries(
      Object.entries(groups).map(([group, value]) => [`tm_group_reachable{group="${group}"}`, value]),
    ),
  });
  assertShown([sees({ b: 0, c: 0 }), sees({ a: 0, c: 1 }), sees({ a: 0, b: 1 })], {
    'Unreachable groups': { '{}': 1 },
  });
  assertShown([sees({ b: 1 }), sees({ a: 1 })], { 'Unreachable groups': { '{}': 0 } });
});

it('a monitor that does not serve raises no value of the CDN', { skip }, () => {
  const seen = (value: number, gate: number): Scraped => ({
    tm_answers_routers: gate,
    tm_events_total: value,
    tm_handovers: value,
    'tm_group_age_seconds{group="emea"}': value,
  });
  assertShown([seen(1, 1), seen(90, 0)], {
    'Do caches flap?': { '{}': 60 },
    'Handovers in progress': { '{}': 1 },
    "Age of other groups' reports": { '{group="emea"}': 1 },
  });
});

it('ADMIN_DOWN caches are not missing, as in the alerts', { skip }, () => {
  const caches = (cachegroup: string, available: number, down: number): Scraped => ({
    [`tm_cachegroup_caches{cachegroup="${cachegroup}"}`]: 4,
    [`tm_cachegroup_caches_available{cachegroup="${cachegroup}"}`]: available,
    [`tm_cachegroup_caches_down{cachegroup="${cachegroup}"}`]: down,
  });
  const monitor = {
    tm_answers_routers: 1,
    ...caches('paris', 2, 0),
    ...caches('rome', 1, 1),
    ...caches('oslo', 0, 0),
  };
  assertShown([monitor], {
    'Caches available': { '{}': 0.75 },
    'Which cachegroups are worst off': { '{cachegroup="paris"}': 1, '{cachegroup="rome"}': 0.5 },
  });
});

it('a cache is listed as down if all serving monitors agree', { skip }, () => {
  const down = (...caches: readonly string[]): Scraped => ({
    ...Object.fromEntries(caches.map((cache) => [`tm_down_cache{cache="${cache}",cachegroup="paris"}`, 1])),
    'tm_cachegroup_caches_down{cachegroup="paris"}': caches.length,
  });
  const monitors = [
    { tm_answers_routers: 1, ...down('dead', 'disputed') },
    { tm_answers_routers: 1, ...down('dead') },
    { tm_answers_routers: 0, ...down('disputed') },
  ];
  assertShown(monitors, { 'Which caches are down?': { '{cache="dead",cachegroup="paris"}': 2 } });
});

it('DNS servers count as routers, and other monitors do not', { skip }, () => {
  const routes = ['/publish/CrStates', '/api/cache-health', '/api/cache-health?'];
  const labelsOf = (route: string): string => `{route="${route}",code="200"}`;
  const requests = [...routes, '/publish/CrStates?'].map((route) => [
    `tm_requests_total${labelsOf(route)}`,
    1,
  ]);
  assertShown([Object.fromEntries(requests)], {
    'Router requests': Object.fromEntries(routes.map((route) => [labelsOf(route), 1])),
  });
});

it('polls for other groups and handovers have a panel each', { skip }, () => {
  assertShown([{ tm_polls_for_other_groups_total: 2, tm_caches_leaving: 7 }], {
    'Polls for other groups': { '{cdn="cdn1",instance="tm-0"}': 2 },
    'Caches being handed over': { 'tm_caches_leaving{cdn="cdn1",instance="tm-0"}': 7 },
  });
});

it('a cachegroup without a known capacity or an available cache is not shown as empty', { skip }, () => {
  const monitor: Scraped = {
    tm_answers_routers: 1,
    'tm_cachegroup_bandwidth_kbps{cachegroup="virtual"}': 0,
    'tm_cachegroup_bandwidth_capacity_kbps{cachegroup="virtual"}': 0,
    'tm_cachegroup_bandwidth_kbps{cachegroup="dead"}': 0,
    'tm_cachegroup_bandwidth_capacity_kbps{cachegroup="dead"}': 4000,
  };
  assertShown([monitor], { 'Which cachegroups are full?': {} });
});

it('a monitor that is cut off does not hide the data of the others', { skip }, () => {
  const seen = (available: number, gate: number): Scraped => ({
    tm_answers_routers: gate,
    'tm_cachegroup_caches{cachegroup="paris"}': 4,
    'tm_cachegroup_caches_available{cachegroup="paris"}': available,
    'tm_cachegroup_caches_down{cachegroup="paris"}': 4 - available,
    tm_delivery_services_down: 4 - available,
  });
  assertShown([seen(1, 1), seen(4, 0)], {
    'Caches available': { '{}': 0.25 },
    'Caches down': { '{}': 3 },
    'Delivery services down': { '{}': 3 },
    'Caches down by cachegroup': { '{cachegroup="paris"}': 3 },
    'Which cachegroups are worst off': { '{cachegroup="paris"}': 0.25 },
  });
});

it('a cachegroup is polled although a monitor has an assignment that does not name it', { skip }, () => {
  assertShown([{ tm_answers_routers: 1, tm_cachegroups_unassigned: 1 }, { tm_operator_coverage_gaps: 0 }], {
    'Unpolled cachegroups': { '{}': 0 },
  });
});

it('the operator gives only bad news while no monitor answers routers', { skip }, () => {
  const refusing = { tm_answers_routers: 0 };
  assertShown([refusing, { tm_operator_coverage_gaps: 0 }], {
    'Firing alerts': {},
    'Unpolled cachegroups': {},
  });
  assertShown([refusing, { tm_operator_coverage_gaps: 2 }], { 'Unpolled cachegroups': { '{}': 2 } });
});

it('each monitor shows why it refuses routers, and a cache is no monitor', { skip }, () => {
  const states: readonly Scraped[] = [
    { up: 0 },
    { up: 1, tm_gate_open: 0, tm_quorum: 1 },
    { up: 1, tm_gate_open: 1, tm_quorum: 0 },
    { up: 1, tm_gate_open: 1, tm_quorum: 1 },
    { up: 1, tm_gate_open: 1, tm_quorum: 1, tm_cut_off: 1 },
  ];
  const monitors = states.map((scraped, state) => ({
    ...scraped,
    ...(state > 0 && { tm_answers_routers: Number(state === 3) }),
  }));
  const cache = { 'up{cache="edge-1"}': 1, 'process_open_fds{cache="edge-1"}': 9 };
  const shown = Object.fromEntries(states.map((_, state) => [`{cdn="cdn1",instance="tm-${state}"}`, state]));
  assertShown([...monitors, cache], { 'Which monitors serve?': shown, 'Open files': {} });
});

it('the traffic of a cache counts once, even if several monitors poll it', { skip }, () => {
  /**
   * Metrics of a monitor that polls this many of the two caches in each cachegroup; each cache sends 1000
   * kbps.
   */
  const polling = (paris: number, rome: number): Scraped => ({
    tm_answers_routers: 1,
    'tm_cachegroup_bandwidth_kbps{cachegroup="paris"}': 1000 * paris,
    'tm_cachegroup_bandwidth_capacity_kbps{cachegroup="paris"}': 4000 * paris,
    'tm_cachegroup_measured_ratio{cachegroup="paris"}': paris / 2,
    'tm_cachegroup_bandwidth_kbps{cachegroup="rome"}': 1000 * rome,
    'tm_cachegroup_bandwidth_capacity_kbps{cachegroup="rome"}': 4000 * rome,
    'tm_cachegroup_measured_ratio{cachegroup="rome"}': rome / 2,
    // Its caches are ONLINE, so they are not polled.
    'tm_cachegroup_bandwidth_kbps{cachegroup="oslo"}': 0,
    'tm_cachegroup_measured_ratio{cachegroup="oslo"}': 0,
  });
  // Two share the caches of Paris, with redundancy 1; three others poll all of Rome.
  const serving = [polling(1, 0), polling(1, 0), polling(0, 2), polling(0, 2), polling(0, 2)];
  const cutOff = { tm_answers_routers: 0, 'tm_cachegroup_measured_ratio{cachegroup="rome"}': 1 };
  assertShown([...serving, cutOff], {
    'Bandwidth and capacity': { '{}': 4_000_000 },
    'Bandwidth by cachegroup': { '{cachegroup="paris"}': 2_000_000, '{cachegroup="rome"}': 2_000_000 },
  });
});

it('a cachegroup is as full as its available caches are, as in the alerts', { skip }, () => {
  const half = (usable: number): Scraped => ({
    tm_answers_routers: 1,
    'tm_cachegroup_bandwidth_kbps{cachegroup="paris"}': 1000,
    'tm_cachegroup_bandwidth_capacity_kbps{cachegroup="paris"}': 4000,
    'tm_cachegroup_traffic_kbps{cachegroup="paris"}': 1000,
    'tm_cachegroup_traffic_limit_kbps{cachegroup="paris"}': usable,
  });
  assertShown([half(4000), half(0)], { 'Which cachegroups are full?': { '{cachegroup="paris"}': 0.5 } });
});

it('a cachegroup is as full as its lowest limits say, not its links', { skip }, () => {
  const monitor: Scraped = {
    tm_answers_routers: 1,
    'tm_cachegroup_demand_kbps{cachegroup="paris"}': 3000,
    'tm_cachegroup_usable_capacity_kbps{cachegroup="paris"}': 10_000,
    'tm_cachegroup_traffic_kbps{cachegroup="paris"}': 3000,
    'tm_cachegroup_traffic_limit_kbps{cachegroup="paris"}': 4000,
  };
  assertShown([monitor], { 'Which cachegroups are full?': { '{cachegroup="paris"}': 0.75 } });
});

it('a lost path is between a group and a cachegroup, and counts once for all monitors', { skip }, () => {
  const lost = 'tm_cachegroup_caches_path_lost{cachegroup="paris",up_from="amer"}';
  const emea = 'tm_monitor_info{group="emea"}';
  const monitors = [
    { tm_answers_routers: 1, [emea]: 1, [lost]: 3 },
    { tm_answers_routers: 1, [emea]: 1, [lost]: 4 },
    { tm_answers_routers: 1, 'tm_monitor_info{group="amer"}': 1 },
    { tm_answers_routers: 0, [emea]: 1, [lost]: 9 },
  ];
  assertShown(monitors, {
    'Which paths are lost?': { '{group="emea",cachegroup="paris",up_from="amer"}': 4 },
  });
});

it('kept, held and outlier caches count once for all monitors that serve', { skip }, () => {
  const seen = (caches: number, gate: number): Scraped => ({
    tm_answers_routers: gate,
    'tm_cachegroup_caches_kept{cachegroup="paris",scope="cdn"}': caches,
    'tm_cachegroup_caches_held{cachegroup="rome",reason="errors"}': caches,
    'tm_outlier_cache_error_ratio{cachegroup="rome",cache="edge-1"}': caches / 4,
  });
  assertShown([seen(1, 1), seen(1, 1), seen(3, 0)], {
    'Which caches are kept available?': { '{cachegroup="paris",scope="cdn"}': 1 },
    'Which caches are held?': { '{cachegroup="rome",reason="errors"}': 1 },
    'Which caches serve errors?': { '{cache="edge-1"}': 0.25 },
  });
});

it('each site has its own revisions, and a rejected certificate is not shown as a partition', {
  skip,
}, () => {
  const at = (site: string, revision: number): Scraped => ({
    [`tm_site_listed{site="${site}"}`]: Number(site === 'london'),
    tm_assignment_revision: revision,
  });
  const sees = (other: string, reachable: number, rejected: number, disagrees: number): Scraped => {
    const labels = `{site="london",other_site="${other}"}`;
    return {
      [`tm_site_reachable${labels}`]: reachable,
      [`tm_site_certificate_rejected${labels}`]: rejected,
      [`tm_site_disagrees${labels}`]: disagrees,
    };
  };
  const others = [sees('a', 1, 0, 0), sees('b', 1, 0, 1), sees('c', 0, 0, 0), sees('d', 0, 1, 0)];
  const withoutSite = [{ tm_assignment_revision: 20 }, { tm_assignment_revision: 19 }];
  assertShown([at('london', 9), at('tokyo', 3), at('tokyo', 2), ...withoutSite, ...others], {
    'Monitors behind': { '{}': 2 },
    'Do sites reach each other?': Object.fromEntries(
      [...'abcd'].map((other, state) => [`{site="london",other_site="${other}"}`, state]),
    ),
  });
});
