import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import * as fc from 'fast-check';
import { cachegroupName, cacheName } from '../../common/ids.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { CachePoller } from './cache-poller.ts';
import { Histogram } from './histogram.ts';
import { PollCounters } from './poll-counters.ts';
import type { PollTarget } from './poll-targets.ts';

const pollOptions = { intervalMs: 100, keepAlive: true, accept: 'text/json', maxBodyBytes: 1000 };

const target = (name: string, fqdn = name): PollTarget => ({
  cache: cacheName(name),
  fqdn,
  format: 'noop',
  timeoutMs: 1000,
  probes: [{ kind: 'noop', family: 'ipv4' }],
});

/** Creates a poller with one pending result for each cache. */
function withWaitingResults(t: TestContext, names: readonly string[]) {
  const timers = new ManualTimers();
  const ticks = new PollCounters();
  const reported: string[] = [];
  const poller = new CachePoller({
    userAgent: 'tm',
    seed: 'tm-1',
    maxEarlyPolls: 0,
    timers,
    ticks,
    onResult: (result) => reported.push(result.target.cache),
  });
  t.after(() => poller.stop());
  poller.apply(
    names.map((name) => target(name)),
    pollOptions,
  );
  timers.pass(pollOptions.intervalMs);
  const settled = async () => {
    while (poller.isPolling) await nextIteration();
    return reported;
  };
  return { poller, timers, ticks, settled };
}

describe('a pending result', () => {
  it('is dropped if its cache was removed or has become another machine', async (t) => {
    const { poller, timers, settled } = withWaitingResults(t, ['removed', 'replaced', 'kept']);
    poller.apply([target('replaced', 'another'), target('kept')], pollOptions);
    assert.deepEqual(await settled(), ['kept']);
    timers.pass(pollOptions.intervalMs);
    assert.deepEqual((await settled()).toSorted(), ['kept', 'kept', 'replaced']);
  });

  it('blocks further polls of its cache, which count as missed because of a stall', async (t) => {
    const { timers, ticks, settled } = withWaitingResults(t, ['edge-1']);
    timers.pass(3 * pollOptions.intervalMs);
    assert.deepEqual(await settled(), ['edge-1']);
    assert.deepEqual(ticks.missedTicks, { slow: 0, failing: 0, stalled: 3 });
  });
});

const london = cachegroupName('cg-london');
const paris = cachegroupName('cg-paris');

describe('a histogram', () => {
  it('counts the values up to and including each bound', () => {
    const histogram = new Histogram([1, 2.5]);
    for (const value of [0, 1, 1.1, 2.5, 3, 100]) histogram.observe(value);
    assert.deepEqual(histogram.cumulative(), [2, 4, 6]);
    assert.deepEqual([histogram.count, histogram.sum], [6, 107.6]);
  });

  it('counts every value, in cumulative buckets', async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ min: 0, max: 20, noNaN: true })), (values) => {
        const histogram = new Histogram([0.5, 1, 5, 10]);
        for (const value of values) histogram.observe(value);
        const counts = histogram.cumulative();
        assert.equal(counts.at(-1), values.length);
        assert.deepEqual(
          counts,
          [...histogram.bounds, Number.POSITIVE_INFINITY].map(
            (bound) => values.filter((value) => value <= bound).length,
          ),
        );
      }),
    );
  });
});

describe('the counters of a poller', () => {
  it('count polls and failures by cachegroup and reason', () => {
    const counters = new PollCounters();
    counters.ended(london, 12, null);
    counters.ended(london, 2000, 'timeout');
    counters.ended(london, 2000, 'timeout');
    counters.ended(london, 3, 'parse');
    counters.ended(paris, 1, 'refused');
    const ofLondon = counters.cachegroups.get(london);
    assert.deepEqual([ofLondon?.durations.count, ofLondon?.durations.sum.toFixed(3)], [4, '4.015']);
    assert.deepEqual(
      [...(ofLondon?.failures ?? [])],
      [
        ['timeout', 2],
        ['parse', 1],
      ],
    );
    assert.deepEqual([...(counters.cachegroups.get(paris)?.failures ?? [])], [['refused', 1]]);
  });

  it('count both started and missed ticks as due', () => {
    const counters = new PollCounters();
    counters.started(4);
    counters.started(30);
    counters.missed(1, 'slow');
    counters.missed(60, 'stalled');
    assert.deepEqual([counters.due, counters.lateness.count], [63, 2]);
    assert.deepEqual(counters.missedTicks, { stalled: 60, slow: 1, failing: 0 });
    assert.equal(counters.lateness.sum, 0.034);
  });

  it('start at zero for new cachegroups, and drop removed ones', () => {
    const counters = new PollCounters();
    counters.ended(london, 12, null);
    counters.retain(new Set([paris]));
    assert.deepEqual([...counters.cachegroups.keys()], [paris]);
    assert.equal(counters.cachegroups.get(paris)?.durations.count, 0);
    counters.ended(paris, 12, null);
    counters.retain(new Set([paris, london]));
    assert.equal(counters.cachegroups.get(paris)?.durations.count, 1);
  });
});
