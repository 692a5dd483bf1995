import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../common/work.ts';
import { counters } from '../api/shared-schemas.ts';
import { DeliveryServiceLookup } from './delivery-service-lookup.ts';
import { CacheHistory } from './history/cache-history.ts';
import { StatLayouts } from './history/stat-layout.ts';
import { sampleOf, serviceWith } from './testing/samples.ts';
import { COUNTS_PER_SERVICE, type TrafficCounters, TrafficReader } from './traffic-counters.ts';

const lookup = new DeliveryServiceLookup([
  { ...serviceWith('one'), regexes: ['.*\\.one\\..*', 'www.one.example.test'] },
  { ...serviceWith('two'), regexes: ['.*\\.two\\..*'] },
]);
const interfaces = {
  eth0: { speedMbps: 1000, bytesIn: 1n, bytesOut: 2n ** 60n },
  eth1: { speedMbps: 25_000, bytesIn: 2n, bytesOut: 7n },
};

function read(format: string, stats: Readonly<Record<string, unknown>>): TrafficCounters {
  const history = new CacheHistory(1, new StatLayouts());
  const sample = sampleOf(stats, interfaces);
  finish(history.add(sample, 1));
  return new TrafficReader().read(format, sample, history, lookup);
}

/** `<xmlId> <counter>` → value, those that are not 0. */
function countsOf({ deliveryServices, counts }: TrafficCounters): Record<string, bigint> {
  const found: Record<string, bigint> = {};
  deliveryServices.forEach((id, service) => {
    counters.forEach((counter, index) => {
      const at = service * COUNTS_PER_SERVICE + index * 2;
      const value = BigInt(counts[at] ?? 0) * 2n ** 32n + BigInt(counts[at + 1] ?? 0);
      if (value !== 0n) found[`${id} ${counter}`] = value;
    });
  });
  return found;
}

const P = 'plugin.remap_stats';

describe('the traffic counters of a stat poll', () => {
  it('include the speed of the fastest interface', () => {
    assert.equal(read('astats', {}).capacityKbps, 25_000_000);
  });

  it('sum the counters of all host names of a delivery service', () => {
    const counted = read('astats', {
      [`${P}.edge.one.test.x.out_bytes`]: 10,
      [`${P}.www.one.example.test.out_bytes`]: 5.9,
      [`${P}.edge.two.test.x.status_2xx`]: 7,
      [`${P}.edge.two.test.x.status_unknown`]: 9,
      [`${P}.edge.three.test.x.out_bytes`]: 11,
      'proxy.process.http.out_bytes': 3,
    });
    assert.deepEqual(countsOf(counted), { 'one out_bytes': 15n, 'two status_2xx': 7n });
  });

  it('include a delivery service whose counters are 0', () => {
    assert.deepEqual(read('astats', { [`${P}.e.one.x.y.out_bytes`]: 0 }).deliveryServices, ['one']);
  });

  const values: readonly [value: unknown, inAstats: bigint, inStatsOverHttp: bigint][] = [
    [900, 900n, 900n],
    ['900', 0n, 900n],
    ['0900', 0n, 900n],
    [2 ** 60, 2n ** 60n, 2n ** 60n],
    ['9007199254740993', 0n, 9007199254740993n],
    ['18446744073709551615', 0n, 2n ** 64n - 1n],
    ['18446744073709551616', 0n, 0n],
    [2 ** 64, 0n, 0n],
    [-5, 0n, 0n],
    [Number.NaN, 0n, 0n],
    [Number.POSITIVE_INFINITY, 0n, 0n],
    ['1e3', 0n, 0n],
    ['9'.repeat(100_000), 0n, 0n],
    [true, 0n, 0n],
    [null, 0n, 0n],
  ];
  for (const [value, inAstats, inStatsOverHttp] of values) {
    it(`count ${String(value).slice(0, 30)} (${typeof value}) as a format allows`, () => {
      const stats = { [`${P}.e.one.x.y.out_bytes`]: value };
      assert.equal(countsOf(read('astats', stats))['one out_bytes'] ?? 0n, inAstats);
      assert.equal(countsOf(read('stats_over_http', stats))['one out_bytes'] ?? 0n, inStatsOverHttp);
    });
  }

  it('carry from the low half to the high one', () => {
    const stats = { [`${P}.e.one.x.y.out_bytes`]: 2 ** 32 - 1, [`${P}.f.one.x.y.out_bytes`]: 1 };
    assert.deepEqual(countsOf(read('', stats)), { 'one out_bytes': 2n ** 32n });
  });

  it('are looked up by xmlId in astats-dsnames', () => {
    const stats = { [`${P}.one.out_bytes`]: 4, [`${P}.edge.two.x.y.out_bytes`]: 5 };
    assert.deepEqual(countsOf(read('astats-dsnames', stats)), { 'one out_bytes': 4n });
  });

  for (const format of ['vstats', 'noop']) {
    it(`are empty in ${format}`, () => {
      const { capacityKbps, deliveryServices } = read(format, { [`${P}.e.one.x.y.out_bytes`]: 1 });
      assert.deepEqual([capacityKbps, deliveryServices], [0, []]);
    });
  }

  it('follow a new config, and payloads that change their shape', () => {
    const history = new CacheHistory(1, new StatLayouts());
    const reader = new TrafficReader();
    const readWith = (stats: Readonly<Record<string, unknown>>, by: DeliveryServiceLookup) => {
      finish(history.add(sampleOf(stats), 1));
      return countsOf(reader.read('astats', sampleOf(stats), history, by));
    };
    const stats = { [`${P}.e.one.x.y.out_bytes`]: 1 };
    assert.deepEqual(readWith(stats, lookup), { 'one out_bytes': 1n });
    const other = new DeliveryServiceLookup([{ ...serviceWith('new'), regexes: ['.*\\.one\\..*'] }]);
    assert.deepEqual(readWith(stats, other), { 'new out_bytes': 1n });
    assert.deepEqual(readWith({ first: 0, ...stats }, other), { 'new out_bytes': 1n });
  });
});
