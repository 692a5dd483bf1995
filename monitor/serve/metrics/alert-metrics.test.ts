import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, deliveryServiceId } from '../../../common/ids.ts';
import { cacheServer, networkInterface, recordError, recordGood, statesOf } from '../../testing/configs.ts';
import { monitorOf, NOW_MS } from '../testing/monitor-state.ts';
import type { MetricName } from './definitions.ts';
import { type MonitorState, metricValues } from './values.ts';

/** The series of a metric, each as its label values and its value. */
const seriesOf = (name: MetricName, monitor: MonitorState): string[] =>
  [...metricValues(monitor)[name]].map(({ labels, value }) => [...Object.values(labels), value].join(' '));

const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}-${String(index).padStart(4, '0')}`);

it('only available caches are unconfirmed, and a cachegroup without any has no series', () => {
  const monitor = monitorOf([cacheServer('edge-1'), cacheServer('edge-2')], {
    isAvailable: ({ monitored }) => monitored.name === 'edge-1',
  }).readState();
  const name = 'tm_cachegroup_caches_unconfirmed';
  assert.deepEqual(seriesOf(name, monitor), []);
  assert.deepEqual(seriesOf(name, { ...monitor, isUnconfirmed: () => true }), ['cg-1 1']);
});

describe('demand and usable capacity of a cachegroup', () => {
  /** Each cache sends 8000 kbps over a link of 10 Gbit/s. */
  function twoCaches(second: Parameters<typeof cacheServer>[1] = {}) {
    const monitor = monitorOf([cacheServer('edge-1'), cacheServer('edge-2', second)]);
    for (const name of ['edge-1', 'edge-2']) {
      recordGood(monitor.states, name, NOW_MS - 4000);
      recordGood(monitor.states, name, NOW_MS - 2000, 2_000_000n);
    }
    return monitor;
  }
  const loadOf = (monitor: MonitorState): string[] => [
    ...seriesOf('tm_cachegroup_demand_kbps', monitor),
    ...seriesOf('tm_cachegroup_usable_capacity_kbps', monitor),
  ];
  const OF_ONE = ['cg-1 8000', 'cg-1 10000000'];

  it('are sums over its caches', () =>
    assert.deepEqual(loadOf(twoCaches().readState()), ['cg-1 16000', 'cg-1 20000000']));

  it('keep the link speed, while the traffic limit has the lower maxBandwidth', () => {
    const interfaces = [networkInterface(['192.0.2.2/24'], { maxBandwidth: 4_000_000 })];
    const monitor = twoCaches({ interfaces }).readState();
    assert.deepEqual(loadOf(monitor), ['cg-1 16000', 'cg-1 20000000']);
    assert.deepEqual(seriesOf('tm_cachegroup_traffic_kbps', monitor), ['cg-1 16000']);
    assert.deepEqual(seriesOf('tm_cachegroup_traffic_limit_kbps', monitor), ['cg-1 14000000']);
  });

  it('count the traffic, but not the capacity, of a cache that is down and still answers', () => {
    const monitor = twoCaches().readState();
    assert.deepEqual(loadOf({ ...monitor, isAvailable: ({ monitored }) => monitored.name === 'edge-1' }), [
      'cg-1 16000',
      'cg-1 10000000',
    ]);
  });

  it('leave out a cache that does not answer, even if a peer reaches it', () => {
    const { states, readState } = twoCaches();
    recordError(states, 'edge-2', NOW_MS, 'gone');
    assert.deepEqual(loadOf({ ...readState(), isAvailable: () => true }), OF_ONE);
  });

  it('leave out a cache that another monitor has taken over', () => {
    const { states, readState } = twoCaches();
    states.setPolledElsewhere(new Set([cacheName('edge-2')]));
    assert.deepEqual(loadOf(readState()), OF_ONE);
  });

  for (const status of ['ADMIN_DOWN', 'ONLINE'] as const)
    it(`leave out a cache that is ${status}`, () =>
      assert.deepEqual(loadOf(twoCaches({ status }).readState()), OF_ONE));

  it('count every monitored interface that knows its speed', () => {
    const { states, readState } = twoCaches();
    const { health } = states.sorted[1]?.polls ?? assert.fail();
    const interfaces = [-1000, 0, 500, 500].map((maxKbps) => ({
      name: 'eth',
      kbpsOut: 1,
      maxKbps,
      hasSent: true,
    }));
    Object.assign(health.vitals ?? assert.fail(), { interfaces });
    assert.deepEqual(loadOf(readState()), ['cg-1 8002', 'cg-1 10001000']);
  });

  it('are absent until there is a rate', () => {
    const { states, readState } = monitorOf();
    recordGood(states, 'edge-1', NOW_MS);
    assert.deepEqual(loadOf(readState()), []);
  });
});

describe('metrics of flapping', () => {
  it('name REPORTED caches with six changes or more', () => {
    const caches = [cacheServer('a'), cacheServer('b'), cacheServer('c', { status: 'ADMIN_DOWN' })];
    const { readState } = monitorOf(caches, {
      recentChanges: ({ monitored }) => (monitored.name === 'a' ? 5 : 6),
    });
    assert.deepEqual(seriesOf('tm_flapping_cache_changes', readState()), ['b cg-1 6']);
    assert.deepEqual(seriesOf('tm_caches_flapping', readState()), ['1']);
  });

  it('count all caches, and name the first 20', () => {
    const names = numbered('edge', 300);
    const caches = names.toReversed().map((name) => cacheServer(name));
    const { readState } = monitorOf(caches, { recentChanges: () => 9 });
    assert.deepEqual(seriesOf('tm_caches_flapping', readState()), ['300']);
    assert.deepEqual(
      seriesOf('tm_flapping_cache_changes', readState()),
      names.slice(0, 20).map((name) => `${name} cg-1 9`),
    );
  });
});

describe('metrics of delivery services', () => {
  it('count and name one as down when its caches are, but not one without caches, as with steering', () => {
    const { states, readState } = monitorOf([
      cacheServer('edge-1', { deliveryServices: [deliveryServiceId('ds-1')] }),
    ]);
    recordGood(states, 'edge-1', NOW_MS);
    assert.deepEqual(seriesOf('tm_delivery_services', readState()), ['2']);
    assert.deepEqual(seriesOf('tm_delivery_services_available', readState()), ['1']);
    assert.deepEqual(seriesOf('tm_delivery_services_down', readState()), ['0']);
    assert.deepEqual(seriesOf('tm_delivery_service_down', readState()), []);
    recordError(states, 'edge-1', NOW_MS, 'gone');
    assert.deepEqual(seriesOf('tm_delivery_services_down', readState()), ['1']);
    assert.deepEqual(seriesOf('tm_delivery_service_down', readState()), ['ds-1 1']);
  });

  it('count all that are down, and name the first 50', () => {
    const sorted = numbered('ds', 5000).map(deliveryServiceId);
    const caches = [cacheServer('edge-1', { deliveryServices: sorted })];
    const { readState } = monitorOf(caches, {
      caches: statesOf({ caches, deliveryServices: sorted }).sorted,
      deliveryServices: { sorted, isAvailable: () => false },
    });
    assert.deepEqual(seriesOf('tm_delivery_services_down', readState()), ['5000']);
    assert.deepEqual(
      seriesOf('tm_delivery_service_down', readState()),
      sorted.slice(0, 50).map((id) => `${id} 1`),
    );
  });
});
