import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName, deliveryServiceId, monitorName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { finish } from '../../common/work.ts';
import { Statistics } from './statistics.ts';
import { measuring } from './testing/measured.ts';
import { monitoredWith, polledOf, sampleOf } from './testing/samples.ts';

const cache = cacheName('edge-1');
const web = deliveryServiceId('web');
const DAY_S = 86_400;
/** Each of two hosts sends 100 Mbit/s in 100 responses a second. */
const [BYTES, RESPONSES] = [12_500_000, 100];

interface Reading {
  /** The seconds of traffic that the first host's counters are off by. */
  readonly offS?: number;
  /** The same for all counters. */
  readonly pausedS?: number;
  readonly hostRegexes?: readonly string[];
}

/** Polls every 6 s, and returns the rates of the delivery service after the changes, in hosts. */
function ratesAfter(...changes: Reading[]): number[] {
  const statistics = new Statistics(monitorName('tm-1'), () => {});
  const monitoredCaches = [monitoredWith({ name: cache, services: ['web'] })];
  const measure = measuring();
  const rates = [{}, {}, {}, ...changes].map((reading: Reading, poll) => {
    const { offS = 0, pausedS = 0, hostRegexes = ['.*\\.web\\..*'] } = reading;
    const config = {
      caches: new Map([[cache, { name: cache, profile: 'P' }]]),
      profiles: new Map([['P', { historyCount: 2 }]]),
      deliveryServices: new Map([[web, { xmlId: web, type: 'HTTP', hostRegexes }]]),
    } as unknown as MonitoringConfig;
    const polled = { polled: polledOf(monitoredCaches), polledElsewhere: new Set<CacheName>() };
    statistics.configure({ config, monitoredCaches, ...polled, crConfigServices: null }, 0);
    statistics.services.apply([web], monitoredCaches, 0);
    const upS = DAY_S + poll * 6 + pausedS;
    const stats = {
      'plugin.remap_stats.e.web.test.x.out_bytes': (upS + offS) * BYTES,
      'plugin.remap_stats.e.web.test.x.status_2xx': (upS + offS) * RESPONSES,
      // This host is so new that its bytes would fit into one step.
      'plugin.remap_stats.www.alias.test.out_bytes': (upS - DAY_S + 60) * BYTES,
      'plugin.remap_stats.www.alias.test.status_2xx': (upS - DAY_S + 60) * RESPONSES,
    };
    const sample = sampleOf(stats, {
      eth0: { speedMbps: 1000, bytesIn: 0n, bytesOut: BigInt(2 * upS * BYTES) },
    });
    const times = { endMs: poll * 6000, polledMs: poll * 6000, durationMs: 0 };
    finish(
      statistics.record(measure({ cache, format: 'astats', outcome: { kind: 'sample', sample }, ...times })),
    );
    const [bytes = 0, responses = 0] = statistics.services.contributionOf(cache)?.rates ?? [];
    assert.equal((bytes / BYTES).toFixed(2), (responses / RESPONSES).toFixed(2));
    return Number((bytes / BYTES).toFixed(2));
  });
  return rates.slice(3);
}

describe('the rates of a delivery service', () => {
  for (const [what, changes] of [
    ['dip a little', [{ offS: -10 }, {}, {}]],
    ['dip to almost 0', [{ offS: -DAY_S }, {}, {}]],
    ['are too high once', [{ offS: 600 }, {}, {}]],
    ['leap', Array(3).fill({ offS: 600 })],
    ['have moved on during a pause of this monitor', Array(3).fill({ pausedS: 40 })],
  ] as const) {
    it(`stay if its counters ${what}`, () => assert.deepEqual(ratesAfter(...changes), [1, 1, 1]));
  }

  it('count the host of a new regex from now on, and not its earlier bytes', () => {
    const rates = ratesAfter(...Array(4).fill({ hostRegexes: ['.*\\.web\\..*', 'www.alias.test'] }));
    assert.deepEqual(rates, [1, 1.33, 1.5, 1.6]);
  });
});
