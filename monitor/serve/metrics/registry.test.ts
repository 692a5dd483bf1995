import assert from 'node:assert/strict';
import perfHooks from 'node:perf_hooks';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName } from '../../../common/ids.ts';
import { reportTime } from '../../../common/testing/timings.ts';
import { Recount } from '../../peers/recount.ts';
import { cacheServer, recordGood } from '../../testing/configs.ts';
import { monitorOf, NOW_MS } from '../testing/monitor-state.ts';
import { textOf } from '../testing/reply-text.ts';
import { MetricsRegistry } from './registry.ts';
import type { MonitorState } from './values.ts';

const registryOf = (readState: () => MonitorState): MetricsRegistry =>
  new MetricsRegistry({ state: readState, perCache: () => true });

const countOf = (text: string, name: string): number => text.split(`\n${name}{`).length - 1;

describe('a scrape', () => {
  it('is streamed in pieces, so that polls and routers do not wait', async () => {
    const caches = Array.from({ length: 500 }, (_, i) =>
      cacheServer(`edge-${i}`, { cachegroup: cachegroupName(`cachegroup-${i}`) }),
    );
    const { body } = await registryOf(monitorOf(caches).readState).reply();
    assert.ok(typeof body === 'object' && 'pieces' in body);
    const sizes: number[] = [];
    for await (const piece of body.pieces) sizes.push(piece.length);
    assert.ok(sizes.reduce((sum, size) => sum + size, 0) > 1_000_000, `${sizes}`);
    assert.ok(Math.max(...sizes) < 70_000, `${sizes}`);
  });

  it('reuses its counts while polls are rare, and shows a new verdict at once', async () => {
    const { states, readState } = monitorOf();
    let counts = 0;
    const registry = new MetricsRegistry({
      state: () => ({ ...readState(), bandwidthKbps: () => ++counts }),
      perCache: () => false,
      recount: new Recount({ states: states.tracked, combined: states.combined }, () => 86_400_000),
    });
    const available = async () =>
      /^tm_cachegroup_caches_available\S* (\d+)$/m.exec(await textOf(await registry.reply()))?.[1];
    for (let scrape = 0; scrape < 4; scrape++) assert.equal(await available(), '0');
    assert.equal(counts, 2);
    recordGood(states, cacheName('edge-1'), NOW_MS);
    assert.equal(await available(), '1');
  });

  it('has the same lag of the event loop for statsd and mdm, which collect at the same moment', async () => {
    const registry = registryOf(monitorOf().readState);
    const lagOf = async () =>
      (await registry.collect()).find(({ name }) => name === 'nodejs_eventloop_lag_mean_seconds');
    const [first, second] = await Promise.all([lagOf(), lagOf()]);
    assert.ok(first !== undefined && first === second);
  });

  it('does not count the time between two samples as lag', async (t) => {
    const histogram = { min: 101e6, max: 350e6, mean: 110e6, stddev: 4e6, percentile: () => 120e6 };
    t.mock.method(perfHooks, 'monitorEventLoopDelay', () => ({ ...histogram, enable() {}, reset() {} }));
    const metrics = await registryOf(monitorOf().readState).collect();
    const lagsMs = ['min', 'max', 'mean', 'stddev', 'p99'].map((kind) => {
      const { values = [] } =
        metrics.find(({ name }) => name === `nodejs_eventloop_lag_${kind}_seconds`) ?? {};
      return Math.round(1000 * Number([...values][0]?.value));
    });
    assert.deepEqual(lagsMs, [1, 250, 10, 4, 20]);
  });

  it('reads the state of the monitor only when its body is built', async () => {
    const { readState } = monitorOf();
    let reads = 0;
    const reply = await registryOf(() => {
      reads++;
      return readState();
    }).reply();
    assert.equal(reads, 0);
    assert.match(textOf(reply), /^tm_ready 1$/m);
    assert.equal(reads, 1);
  });

  it('survives a hostile name', async () => {
    const { readState } = monitorOf([cacheServer('edge-1', { cachegroup: cachegroupName('a"b\\c\nd') })]);
    const text = textOf(await registryOf(readState).reply());
    for (const name of ['tm_cache_available', 'tm_cachegroup_caches']) {
      assert.match(text, new RegExp(String.raw`^${name}{.*cachegroup="a\\"b\\\\c\\nd"`, 'm'), name);
    }
  });

  it('has every one of 10,000 caches in 200 cachegroups', async () => {
    const caches = Array.from({ length: 10_000 }, (_, i) =>
      cacheServer(`edge-${i}.a-rather-long-name`, { cachegroup: cachegroupName(`cachegroup-${i % 200}`) }),
    );
    const { states, readState } = monitorOf(caches);
    for (const { name } of caches) {
      recordGood(states, name, NOW_MS - 2000);
      recordGood(states, name, NOW_MS, 12_345_678n);
    }
    const registry = registryOf(readState);
    const startMs = performance.now();
    const text = textOf(await registry.reply());
    reportTime('a scrape of 10,000 caches', performance.now() - startMs);
    assert.equal(countOf(text, 'tm_cache_available'), 10_000);
  });
});
