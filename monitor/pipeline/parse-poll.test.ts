import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { monotonicNow } from '../../common/time.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { CachePoller, type PollResult } from '../poll/cache-poller.ts';
import type { FetchOutcome } from '../poll/fetch-outcome.ts';
import { httpServer } from '../testing/servers.ts';
import { parsePoll } from './parse-poll.ts';

const url = 'http://192.0.2.1:80/_astats';

const result = (outcome: FetchOutcome, format = 'astats'): PollResult => ({
  target: {
    cache: cacheName('edge-1'),
    fqdn: 'edge-1.cdn.test',
    format,
    timeoutMs: 2000,
    probes: [{ kind: 'http', family: 'ipv6', url }],
  },
  probe: { kind: 'http', family: 'ipv6', url },
  endMs: 1_700_000_000_123,
  monotonicMs: 1_700_000_000_100,
  durationMs: 4.5,
  stalledMs: 0,
  outcome,
});

const answer = (body: string, contentType = 'text/json'): FetchOutcome => ({
  kind: 'answer',
  body: Buffer.from(body),
  contentType,
});

describe('the result of a finished poll', () => {
  it('has all statistics of stats_over_http only if it is a stat poll', () => {
    const system = { 'plugin.system_stats.loadavg.one': 1, 'plugin.system_stats.net.eth0.tx_bytes': 1 };
    const body = JSON.stringify({ global: { ...system, hits: 7, padding: 'x'.repeat(5000) } });
    const hits = (['health', 'stat'] as const).map((poller) => {
      const { outcome } = parsePoll(result(answer(body), 'stats_over_http'), poller, new ShapeMemory());
      return outcome.kind === 'sample' ? outcome.sample.stats.get('hits') : outcome.reason;
    });
    assert.deepEqual(hits, [undefined, 7]);
  });

  it('is as old as the answer, which may have waited while the event loop stalled', () => {
    const late = { ...result(answer('{}')), stalledMs: 6000 };
    assert.equal(parsePoll(late, 'health', new ShapeMemory()).endMs, 1_700_000_000_123 - 6000);
  });

  it('has a time in whole milliseconds, which readers of statistics expect', () => {
    const late = { ...result(answer('{}')), stalledMs: 211.0615 };
    assert.equal(parsePoll(late, 'health', new ShapeMemory()).endMs, 1_700_000_000_123 - 211);
  });

  it('has cache, family and times of the poll', () => {
    const { outcome: _, ...rest } = parsePoll(result(answer('{}')), 'health', new ShapeMemory());
    assert.deepEqual(rest, {
      cache: 'edge-1',
      poller: 'health',
      family: 'ipv6',
      endMs: 1_700_000_000_123,
      monotonicMs: 1_700_000_000_100,
      durationMs: 4.5,
      dateMs: undefined,
      pathMs: undefined,
      serviceMs: undefined,
      serviceTimeMs: undefined,
      certificateEndMs: undefined,
      handshakeMs: undefined,
      followsClose: undefined,
      isTooLarge: undefined,
    });
  });

  it('has the sample of an answer in the format of its profile', () => {
    const body = JSON.stringify({
      ats: {},
      system: {
        'inf.name': 'bond0',
        'inf.speed': 10000,
        'proc.net.dev': 'bond0:1000 1 0 0 0 0 0 0 5000 1 0 0 0 0 0 0',
        'proc.loadavg': '0.30 0.12 0.21 8/863 1421',
      },
    });
    const { outcome } = parsePoll(result(answer(body)), 'health', new ShapeMemory());
    assert.ok(outcome.kind === 'sample', JSON.stringify(outcome));
    assert.equal(outcome.sample.loadAverages[0], 0.3);
    assert.equal(outcome.sample.interfaces.get('bond0')?.bytesOut, 5000n);
  });

  const errors: readonly [name: string, polled: PollResult, reason: string | RegExp][] = [
    [
      'a poll that failed, with cache and URL',
      result({ kind: 'failure', failure: { class: 'status', text: 'bad HTTP status: 500' } }),
      `id edge-1 url ${url} fetch error: bad HTTP status: 500`,
    ],
    ['a body that cannot be read', result(answer('<html>')), /./],
    ['an unknown format', result(answer('{}'), 'xyz'), "No decoder registered for format 'xyz'"],
  ];
  for (const [name, polled, reason] of errors) {
    it(`has the reason of ${name}`, () => {
      const { outcome } = parsePoll(polled, 'health', new ShapeMemory());
      assert.ok(outcome.kind === 'error');
      if (typeof reason === 'string') assert.equal(outcome.reason, reason);
      else assert.match(outcome.reason, reason);
    });
  }

  it('has the idle sample of a noop cache', () => {
    const noop = { ...result(answer('', ''), 'noop'), probe: { kind: 'noop', family: 'ipv4' } as const };
    assert.equal(parsePoll(noop, 'health', new ShapeMemory()).outcome.kind, 'sample');
  });
});

// Its counters would seem to have been read earlier, and rates over less time would be too high.
it('an answer is not older than its request, if the event loop stalled before it could send it', async (t) => {
  const { port } = await httpServer(t, (_request, response) => response.end('ok'));
  const results: PollResult[] = [];
  let heldUpUntilMs = 0;
  const holdUp = (): void => {
    const endMs = performance.now() + 300;
    while (performance.now() < endMs);
    heldUpUntilMs = monotonicNow();
  };
  const poller = new CachePoller({
    userAgent: 'traffic_monitor/1.2.3',
    seed: 'tm-1',
    maxEarlyPolls: 5,
    onResult: (result) => results.push(result),
    ticks: { started: () => queueMicrotask(holdUp), missed: () => {} },
  });
  t.after(() => poller.stop());
  const url = `http://127.0.0.1:${port}/`;
  const probes = [{ kind: 'http', family: 'ipv4', url }] as const;
  const target = { cache: cacheName('edge-1'), fqdn: '', format: 'astats', timeoutMs: 60_000, probes };
  poller.apply([target], { intervalMs: 5000, keepAlive: true, accept: 'text/json', maxBodyBytes: 1000 });
  poller.pollSoon(target.cache);
  await until('it has answered', () => results.length > 0);
  poller.stop();
  const [result] = results;
  assert.ok(result);
  assert.ok(result.stalledMs > 100, `${result.stalledMs} ms`);
  const polled = parsePoll(result, 'health', new ShapeMemory());
  assert.ok(
    polled.monotonicMs >= heldUpUntilMs,
    `reported as ${heldUpUntilMs - polled.monotonicMs} ms older`,
  );
});
