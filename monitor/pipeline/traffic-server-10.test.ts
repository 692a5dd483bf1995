// The payloads follow the sources of Traffic Server 10: stats_over_http.cc, system_stats.cc and InkAPI.cc.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { countersReadMs } from '../health/sample-values.ts';
import { firstRawViolation } from '../health/thresholds.ts';
import { computeVitals, type Vitals } from '../health/vitals.ts';
import { statsOverHttp } from '../parse/stats-over-http.ts';
import { sampleOf } from '../parse/testing/payloads.ts';

const EPOCH_MS = 1_790_000_000_000;
const BYTES_PER_MS = 125_000;
const KBPS = BYTES_PER_MS * 8;

/** `system_stats` sets its timestamp every 5 s, and then reads one interface per 2 ms. */
function sampleAt(nowMs: number, interfaces: readonly string[] = ['eth0']) {
  const refreshedMs = (ms: number): number => Math.floor(ms / 5000) * 5000;
  const counters = interfaces.flatMap((name, index) => [
    [`plugin.system_stats.net.${name}.speed`, '100000'],
    [`plugin.system_stats.net.${name}.tx_bytes`, `${refreshedMs(nowMs - 2 * (index + 1)) * BYTES_PER_MS}`],
  ]);
  const global = {
    'plugin.system_stats.timestamp_ms': `${EPOCH_MS + refreshedMs(nowMs)}`,
    'plugin.system_stats.loadavg.one': '65536',
    ...Object.fromEntries(counters),
    current_time_epoch_ms: `${EPOCH_MS + nowMs}`,
    server: '10.0.0',
  };
  return sampleOf(statsOverHttp, { global });
}

/** Returns the rate per interface after each poll. */
function ratesAt(timesMs: readonly number[], interfaces: readonly string[]): readonly number[] {
  const monitored = interfaces.map((name) => ({ name }));
  let vitals: Vitals | null = null;
  return timesMs.map((nowMs) => {
    const timing = { timeMs: nowMs, monotonicMs: nowMs, durationMs: 1, missedPolls: 0 };
    vitals = computeVitals(sampleAt(nowMs, interfaces), timing, monitored, vitals, {
      polls: 1,
      error: 1 / 24,
    });
    return vitals.kbpsOut / interfaces.length;
  });
}

const seconds = (firstMs: number, count: number): number[] =>
  Array.from({ length: count }, (_, second) => firstMs + second * 1000);

describe('Traffic Server 10', () => {
  it('shows no overload if the first poll meets the new timestamp with the old counters', () => {
    const rates = ratesAt(seconds(10_001, 13), ['eth0']);
    assert.deepEqual([...new Set(rates)], [0, KBPS]);
  });

  it('keeps its rate if a poll comes between the refreshes of two interfaces', () => {
    const rates = ratesAt([11_003, ...seconds(16_003, 16)], ['eth0', 'eth1']);
    assert.deepEqual([...new Set(rates.slice(1))], [KBPS]);
  });

  it('has a rate even if every poll comes right after a refresh', () => {
    const timesMs = [10_050, 15_050, 20_050, 25_050];
    assert.deepEqual(ratesAt(timesMs, ['eth0']), [0, 0, KBPS, KBPS]);
  });

  it('counts the bytes of delivery services up to the response, not up to the timestamp', () => {
    assert.equal(countersReadMs(sampleAt(14_000), 777), 777);
  });

  const renamed = {
    'proxy.node.config.draining': 'proxy.process.proxy.draining',
    'proxy.process.http.dead_server.no_requests': 'proxy.process.http.down_server.no_requests',
    'proxy.process.http.request_size_stat': 'proxy.process.http.request_size',
  };
  for (const [stat, now] of Object.entries(renamed)) {
    it(`still violates a threshold on ${stat}`, () => {
      const threshold = { stat, comparator: '=', value: 0 } as const;
      assert.deepEqual(firstRawViolation([threshold], new Map([[now, '1']])), { ...threshold, actual: 1 });
      assert.equal(firstRawViolation([threshold], new Map(Object.entries({ [stat]: 0, [now]: 1 }))), null);
    });
  }
});
