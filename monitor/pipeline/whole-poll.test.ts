import assert from 'node:assert/strict';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { it } from 'node:test';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { CachePoller, type PollResult } from '../poll/cache-poller.ts';
import { planTarget, sameTarget } from '../poll/poll-targets.ts';
import { cacheServer, snapshotOf } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { parsePoll } from './parse-poll.ts';
import { at, edge1 } from './testing/polling.ts';

it("a retried poll sends the profile's credentials, and has the duration and the Date of its answer", async (t) => {
  const requests: [IncomingMessage, ServerResponse][] = [];
  const { port } = await httpServer(t, (...exchange) => requests.push(exchange));
  const cache = cacheServer('edge-1', { ...at('127.0.0.1'), port });
  const { monitoring } = snapshotOf({ caches: [cache] });
  const targetWith = (pollingAuthorization: string) => {
    const profiles = [...monitoring.profiles].map(
      ([name, profile]) => [name, { ...profile, connectionTimeoutMs: 2000, pollingAuthorization }] as const,
    );
    const target = planTarget(cache, { ...monitoring, profiles: new Map(profiles) }, 'both');
    return typeof target === 'string' ? assert.fail(target) : target;
  };
  assert.equal(sameTarget(targetWith('Basic YTpi'), targetWith('Basic YTpj')), false);

  const timers = new ManualTimers();
  const polls: ParsedPoll[] = [];
  const poller = new CachePoller({
    ...{ userAgent: 'tm', seed: '', maxEarlyPolls: 0, timers },
    onResult: (result) => polls.push(parsePoll(result, 'health', new ShapeMemory())),
  });
  t.after(() => poller.stop());
  poller.apply([targetWith('Basic YTpi')], {
    intervalMs: 3000,
    keepAlive: true,
    accept: '*/*',
    maxBodyBytes: 100,
  });
  const nextPoll = async (count: number): Promise<void> => {
    while (!poller.isPolling) timers.pass(1);
    await until('the request', () => requests.length === count);
  };
  await nextPoll(1);
  requests[0]?.[1].end();
  await until('the first result', () => polls.length === 1);
  await nextPoll(2);
  timers.pass(1000);
  await until('the retry', () => requests.length === 3);
  timers.pass(40);
  requests[2]?.[1].writeHead(200, { Date: 'Thu, 01 Jan 2026 00:00:00 GMT' }).end();
  await until('the second result', () => polls.length === 2);
  assert.deepEqual([polls[1]?.durationMs, polls[1]?.dateMs], [40, Date.UTC(2026, 0, 1)]);
  assert.deepEqual(
    requests.map(([{ headers }]) => headers.authorization),
    Array(3).fill('Basic YTpi'),
  );
});

it('a slow service URL does not count for the duration of a poll', async (t) => {
  const waiting: ServerResponse[] = [];
  const service = await httpServer(t, (_, response) => waiting.push(response));
  const probe = {
    kind: 'noop',
    family: 'ipv4',
    service: { url: `http://127.0.0.1:${service.port}/` },
  } as const;
  const timers = new ManualTimers();
  const results: PollResult[] = [];
  const poller = new CachePoller({
    userAgent: 'tm',
    seed: '',
    maxEarlyPolls: 0,
    timers,
    onResult: (result) => results.push(result),
  });
  t.after(() => poller.stop());
  const target = { cache: edge1, fqdn: '', format: 'noop', timeoutMs: 2000, probes: [probe] };
  poller.apply([target], { intervalMs: 3000, keepAlive: true, accept: '*/*', maxBodyBytes: 100 });
  while (!poller.isPolling) timers.pass(1);
  await until('the request', () => waiting.length === 1);
  timers.pass(700);
  waiting[0]?.end();
  await until('the result', () => results.length === 1);
  assert.deepEqual([results[0]?.durationMs, results[0]?.stalledMs], [0, 700]);
});
