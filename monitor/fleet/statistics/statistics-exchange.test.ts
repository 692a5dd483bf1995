// Own process: it moves the monotonic clock.
import assert from 'node:assert/strict';
import type { RequestListener, ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import type { AssignmentDocument, Redundancy } from '../../../common/assignment/document.ts';
import {
  type CacheName,
  cacheName,
  cdnName,
  deliveryServiceId,
  groupName,
  monitorName,
} from '../../../common/ids.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { until } from '../../../common/testing/waiting.ts';
import type { PollingParameters } from '../../poll/polling-parameters.ts';
import { Statistics } from '../../stats/statistics.ts';
import { monitoredWith } from '../../stats/testing/samples.ts';
import { linksOf, pollerOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import { StatisticsExchange } from './statistics-exchange.ts';
import { reportDocument } from './statistics-format.ts';

const CACHES = ['edge-1', 'edge-2'].map(cacheName);
const web = deliveryServiceId('web');
const options = {
  accept: 'text/json',
  maxBodyBytes: 1 << 20,
  intervalMs: 50,
  timeoutMs: 500,
  keepAlive: true,
};
const parameters = { statIntervalMs: 100 } as PollingParameters;

/** The report of a monitor that has polled `cache`, which sends 1000 bytes a second. */
function reportOf(cache: CacheName, cdn = 'cdn', nowMs = Date.now()): string {
  const report = {
    cache,
    from: monitorName('tm'),
    polledMs: nowMs,
    isReporting: true,
    outBytesPerSecond: 1000,
    capacityKbps: 10_000,
    monitoredKbps: 10_000,
    deliveryServices: [web],
    counts: new Uint32Array(12),
    rates: new Float64Array(5),
  };
  const head = { cdn: cdnName(cdn), monitor: monitorName('tm'), nowMs };
  return [...reportDocument(head, [report])].join('');
}

/**
 * An exchange of monitor `tm-0`, alone in group `own`; each other group has one monitor, with this answer.
 */
async function exchangeWith(
  t: TestContext,
  answers: readonly RequestListener[],
  redundancy: Redundancy = 'All',
) {
  const monitoredCaches = CACHES.map((name) => monitoredWith({ name, services: ['web'] }));
  const config = { caches: new Map(), profiles: new Map(), deliveryServices: new Map() };
  const statistics = new Statistics(monitorName('tm-0'), () => {});
  const input = {
    monitoredCaches,
    crConfigServices: null,
    polled: new Set<CacheName>(),
    polledElsewhere: new Set(CACHES),
  };
  statistics.configure({ ...input, config: config as unknown as MonitoringConfig }, 0);
  statistics.services.apply([web], monitoredCaches, 0);
  const ports = await Promise.all(answers.map(async (answer) => (await httpServer(t, answer)).port));
  const other = (port: number, index: number) => ({
    name: monitorName(`tm-${index + 1}`),
    host: '127.0.0.1',
    port,
  });
  const self = { name: monitorName('tm-0'), host: '127.0.0.1', port: 1 };
  const groups =
    redundancy === 'All'
      ? [
          { name: groupName('own'), cachegroups: [], members: [self] },
          ...ports.map((port, i) => ({
            name: groupName(`g-${i}`),
            cachegroups: [],
            members: [other(port, i)],
          })),
        ]
      : [{ name: groupName('own'), cachegroups: [], members: [self, ...ports.map(other)] }];
  const document: AssignmentDocument = {
    version: 1,
    revision: 1,
    cdn: cdnName('cdn'),
    group: groupName('own'),
    redundancy,
    groups,
    handovers: [],
    failovers: [],
  };
  const warnings: string[] = [];
  const links = linksOf(t, groups);
  const exchange = new StatisticsExchange({
    links,
    statistics,
    log: { debug() {}, info() {}, warning: (text: string) => warnings.push(text), error() {} },
    observed: {
      get: () => undefined,
      polledBy: () => [],
      restsOnAnswer: () => false,
      hasDiedUnpolled: () => false,
      reliesOnOthers: () => false,
    },
    mode: { failoverMs: 0, isMonitoredByGroup: () => true, groupOf: () => 'own' },
  });
  const poller = pollerOf(t, links, { fetchReport: () => new Promise(() => {}) });
  poller.add(exchange);
  poller.apply(options);
  exchange.apply(document, options, parameters);
  return { exchange, statistics, warnings, ports };
}

describe('the exchange of statistics', () => {
  it('records what one member of each other group reports for its group', async (t) => {
    const urls: (string | undefined)[] = [];
    const { exchange, statistics } = await exchangeWith(
      t,
      CACHES.map((cache) => (request, response) => {
        urls.push(request.url);
        response.end(reportOf(cache));
      }),
    );
    assert.match(exchange.waitingReason() ?? '', /statistics of other monitors not requested yet: g-0, g-1/);
    await until('all have reported', () => statistics.traffic.totalKbps === 16);
    assert.equal(exchange.waitingReason(), null);
    assert.equal(statistics.traffic.totalCapacityKbps, 20_000);
    assert.ok(urls.every((url) => url === '/api/group-statistics?local&sums'));
  });

  it('asks members of the own group for what they poll, if they divide the caches', async (t) => {
    const urls: (string | undefined)[] = [];
    const { statistics } = await exchangeWith(
      t,
      CACHES.map((cache) => (request, response) => {
        urls.push(request.url);
        response.end(reportOf(cache));
      }),
      1,
    );
    await until('both have reported', () => statistics.traffic.totalKbps === 16);
    assert.ok(urls.every((url) => url === '/api/group-statistics'));
  });

  const useless: readonly [what: string, answer: RequestListener, warning: RegExp][] = [
    [
      'of another CDN',
      (_request, response) => response.end(reportOf(cacheName('edge-1'), 'other')),
      /monitor tm-1: .*not used: they are for CDN "other", this monitor is in CDN "cdn"/,
    ],
    [
      'of another version',
      (_request, response) =>
        response.end(reportOf(cacheName('edge-1')).replace('"version":1', '"version":9')),
      /version 9, this monitor reads version 1/,
    ],
    [
      'that cannot be read',
      (_request, response) => response.end(reportOf(cacheName('edge-1')).replace('"edge-1",', '')),
      /not used: .*report/,
    ],
    ['that is an error', (_request, response) => response.writeHead(503).end(), /cannot get .* from .*503/],
  ];
  for (const [what, answer, warning] of useless) {
    it(`logs an answer ${what} once, and uses the others`, async (t) => {
      let asked = 0;
      const { exchange, statistics, warnings } = await exchangeWith(t, [
        (request, response) => {
          asked++;
          answer(request, response);
        },
        (_request, response) => response.end(reportOf(cacheName('edge-2'))),
      ]);
      await until('it was asked again', () => asked > 3);
      await until('the other has reported', () => statistics.traffic.totalKbps === 8);
      assert.equal(exchange.waitingReason(), null);
      assert.equal(warnings.length, 1, warnings.join('\n'));
      assert.match(warnings[0] ?? '', warning);
    });
  }

  it('records an answer that is larger than one of a cache may be', async (t) => {
    const { statistics } = await exchangeWith(t, [
      (_request, response) =>
        response.end(reportOf(cacheName('edge-1')).replace('{', `{${' '.repeat(options.maxBodyBytes)}`)),
    ]);
    await until('it has reported', () => statistics.traffic.totalKbps === 8);
  });

  it('does not count rates of caches that no monitor reports', async (t) => {
    let isGone = false;
    const { statistics } = await exchangeWith(t, [
      (_request, response) => {
        if (isGone) response.writeHead(503).end();
        else response.end(reportOf(cacheName('edge-1')));
      },
    ]);
    await until('it has reported', () => statistics.traffic.totalKbps === 8);
    isGone = true;
    await until('its rate counts no more', () => statistics.traffic.totalKbps === 0);
    assert.equal(statistics.traffic.totalCapacityKbps, 10_000);
  });

  it('neither cuts off a slow transfer nor lets the rates expire meanwhile', async (t) => {
    const realNow = performance.now.bind(performance);
    let skippedMs = 0;
    t.mock.method(performance, 'now', () => realNow() + skippedMs);
    const responses: ServerResponse[] = [];
    let ticks = 0;
    const { statistics, warnings } = await exchangeWith(t, [
      (_request, response) => void responses.push(response),
      (_request, response) => {
        ticks++;
        response.end('{"version":1,"cdn":"cdn","monitor":"tm-2","nowMs":0,"caches":[\n\n]}\n');
      },
    ]);
    const lines = (cache: string) => reportOf(cacheName(cache)).replaceAll('"tm"', '"tm-1"').split('\n');
    const [head, first] = lines('edge-1');
    await until('the request', () => responses.length > 0);
    responses[0]?.write(`${head}\n${first},\n`);
    await until('the first line counts', () => statistics.traffic.totalKbps === 8);
    skippedMs = 60_000;
    const before = ticks;
    await until('more polls of the other group', () => ticks > before + 3);
    assert.equal(statistics.traffic.totalKbps, 8);
    responses[0]?.end(`${lines('edge-2')[1]}\n]}\n`);
    await until('both lines count', () => statistics.traffic.totalKbps === 16);
    assert.deepEqual(warnings, []);
  });

  it('keeps neither the readiness gate nor Traffic Ops waiting for over five seconds', async (t) => {
    let isAsked = false;
    const { exchange, ports } = await exchangeWith(t, [
      () => {
        isAsked = true;
      },
    ]);
    await until('the request', () => isAsked);
    const laterMs = performance.now() + 5001;
    const now = t.mock.method(performance, 'now', () => laterMs);
    assert.equal(exchange.waitingReason(), null);
    now.mock.restore();
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const lines = exchange.lines(`http://127.0.0.1:${ports[0]}/`, new AbortController().signal);
    t.mock.timers.tick(5000);
    t.mock.timers.reset();
    await assert.rejects(lines[Symbol.asyncIterator]().next(), { message: 'no answer within 5000 ms' });
  });

  it('knows where a monitor answers, while it is a member', async (t) => {
    const { exchange, ports } = await exchangeWith(t, [(_request, response) => response.end()]);
    assert.equal(exchange.urlOf(monitorName('tm-1')), `http://127.0.0.1:${ports[0]}`);
    assert.equal(exchange.urlOf(monitorName('stranger')), null);
  });

  it('reads one answer of a group at a time, however slowly', async (t) => {
    let sent = 0;
    const { statistics } = await exchangeWith(t, [
      (_request, response) => {
        const line = reportOf(cacheName(`${sent++}`)).split('\n');
        // Twenty reports of the same poll.
        response.end(
          [line[0], ...Array.from({ length: 19 }, () => `${line[1]},`), ...line.slice(1)].join('\n'),
        );
      },
    ]);
    const taken = new Map<string, number>();
    let most = 0;
    statistics.receive = ({ cache }) => {
      taken.set(cache, (taken.get(cache) ?? 0) + 1);
      most = Math.max(most, [...taken.values()].filter((reports) => reports < 20).length);
      for (const endMs = performance.now() + 10; performance.now() < endMs;);
    };
    await until('five answers have come', () => sent > 5);
    assert.ok(most <= 1, `${most} answers are being read`);
  });
});
