import assert from 'node:assert/strict';
import net from 'node:net';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import { profileName } from '../../common/ids.ts';
import type { CacheServer } from '../../common/snapshot/monitoring.ts';
import { until } from '../../common/testing/waiting.ts';
import { finish } from '../../common/work.ts';
import { statusText } from '../health/status-text.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { CachePoller } from '../poll/cache-poller.ts';
import { readReportLine } from '../stats/report-lines.ts';
import { measuring } from '../stats/testing/measured.ts';
import { sample } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { AnswerQueue } from './answer-queue.ts';
import { at, edge1, goodPoll, noSocket, pollingOf, refused } from './testing/polling.ts';

it('no traffic is computed between the counters of two machines that have the same name in turn', (t) => {
  t.mock.method(net, 'connect', refused);
  const { statistics, apply } = pollingOf(t);
  let measure = measuring();
  const poll = (second: number, bytes: number): void => {
    const stats = new Map([['plugin.remap_stats.edge-1.demo.test.out_bytes', bytes]]);
    const outcome = { kind: 'sample', sample: sample({ stats }, BigInt(bytes)) } as const;
    const endMs = second * 1000;
    const times = { endMs, polledMs: endMs, durationMs: 5 };
    finish(statistics.record(measure({ cache: edge1, format: 'astats', outcome, ...times })));
  };
  const rates = () => [
    statistics.traffic.outBytesPerSecond(edge1),
    statistics.services.contributionOf(edge1)?.rates[0],
  ];
  apply(at('192.0.2.1'));
  poll(1, 1000);
  poll(2, 2000);
  apply(at('192.0.2.1'));
  assert.deepEqual(rates(), [1000, 1000]);
  apply(at('192.0.2.1/25', '2001:db8::1/64'));
  apply(at('2001:db8::1/64', '192.0.2.1/25'));
  apply(at('192.0.2.1'));
  assert.deepEqual(rates(), [1000, 1000], 'a machine that keeps an address is the same');
  apply(at('192.0.2.99'));
  measure = measuring();
  poll(3, 50_000_000_000_000);
  assert.deepEqual(rates(), [0, 0]);
  poll(4, 50_000_000_001_000);
  assert.deepEqual(rates(), [1000, 1000]);
});

it('polls that fail because this process has too many files open are an error of the monitor, logged once', async (t) => {
  const { polling, states, errors, apply } = pollingOf(t);
  t.mock.method(net, 'connect', noSocket);
  apply(at('192.0.2.1'));
  const ended = t.mock.method(polling.counters.health, 'ended');
  await until('the cache was polled often', () => ended.mock.callCount() >= 10);
  assert.match(statusText(states.get(edge1)?.verdict), /socket: too many open files/);
  assert.equal(errors.length, 1);
  assert.match(errors[0] ?? '', /limit of open files/);
  assert.ok(errors[0]?.startsWith(`host ${hostname()} cannot send`));
});

it('a cache keeps its statistics while this process has too many files open for a while', async (t) => {
  const { polling, states, apply } = pollingOf(t);
  t.mock.method(net, 'connect', noSocket);
  apply(at('192.0.2.1'));
  // In the future, so that ten intervals do not pass during the test.
  const good = goodPoll({ poller: 'stat', endMs: Date.now() + 3_600_000 });
  states.record(good);
  const ended = t.mock.method(polling.counters.stat, 'ended');
  await until('it was polled often', () => ended.mock.callCount() >= 10);
  assert.equal(ended.mock.calls[0]?.arguments[2], 'out_of_files');
  assert.equal(states.get(edge1)?.polls.stat.last?.endMs, good.endMs);
});

it('a cache that fails over one family is polled over the other immediately: it may be dead', async (t) => {
  t.mock.method(net, 'connect', refused);
  const { polling, states, apply } = pollingOf(t);
  const follow = t.mock.method(CachePoller.prototype, 'follow');
  apply(at('192.0.2.1', '2001:db8::1'), { intervalMs: 500 });
  for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
  await until('it was polled twice', () => polling.recent.of(edge1).length === 2);
  const [first, second] = polling.recent.of(edge1);
  assert.deepEqual([first?.isAvailable, second?.isAvailable], [true, false]);
  assert.deepEqual(follow.mock.calls[0]?.arguments, [edge1, { afterMs: 0, family: null }]);
});

it('a refused connection counts immediately in legacy mode', async (t) => {
  t.mock.method(net, 'connect', refused);
  const legacy = pollingOf(t);
  legacy.apply(at('192.0.2.1'));
  await until('the cache was polled', () => legacy.states.tracked.polls > 0);
  assert.match(statusText(legacy.states.get(edge1)?.verdict), /connection refused/);
});

for (const [what, address, polls] of [
  ['counts if its machine stays', '127.0.0.1', 1],
  ['is dropped if a snapshot replaces its machine', '192.0.2.99', 0],
] as const) {
  it(`a response that waits to be parsed ${what}`, async (t) => {
    const { port } = await httpServer(t, (request, response) => {
      if (request.url?.includes('application=system') !== true) response.end('{}');
    });
    const { promise: queued, resolve } = Promise.withResolvers<Parameters<AnswerQueue['add']>>();
    t.mock.method(AnswerQueue.prototype, 'add', (...args: Parameters<AnswerQueue['add']>) => {
      resolve(args);
      return new Promise<number>(() => {});
    });
    const { states, apply } = pollingOf(t);
    apply({ port, ...at('127.0.0.1') });
    const [result, handle] = await queued;
    t.mock.method(net, 'connect', refused);
    apply({ port, ...at(address) });
    const before = states.tracked.polls;
    finish(handle({ kind: 'sample', sample: sample() }, result));
    assert.equal(states.tracked.polls - before, polls);
  });
}

describe('a report of other monitors on a cache', () => {
  const cases: readonly [what: string, changes: Partial<CacheServer>, capacityKbps: number][] = [
    ['stays while they poll it', {}, 20_000],
    ['is forgotten when it is set ONLINE', { status: 'ONLINE' }, 0],
    ['is forgotten when it cannot be polled', { profile: profileName('GONE') }, 0],
  ];
  for (const [what, changes, capacityKbps] of cases) {
    it(what, (t) => {
      const { statistics, apply } = pollingOf(t);
      apply({}, { isOwn: false });
      const report = '["edge-1","tm-2",1,true,0,20000,{}]';
      statistics.receive(readReportLine(report, 1, 1000), 0);
      apply(changes, { isOwn: false });
      // The other monitor may have the new snapshot a little later.
      statistics.receive(readReportLine(report, 1, 2000), 0);
      assert.equal(statistics.traffic.totalCapacityKbps, capacityKbps);
      assert.equal(statistics.report(edge1) === null, capacityKbps === 0);
    });
  }
});

it('a cache is polled again after a part of the interval until health.fall has decided', async (t) => {
  t.mock.method(net, 'connect', refused);
  const { polling, states, apply } = pollingOf(t);
  const follow = t.mock.method(CachePoller.prototype, 'follow', () => {});
  apply(at('192.0.2.1'), { intervalMs: 3_600_000, protection: { 'health.fall': 3 } });
  for (const count of [1, 2, 3]) {
    assert.equal(states.get(edge1)?.verdict, null);
    polling.pollSoon(edge1, 'ipv4');
    await until('the poll has failed', () => follow.mock.callCount() === count);
  }
  assert.equal(states.get(edge1)?.verdict?.isAvailable, false);
  // The delay is a quarter of the interval, minus the duration of the poll.
  const delays = follow.mock.calls.map(
    ({ arguments: [, next] }) => next && Math.ceil(next.afterMs / 100_000),
  );
  assert.deepEqual(delays, [9, 9, null]);
});

it('stat polls measure 5xx from the delivery services if the payload has no totals', async (t) => {
  let polls = 0;
  const { port } = await httpServer(t, (request, response) => {
    const isStatPoll = request.url?.includes('application=system') !== true;
    if (isStatPoll) polls++;
    const prefix = 'plugin.remap_stats.edge-1.demo.test.status_';
    const ats = isStatPoll
      ? { [`${prefix}2xx`]: 70 * polls, [`${prefix}4xx`]: 5 * polls, [`${prefix}5xx`]: 25 * polls }
      : {};
    const system = {
      'inf.name': 'bond0',
      'proc.net.dev': `bond0:${' 1'.repeat(16)}`,
      'proc.loadavg': '1 1 1 1/1 1',
    };
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify({ ats, system }));
  });
  const { states, apply } = pollingOf(t);
  apply({ port, ...at('127.0.0.1') });
  await until('there is a share', () => states.get(edge1)?.errorShare != null);
  assert.equal(states.get(edge1)?.errorShare, 0.25);
});

it('astats with system_stats keeps one shape for health polls and one for stat polls', async (t) => {
  const system = {
    'inf.name': 'bond0',
    'proc.net.dev': 'bond0:1 1 0 0 0 0 0 0 1',
    'proc.loadavg': '0 0 0 1/1 1',
  };
  const { port } = await httpServer(t, ({ url = '' }, response) => {
    const length = url.includes('application=system') ? 120 : 300;
    const ats = Object.fromEntries(
      Array.from({ length }, (_, index) => [`plugin.system_stats.${index}`, index]),
    );
    response.end(JSON.stringify({ ats, system }));
  });
  const learn = t.mock.method(ShapeMemory.prototype, 'learn');
  const { states, apply } = pollingOf(t);
  apply({ ...at('127.0.0.1'), port });
  const state = states.get(edge1) ?? assert.fail();
  await until(
    'several polls of each kind',
    () => state.polls.health.goodPolls > 5 && state.polls.stat.goodPolls > 5,
  );
  assert.equal(learn.mock.callCount(), 2);
});
