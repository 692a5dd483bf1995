import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CacheName, cacheName, deliveryServiceId } from '../../common/ids.ts';
import { counters } from '../api/shared-schemas.ts';
import { DeliveryServiceStates } from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { DsStatistics } from './ds-statistics.ts';
import type { ServiceConfig } from './service-statistics.ts';
import { type CacheParts, countersOf, ids, monitoredWith, polledOf, serviceWith } from './testing/samples.ts';
import { everything } from './testing/service-values.ts';

interface Fixture {
  readonly statistics: DsStatistics;
  readonly events: AvailabilityEvent[];
  apply(caches: readonly (CacheParts & { up?: boolean })[], services: readonly ServiceConfig[]): void;
}

function fixture(): Fixture {
  const events: AvailabilityEvent[] = [];
  const statistics = new DsStatistics((event) => events.push(event));
  return {
    statistics,
    events,
    apply(caches, services) {
      const monitoredCaches = caches.map(monitoredWith);
      statistics.configure({ monitoredCaches, polled: polledOf(monitoredCaches), services });
      const available = monitoredCaches.filter((_, index) => caches[index]?.up ?? false);
      statistics.apply(
        services.map(({ xmlId }) => xmlId),
        available,
        0,
      );
    },
  };
}

const [one] = ids('one');
const edge1 = cacheName('edge-1');
const edge2 = cacheName('edge-2');
const two = [
  { name: 'edge-1', services: ['one'], up: true },
  { name: 'edge-2', services: ['one'], group: 'far', type: 'MID' as const, up: true },
];

describe('statistics of delivery services', () => {
  it('sum counters and rates over all caches, groups and types', () => {
    const { statistics, apply } = fixture();
    apply(two, [serviceWith('one')]);
    for (const [cache, factor] of [
      [edge1, 1n],
      [edge2, 10n],
    ] as const) {
      statistics.record(cache, countersOf({ one: { out_bytes: 0n, status_2xx: 5n } }), 1000, 1001);
      const later = { out_bytes: 250n * factor, status_2xx: 5n + 4n * factor, in_bytes: 2n ** 53n + factor };
      statistics.record(cache, countersOf({ one: later }), 3000, 3001);
    }
    const service = statistics.get(deliveryServiceId('one'));
    assert.ok(service);
    assert.equal(service.total.sums.kbps, 11);
    assert.equal(service.total.sums.tps(2), 22);
    assert.equal(service.total.sums.tpsTotal, 22);
    assert.equal(service.total.sums.count(counters.indexOf('in_bytes')), 2n ** 54n + 11n);
    assert.deepEqual(
      service.groups.sorted.map(([name, { sums }]) => [name, sums.kbps]),
      [
        ['cg', 1],
        ['far', 10],
      ],
    );
    assert.deepEqual(
      service.types.sorted.map(([name, { sums }]) => [name, sums.kbps]),
      [
        ['EDGE', 1],
        ['MID', 10],
      ],
    );
    assert.deepEqual(
      [service.configuredCaches, service.reportingCaches, statistics.computedMs],
      [2, 2, 3001],
    );
  });

  it('include the counters of an unassigned cache, but not its rates', () => {
    const { statistics, apply } = fixture();
    apply([{ name: 'edge-1', up: true }], [serviceWith('one')]);
    statistics.record(edge1, countersOf({ one: { out_bytes: 10n } }), 1000, 1000);
    statistics.record(edge1, countersOf({ one: { out_bytes: 1000n } }), 2000, 2000);
    const service = statistics.get(deliveryServiceId('one'));
    assert.ok(service);
    assert.deepEqual([service.total.sums.count(0), service.total.sums.kbps], [1000n, 0]);
    assert.deepEqual([service.configuredCaches, service.reportingCaches, service.isAvailable], [0, 0, false]);
  });

  it('keep the counters of a cache whose polls fail, but not its rates (D39)', () => {
    const { statistics, apply } = fixture();
    apply(two, [serviceWith('one')]);
    statistics.record(edge1, countersOf({ one: { out_bytes: 10n } }), 1000, 1000);
    statistics.record(edge1, countersOf({ one: { out_bytes: 260n } }), 2000, 2000);
    statistics.recordFailure(edge1, 3000);
    statistics.recordFailure(edge1, 4000);
    statistics.recordFailure(edge2, 4000);
    const service = statistics.get(deliveryServiceId('one'));
    assert.ok(service);
    const state = () => [service.total.sums.count(0), service.total.sums.kbps, service.reportingCaches];
    assert.deepEqual(state(), [260n, 0, 0]);
    statistics.record(edge1, countersOf({ one: { out_bytes: 760n } }), 4000, 5000);
    assert.deepEqual(state(), [760n, 2, 1]);
  });

  it('drop removed and unpolled caches (D39), and removed services (D45)', () => {
    const { statistics, apply } = fixture();
    apply(two, [serviceWith('one')]);
    for (const cache of [edge1, edge2]) {
      statistics.record(cache, countersOf({ one: { out_bytes: 1n }, unknown: { out_bytes: 1n } }), 1, 1);
    }
    apply([{ name: 'edge-1', services: ['one'], status: 'ONLINE', up: true }], [serviceWith('one')]);
    const service = statistics.get(deliveryServiceId('one'));
    assert.ok(service);
    assert.deepEqual(
      [
        service.total.sums.count(0),
        service.total.countedCaches,
        service.configuredCaches,
        service.reportingCaches,
      ],
      [0n, 0, 1, 0],
    );
    assert.deepEqual(statistics.sorted, ['one']);
  });

  it('drop counters that disappear from a payload', () => {
    const { statistics, apply } = fixture();
    apply(two, [serviceWith('one')]);
    statistics.record(edge1, countersOf({ one: { out_bytes: 5n } }), 1, 1);
    statistics.record(edge1, countersOf({}), 2, 2);
    assert.equal(statistics.get(deliveryServiceId('one'))?.total.sums.count(0), 0n);
  });

  it('stay exact with absurdly large values', () => {
    const { statistics, apply } = fixture();
    apply(two, [serviceWith('one')]);
    const huge = 2n ** 64n - 1n;
    const all = { out_bytes: huge, in_bytes: huge, status_2xx: huge, status_5xx: huge };
    statistics.record(edge1, countersOf({ one: { out_bytes: 3n } }), 1000, 1);
    statistics.record(edge1, countersOf({ one: { out_bytes: 253n } }), 2000, 1);
    const before = everything(statistics);
    statistics.record(edge2, countersOf({ one: {} }), 1, 1);
    statistics.record(edge2, countersOf({ one: all }), 2, 2);
    statistics.record(edge2, countersOf({}), 3, 3);
    statistics.recordFailure(edge2, 4);
    assert.deepEqual(everything(statistics), before);
  });
});

describe('incremental statistics', () => {
  const services = ['one', 'two', 'three'];
  const caches = ['a', 'b', 'c', 'd'];
  const counts = fc.record({
    out_bytes: fc.oneof(fc.bigInt(0n, 2n ** 64n - 1n), fc.bigInt(0n, 10_000n)),
    status_2xx: fc.bigInt(0n, 1000n),
    status_4xx: fc.bigInt(0n, 1000n),
    in_bytes: fc.bigInt(0n, 2n ** 64n - 1n),
  });
  const counted = fc.dictionary(fc.constantFrom(...services, 'unknown'), counts, { maxKeys: 3 });
  const take = fc.record({
    kind: fc.constant('take' as const),
    cache: fc.nat(3),
    counted,
    stepMs: fc.integer({ min: -50, max: 3000 }),
  });
  const fail = fc.record({ kind: fc.constant('fail' as const), cache: fc.nat(3) });
  const turn = fc.record({ kind: fc.constant('turn' as const), cache: fc.nat(3), up: fc.boolean() });
  const members = fc.array(fc.subarray(services), { minLength: 4, maxLength: 4 });

  it('equal those that are computed from scratch, for any sequence of changes', async () => {
    await fc.assert(
      fc.property(
        members,
        fc.array(fc.oneof(take, take, fail, turn), { maxLength: 40 }),
        (assigned, steps) => {
          const { statistics, apply } = fixture();
          const limits = services.map((name) =>
            serviceWith(name, { totalTpsThreshold: 300, totalKbpsThreshold: 5000 }),
          );
          const up = [true, false, true, false];
          const configured = () =>
            caches.map((name, index) => ({
              name,
              group: index < 2 ? 'near' : 'far',
              type: index % 2 === 0 ? ('EDGE' as const) : ('MID' as const),
              services: assigned[index] ?? [],
              up: up[index] ?? false,
            }));
          apply(configured(), limits);
          let timeMs = 1000;
          const last = new Map<string, Readonly<Record<string, Readonly<Record<string, bigint>>>>>();
          for (const step of steps) {
            const name = cacheName(caches[step.cache] ?? '');
            if (step.kind === 'take') {
              timeMs += step.stepMs;
              statistics.record(name, countersOf(step.counted), timeMs, timeMs);
              last.set(name, step.counted);
            } else if (step.kind === 'fail') statistics.recordFailure(name, timeMs);
            else {
              up[step.cache] = step.up;
              statistics.cacheChanged({ name: name }, step.up, timeMs);
            }
          }
          for (const id of statistics.sorted) {
            const sums = counters.map((counter) =>
              [...last.values()].reduce((sum, all) => sum + (all[id]?.[counter] ?? 0n), 0n),
            );
            const found = counters.map((_, index) => statistics.get(id)?.total.sums.count(index));
            assert.deepEqual(found, sums);
          }
          const incremental = everything(statistics);
          apply(configured(), limits);
          assert.deepEqual(incremental, everything(statistics));
        },
      ),
      { numRuns: 200 },
    );
  });
});

describe('availability of delivery services', () => {
  for (const everyMs of [970, 2910, 5820, 7760, 9700]) {
    it(`does not flap below a threshold because caches count every 5 s: polls every ${everyMs} ms`, () => {
      const { statistics, events, apply } = fixture();
      apply(two, [serviceWith('one', { totalKbpsThreshold: 1000 })]);
      // The first polls have no mean yet.
      for (let ms = 0; ms < 600_000; ms += everyMs) {
        if (ms < 60_000) events.length = 0;
        const counted = BigInt(Math.floor(ms / 5000) * 5000);
        statistics.record(edge1, countersOf({ one: { out_bytes: 100n * counted } }), ms, ms);
      }
      assert.deepEqual(events, []);
    });
  }

  it('follows that of their caches, with events', () => {
    const { statistics, events, apply } = fixture();
    apply(
      [
        { name: 'edge-1', services: ['one'] },
        { name: 'edge-2', services: ['one'] },
      ],
      [serviceWith('one'), serviceWith('idle')],
    );
    assert.deepEqual(statistics.sorted, ['idle', 'one']);
    const logged = () =>
      events.map(({ description, timeMs, isAvailable }) => [description, timeMs, isAvailable]);
    statistics.cacheChanged({ name: edge1 }, true, 5);
    statistics.cacheChanged({ name: edge1 }, true, 6);
    statistics.cacheChanged({ name: edge2 }, true, 7);
    statistics.cacheChanged({ name: edge1 }, false, 8);
    assert.equal(one !== undefined && statistics.isAvailable(one), true);
    statistics.cacheChanged({ name: edge2 }, false, 9);
    assert.equal(one !== undefined && statistics.isAvailable(one), false);
    assert.deepEqual(logged(), [
      ['Available caches', 5, true],
      ['Unavailable', 9, false],
    ]);
    assert.deepEqual(events[0], {
      timeMs: 5,
      description: 'Available caches',
      name: 'one',
      type: 'DELIVERYSERVICE',
      isAvailable: true,
      ipv4Available: false,
      ipv6Available: false,
    });
  });

  it('survives a new config without events', () => {
    const { statistics, events, apply } = fixture();
    apply(two, [serviceWith('one')]);
    apply(two, [serviceWith('one')]);
    assert.equal(events.length, 1);
    apply([], [serviceWith('one')]);
    assert.equal(statistics.isAvailable(deliveryServiceId('one')), false);
    assert.equal(events.length, 2);
  });

  const limits: readonly [name: string, config: Partial<ServiceConfig>, error: string][] = [
    ['requests', { totalTpsThreshold: 1600 }, 'total.tps_total too high (2000.50 > 1600)'],
    ['traffic', { totalKbpsThreshold: 7 }, 'total.kbps too high (8.00 > 7)'],
    [
      'requests first',
      { totalTpsThreshold: 1, totalKbpsThreshold: 1 },
      'total.tps_total too high (2000.50 > 1)',
    ],
    ['nothing if they are just met', { totalTpsThreshold: 2000.5, totalKbpsThreshold: 8 }, ''],
    ['nothing if they are 0 or less', { totalTpsThreshold: 0, totalKbpsThreshold: -5 }, ''],
  ];
  for (const [name, config, error] of limits) {
    it(`follows thresholds: ${name}`, () => {
      const { statistics, events, apply } = fixture();
      apply(two, [serviceWith('one', config)]);
      statistics.record(edge1, countersOf({ one: {} }), 1000, 1000);
      statistics.record(
        edge1,
        countersOf({ one: { out_bytes: 2000n, status_2xx: 4000n, status_5xx: 1n } }),
        3000,
        3000,
      );
      const service = statistics.get(deliveryServiceId('one'));
      assert.equal(service?.error, error);
      assert.equal(service?.isAvailable, error === '');
      const last = events.at(-1);
      assert.equal(last?.description, error === '' ? 'Available caches' : `Unavailable err: ${error}`);
      if (error === '') return;
      statistics.recordFailure(edge1, 4000);
      assert.equal(events.at(-1)?.description, 'Available caches');
      assert.equal(service?.error, '');
    });
  }
});

describe('a new config', () => {
  const names = ['edge-1', 'edge-2', 'edge-3'];
  const services = ['one', 'two', 'three'];
  const cache = fc.record({ group: fc.constantFrom('near', 'far'), services: fc.subarray(services) });
  const config = fc.record({ caches: fc.tuple(cache, cache, cache), services: fc.subarray(services) });
  const change = fc.record({
    cache: fc.nat(2),
    kind: fc.constantFrom('poll', 'fail', 'up', 'down'),
    services: fc.subarray(services),
  });
  type Config = typeof config extends fc.Arbitrary<infer Value> ? Value : never;
  type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never;

  /** Both ways to decide on delivery services, fed with the same configs and changes. */
  function fed() {
    const statistics = new DsStatistics(() => {});
    const states = new DeliveryServiceStates(() => {});
    const known = new Map<CacheName, { monitored: MonitoredCache; isAvailable: boolean }>();
    let nowMs = 0;
    function apply(next: Config) {
      const monitoredCaches = next.caches.map((parts, index) =>
        monitoredWith({ ...parts, name: names[index] ?? '' }),
      );
      for (const monitored of monitoredCaches)
        known.set(monitored.name, { monitored, isAvailable: known.get(monitored.name)?.isAvailable ?? true });
      statistics.configure({
        monitoredCaches,
        polled: polledOf(monitoredCaches),
        services: next.services.map((id) => serviceWith(id)),
      });
      const available = [...known.values()].flatMap((one) => (one.isAvailable ? [one.monitored] : []));
      for (const one of [statistics, states]) one.apply(ids(...next.services), available, 0);
    }
    const make = ({ cache: index, kind, services: reported }: Change) => {
      const name = cacheName(names[index] ?? '');
      const state = known.get(name) ?? assert.fail();
      nowMs += 1000;
      const counts = Object.fromEntries(reported.map((id) => [id, { out_bytes: BigInt(nowMs * nowMs) }]));
      if (kind === 'poll') statistics.record(name, countersOf(counts), nowMs, nowMs);
      else if (kind === 'fail') statistics.recordFailure(name, nowMs);
      else if (state.isAvailable !== (kind === 'up')) {
        state.isAvailable = kind === 'up';
        for (const one of [statistics, states]) one.cacheChanged(state.monitored, state.isAvailable, nowMs);
      }
    };
    const availability = (one: DsStatistics | DeliveryServiceStates) =>
      one.sorted.map((id) => [id, one.isAvailable(id)]);
    const expected = ({ services }: Config) =>
      ids(...services.toSorted()).map((id) => [
        id,
        [...known.values()].some((one) => one.isAvailable && one.monitored.deliveryServices.includes(id)),
      ]);
    const check = (config: Config) => {
      assert.deepEqual(availability(statistics), expected(config));
      assert.deepEqual(availability(states), expected(config));
    };
    return { apply, make, check };
  }

  it('leaves a delivery service available exactly if one of its caches is', async () => {
    const rounds = fc.array(fc.tuple(config, fc.array(change, { maxLength: 20 })), { minLength: 2 });
    await fc.assert(
      fc.property(rounds, (all) => {
        const { apply, make, check } = fed();
        for (const [next, changes] of all) {
          apply(next);
          check(next);
          changes.forEach(make);
          check(next);
        }
      }),
    );
  });
});
