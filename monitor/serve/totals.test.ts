import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { CacheTraffic } from '../stats/cache-traffic.ts';
import { readReportLine } from '../stats/report-lines.ts';
import { cacheServer, networkInterface, recordGood, sample, settings } from '../testing/configs.ts';
import { shownValues } from './cache-values.ts';
import { metricValues } from './metrics/values.ts';
import type { Served } from './served.ts';
import { monitorOf } from './testing/monitor-state.ts';
import { sharedValues } from './totals.ts';

const shown = (served: Served) => served.views.sorted.map((state) => shownValues(served, state))[0];
const cache = cacheName('edge-1');
const at = { cache, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 } as const;

it("capacity counts the monitored interfaces, except on Go's routes", () => {
  const speeds = { eth0: 10_000, eth1: 10_000, backup: 100_000, virtual: 4_294_967_295 };
  const interfaces = Object.keys(speeds).map((name) => ({
    ...networkInterface(['192.0.2.1']),
    name,
    monitor: name.startsWith('eth'),
  }));
  const { states, readState } = monitorOf([cacheServer(cache, { interfaces })]);
  const counters = Object.entries(speeds).map(
    ([name, speedMbps]) => [name, { speedMbps, bytesIn: 0n, bytesOut: 9n }] as const,
  );
  states.record({ ...at, outcome: { kind: 'sample', sample: sample({ interfaces: new Map(counters) }) } });
  const served = {
    views: states.views,
    statistics: { traffic: new CacheTraffic() },
    settings: () => settings({}, { statPolling: false }),
  } as unknown as Served;
  const values = sharedValues(served);
  assert.equal(shown(served)?.capacityKbps, 20_000_000);
  assert.equal(values.capacityKbps(), 20_000_000);
  assert.equal([...metricValues(readState()).tm_cachegroup_bandwidth_capacity_kbps][0]?.value, 20_000_000);
  assert.equal(shown(served)?.fastestKbps, 100_000_000);
  assert.equal(values.goCapacityKbps(), '100000000');
});

it("the capacity of another monitor's cache comes from its report", () => {
  const { states } = monitorOf([cacheServer(cache)]);
  const traffic = new CacheTraffic();
  const served = {
    views: states.views,
    statistics: { traffic },
    settings: () => settings(),
  } as unknown as Served;
  const values = sharedValues(served);
  for (const [added, kbps] of [
    ['', 100],
    [',20', 20],
  ] as const) {
    traffic.receive(cache, readReportLine(`["edge-1","tm-2",0,true,0,100,{}${added}]`, 0, 0));
    assert.deepEqual([shown(served)?.capacityKbps, values.capacityKbps()], [kbps, kbps]);
    assert.equal(values.goCapacityKbps(), '100');
  }
});

it('an available cache that is down over one of its families is counted in a metric', () => {
  const interfaces = [networkInterface(['192.0.2.1', '2001:db8::1'])];
  const { states, readState } = monitorOf([cacheServer(cache, { interfaces }), cacheServer('only-ipv4')]);
  const counted = () =>
    [...metricValues(readState()).tm_cachegroup_caches_family_down].map(({ labels, value }) => [
      labels['family'],
      value,
    ]);
  for (const name of [cache, 'only-ipv4']) recordGood(states, name, 0);
  states.record({ ...at, family: 'ipv6', outcome: { kind: 'sample', sample: sample() } });
  assert.deepEqual(counted(), []);
  states.record({ ...at, family: 'ipv6', outcome: { kind: 'error', reason: 'no route' } });
  assert.deepEqual(counted(), [['ipv6', 1]]);
  states.record({ ...at, outcome: { kind: 'error', reason: 'no route' } });
  assert.deepEqual(counted(), []);
});

it('a cache without a monitored interface counts with its fastest one', () => {
  const interfaces = [networkInterface(['192.0.2.1'], { monitor: false })];
  const { states, readState } = monitorOf([cacheServer(cache, { interfaces })]);
  recordGood(states, cache, 0);
  assert.equal([...metricValues(readState()).tm_cachegroup_bandwidth_capacity_kbps][0]?.value, 10_000_000);
  for (const [statPolling, added] of [
    [false, ''],
    [true, ',0'],
  ] as const) {
    const traffic = new CacheTraffic();
    traffic.receive(cache, readReportLine(`["edge-1","tm-2",0,true,0,10000000,{}${added}]`, 0, 0));
    const served = {
      views: states.views,
      statistics: { traffic },
      settings: () => settings({}, { statPolling }),
    };
    assert.equal(sharedValues(served as unknown as Served).capacityKbps(), 10_000_000);
  }
});
