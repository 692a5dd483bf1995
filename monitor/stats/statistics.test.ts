import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName, deliveryServiceId, monitorName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { finish } from '../../common/work.ts';
import { formatNamed } from '../parse/formats.ts';
import { Statistics, type StatPoll } from './statistics.ts';
import { measuring } from './testing/measured.ts';
import { monitoredWith, polledOf, sampleOf } from './testing/samples.ts';

const edge1 = cacheName('edge-1');
const web = deliveryServiceId('web');

/** Statistics with polls of one cache. */
class PolledStatistics extends Statistics {
  readonly #measure = measuring();

  poll(poll: Omit<StatPoll, 'vitals'>): boolean {
    return finish(this.record(this.#measure(poll)));
  }
}

/** A CDN of `names`, all serving `web`. */
function statisticsOf(...names: string[]): PolledStatistics {
  const statistics = new PolledStatistics(monitorName('tm-1'), () => {});
  configure(statistics, ...names);
  return statistics;
}

function configure(statistics: Statistics, ...names: string[]): void {
  const config = {
    caches: new Map(names.map((name) => [name, { name, profile: 'P' }])),
    profiles: new Map([['P', { historyCount: 2 }]]),
    deliveryServices: new Map([[web, { xmlId: web, type: 'HTTP', hostRegexes: ['.*\\.web\\..*'] }]]),
  } as unknown as MonitoringConfig;
  const monitoredCaches = names.map((name) => monitoredWith({ name, services: ['web'] }));
  const input = {
    config,
    monitoredCaches,
    polled: polledOf(monitoredCaches),
    polledElsewhere: new Set<CacheName>(),
    crConfigServices: null,
  };
  assert.deepEqual(statistics.configure(input, 0), []);
  statistics.services.apply([web], monitoredCaches, 0);
}

function good(
  second: number,
  parts: { notAvailable?: boolean; bytes?: number; timestampMs?: number } = {},
): Omit<StatPoll, 'vitals'> {
  const bytes = parts.bytes ?? second * 1000;
  const stats = { 'plugin.remap_stats.e.web.test.x.out_bytes': bytes };
  const sample = {
    ...sampleOf(stats, { eth0: { speedMbps: 10, bytesIn: 0n, bytesOut: BigInt(bytes) } }),
    notAvailable: parts.notAvailable ?? false,
    timestampMs: parts.timestampMs ?? null,
  };
  const outcome = { kind: 'sample', sample } as const;
  const endMs = second * 1000;
  return { cache: edge1, format: 'astats', outcome, endMs, polledMs: endMs, durationMs: 5 };
}

const bad = (second: number): Omit<StatPoll, 'vitals'> => ({
  ...good(second),
  outcome: { kind: 'error', reason: 'no answer' },
});

describe('stat polls', () => {
  it('reach histories, traffic and delivery services', () => {
    const statistics = statisticsOf('edge-1');
    assert.equal(statistics.poll(good(1)), false);
    assert.equal(statistics.poll(good(2)), true);
    assert.notEqual(statistics.history.of(edge1), null);
    assert.equal(statistics.history.infos(edge1).length, 2);
    assert.equal(statistics.traffic.totalKbps, 8);
    assert.deepEqual(
      [statistics.traffic.totalMonitoredKbps, statistics.report(edge1)?.monitoredKbps],
      [10_000, 10_000],
    );
    assert.equal(statistics.traffic.totalCapacityKbps, 10_000);
    assert.equal(statistics.services.get(web)?.total.sums.kbps, 8);
    assert.equal(statistics.services.get(web)?.total.sums.count(0), 2000n);
  });

  it('suffice for the gate if they fail, or the cache asks not to be used', () => {
    assert.equal(statisticsOf('edge-1').poll(bad(1)), true);
    assert.equal(statisticsOf('edge-1').poll(good(1, { notAvailable: true })), true);
    assert.equal(statisticsOf('edge-1').poll(good(1, { bytes: 0 })), true);
  });

  it('suffice for the gate once the counters have changed, even if the time of the payload stands still', () => {
    const statistics = statisticsOf('edge-1');
    const found = [0, 6, 12].map((second) =>
      statistics.poll(good(second, { bytes: 1000 + second, timestampMs: 500_000 })),
    );
    assert.deepEqual(found, [false, true, true]);
  });

  it('change no traffic if they fail over a family that this monitor cannot reach', () => {
    const statistics = statisticsOf('edge-1');
    const measure = measuring();
    const { vitals } = [good(1), good(2)].map((poll) => {
      const measured = measure(poll);
      finish(statistics.record(measured));
      return measured;
    })[1] ?? { vitals: null };
    assert.equal(finish(statistics.record({ ...bad(3), vitals })), true);
    assert.equal(statistics.traffic.totalKbps, 8);
    assert.equal(statistics.services.get(web)?.total.sums.kbps, 8);
    assert.equal(statistics.services.get(web)?.reportingCaches, 1);
    const [info] = statistics.history.infos(edge1);
    assert.deepEqual([info?.error, info?.vitals.kbpsOut], ['no answer', 8]);
    finish(statistics.record({ ...bad(4), vitals: null }));
    assert.equal(statistics.traffic.totalKbps, 0);
    assert.equal(statistics.services.get(web)?.reportingCaches, 0);
  });

  it('leave histories unchanged if they fail', () => {
    const statistics = statisticsOf('edge-1');
    statistics.poll(good(1));
    statistics.poll(bad(2));
    assert.equal(statistics.history.infos(edge1)[0]?.error, 'no answer');
    assert.equal(statistics.history.of(edge1)?.layout.names.length, 1);
    assert.equal(statistics.services.get(web)?.reportingCaches, 0);
  });

  it('use the timestamp of the payload for rates', () => {
    const statistics = statisticsOf('edge-1');
    statistics.poll(good(1, { bytes: 1000, timestampMs: 500_000 }));
    statistics.poll(good(2, { bytes: 2000, timestampMs: 510_000 }));
    assert.equal(statistics.traffic.totalKbps, 0.8);
  });

  it('continue when Traffic Server restarts: in its first seconds the timestamp is 0 too', () => {
    const statistics = statisticsOf('edge-1');
    const kbps = [5000, 11_000, 0, 6000, 12_000].map((bytes, poll) => {
      const second = 1_700_000_000 + poll * 6;
      statistics.poll(good(second, { bytes, timestampMs: bytes === 0 ? 0 : second * 1000 }));
      assert.equal(statistics.history.infos(edge1)[0]?.timeMs, second * 1000);
      return statistics.services.get(web)?.total.sums.kbps;
    });
    assert.deepEqual(kbps, [0, 8, 8, 8, 8]);
  });

  it('compute new rates when a cache comes back from an outage with new counters', () => {
    const statistics = statisticsOf('edge-1');
    for (let second = 0; second <= 60; second += 6)
      statistics.poll(good(second, { bytes: 10 ** 6 * second }));
    assert.equal(statistics.services.get(web)?.total.sums.kbps, 8000);
    statistics.poll(bad(66));
    const found = [600, 606, 612].map((second) => {
      statistics.poll(good(second, { bytes: (second - 500) * 1000 }));
      return [statistics.services.get(web)?.total.sums.kbps, statistics.traffic.totalKbps];
    });
    assert.deepEqual(found.flat(), [0, 0, 8, 8, 8, 8]);
  });

  it('use the monotonic clock for rates if the payload has no timestamp', () => {
    const statistics = statisticsOf('edge-1');
    statistics.poll(good(1000, { bytes: 1000 }));
    // The wall clock is set back: by it, the next poll ends before the last one.
    statistics.poll({ ...good(1001, { bytes: 2000 }), endMs: 999_000 });
    assert.equal(statistics.traffic.totalKbps, 8);
    assert.equal(statistics.services.get(web)?.total.sums.kbps, 8);
    assert.equal(statistics.history.infos(edge1)[0]?.timeMs, 999_000);
    assert.equal(statistics.report(edge1)?.polledMs, 1_001_000);
  });

  it('of a cache that was removed from the config change nothing', () => {
    const statistics = statisticsOf('edge-1');
    statistics.poll(good(1));
    statistics.poll(good(2));
    configure(statistics, 'edge-2');
    assert.equal(statistics.poll(good(3)), true);
    assert.equal(statistics.poll(bad(4)), true);
    assert.equal(statistics.history.of(edge1), null);
    assert.deepEqual([statistics.traffic.totalKbps, statistics.traffic.totalCapacityKbps], [0, 0]);
    assert.equal(statistics.services.get(web)?.total.sums.count(0), 0n);
  });

  for (const format of ['astats', 'stats_over_http', 'vstats', 'noop']) {
    it(`are recorded for any response in the ${format} format`, () => {
      const statistics = statisticsOf('edge-1');
      for (const body of ['', '{}', 'null', '{"ats":{"__proto__":1},"global":{"toString":"1"}}']) {
        const outcome = formatNamed(format)?.parse({
          cache: edge1,
          body: Buffer.from(body),
          contentType: '',
        });
        assert.ok(outcome);
        statistics.poll({ ...good(1), format, outcome });
      }
    });
  }
});
