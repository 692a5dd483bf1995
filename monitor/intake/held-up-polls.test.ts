import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { until } from '../../common/testing/waiting.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { CachePoller, type PollResult } from '../poll/cache-poller.ts';
import { httpServer } from '../testing/servers.ts';
import { polledCache } from './polled-cache.ts';

// Its counters would seem to have been read earlier, and rates over less time would be too high.
it('an answer is not older than its request, if this process was held up before it could send it', async (t) => {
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
    welcomes: 5,
    onResult: (result) => results.push(result),
    turns: { taken: () => queueMicrotask(holdUp), missed: () => {} },
  });
  t.after(() => poller.stop());
  const url = `http://127.0.0.1:${port}/`;
  const probes = [{ kind: 'http', family: 'ipv4', url }] as const;
  const target = { cache: cacheName('edge-1'), fqdn: '', format: 'astats', timeoutMs: 60_000, probes };
  poller.apply([target], { intervalMs: 5000, keepAlive: true, accept: 'text/json', maxBodyBytes: 1000 });
  poller.hasten(target.cache);
  await until('it has answered', () => results.length > 0);
  poller.stop();
  const [result] = results;
  assert.ok(result);
  assert.ok(result.stalledMs > 100, `${result.stalledMs} ms`);
  const polled = polledCache(result, 'health', new ShapeMemory());
  assert.ok(polled.monotonicMs >= heldUpUntilMs, `told to be ${heldUpUntilMs - polled.monotonicMs} ms older`);
});
