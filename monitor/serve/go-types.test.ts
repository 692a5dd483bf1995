import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  cachegroupName,
  cacheName,
  deliveryServiceId,
  type MonitorName,
  monitorName,
  profileName,
} from '../../common/ids.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { finish } from '../../common/work.ts';
import { EventRing } from '../health/events.ts';
import type { PollerName } from '../health/parsed-poll.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { PEERS, PeerStates } from '../peers/peer-states.ts';
import { answered, answerOf, failed } from '../peers/testing/answers.ts';
import { readReportLine } from '../stats/report-lines.ts';
import { Statistics } from '../stats/statistics.ts';
import { sampleOf } from '../stats/testing/samples.ts';
import {
  cacheServer,
  networkInterface,
  profile,
  settings,
  snapshotOf,
  statesOf,
} from '../testing/configs.ts';
import { parseQuery } from './http/url.ts';
import { createRoutes } from './routing/routes.ts';
import type { Served } from './served.ts';
import { goDocuments, otherRoutes } from './testing/go-documents.ts';
import { float64, int64, literalJson, string, struct, time, uint64 } from './testing/go-types.ts';
import { textOf } from './testing/reply-text.ts';

const T = Date.UTC(2026, 4, 7, 4, 5, 6);
const FULL = 2n ** 64n - 1n;

/** Deliberately odd statistics that a cache might send. `step` changes some of them. */
const payload = (step: number) => ({
  fraction: 0.1 * step,
  tiny: 1.5e-7 * step,
  huge: step % 4 < 2 ? 1.7e308 : -1.7e308,
  negative: -1,
  beyond: 2 ** 64 * step,
  notANumber: Number.NaN,
  infinite: step % 2 === 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY,
  digits: '18446744073709551615',
  exponent: '1e400',
  text: '<a "b">\u2028',
  flag: true,
  nothing: null,
  changing: step % 2 === 0 ? 'text' : 7.5,
  'proxy.process.http.current_client_connections': 1e300,
  'plugin.remap_stats.edge.ds-1.cdn.test.out_bytes': 1e18 * step,
  'plugin.remap_stats.edge.ds-1.cdn.test.status_2xx': 0.7 * step,
  'plugin.remap_stats.edge.ds-1.cdn.test.status_5xx': -1,
});

const interfaces = (step: number) => ({
  bond0: { speedMbps: 2 ** 63, bytesIn: FULL, bytesOut: 10n ** 18n * BigInt(step) },
  eth1: { speedMbps: -1, bytesIn: 0n, bytesOut: FULL },
});

/** A snapshot with every optional part. */
function fullSnapshot(): Snapshot {
  const ds1 = [deliveryServiceId('ds-1')];
  const { monitoring, ...rest } = snapshotOf({
    caches: [
      cacheServer('edge-1', {
        deliveryServices: ds1,
        httpsPort: 443,
        interfaces: [networkInterface(['192.0.2.1/24']), networkInterface([], { name: 'eth1' })],
      }),
      cacheServer('edge-2', { deliveryServices: ds1 }),
      cacheServer('edge-3', { type: 'ORIGIN' }),
      cacheServer('edge-4', { status: 'ONLINE' }),
      cacheServer('edge-5', { interfaces: [] }),
    ],
    profiles: [
      profile({ thresholds: [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1e300 }] }),
    ],
    deliveryServices: ['ds-1', 'ds-2'],
    parameters: { 'health.polling.interval': 2000.5 },
  });
  const [group, monitor] = [cachegroupName('cg-1'), monitorName('tm-1')];
  const ofMonitor = { fqdn: '', port: 80, ip: '', ip6: '', profile: profileName('TM'), status: 'ONLINE' };
  return {
    ...rest,
    monitoring: {
      ...monitoring,
      cachegroups: new Map([[group, { latitude: 1e-7, longitude: -77.03 }]]),
      topologies: new Map([['topology', [group]]]),
      monitors: new Map([[monitor, { name: monitor, cachegroup: group, ...ofMonitor }]]),
    },
  };
}

/** The routes of a monitor. edge-1 sends odd values, edge-2 fails, the others were never polled. */
function routesWith(statPolling: boolean, isPolled: boolean) {
  const snapshot = fullSnapshot();
  const { monitoring } = snapshot;
  const states = statesOf({
    caches: [...monitoring.caches.values()],
    deliveryServices: [...monitoring.deliveryServices.keys()],
  });
  const events = new EventRing(100);
  const statistics = new Statistics(monitorName('tm-1'), (event) => events.add(event));
  const monitoredCaches = states.sorted.map(({ monitored }) => monitored);
  const [edge1, edge2, edge3] = [cacheName('edge-1'), cacheName('edge-2'), cacheName('edge-3')];
  const peers = new PeerStates<MonitorName>(PEERS, (event) => events.add(event));
  const [tm2, tm3] = [monitorName('tm-2'), monitorName('tm-3')];
  peers.apply([tm2, tm3], 1e9);
  if (statPolling) {
    const sharing = { polled: new Set([edge1, edge2]), polledElsewhere: new Set([edge3]) };
    statistics.configure(
      { config: monitoring, monitoredCaches, crConfigServices: null, ...sharing },
      T + 0.5,
    );
    statistics.services.apply([...monitoring.deliveryServices.keys()], monitoredCaches, T + 0.5);
  }
  const poll = (cache: typeof edge1, poller: PollerName, endMs: number, outcome: ParseOutcome): void => {
    const polled = { cache, endMs, durationMs: 3.7, outcome };
    states.record({ ...polled, poller, family: 'ipv4', monotonicMs: endMs });
    if (poller === 'health' || !statPolling) return;
    const vitals = outcome.kind === 'error' ? null : (states.get(cache)?.polls.stat.vitals ?? null);
    finish(statistics.record({ ...polled, format: 'astats', vitals, polledMs: endMs }));
  };
  if (isPolled) {
    for (let step = 1; step <= 8; step++) {
      const sample = {
        ...sampleOf(payload(step), interfaces(step)),
        loadAverages: [Infinity, 0, 0] as const,
      };
      const endMs = T + step * 6000 + 0.123 * step;
      for (const poller of ['health', 'stat'] as const) {
        poll(edge1, poller, endMs, { kind: 'sample', sample });
        poll(edge2, poller, endMs, { kind: 'error', reason: 'no answer' });
      }
    }
    const report = `["edge-3","tm-2",1.5,true,0.3,1e300,{"ds-1":["${FULL}",1,2,3,4,5,0.1,0.2,0.3,0.4,0.5]}]`;
    if (statPolling) statistics.receive(readReportLine(report, 2.5, 3.5), T + 60_000.25);
    peers.record({ ...answered(tm2, answerOf({ 'edge-1': 'up 4' }), T + 0.75), peer: tm2 });
    peers.record({ ...failed(tm3, T + 0.25), peer: tm3 });
  }
  const served: Partial<Served> = {
    identity: {
      version: '1.2.3',
      gitRevision: '',
      buildTimestamp: '',
      program: 'traffic_monitor',
      directory: '/',
      startedMs: T + 0.5,
    },
    states: states.tracked,
    views: states.views,
    moved: states.moved,
    combined: states.combined,
    outliers: { get: () => null },
    peering: { states: peers, quorumProblem: () => null },
    groups: null,
    otherMonitors: null,
    statistics,
    events,
    settings: () => settings({}, { statPolling }),
    snapshot: () => snapshot,
    snapshots: {
      state: () => null,
      differingFiles: [],
    },
    trafficOps: () => ({
      cdn: snapshot.cdn,
      usingDummyTo: false,
      lastError: null,
      lastingProblem: null,
      trafficOpsReachable: true,
      acceptedAt: null,
      remoteAddress: '',
      heldBackCaches: 0,
    }),
    history: () => [
      { error: 'refused', request_address: '', request_time: new Date(T).toISOString(), stats: {} },
      { error: null, request_address: '', request_time: new Date(T).toISOString(), stats: { date: 1 } },
    ],
    healthIntervalMs: () => 2000.5,
    errors: () => 0,
    network: { refusal: null, uplinkProblem: null, isImpaired: false, isUnknown: () => false },
    gateClosedReason: () => null,
    garbageCollection: () => ({ lastMs: T + 0.5, totalMs: 0.5 }),
  };
  return createRoutes(served as Served);
}

describe('Go clients can decode every field of every route', () => {
  const monitors: readonly [what: string, statPolling: boolean, isPolled: boolean][] = [
    ['with odd values and fractional times', true, true],
    ['before the first poll', true, false],
    ['without stat polling', false, true],
  ];
  for (const [what, statPolling, isPolled] of monitors) {
    const routes = routesWith(statPolling, isPolled);
    for (const { path, answer } of routes) {
      if (path in otherRoutes) continue;
      it(`${path} ${what}`, async () => {
        const type = goDocuments[path];
        assert.ok(type !== undefined, `${path} needs an entry in testing/go-documents.ts`);
        for (const query of path.includes('Stats') && path !== '/publish/Stats' ? ['', 'hc=0'] : ['']) {
          const reply = await answer({ query: parseQuery(query), argument: '' });
          assert.equal(reply.status, 200);
          const { body } = reply;
          const text =
            typeof body === 'object' && 'plain' in body ? String(await body.plain()) : textOf(reply);
          assert.deepEqual(type(literalJson(text), ''), []);
        }
      });
    }
  }
});

describe('the check of Go types', () => {
  const cases: readonly [json: string, type: typeof int64, problems: readonly string[]][] = [
    ['1778126706789', int64, []],
    ['1778126706789.5', int64, [' must be int64, is 1778126706789.5']],
    ['1e3', int64, [' must be int64, is 1e3']],
    ['9223372036854776000', int64, [' must be int64, is 9223372036854776000']],
    ['-1', uint64, [' must be uint64, is -1']],
    ['1e3', float64, []],
    ['null', float64, [' must be float64, is null']],
    ['"1"', float64, [' must be float64, is "1"']],
    ['"+010000-01-01T00:00:00Z"', time, [' must be time.Time, is "+010000-01-01T00:00:00Z"']],
    ['{"a":"1","b":2}', struct({ a: string }), ['.b has no Go type']],
    ['{}', struct({ a: string }), ['.a is missing']],
  ];
  for (const [json, type, problems] of cases) {
    it(`finds ${problems.length === 0 ? 'nothing' : problems} in ${json}`, () => {
      assert.deepEqual(type(literalJson(json), ''), problems);
    });
  }
});
