import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, deliveryServiceId, groupName, monitorName } from '../../../common/ids.ts';
import { DOWN } from '../../health/verdict.ts';
import { KeptVerdict, Pool } from '../../peers/minimum.ts';
import { MinimumState } from '../../peers/minimum-state.ts';
import { NO_ANSWER } from '../../peers/peer-answer.ts';
import { cacheServer, recordError, recordGood, recordPathLost } from '../../testing/configs.ts';
import { checkTable } from '../testing/checked-table.ts';
import { metricList } from '../testing/metric-list.ts';
import { monitorOf, NOW_MS } from '../testing/monitor-state.ts';
import { textOf } from '../testing/reply-text.ts';
import { CACHE_METRICS, METRICS } from './definitions.ts';
import { MetricsRegistry } from './registry.ts';
import type { MonitorState } from './values.ts';

const london = cachegroupName('cg-london');
const paris = cachegroupName('cg-paris');

const registryOf = (readState: () => MonitorState, perCache = false): MetricsRegistry =>
  new MetricsRegistry({ state: readState, perCache: () => perCache });

const textOfAll = async (registry: MetricsRegistry): Promise<string> => textOf(await registry.reply());

/** The lines of one metric. */
const linesOf = (text: string, name: string): string[] =>
  text.split('\n').filter((line) => new RegExp(`^${name}(_bucket|_sum|_count)?[{ ]`).test(line));

async function samplesOf(name: string, readState: () => MonitorState, perCache = false): Promise<string[]> {
  return linesOf(await textOfAll(registryOf(readState, perCache)), name).map((line) =>
    line.slice(name.length),
  );
}

/** Two cachegroups: in London one cache is up and one down, in Paris one is ADMIN_DOWN and one unpolled. */
function twoCachegroups() {
  const monitor = monitorOf([
    cacheServer('edge-1', { cachegroup: london }),
    cacheServer('edge-2', { cachegroup: london, deliveryServices: [deliveryServiceId('ds-1')] }),
    cacheServer('edge-3', { cachegroup: paris, status: 'ADMIN_DOWN' }),
    cacheServer('edge-4', { cachegroup: paris }),
    cacheServer('edge-5', { cachegroup: paris, status: 'OFFLINE' }),
  ]);
  const { states } = monitor;
  for (const name of ['edge-1', 'edge-3']) {
    recordGood(states, name, NOW_MS - 4000);
    recordGood(states, name, NOW_MS - 2000, 2_000_000n);
  }
  recordError(states, 'edge-2', NOW_MS - 1000, 'gone');
  return monitor;
}

/** The groups as a monitor of emea sees them: one monitor of apac responds, none of amer does. */
const member = (name: string, live: boolean) => ({
  name: monitorName(name),
  host: name,
  port: 80,
  self: name === 'emea-0',
  live,
  lastSeenMs: null,
});
const groupOf = (name: string, live: boolean) => ({
  name: groupName(name),
  own: name === 'emea',
  cachegroups: [],
  members: [member(`${name}-0`, live)],
  reachable: live,
  unreachableCachegroups: [],
});
const threeGroups: MonitorState['groups'] = {
  group: 'emea',
  handovers: 2,
  revision: 12,
  refusals: 3,
  isRefused: true,
  leaving: 7,
  relievedGroups: new Set([groupName('amer')]),
  groups: [
    { ...groupOf('amer', false), ageMs: null, unreachableCachegroups: [paris] },
    { ...groupOf('apac', true), ageMs: 1500, cachegroups: [paris] },
    { ...groupOf('emea', true), ageMs: 0, unreachableCachegroups: [paris] },
  ],
};

/** A monitor that has values for every metric. */
function wholeMonitor(): MonitorState {
  const { states, readState } = twoCachegroups();
  recordPathLost(states, 'edge-2', NOW_MS, 'amer');
  const peers = [
    { name: 'tm-2', isAvailable: true, lastMs: NOW_MS, lastSuccessMs: null, answer: NO_ANSWER, error: null },
  ];
  const deliveryServices = { sorted: [deliveryServiceId('ds-1')], isAvailable: () => false };
  const problems = { recentChanges: () => 6, isFamilyDown: () => true, isCutOff: true };
  return { ...readState(), peers, groups: threeGroups, deliveryServices, ...problems };
}

describe('metrics of cachegroups', () => {
  const rows: readonly [name: string, lines: readonly string[]][] = [
    ['tm_cachegroup_caches', ['{cachegroup="cg-london"} 2', '{cachegroup="cg-paris"} 2']],
    ['tm_cachegroup_caches_available', ['{cachegroup="cg-london"} 1', '{cachegroup="cg-paris"} 0']],
    ['tm_cachegroup_caches_down', ['{cachegroup="cg-london"} 1', '{cachegroup="cg-paris"} 1']],
    ['tm_cachegroup_bandwidth_kbps', ['{cachegroup="cg-london"} 8000', '{cachegroup="cg-paris"} 8000']],
    [
      'tm_cachegroup_bandwidth_capacity_kbps',
      ['{cachegroup="cg-london"} 10000000', '{cachegroup="cg-paris"} 10000000'],
    ],
    ['tm_cachegroup_measured_ratio', ['{cachegroup="cg-london"} 1', '{cachegroup="cg-paris"} 0.5']],
    ['tm_caches_unpolled', [' 1']],
  ];
  for (const [name, lines] of rows) {
    it(name, async () => assert.deepEqual(await samplesOf(name, twoCachegroups().readState), lines));
  }

  it('have the group that still reaches caches which this monitor cannot reach', async () => {
    assert.deepEqual(await samplesOf('tm_cachegroup_caches_path_lost', wholeMonitor), [
      '{cachegroup="cg-london",up_from="amer"} 1',
    ]);
  });

  it('have the share of the polled caches that this monitor has measured', async () => {
    const { states, readState } = monitorOf([
      ...['edge-1', 'edge-2'].map((name) => cacheServer(name, { cachegroup: london })),
      cacheServer('edge-3', { cachegroup: london, status: 'ONLINE' }),
      cacheServer('edge-4', { cachegroup: paris, status: 'ONLINE' }),
    ]);
    states.setPolledElsewhere(new Set([cacheName('edge-2')]));
    for (const endMs of [NOW_MS - 2000, NOW_MS]) recordGood(states, 'edge-1', endMs);
    assert.deepEqual(await samplesOf('tm_cachegroup_measured_ratio', readState), [
      '{cachegroup="cg-london"} 0.5',
      '{cachegroup="cg-paris"} 0',
    ]);
  });

  it('count no traffic of a cache that no longer answers', async () => {
    const { states, readState } = twoCachegroups();
    recordError(states, 'edge-1', NOW_MS, 'gone');
    const london = async (name: string): Promise<string | undefined> => (await samplesOf(name, readState))[0];
    assert.equal(await london('tm_cachegroup_bandwidth_kbps'), '{cachegroup="cg-london"} 0');
    assert.equal(await london('tm_cachegroup_bandwidth_capacity_kbps'), '{cachegroup="cg-london"} 10000000');
  });

  it('follow the states from scrape to scrape', async () => {
    const { states, readState } = twoCachegroups();
    const registry = registryOf(readState);
    const available = async (): Promise<string[]> =>
      linesOf(await textOfAll(registry), 'tm_cachegroup_caches_available');
    await textOfAll(registry);
    recordError(states, 'edge-1', NOW_MS, 'gone');
    assert.match((await available())[0] ?? '', / 0$/);
  });
});

describe('metrics of requests', () => {
  it('count the responses of each route', async () => {
    assert.deepEqual(await samplesOf('tm_requests_total', monitorOf().readState), [
      '{route="/publish/CrStates",code="200"} 7',
    ]);
  });
});

describe('metrics of polls', () => {
  it('count failures by cachegroup, poller and reason, from 0', async () => {
    const { health, readState } = twoCachegroups();
    health.ended(london, 2000, 'timeout');
    health.ended(london, 1, 'refused');
    health.ended(london, 1, 'refused');
    const lines = await samplesOf('tm_poll_failures_total', readState);
    assert.ok(lines.includes('{cachegroup="cg-london",poller="health",reason="timeout"} 1'));
    assert.ok(lines.includes('{cachegroup="cg-london",poller="health",reason="refused"} 2'));
    assert.ok(lines.includes('{cachegroup="cg-paris",poller="health",reason="parse"} 0'));
  });

  it('leave out cachegroups that other monitors poll, and resume when they come back', async () => {
    const { states, health, readState } = twoCachegroups();
    health.ended(london, 4, 'reset');
    const cachegroups = async (): Promise<Set<string | undefined>> => {
      const names = ['tm_poll_failures_total', 'tm_poll_duration_seconds'];
      const lines = (await Promise.all(names.map((name) => samplesOf(name, readState)))).flat();
      return new Set(lines.map((line) => /cachegroup="([^"]+)"/.exec(line)?.[1]));
    };
    states.setPolledElsewhere(new Set(['edge-1', 'edge-2'].map(cacheName)));
    assert.deepEqual(await cachegroups(), new Set([paris]));
    states.setPolledElsewhere(new Set());
    assert.deepEqual(await cachegroups(), new Set([london, paris]));
    const failures = await samplesOf('tm_poll_failures_total', readState);
    assert.ok(failures.includes('{cachegroup="cg-london",poller="health",reason="reset"} 1'));
  });

  it('have a histogram of durations per cachegroup, in seconds', async () => {
    const { health, readState } = twoCachegroups();
    health.ended(london, 4, null);
    health.ended(london, 40, null);
    const lines = await samplesOf('tm_poll_duration_seconds', readState);
    for (const line of [
      '_bucket{le="0.0025",cachegroup="cg-london",poller="health"} 0',
      '_bucket{le="0.005",cachegroup="cg-london",poller="health"} 1',
      '_bucket{le="0.05",cachegroup="cg-london",poller="health"} 2',
      '_bucket{le="+Inf",cachegroup="cg-london",poller="health"} 2',
      '_sum{cachegroup="cg-london",poller="health"} 0.044',
      '_count{cachegroup="cg-london",poller="health"} 2',
      '_count{cachegroup="cg-paris",poller="health"} 0',
    ])
      assert.ok(lines.includes(line), `${line} in\n${lines.join('\n')}`);
  });

  it('count second opinions for other groups', async () => {
    const { readState } = monitorOf(undefined, { pollsForOthers: 5 });
    assert.deepEqual(await samplesOf('tm_polls_for_other_groups_total', readState), [' 5']);
  });

  it('count missed ticks and late ones', async () => {
    const { health, readState } = monitorOf();
    health.started(3);
    health.started(300);
    health.missed(2, 'slow');
    assert.deepEqual(await samplesOf('tm_polls_due_total', readState), ['{poller="health"} 4']);
    assert.deepEqual(await samplesOf('tm_polls_missed_total', readState), [
      '{poller="health",reason="stalled"} 0',
      '{poller="health",reason="slow"} 2',
      '{poller="health",reason="failing"} 0',
    ]);
    const lateness = await samplesOf('tm_poll_lateness_seconds', readState);
    assert.ok(lateness.includes('_bucket{le="0.25",poller="health"} 1'), lateness.join('\n'));
  });
});

describe('metrics of the snapshot', () => {
  it('have its age, and whether Traffic Ops answers', async () => {
    const { readState } = monitorOf();
    assert.deepEqual(await samplesOf('tm_snapshot_age_seconds', readState), [' 3']);
    assert.deepEqual(await samplesOf('tm_snapshot_created_timestamp_seconds', readState), [' 1']);
    assert.deepEqual(await samplesOf('tm_traffic_ops_reachable', readState), [' 1']);
  });

  it('have no age without a snapshot', async () => {
    const { readState } = monitorOf();
    const trafficOps = { ...readState().trafficOps, acceptedAt: null, trafficOpsReachable: false };
    const none = (): MonitorState => ({ ...readState(), snapshot: null, trafficOps });
    assert.deepEqual(await samplesOf('tm_snapshot_age_seconds', none), []);
    assert.deepEqual(await samplesOf('tm_snapshot_created_timestamp_seconds', none), []);
    assert.deepEqual(await samplesOf('tm_traffic_ops_reachable', none), [' 0']);
  });
});

describe('metrics of peers', () => {
  const peers: MonitorState['peers'] = [
    {
      name: 'tm-2',
      isAvailable: true,
      lastMs: NOW_MS - 1500,
      lastSuccessMs: null,
      answer: NO_ANSWER,
      error: null,
    },
    {
      name: 'tm-3',
      isAvailable: false,
      lastMs: NOW_MS - 9000,
      lastSuccessMs: null,
      answer: NO_ANSWER,
      error: 'timeout',
    },
    { name: 'tm-4', isAvailable: false, lastMs: null, lastSuccessMs: null, answer: NO_ANSWER, error: null },
  ];
  const { readState } = monitorOf(undefined, { peers, quorum: false, quorumMinimum: 2 });
  const rows: readonly [name: string, lines: readonly string[]][] = [
    ['tm_peers', [' 3']],
    ['tm_peers_available', [' 1']],
    ['tm_peer_up', ['{peer="tm-2"} 1', '{peer="tm-3"} 0', '{peer="tm-4"} 0']],
    ['tm_peer_age_seconds', ['{peer="tm-2"} 1.5', '{peer="tm-3"} 9']],
    ['tm_quorum', [' 0']],
    ['tm_quorum_minimum', [' 2']],
  ];
  for (const [name, lines] of rows) {
    it(name, async () => assert.deepEqual(await samplesOf(name, readState), lines));
  }
});

describe('metrics of groups', () => {
  const { readState } = monitorOf(
    [cacheServer('edge-1', { cachegroup: london }), cacheServer('edge-2', { cachegroup: paris })],
    { groups: threeGroups, isCutOff: true },
  );
  const rows: readonly [name: string, lines: readonly string[]][] = [
    ['tm_assignment_revision', [' 12']],
    ['tm_handovers', [' 2']],
    ['tm_cachegroups_unassigned', [' 1']],
    ['tm_group_cachegroups', ['{group="amer"} 0', '{group="apac"} 1', '{group="emea"} 0']],
    ['tm_group_cachegroups_unreachable', ['{group="amer"} 1', '{group="apac"} 0', '{group="emea"} 1']],
    ['tm_cachegroup_without_backup', ['{cachegroup="cg-paris",group="apac"} 1']],
    ['tm_group_members', ['{group="amer"} 1', '{group="apac"} 1', '{group="emea"} 1']],
    ['tm_assignment_refusals_total', [' 3']],
    ['tm_assignment_refused', [' 1']],
    ['tm_caches_leaving', [' 7']],
    ['tm_cut_off', [' 1']],
    ['tm_group_reachable', ['{group="amer"} 0', '{group="apac"} 1']],
    ['tm_group_age_seconds', ['{group="apac"} 1.5']],
    ['tm_group_members_live', ['{group="amer"} 0', '{group="apac"} 1', '{group="emea"} 1']],
    ['tm_group_stood_in', ['{group="amer"} 1', '{group="apac"} 0']],
  ];
  for (const [name, lines] of rows) {
    it(name, async () => assert.deepEqual(await samplesOf(name, readState), lines));
  }

  it('name the group and the mode', async () => {
    assert.deepEqual(await samplesOf('tm_monitor_info', readState), [
      '{cdn="test-cdn",group="emea",mode="distributed"} 1',
    ]);
    assert.deepEqual(await samplesOf('tm_monitor_info', monitorOf().readState), [
      '{cdn="test-cdn",group="",mode="legacy"} 1',
    ]);
  });

  it('are absent in legacy mode, except for tm_cut_off', async () => {
    const legacy = monitorOf().readState;
    for (const [name] of rows)
      assert.deepEqual(await samplesOf(name, legacy), name === 'tm_cut_off' ? [' 0'] : []);
  });
});

describe('metrics of single caches', () => {
  it('are served only if enabled', async () => {
    const { readState } = twoCachegroups();
    assert.deepEqual(await samplesOf('tm_cache_available', readState), []);
    assert.deepEqual(await samplesOf('tm_cache_available', readState, true), [
      '{cache="edge-1",cachegroup="cg-london",type="EDGE"} 1',
      '{cache="edge-2",cachegroup="cg-london",type="EDGE"} 0',
      '{cache="edge-3",cachegroup="cg-paris",type="EDGE"} 0',
      '{cache="edge-4",cachegroup="cg-paris",type="EDGE"} 0',
    ]);
  });

  it('leave out unknown values', async () => {
    const { readState } = twoCachegroups();
    assert.deepEqual(await samplesOf('tm_cache_load_average', readState, true), [
      '{cache="edge-1",cachegroup="cg-london",type="EDGE"} 0.3',
      '{cache="edge-3",cachegroup="cg-paris",type="EDGE"} 0.3',
    ]);
  });

  it('have no value from before the cache failed', async () => {
    const { states, readState } = twoCachegroups();
    recordError(states, 'edge-1', NOW_MS, 'gone');
    for (const name of ['tm_cache_load_average', 'tm_cache_bandwidth_kbps'])
      assert.deepEqual((await samplesOf(name, readState, true)).length, 1, name);
  });
});

describe('the declared metrics', () => {
  it('are those that are served, each with its type, and with its own labels only', async () => {
    const monitor = wholeMonitor();
    Object.defineProperty(monitor.caches[0], 'errorShare', { value: 0.5 });
    Object.assign(monitor.caches[0]?.polls.health ?? {}, { serviceMs: 5, certificateEndMs: NOW_MS });
    const marksOf: MonitorState['marksOf'] = () => ({
      kept: new KeptVerdict({ pool: new Pool('cdn'), state: new MinimumState() }, DOWN),
      hold: { reason: 'errors', untilMs: NOW_MS, count: 1 },
      outlier: { share: 0.5, typicalShare: 0 },
    });
    const certificateExpiries = [{ labels: { certificate: 'https' }, value: 1 }];
    const whole = { ...monitor, marksOf, certificateExpiries, isUnconfirmed: () => true };
    const text = await textOfAll(registryOf(() => whole, true));
    for (const [name, { type, labels, help }] of Object.entries({ ...METRICS, ...CACHE_METRICS })) {
      assert.ok(text.includes(`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`), name);
      const lines = linesOf(text, name);
      assert.ok(lines.length > 0, `${name} has lines`);
      const used = new Set(
        lines.flatMap((line) => [...line.matchAll(/([a-z_]+)="/g)].map(([, label]) => label)),
      );
      used.delete('le');
      assert.deepEqual([...used].sort(), [...labels].sort(), name);
    }
  });

  it('have valid Prometheus names', () => {
    for (const [name, { type }] of Object.entries({ ...METRICS, ...CACHE_METRICS })) {
      assert.match(name, /^tm_[a-z_]+$/);
      assert.equal(type === 'counter', name.endsWith('_total'), name);
    }
  });
});

describe('docs/reference/metrics.md', () => {
  it('has the metrics of the monitor', () =>
    checkTable('docs/reference/metrics.md', 'metrics of the monitor', metricList(METRICS)));

  it('has the metrics of single caches', () =>
    checkTable('docs/reference/metrics.md', 'metrics of single caches', metricList(CACHE_METRICS)));

  it('has the metrics of the process', async () => {
    const collected = await registryOf(monitorOf().readState).collect();
    const ofProcess = collected.filter(({ name }) => !(name in METRICS));
    await checkTable(
      'docs/reference/metrics.md',
      'metrics of the process',
      ofProcess.map(({ name }) => `\`${name}\``).join(',\n'),
    );
  });
});
