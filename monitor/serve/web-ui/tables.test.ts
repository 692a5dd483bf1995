import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, deliveryServiceId } from '../../../common/ids.ts';
import { cacheTableFields } from '../../api/cache-routes.ts';
import { ownValues } from '../../fleet/values/cache-values.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import {
  cacheServer,
  groupStatesOf,
  networkInterface,
  profile,
  recordError,
  recordGood,
  recordPathLost,
  settings,
  snapshotOf,
  statesOf,
} from '../../testing/configs.ts';
import type { Reply } from '../http/reply.ts';
import { parseQuery } from '../http/url.ts';
import { NO_MARKS } from '../protection-marks.ts';
import { cacheDetail, cacheTable } from './caches.ts';
import { type ServiceTableSource, serviceTableParts } from './delivery-services.ts';
import { type CountedCaches, countCaches, type OverviewSource, overviewText } from './overview.ts';

const T = Date.UTC(2026, 4, 7, 4, 5, 6, 789);
const demo = deliveryServiceId('demo');

const parts = {
  caches: [
    cacheServer('edge-1', { deliveryServices: [demo] }),
    cacheServer('edge-2', { deliveryServices: [demo] }),
    cacheServer('edge-3', { status: 'ONLINE' }),
    cacheServer('edge-4', { status: 'ADMIN_DOWN' }),
    cacheServer('edge-5'),
    cacheServer('edge-6', { status: 'OFFLINE' }),
  ],
  profiles: [profile({ thresholds: [{ stat: 'loadavg', comparator: '<', value: 25 }] })],
  deliveryServices: ['demo', 'lonely'],
};

/** edge-1 is up and sends 8,000 kbps, edge-2 has failed, edge-5 was not polled yet. */
function sixCaches() {
  const states = groupStatesOf(parts);
  for (const name of ['edge-1', 'edge-2', 'edge-4']) {
    recordGood(states, name, T);
    recordGood(states, name, T + 2000, 2_000_000n);
  }
  recordError(states, 'edge-2', T + 4000, 'gone');
  return states;
}

const isAvailable = ({ verdict }: CacheView): boolean => verdict?.isAvailable ?? false;
/** The input of the tables, except the caches. */
const seen = {
  isAvailable,
  marksOf: () => NO_MARKS,
  sinceOf: () => ({ timeMs: T, isLonger: true }),
  valuesOf: (one: CacheView) => ({ ...ownValues(one), ...(one.phase === 'remote' && { kbps: 16_000 }) }),
};
const read = ({ body }: Reply) => JSON.parse(String(body));
const serviceTable = (source: ServiceTableSource): string => [...serviceTableParts(source)].join('');

describe('the table of caches', () => {
  const table = JSON.parse(cacheTable({ ...seen, caches: sixCaches().configured }));
  const row = (name: string): Record<string, unknown> => {
    const cells = table.rows.find(([each]: [string]) => each === name);
    return Object.fromEntries(table.fields.map((field: string, index: number) => [field, cells[index]]));
  };

  it('serves its columns in the order that scripts/promises compares with the releases', () => {
    assert.deepEqual(table.fields, cacheTableFields);
  });

  it('has each cache of the config by name, OFFLINE ones too', () => {
    assert.deepEqual(
      table.rows.map(([name]: [string]) => name),
      ['edge-1', 'edge-2', 'edge-3', 'edge-4', 'edge-5', 'edge-6'],
    );
  });

  it('has everything that a row of the web UI shows', () => {
    assert.deepEqual(row('edge-1'), {
      name: 'edge-1',
      cachegroup: 0,
      type: 'EDGE',
      status: 'REPORTED',
      state: 'available',
      own: true,
      sinceMs: T,
      isLonger: true,
      ipv4: true,
      ipv6: null,
      loadAverage: 0.3,
      kbps: 8000,
      capacityKbps: 10_000_000,
      connections: null,
      healthMs: 5,
      lastPollMs: T + 2000,
      reason: 'REPORTED - available',
      upFrom: null,
      keptBy: null,
      heldFor: null,
      errorShare: null,
      typicalErrorShare: null,
      downFamily: null,
      isUnconfirmed: false,
      peerReason: null,
      cause: null,
      peerCause: null,
      familyFailure: null,
      limitKbps: null,
      troubleSince: null,
      responseMs: 5,
    });
    assert.deepEqual(table.cachegroups, ['cg-1']);
  });

  it('names the group that still reaches a cache which this monitor cannot reach', () => {
    const states = sixCaches();
    recordPathLost(states, 'edge-1', T + 3000, 'amer');
    const document = JSON.parse(cacheTable({ ...seen, caches: states.configured }));
    const [state, upFrom] = [document.fields.indexOf('state'), document.fields.indexOf('upFrom')];
    assert.deepEqual([document.rows[0][state], document.rows[0][upFrom]], ['available', 'amer']);
  });

  it('has no load, traffic and response time while the latest poll has failed', () => {
    const { state, reason, loadAverage, kbps, connections, responseMs } = row('edge-2');
    assert.match(String(reason), /^REPORTED - gone/);
    assert.deepEqual([state, loadAverage, kbps, connections, responseMs], ['down', null, null, null, null]);
  });

  it('has the verdict that routers get, and that of this monitor', () => {
    const document = JSON.parse(
      cacheTable({ ...seen, caches: sixCaches().configured, isAvailable: () => true }),
    );
    const [state, own] = [document.fields.indexOf('state'), document.fields.indexOf('own')];
    const views = document.rows.map((cells: unknown[]) => [cells[0], cells[state], cells[own]]);
    assert.deepEqual(views.slice(0, 2), [
      ['edge-1', 'available', true],
      ['edge-2', 'available', false],
    ]);
  });

  const states: readonly [name: string, state: string][] = [
    ['edge-3', 'available'],
    ['edge-4', 'down'],
    ['edge-5', 'unknown'],
    ['edge-6', 'unknown'],
  ];
  for (const [name, state] of states) it(`${name} is ${state}`, () => assert.equal(row(name).state, state));
});

describe('the detail of a cache', () => {
  const source = { ...seen, caches: sixCaches().configured };
  const ask = (query: string): Reply => cacheDetail(parseQuery(query), source);

  it('has its configuration, the last results and its thresholds', () => {
    const detail = read(ask('name=edge-1'));
    assert.deepEqual(detail.own, {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      reason: 'REPORTED - available',
      poller: 'health',
      timeMs: T + 2000,
      from: null,
      cause: { summary: 'available' },
      receivedMs: null,
    });
    assert.equal(detail.isPolledHere, true);
    assert.deepEqual(detail.since, { timeMs: T, isLonger: true });
    assert.deepEqual(detail.thresholds, [{ stat: 'loadavg', comparator: '<', value: 25 }]);
    assert.deepEqual(detail.deliveryServices, ['demo']);
    assert.deepEqual(detail.health, {
      lastMs: T + 2000,
      error: null,
      spanMs: 2000,
      goodDurationMs: 5,
      goodPolls: 2,
    });
    assert.deepEqual(detail.interfaces, [
      {
        name: 'bond0',
        isMonitored: true,
        status: 'available',
        isAvailable: true,
        kbps: 8000,
        speedKbps: 10_000_000,
        maxBandwidthKbps: null,
        addresses: [{ address: '192.0.2.1/24', isService: true }],
      },
    ]);
  });

  it('names the monitor that reported the verdict, if another one polls the cache', () => {
    const states = sixCaches();
    recordError(states, 'edge-1', T + 3000, 'gone');
    states.setPolledElsewhere(new Set([cacheName('edge-1')]));
    const verdict = {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      cause: parseStatusText('REPORTED - available'),
    };
    states.receive(cacheName('edge-1'), { verdict, lastPollMs: T, from: 'tm-2', receivedMs: T + 9000 });
    const detail = read(cacheDetail(parseQuery('name=edge-1'), { ...seen, caches: states.configured }));
    assert.deepEqual(
      [detail.isPolledHere, detail.own.from, detail.own.receivedMs, detail.own.timeMs, detail.kbps],
      [false, 'tm-2', T + 9000, T, 16_000],
    );
    // This monitor's older results are ignored.
    assert.deepEqual([detail.health.lastMs, detail.health.error], [null, null]);
    const [{ status, isAvailable: isUp, kbps }] = detail.interfaces;
    assert.deepEqual([status, isUp, kbps], ['polled by tm-2', true, 16_000]);
  });

  it('has no verdict on one that was not polled yet', () => {
    const { own, isAvailable: served } = read(ask('name=edge-5'));
    assert.deepEqual([own, served], [null, null]);
  });

  it('has the error, and no load and traffic from before', () => {
    const { health, loadAverage, kbps, connections, interfaces } = read(ask('name=edge-2'));
    assert.equal(health.error, 'gone');
    assert.deepEqual([loadAverage, kbps, connections, interfaces[0].kbps], [null, null, null, null]);
  });

  it('has interfaces that are not monitored', () => {
    const states = statesOf({
      caches: [
        cacheServer('edge-1', {
          interfaces: [
            networkInterface(['192.0.2.1/24']),
            networkInterface([], { name: 'lo', monitor: false }),
          ],
        }),
      ],
    });
    recordGood(states, 'edge-1', T);
    const source = { ...seen, caches: states.configured };
    const [, lo] = read(cacheDetail(parseQuery('name=edge-1'), source)).interfaces;
    assert.deepEqual([lo.isMonitored, lo.status], [false, 'not monitored']);
  });

  const refused: readonly [query: string, status: number, text: RegExp][] = [
    ['', 400, /name the cache/],
    ['name=nobody', 404, /no cache is called "nobody"/],
  ];
  for (const [query, status, text] of refused)
    it(`is refused with ${status} for "${query}"`, () => {
      const reply = ask(query);
      assert.equal(reply.status, status);
      assert.match(String(reply.body), text);
    });
});

describe('the table of delivery services', () => {
  it('counts the caches of each, and names cachegroups that have none left', () => {
    const states = statesOf({
      ...parts,
      caches: [
        ...parts.caches,
        cacheServer('edge-7', { deliveryServices: [demo], cachegroup: cachegroupName('cg-2') }),
      ],
    });
    recordGood(states, 'edge-1', T);
    recordError(states, 'edge-7', T, 'gone');
    const { deliveryServices } = JSON.parse(
      serviceTable({
        ids: states.combined.deliveryServices.sorted,
        caches: states.sorted,
        isCacheAvailable: isAvailable,
        isAvailable: (id) => states.combined.deliveryServices.isAvailable(id),
        statistics: () => undefined,
      }),
    );
    assert.deepEqual(deliveryServices, [
      {
        xmlId: 'demo',
        type: null,
        since: null,
        isAvailable: true,
        reason: '',
        caches: 3,
        cachesAvailable: 1,
        cachesUnconfirmed: 0,
        cachesDown: { count: 2, first: ['edge-2', 'edge-7'] },
        kbps: null,
        tps: null,
        cachegroups: 2,
        cachegroupsDown: ['cg-2'],
      },
      {
        xmlId: 'lonely',
        type: null,
        since: null,
        isAvailable: false,
        reason: '',
        caches: 0,
        cachesAvailable: 0,
        cachesUnconfirmed: 0,
        cachesDown: { count: 0, first: [] },
        kbps: null,
        tps: null,
        cachegroups: 0,
        cachegroupsDown: [],
      },
    ]);
  });
});

it('if many caches of a delivery service are down, only the first ones are named', () => {
  const names = Array.from({ length: 9 }, (_, index) => `edge-${index}`);
  const caches = [
    cacheServer('down-on-purpose', { status: 'ADMIN_DOWN', deliveryServices: [demo] }),
    ...names.map((name) => cacheServer(name, { deliveryServices: [demo] })),
  ];
  const table = serviceTable({
    ids: [demo],
    caches: statesOf({ deliveryServices: ['demo'], caches }).sorted,
    isCacheAvailable: () => false,
    isAvailable: () => false,
    statistics: () => undefined,
  });
  const [{ cachesDown }] = JSON.parse(table).deliveryServices;
  assert.deepEqual(cachesDown, { count: 9, first: names.slice(0, 5) });
});

describe('the overview', () => {
  const overview = (source: OverviewSource & CountedCaches) => overviewText(source, countCaches(source));
  const document = (changes: Partial<OverviewSource & CountedCaches> = {}) =>
    JSON.parse(
      overview({
        routers: { ageMs: null, monitor: null, addresses: { count: 0, first: [] } },
        identity: {
          version: '1.2.3',
          gitRevision: '0123456789',
          buildTimestamp: 'today',
          program: 'traffic_monitor',
          directory: '/opt',
          startedMs: T - 61_000,
        },
        monitor: 'tm-1',
        settings: settings(),
        snapshot: snapshotOf(parts),
        trafficOps: {
          cdn: undefined,
          usingDummyTo: false,
          lastError: null,
          lastingProblem: null,
          trafficOpsReachable: true,
          acceptedAt: T - 1000,
          remoteAddress: '',
          heldBackCaches: 0,
        },
        refusal: null,
        quorumProblem: null,
        othersFailing: () => [],
        healthIntervalMs: 6000,
        caches: sixCaches().sorted,
        ...seen,
        isDisputed: () => false,
        bandwidthKbps: 16_000,
        capacityKbps: 20_000_000,
        usage: {} as CountedCaches['usage'],
        nowMs: T,
        ...changes,
      }),
    );

  it('counts every cache once: available, down, out of service, or not polled yet', () => {
    const counts = { all: 5, available: 2, up: 2, down: 1, outOfService: 1, unpolled: 1 };
    assert.deepEqual(document().caches, counts);
    const { caches, unconfirmed } = document({ isUnconfirmed: () => true });
    assert.deepEqual([caches.available, caches.up, unconfirmed], [2, 0, 3]);
  });

  it('names the monitor, its CDN and its snapshot', () => {
    const { monitor, version, cdn, snapshot } = document();
    assert.deepEqual([monitor, version, cdn], ['tm-1', 'traffic_monitor-1.2.3.012345', 'test-cdn']);
    assert.deepEqual(snapshot, { source: 'traffic-ops', dateMs: 1000, acceptedMs: T - 1000 });
  });

  it('gives the reason why nothing is served before the first snapshot', () => {
    const { snapshot, closedBecause, caches } = document({
      snapshot: null,
      caches: [],
      refusal: { code: 'not-ready', reason: 'service still starting, no snapshot yet' },
    });
    assert.deepEqual([snapshot, caches.all], [null, 0]);
    assert.match(closedBecause, /no snapshot/);
  });
});
