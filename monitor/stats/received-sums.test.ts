import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CacheName, cacheName, deliveryServiceId } from '../../common/ids.ts';
import { CACHES, config, Monitor, monitoredCaches, SERVICES } from '../testing/statistics-monitor.ts';
import { ValueAdder } from './summed-values.ts';

const web = deliveryServiceId('web');

/** Returns a monitor that has rates for these caches at 16 s. */
function polling(name: string, caches: readonly CacheName[], failing?: ReadonlySet<CacheName>): Monitor {
  const monitor = new Monitor(name, caches);
  monitor.poll(10_000);
  monitor.poll(16_000, failing);
  return monitor;
}

function totalsOf({ statistics }: Monitor) {
  const service = statistics.services.get(web);
  assert.ok(service !== undefined);
  return {
    bytes: service.total.sums.count(0),
    kbps: service.total.sums.kbps,
    reporting: service.reportingCaches,
  };
}

/** The owner of all caches, and a reader that has its sums. */
function pair(): readonly [owner: Monitor, reader: Monitor] {
  const [owner, reader] = [polling('owner', CACHES), new Monitor('reader', [])];
  reader.receiveFrom(owner.sums(17_000), 17_000);
  return [owner, reader];
}

const inCachegroups = fc.subarray([0, 1, 2]).map((groups) => CACHES.filter((_, i) => groups.includes(i % 3)));

describe('sums from other groups', () => {
  it('have one line per cachegroup and cache type', () => {
    const lines: { caches?: [string][] }[] = JSON.parse(polling('owner', CACHES).sums(17_000)).caches;
    assert.deepEqual(
      lines.flatMap(({ caches }) => caches?.map(([name]) => name).join() ?? []),
      ['edge-1,edge-7', 'edge-2,edge-5', 'edge-3,edge-6'],
    );
  });

  it('give the values of a single monitor, whoever else polls or reports the same caches', async () => {
    const sender = fc.record({ caches: inCachegroups, isOld: fc.boolean() });
    const some = fc.subarray([...CACHES]);
    await fc.assert(
      fc.property(fc.array(sender, { maxLength: 4 }), some, some, (senders, own, failed) => {
        const failing = new Set(failed);
        const reader = polling('reader', own, failing);
        for (const { caches, isOld } of [...senders, { caches: CACHES, isOld: false }]) {
          const other = polling('other', caches, failing);
          reader.receiveFrom(isOld ? other.document(17_000) : other.sums(17_000), 17_000);
        }
        assert.deepEqual(reader.published, polling('alone', CACHES, failing).published);
      }),
      { numRuns: 60 },
    );
  });

  it('count each cache once while caches change their owner in any order', async () => {
    const step = fc.record({ who: fc.nat(2), caches: fc.subarray([...CACHES]), isOld: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
        const [, reader] = pair();
        const events = reader.events.length;
        let nowMs = 16_000;
        let before = totalsOf(reader);
        for (const { who, caches, isOld } of steps) {
          const monitor = who === 0 ? reader : new Monitor(`tm-${who}`, []);
          monitor.share(caches, nowMs);
          for (const _poll of [1, 2]) {
            nowMs += 6000;
            for (const each of new Set([monitor, reader])) each.poll(nowMs);
          }
          if (who !== 0) reader.receiveFrom(isOld ? monitor.document(nowMs) : monitor.sums(nowMs), nowMs);
          const now = totalsOf(reader);
          assert.deepEqual([now.kbps, now.reporting], [224, 8]);
          assert.ok(now.bytes >= before.bytes && now.bytes <= BigInt(28 * nowMs), `${now.bytes} at ${nowMs}`);
          before = now;
        }
        assert.equal(reader.events.length, events);
      }),
      { numRuns: 100 },
    );
  });

  it('lose their rates when they expire, and keep their counters', () => {
    const [owner, reader] = pair();
    reader.expire(16_001);
    assert.deepEqual(totalsOf(reader), { bytes: 448_000n, kbps: 0, reporting: 0 });
    owner.poll(22_000);
    reader.receiveFrom(owner.sums(22_000), 22_000);
    assert.deepEqual(reader.published, owner.published);
  });

  it('keep the counters of a cache that its new owner cannot reach', () => {
    const [[, owner], [, reader]] = [pair(), pair()];
    owner.share(CACHES, 17_000);
    const dead = new Set([cacheName('edge-7')]);
    for (const nowMs of [18_000, 24_000, 30_000]) owner.poll(nowMs, dead);
    reader.receiveFrom(owner.sums(30_000), 30_000);
    for (const monitor of [owner, reader]) {
      const { bytes, kbps, reporting } = totalsOf(monitor);
      assert.deepEqual([kbps, reporting], [168, 7]);
      // The other caches have sent 21 bytes per ms, and the dead one 7 until its last poll.
      assert.ok(bytes > 21 * 30_000 + 6 * 16_000 && bytes <= 21 * 30_000 + 7 * 16_000, String(bytes));
    }
  });

  it('never turn counters back when members poll at different times', () => {
    const [owner, reader] = pair();
    const late = polling('late', CACHES);
    owner.poll(22_000);
    late.poll(19_000);
    reader.receiveFrom(owner.sums(23_000), 23_000);
    reader.receiveFrom(late.sums(23_000), 23_000);
    assert.deepEqual(reader.published, owner.published);
  });

  it('are not held off by a newer report on one of their caches', () => {
    const [owner, reader] = pair();
    const other = polling('other', [cacheName('edge-7')]);
    owner.poll(28_000);
    other.poll(29_000);
    reader.receiveFrom(other.sums(29_000), 29_000);
    reader.receiveFrom(owner.sums(29_000), 29_000);
    assert.deepEqual(reader.published, owner.published);
  });

  it('follow a new config: other delivery services, and caches that no monitor polls', () => {
    const [owner, reader] = pair();
    const { statistics } = reader;
    for (const ids of [[], SERVICES]) statistics.services.apply(ids, monitoredCaches, 18_000);
    assert.deepEqual(reader.published, owner.published);
    const none = new Set<CacheName>();
    statistics.configure(
      { config, monitoredCaches, crConfigServices: null, polled: none, polledElsewhere: none },
      0,
    );
    statistics.services.apply(SERVICES, monitoredCaches, 18_000);
    assert.deepEqual(totalsOf(reader), { bytes: 0n, kbps: 0, reporting: 0 });
  });
});

describe('adding the values of caches', () => {
  const values = {
    deliveryServices: [web],
    counts: new Uint32Array(12),
    rates: Float64Array.of(1, 2, 3, 4, 5),
    isReporting: true,
  };

  it('leaves out the rates of delivery services that a cache is not assigned to', () => {
    const adder = new ValueAdder();
    for (const assigned of [[web], []]) adder.add(values, 1, new Set(assigned));
    assert.deepEqual(adder.result().values.rates, values.rates);
  });

  it('reports a counter beyond 64 bits', () => {
    const adder = new ValueAdder();
    const large = { ...values, counts: new Uint32Array(12).fill(2 ** 31) };
    adder.add(large, 1);
    assert.equal(adder.result().isCapped, false);
    adder.add(large, 1);
    assert.equal(adder.result().isCapped, true);
  });
});
