import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CacheName, cacheName, deliveryServiceId } from '../../common/ids.ts';
import { CACHES, config, Monitor, monitoredCaches, SERVICES } from '../testing/statistics-monitor.ts';

/** Monitors poll twice, then each receives the reports of all others twice, in the order given. */
function exchanged(
  monitors: readonly Monitor[],
  order: readonly number[],
  failing?: ReadonlySet<CacheName>,
): void {
  for (const nowMs of [10_000, 16_000]) for (const monitor of monitors) monitor.poll(nowMs, failing);
  for (let round = 0; round < 2; round++) {
    for (const index of order) {
      const monitor = monitors[index % monitors.length];
      for (const other of monitors)
        if (other !== monitor) monitor?.receiveFrom(other.document(17_000), 17_000);
    }
    for (const monitor of monitors)
      for (const other of monitors)
        if (other !== monitor) monitor.receiveFrom(other.document(17_000), 17_000);
  }
}

const someCaches = fc.subarray([...CACHES], { minLength: 1 });

describe('statistics of several monitors', () => {
  it('equal those of a single monitor that polls everything, however many poll each cache', async () => {
    const property = fc.property(
      fc.array(someCaches, { minLength: 1, maxLength: 4 }),
      fc.array(fc.nat(3), { maxLength: 6 }),
      fc.array(fc.integer({ min: -60_000, max: 60_000 }), { minLength: 5, maxLength: 5 }),
      someCaches.map((caches) => new Set(caches.slice(0, 2))),
      (shares, order, aheadMs, failing) => {
        const covered = new Set(shares.flat());
        const rest = CACHES.filter((cache) => !covered.has(cache));
        const monitors = [...shares, rest].map((share, i) => new Monitor(`tm-${i}`, share, aheadMs[i] ?? 0));
        exchanged(monitors, order, failing);
        const alone = new Monitor('alone', CACHES);
        exchanged([alone], [], failing);
        for (const monitor of monitors) assert.deepEqual(monitor.published, alone.published, monitor.name);
      },
    );
    await fc.assert(property, { numRuns: 60 });
  });

  it('apply thresholds to the sum: no share exceeds the limit alone', () => {
    const monitors = [0, 1].map(
      (half) =>
        new Monitor(
          `tm-${half}`,
          CACHES.filter((_, i) => i % 2 === half),
        ),
    );
    const live = deliveryServiceId('live');
    const documents = () =>
      monitors.map(({ statistics }) => {
        const { isAvailable = null, error = null } = statistics.services.get(live) ?? {};
        return [isAvailable, error, statistics.services.isAvailable(deliveryServiceId('web'))];
      });
    for (const nowMs of [10_000, 16_000]) for (const monitor of monitors) monitor.poll(nowMs);
    assert.deepEqual(documents(), Array(2).fill([true, '', true]));
    exchanged(monitors, []);
    assert.deepEqual(documents(), Array(2).fill([false, 'total.kbps too high (448.00 > 300)', true]));
    for (const { events } of monitors) {
      assert.match(events.at(-1)?.description ?? '', /^Unavailable err: total\.kbps too high/);
    }
  });

  it('drop expired rates, but keep the counters', () => {
    const [one, other] = [
      new Monitor('tm-0', CACHES.slice(0, 4)),
      new Monitor('tm-1', CACHES.slice(4)),
    ] as const;
    exchanged([one, other], []);
    const web = () => one.statistics.services.get(deliveryServiceId('web'));
    const before = web()?.total.sums.count(0);
    assert.deepEqual([web()?.reportingCaches, web()?.total.sums.kbps], [8, 224]);
    one.expire(15_000);
    assert.equal(web()?.reportingCaches, 8);
    one.expire(16_001);
    assert.deepEqual([web()?.reportingCaches, web()?.total.sums.kbps], [4, 48]);
    assert.equal(web()?.total.sums.count(0), before);
    // Its own report comes back, and must not count as new.
    const old = one.document(20_000);
    other.receiveFrom(old, 20_000);
    one.receiveFrom(old, 20_000);
    assert.equal(web()?.reportingCaches, 4);
    other.poll(22_000);
    one.receiveFrom(other.document(22_000), 22_000);
    assert.deepEqual([web()?.reportingCaches, web()?.total.sums.kbps], [8, 224]);
  });

  it('stay correct when another monitor takes over caches: never a gap, never counted twice', () => {
    const [one, other] = [new Monitor('tm-0', CACHES), new Monitor('tm-1', [])] as const;
    exchanged([one, other], []);
    const whole = one.published;
    assert.deepEqual(other.published, whole);
    const given = CACHES.slice(0, 5);
    one.share(CACHES.slice(5), 17_000);
    other.share(given, 17_000);
    assert.deepEqual([one.published, other.published], [whole, whole]);
    // The first poll of the new owner gives no rate yet, so the old report still counts.
    other.poll(18_000);
    assert.deepEqual([one.published, other.published], [whole, whole]);
    one.poll(24_000);
    other.poll(24_000);
    one.receiveFrom(other.document(24_000), 24_000);
    other.receiveFrom(one.document(24_000), 24_000);
    const alone = new Monitor('alone', CACHES);
    alone.poll(10_000);
    alone.poll(24_000);
    assert.deepEqual(one.published, alone.published);
    assert.deepEqual(other.published, alone.published);
  });

  it('keep the counters of caches whose first polls by their new owner fail', () => {
    const monitors = [new Monitor('tm-0', CACHES), new Monitor('tm-1', []), new Monitor('tm-2', [])] as const;
    const [, owner, reader] = monitors;
    exchanged(monitors, []);
    const figuresOf = ({ statistics }: Monitor) => {
      const { reportingCaches, total } = statistics.services.get(deliveryServiceId('web')) ?? {};
      return [total?.sums.count(0), statistics.traffic.totalCapacityKbps, reportingCaches];
    };
    const [bytes, capacityKbps] = figuresOf(owner);
    owner.share(CACHES, 17_000);
    owner.poll(18_000, new Set(CACHES));
    reader.receiveFrom(owner.document(19_000), 19_000);
    for (const monitor of [owner, reader]) assert.deepEqual(figuresOf(monitor), [bytes, capacityKbps, 0]);
    owner.poll(24_000);
    reader.receiveFrom(owner.document(25_000), 25_000);
    const alone = new Monitor('alone', CACHES);
    alone.poll(24_000);
    for (const monitor of [owner, reader]) assert.deepEqual(figuresOf(monitor), figuresOf(alone));
  });

  it('drop caches that no monitor polls', () => {
    const [one, other] = [new Monitor('tm-0', CACHES.slice(0, 4)), new Monitor('tm-1', CACHES.slice(4))];
    assert.ok(one !== undefined && other !== undefined);
    exchanged([one, other], []);
    const input = { config, monitoredCaches, crConfigServices: null, polledElsewhere: new Set<CacheName>() };
    one.statistics.configure({ ...input, polled: new Set(CACHES.slice(0, 4)) }, 18_000);
    one.statistics.services.apply(SERVICES, monitoredCaches, 18_000);
    assert.equal(one.statistics.traffic.totalCapacityKbps, 40_000);
    assert.equal(one.statistics.services.get(deliveryServiceId('web'))?.reportingCaches, 4);
    assert.equal(one.statistics.report(cacheName('edge-7')), null);
  });
});
