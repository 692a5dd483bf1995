import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep, until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

/** Long enough that polls survive a stall of this process, which simulates the caches. */
const TIMEOUT_MS = 8000;
/** Longer than a poll may take. The traffic since then would also be too much for one interval. */
const STOPPED_MS = TIMEOUT_MS + 1000;
/** Enough that some polls are always running. */
const LATENCY_MS = 500;
/** Polls of each cache after the pause: those that were running, and later ones. */
const POLLS_AFTER = 3;

test('a monitor that is paused and resumed reports no healthy cache as down', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 20,
      cachegroups: 2,
      profile: { connectionTimeoutMs: TIMEOUT_MS },
      intervals: { health: 2 * LATENCY_MS },
    },
    state: { latencyMs: LATENCY_MS },
  });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const child = folder.start(t);
  await folder.untilOpen(child);
  const down = async (): Promise<string[]> =>
    Object.entries(await folder.states()).flatMap(([name, { isAvailable, status }]) =>
      isAvailable ? [] : [`${name}: ${status}`],
    );
  await until('all caches are up', async () => (await down()).length === 0);
  child.signal('SIGSTOP');
  await sleep(STOPPED_MS);
  const before = new Map(cdn.farm.caches().map((cache) => [cache, cache.healthPolls]));
  child.signal('SIGCONT');
  await until('each cache is polled again', async () => {
    assert.deepEqual(await down(), []);
    return [...before].every(([cache, polls]) => cache.healthPolls >= polls + POLLS_AFTER);
  });
  assert.deepEqual(await down(), []);
});
