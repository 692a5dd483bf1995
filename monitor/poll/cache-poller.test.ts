import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { cacheName } from '../../common/ids.ts';
import { PathTime } from '../../common/path-time.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { systemTimers, type Timers } from '../../common/time.ts';
import { httpServer, onRequest, type RunningServer, tcpServer } from '../testing/servers.ts';
import { CacheConnection } from './cache-connection.ts';
import { CachePoller, type PollOptions, type PollResult } from './cache-poller.ts';
import { PollCounters } from './poll-counters.ts';
import type { PollTarget, Probe } from './poll-targets.ts';

const pollOptions = (changes: Partial<PollOptions> = {}): PollOptions => ({
  intervalMs: 25,
  keepAlive: true,
  accept: 'text/json',
  maxBodyBytes: 100_000,
  ...changes,
});

const at = ({ port }: RunningServer, path = '/', family: 'ipv4' | 'ipv6' = 'ipv4'): Probe => ({
  kind: 'http',
  family,
  url: `http://127.0.0.1:${port}${path}`,
});

const target = (name: string, probes: readonly Probe[], changes: Partial<PollTarget> = {}): PollTarget => ({
  cache: cacheName(name),
  fqdn: `${name}.cdn.test`,
  format: 'astats',
  timeoutMs: 120_000,
  probes,
  ...changes,
});

/** Creates a poller that records its results and stops after the test. */
function pollerOf(t: TestContext, { ticks = new PollCounters(), timers = systemTimers as Timers } = {}) {
  const results: PollResult[] = [];
  const poller = new CachePoller({
    pathTo: () => new PathTime(),
    userAgent: 'traffic_monitor/1.2.3',
    seed: 'tm-1',
    maxEarlyPolls: 5,
    onResult: (result) => results.push(result),
    ticks,
    timers,
  });
  t.after(() => poller.stop());
  const more = async (count: number): Promise<void> => {
    const wanted = results.length + count;
    await until(`${count} more results`, () => results.length >= wanted);
  };
  return { poller, results, more };
}

/** Advances the time, and waits for the result of each poll. */
async function pass(poller: CachePoller, timers: ManualTimers, totalMs: number) {
  for (let ms = 0; ms < totalMs; ms++) {
    timers.pass(1);
    while (poller.isPolling) await nextIteration();
  }
}

const okServer = (t: TestContext): Promise<RunningServer> =>
  httpServer(t, (_request, response) => response.end('ok'));

describe('polling', { concurrency: true }, () => {
  it('polls each cache once per interval, over one connection each', async (t) => {
    const timers = new ManualTimers();
    const server = await httpServer(t, (_request, response) => {
      timers.pass(3);
      response.end('ok');
    });
    const { poller, results } = pollerOf(t, { timers });
    const startMs = Date.now();
    poller.apply([target('edge-1', [at(server)]), target('edge-2', [at(server)])], pollOptions());
    assert.deepEqual([...poller.names], ['edge-1', 'edge-2']);
    for (let interval = 1; interval <= 5; interval++) {
      timers.pass(interval * pollOptions().intervalMs - timers.now());
      await until('both have answered', () => results.length === 2 * interval);
    }
    assert.equal(results.filter((result) => result.target.cache === 'edge-1').length, 5);
    assert.equal(server.connections(), 2);
    const [first] = results;
    assert.ok(first);
    assert.equal(first.outcome.kind, 'answer');
    assert.ok(first.endMs >= startMs && first.endMs <= Date.now());
    assert.ok(
      first.durationMs >= 3 && first.durationMs <= pollOptions().intervalMs + 6,
      `${first.durationMs} ms`,
    );
  });

  it('stops the polls of a dropped cache', async (t) => {
    const timers = new ManualTimers();
    const { poller, results } = pollerOf(t, { timers });
    const noop: Probe = { kind: 'noop', family: 'ipv4' };
    poller.apply([target('dropped', [noop]), target('usual', [noop])], pollOptions({ intervalMs: 100 }));
    await pass(poller, timers, 300);
    poller.drop(cacheName('dropped'));
    await pass(poller, timers, 700);
    const polls = (name: string) => results.filter((result) => result.target.cache === name).length;
    assert.deepEqual([polls('dropped'), polls('usual')], [3, 10]);
  });

  it('sends an early poll that was requested during a running one, and misses no tick', async (t) => {
    const [timers, ticks, waiting] = [new ManualTimers(), new PollCounters(), [] as ServerResponse[]];
    const missed = t.mock.method(ticks, 'missed');
    const server = await httpServer(t, (_request, response) => waiting.push(response));
    const { poller, more } = pollerOf(t, { timers, ticks });
    poller.apply([target('edge-1', [at(server)])], pollOptions({ intervalMs: 3000 }));
    while (!poller.isPolling) timers.pass(1);
    await until('the request', () => waiting.length === 1);
    poller.pollSoon(cacheName('edge-1'));
    for (let ms = 0; ms < 200; ms++) timers.pass(1);
    waiting[0]?.end('ok');
    await more(1);
    for (let ms = 0; ms < 50; ms++) timers.pass(1);
    assert.deepEqual([poller.isPolling, missed.mock.callCount()], [true, 0]);
  });

  it('keeps requests for both families, and lets none overtake a poll of health.fall', async (t) => {
    const timers = new ManualTimers();
    const { poller, results } = pollerOf(t, { timers });
    const [edge, probes] = [cacheName('edge-1'), ['ipv4', 'ipv6'] as const];
    const noops = probes.map((family): Probe => ({ kind: 'noop', family }));
    poller.apply([target(edge, noops)], pollOptions({ intervalMs: 3000 }));
    while (results.length === 0) await pass(poller, timers, 1);
    poller.follow(edge, { afterMs: 500, family: 'ipv4', isSpaced: true });
    for (const family of ['ipv6', 'ipv4', null] as const) poller.pollSoon(edge, family);
    await pass(poller, timers, 499);
    assert.equal(results.length, 1);
    await pass(poller, timers, 500);
    assert.deepEqual(
      results.slice(1).map(({ probe }) => probe.family),
      probes,
    );
  });

  it('reports whether any poll is running', async (t) => {
    const waiting: ServerResponse[] = [];
    const server = await httpServer(t, (_request, response) => waiting.push(response));
    const { poller, more } = pollerOf(t);
    assert.equal(poller.isPolling, false);
    poller.apply([target('edge-1', [at(server)])], pollOptions({ intervalMs: 2000 }));
    await until('the request', () => waiting.length === 1);
    assert.equal(poller.isPolling, true);
    waiting[0]?.end('ok');
    await more(1);
    assert.equal(poller.isPolling, false);
  });

  it('alternates between IPv4 and IPv6, each over its own connection', async (t) => {
    const [four, six] = [await okServer(t), await okServer(t)];
    const { poller, results, more } = pollerOf(t);
    poller.apply([target('edge-1', [at(four), at(six, '/', 'ipv6')])], pollOptions());
    await more(6);
    assert.deepEqual(
      results.slice(0, 6).map(({ probe }) => probe.family),
      ['ipv4', 'ipv6', 'ipv4', 'ipv6', 'ipv4', 'ipv6'],
    );
    assert.deepEqual([four.connections(), six.connections()], [1, 1]);
  });

  it('polls a new cache immediately, and all others in their slots', async (t) => {
    const timers = new ManualTimers();
    const server = await okServer(t);
    const { poller, results } = pollerOf(t, { timers });
    const hourly = pollOptions({ intervalMs: 3_600_000 });
    poller.apply([target('edge-1', [at(server)]), target('edge-2', [at(server)])], hourly);
    poller.apply(
      [
        target('edge-1', [at(server)]),
        target('edge-2', [at(server, '/moved')]),
        target('edge-3', [at(server)]),
      ],
      hourly,
    );
    timers.pass(1000);
    await until('a poll has ended', () => !poller.isPolling);
    const polled = () => results.map(({ target }) => target.cache);
    assert.deepEqual(polled(), ['edge-3']);
    while (new Set(polled()).size < 3) {
      while (!poller.isPolling) timers.pass(1000);
      await until('a poll has ended', () => !poller.isPolling);
    }
    assert.ok(timers.now() > 60_000 && timers.now() <= 3_600_000, `${timers.now()} ms`);
  });

  it('does not disturb unchanged targets when a config is applied again', async (t) => {
    const server = await okServer(t);
    const { poller, more } = pollerOf(t);
    for (let i = 0; i < 3; i++) {
      poller.apply([target('edge-1', [at(server)])], pollOptions());
      await more(2);
    }
    assert.equal(server.connections(), 1);
  });

  it('restarts the polls of a changed target, with the new URL', async (t) => {
    const requests: string[] = [];
    const server = await httpServer(t, (request, response) => {
      requests.push(request.url ?? '');
      response.end('ok');
    });
    const { poller, more } = pollerOf(t);
    poller.apply(
      [target('edge-1', [at(server, '/old')]), target('edge-2', [at(server, '/kept')])],
      pollOptions(),
    );
    await more(4);
    poller.apply(
      [target('edge-1', [at(server, '/new')]), target('edge-2', [at(server, '/kept')])],
      pollOptions(),
    );
    await until('the new URL is polled', () => requests.includes('/new'));
    await until('the old connection is closed', () => server.open() === 2);
    requests.length = 0;
    await more(4);
    assert.deepEqual([...new Set(requests)].sort(), ['/kept', '/new']);
    assert.equal(server.connections(), 3);
  });

  it('stops polling a cache that is gone, and closes the connection', async (t) => {
    const [staying, going] = [await okServer(t), await okServer(t)];
    const { poller, results, more } = pollerOf(t);
    poller.apply([target('edge-1', [at(staying)]), target('edge-2', [at(going)])], pollOptions());
    await until('both are polled', () => staying.connections() === 1 && going.connections() === 1);
    poller.apply([target('edge-1', [at(staying)])], pollOptions());
    assert.deepEqual([...poller.names], ['edge-1']);
    const before = results.length;
    await more(4);
    await until('the connection is closed', () => going.open() === 0);
    assert.deepEqual(
      new Set(results.slice(before).map((result) => result.target.cache)),
      new Set(['edge-1']),
    );
    assert.equal(staying.connections(), 1);
  });

  const changes: readonly [name: string, change: Partial<PollOptions>][] = [
    ['interval', { intervalMs: 20 }],
    ['keep-alive switch', { keepAlive: false }],
    ['Accept header', { accept: 'text/csv' }],
    ['body limit', { maxBodyBytes: 5 }],
  ];
  for (const [name, change] of changes) {
    it(`restarts the polls of all targets if the ${name} changes`, async (t) => {
      const server = await okServer(t);
      const { poller, more } = pollerOf(t);
      poller.apply([target('edge-1', [at(server)])], pollOptions());
      await more(2);
      assert.equal(server.connections(), 1);
      poller.apply([target('edge-1', [at(server)])], pollOptions(change));
      await more(2);
      assert.ok(server.connections() >= 2);
    });
  }

  it('skips the ticks of a cache that is still busy', async (t) => {
    const requests: ServerResponse[] = [];
    const server = await httpServer(t, (_request, response) => requests.push(response));
    const timers = new ManualTimers();
    const ticks = new PollCounters();
    const { poller, results } = pollerOf(t, { ticks, timers });
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    for (let polls = 1; polls <= 3; polls++) {
      timers.pass(pollOptions().intervalMs);
      await until('the request', () => requests.length === polls);
      timers.pass(3 * pollOptions().intervalMs);
      assert.equal(requests.length, polls);
      // Ticks that were postponed instead of skipped would count as started.
      assert.equal(ticks.lateness.count, polls);
      requests.at(-1)?.end('ok');
      await until('its result is reported', () => results.length === polls);
    }
    assert.ok(results.every(({ outcome }) => outcome.kind === 'answer'));
    assert.equal(server.connections(), 1);
  });

  it('keeps polling a cache after a failed poll', async (t) => {
    const server = await tcpServer(t, (socket) => socket.destroy());
    const { poller, results, more } = pollerOf(t);
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    await more(3);
    assert.ok(results.every(({ outcome }) => outcome.kind === 'failure'));
  });

  it('sends no request for a noop cache, which always has an empty answer', async (t) => {
    const timers = new ManualTimers();
    const { poller, results } = pollerOf(t, { timers });
    poller.apply([target('edge-1', [{ kind: 'noop', family: 'ipv4' }])], pollOptions());
    await pass(poller, timers, 2 * pollOptions().intervalMs);
    assert.equal(results.length, 2);
    const [first] = results;
    assert.ok(first?.outcome.kind === 'answer');
    assert.equal(first.outcome.body.length, 0);
    assert.equal(first.probe.kind, 'noop');
    assert.equal(first.durationMs, 0);
  });

  it('reports nothing after it was stopped, and can be started again', async (t) => {
    const timers = new ManualTimers();
    const requests: ServerResponse[] = [];
    const server = await httpServer(t, (_request, response) => requests.push(response));
    const { poller, results } = pollerOf(t, { timers });
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    timers.pass(pollOptions().intervalMs);
    await until('the request', () => requests.length === 1);
    poller.stop();
    await until('the connection is closed', () => server.open() === 0);
    timers.pass(10 * pollOptions().intervalMs);
    assert.deepEqual([...poller.names], []);
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    timers.pass(pollOptions().intervalMs);
    await until('the next request', () => requests.length === 2);
    assert.deepEqual(results, []);
    requests[1]?.end('ok');
    await until('its result is reported', () => results.length === 1);
  });
});

// Runs apart from the other tests, because its stall would make their polls retry on new connections.
describe('polling during an event loop stall', () => {
  it('does not count the stall as response time', async (t) => {
    const blockedMs = 700;
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => {
        socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n');
        const endMs = performance.now() + blockedMs;
        while (performance.now() < endMs);
      }),
    );
    const { poller, results, more } = pollerOf(t);
    const startMs = performance.now();
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    await more(1);
    const tookMs = performance.now() - startMs;
    const [result] = results;
    assert.equal(result?.outcome.kind, 'answer');
    // Stalls are measured with a resolution of 100 ms.
    assert.ok(result.stalledMs >= blockedMs - 130, `${result.stalledMs} ms`);
    assert.ok(result.durationMs <= tookMs - result.stalledMs, `${result.durationMs} of ${tookMs} ms`);
  });
});

describe('the ticks of a poller', () => {
  it('are missed while a cache is busy, and counted by how its poll ends', async (t) => {
    const requests: ServerResponse[] = [];
    const server = await httpServer(t, (_request, response) => requests.push(response));
    const timers = new ManualTimers();
    const ticks = new PollCounters();
    const { poller } = pollerOf(t, { ticks, timers });
    const { intervalMs } = pollOptions();
    poller.apply([target('edge-1', [at(server)])], pollOptions());
    timers.pass(intervalMs);
    await until('the request', () => requests.length === 1);
    timers.pass(3 * intervalMs);
    requests[0]?.end('ok');
    await until('the missed ticks are reported', () => ticks.missedTicks.slow > 0);
    assert.equal(ticks.missedTicks.slow, 3);
    timers.pass(intervalMs);
    await until('the next request', () => requests.length === 2);
    timers.pass(2 * intervalMs);
    requests[1]?.destroy();
    await until('the retry after the dropped connection', () => requests.length === 3);
    requests[2]?.destroy();
    await until('the next missed ticks are reported', () => ticks.missedTicks.failing > 0);
    assert.deepEqual([ticks.missedTicks.slow, ticks.missedTicks.failing], [3, 2]);
  });
});

describe('the longer timeout for large answers', () => {
  it('applies while a cache is far', async (t) => {
    const fetch = t.mock.method(CacheConnection.prototype, 'fetch');
    const probes = [at(await okServer(t))];
    const { poller, more } = pollerOf(t);
    const used: boolean[] = [];
    for (const changes of [{}, { isFar: true } as const, {}]) {
      poller.apply([target('edge-1', probes, changes)], pollOptions());
      await more(1);
      used.push(((fetch.mock.calls.at(-1) ?? assert.fail()).this as CacheConnection).path !== undefined);
    }
    assert.deepEqual(used, [false, true, false]);
  });
});
