import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { cacheName } from '../../common/ids.ts';
import { ManualTimers } from '../../common/testing/manual-timers.ts';
import { CachePoller } from './cache-poller.ts';
import { PollCounters } from './poll-counters.ts';
import type { PollTarget } from './poll-targets.ts';

const manner = { intervalMs: 100, keepAlive: true, accept: 'text/json', maxBodyBytes: 1000 };

const target = (name: string, fqdn = name): PollTarget => ({
  cache: cacheName(name),
  fqdn,
  format: 'noop',
  timeoutMs: 1000,
  probes: [{ kind: 'noop', family: 'ipv4' }],
});

/** A poller whose caches each have a result that is not passed on yet. */
function withWaitingResults(t: TestContext, names: readonly string[]) {
  const timers = new ManualTimers();
  const turns = new PollCounters();
  const reported: string[] = [];
  const poller = new CachePoller({
    ...{ userAgent: 'tm', seed: 'tm-1', welcomes: 0, timers, turns },
    onResult: (result) => reported.push(result.target.cache),
  });
  t.after(() => poller.stop());
  poller.apply(
    names.map((name) => target(name)),
    manner,
  );
  timers.pass(manner.intervalMs);
  const settled = async () => {
    while (poller.isPolling) await turn();
    return reported;
  };
  return { poller, timers, turns, settled };
}

describe('a result that waits to be passed on', () => {
  it('is dropped if its cache was removed or has become another machine', async (t) => {
    const { poller, timers, settled } = withWaitingResults(t, ['removed', 'replaced', 'kept']);
    poller.apply([target('replaced', 'another'), target('kept')], manner);
    assert.deepEqual(await settled(), ['kept']);
    timers.pass(manner.intervalMs);
    assert.deepEqual((await settled()).toSorted(), ['kept', 'kept', 'replaced']);
  });

  it('holds back the next polls of its cache, and they count as missed by this monitor', async (t) => {
    const { timers, turns, settled } = withWaitingResults(t, ['edge-1']);
    timers.pass(3 * manner.intervalMs);
    assert.deepEqual(await settled(), ['edge-1']);
    assert.deepEqual(turns.missedTurns, { slow: 0, failing: 0, stalled: 3 });
  });
});
