import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Comparator, Threshold } from '../../common/snapshot/monitoring.ts';
import { violationText } from './status-text.ts';
import { SECOND, sampleOf, vitals } from './testing/builders.ts';
import {
  computedStat,
  firstRawViolation,
  firstViolation,
  isComputedStat,
  isTextualStat,
  type Violation,
  violation,
} from './thresholds.ts';
import { computeVitals } from './vitals.ts';

const textOf = (found: Violation | null): string | null => found && violationText(found);

const limit = (comparator: Comparator, value = 25, stat = 'loadavg'): Threshold => ({
  stat,
  comparator,
  value,
});

describe('a threshold', () => {
  const table: readonly [comparator: Comparator, value: number, reason: string | null][] = [
    ['=', 25, null],
    ['=', 24.9, 'loadavg not equal (24.90 != 25.00)'],
    ['=', 25.1, 'loadavg not equal (25.10 != 25.00)'],
    ['>', 25.1, null],
    ['>', 25, 'loadavg too low (25.00 < 25.00)'],
    ['>', 24, 'loadavg too low (24.00 < 25.00)'],
    ['<', 24.9, null],
    ['<', 25, 'loadavg too high (25.00 > 25.00)'],
    ['<', 30.5, 'loadavg too high (30.50 > 25.00)'],
    ['>=', 25, null],
    ['>=', 26, null],
    ['>=', 24, 'loadavg too low (24.00 <= 25.00)'],
    ['<=', 25, null],
    ['<=', 24, null],
    ['<=', 26, 'loadavg too high (26.00 >= 25.00)'],
    ['<', Infinity, 'loadavg too high (+Inf > 25.00)'],
    ['>', Infinity, null],
    ['>', -Infinity, 'loadavg too low (-Inf < 25.00)'],
    ['=', Number.NaN, 'loadavg not equal (NaN != 25.00)'],
    ['>', Number.NaN, 'loadavg too low (NaN < 25.00)'],
    ['<', Number.NaN, 'loadavg too high (NaN > 25.00)'],
    ['>=', Number.NaN, 'loadavg too low (NaN <= 25.00)'],
    ['<=', Number.NaN, 'loadavg too high (NaN >= 25.00)'],
  ];
  for (const [comparator, value, reason] of table) {
    it(`${comparator} 25 finds ${value} ${reason === null ? 'healthy' : `bad: ${reason}`}`, () => {
      assert.equal(textOf(violation(limit(comparator), value)), reason);
    });
  }

  it('shows both numbers rounded half to even', () => {
    assert.equal(textOf(violation(limit('<', 0.125), 0.375)), 'loadavg too high (0.38 > 0.12)');
  });
});

describe('the first violated threshold', () => {
  const metrics = { vitals: vitals({ loadAverage: 30.5, kbpsOut: 0, maxKbps: 0 }), queryTimeMs: 700 };
  const load = limit('<');
  const bandwidth = limit('>', 1_750_000, 'availableBandwidthInKbps');
  const slow = limit('<', 500, 'queryTime');

  it('is the first in the order of the config', () => {
    assert.equal(
      textOf(firstViolation([load, bandwidth, slow], metrics)),
      'loadavg too high (30.50 > 25.00)',
    );
    assert.equal(
      textOf(firstViolation([bandwidth, load, slow], metrics)),
      'availableBandwidthInKbps too low (0.00 < 1750000.00)',
    );
    assert.equal(
      textOf(firstViolation([limit('<', 31), slow, load], metrics)),
      'queryTime too high (700.00 > 500.00)',
    );
  });

  it('is null if all pass, or if there are none', () => {
    assert.equal(textOf(firstViolation([limit('<', 31), limit('<', 701, 'queryTime')], metrics)), null);
    assert.equal(textOf(firstViolation([], metrics)), null);
  });

  it('ignores thresholds on an unknown interface speed, which many virtual machines have', () => {
    const unknown = { vitals: vitals({ kbpsOut: 12, maxKbps: -1000 }), queryTimeMs: 1 };
    for (const stat of ['maxKbps', 'availableBandwidthInKbps', 'availableBandwidthInMbps'])
      assert.equal(textOf(firstViolation([limit('>', 1750, stat)], unknown)), null, stat);
    assert.equal(textOf(firstViolation([limit('<', 10, 'kbps')], unknown)), 'kbps too high (12.00 > 10.00)');
  });

  for (const [why, sentByEth1, reason] of [
    ['for one of two interfaces, if that one sends traffic', 9n, null],
    ['unless that one never sent anything', 0n, 'availableBandwidthInKbps too low (999000.00 < 1750000.00)'],
  ] as const) {
    it(`ignores them if the speed is not known ${why}`, () => {
      const sample = sampleOf();
      const interfaces = new Map([
        ['eth0', { speedMbps: 1000, bytesIn: 0n, bytesOut: 7n }],
        ['eth1', { speedMbps: -1, bytesIn: 0n, bytesOut: sentByEth1 }],
      ]);
      const monitored = [{ name: 'eth0' }, { name: 'eth1' }];
      const timing = { timeMs: SECOND, monotonicMs: SECOND, durationMs: 0, missedPolls: 0 };
      const found = computeVitals({ ...sample, interfaces }, timing, monitored, null, { polls: 1, error: 1 });
      assert.equal(textOf(firstViolation([bandwidth], { vitals: found, queryTimeMs: 1 })), reason);
    });
  }

  it('ignores thresholds on stats that are not computed', () => {
    assert.equal(firstViolation([limit('<', 0, 'proxy.node.uptime'), load], metrics)?.stat, 'loadavg');
  });
});

describe('a threshold on a statistic of the payload', () => {
  const connections = limit('<', 50_000, 'connections');
  const table: readonly [value: unknown, reason: string | null][] = [
    [7, null],
    ['60000', 'connections too high (60000.00 > 50000.00)'],
    ['many', null],
    // -1 and -2, as Traffic Server writes them.
    [2 ** 64, null],
    ['18446744073709551614', null],
    [1e20, 'connections too high (100000000000000000000.00 > 50000.00)'],
  ];
  for (const [value, reason] of table) {
    it(`finds ${typeof value} ${value} ${reason === null ? 'healthy' : 'bad'}`, () => {
      assert.equal(textOf(firstRawViolation([connections], new Map([['connections', value]]))), reason);
    });
  }
});

describe('a computed stat', () => {
  const metrics = {
    vitals: vitals({ loadAverage: 0.25, kbpsOut: 2_500_000, maxKbps: 10_000_999 }),
    queryTimeMs: 12,
  };
  const table: readonly [stat: string, value: number][] = [
    ['kbps', 2_500_000],
    ['bandwidth', 2_500_000],
    ['maxKbps', 10_000_999],
    ['availableBandwidthInKbps', 7_500_999],
    ['availableBandwidthInMbps', 7500],
    ['gbps', 2.5],
    ['loadavg', 0.25],
    ['queryTime', 12],
    ['system.astatsLoad', 0],
    ['system.configReloadRequests', 0],
    ['system.configReloads', 0],
    ['system.inf.speed', 0],
    ['system.lastReload', 0],
    ['system.proc.loadavg', 0],
    ['system.proc.net.dev', 0],
  ];
  for (const [stat, value] of table) {
    it(`${stat} is ${value}`, () => {
      assert.equal(computedStat(stat, metrics), value);
      assert.equal(isComputedStat(stat), true);
      assert.equal(isTextualStat(stat), false);
    });
  }

  it('availableBandwidthInMbps is truncated toward zero, even if negative', () => {
    const overdrawn = { vitals: vitals({ kbpsOut: 2500, maxKbps: 1000 }), queryTimeMs: 0 };
    assert.equal(computedStat('availableBandwidthInMbps', overdrawn), -1);
    assert.equal(computedStat('availableBandwidthInKbps', overdrawn), -1500);
  });

  for (const stat of [
    'stateUrl',
    'status',
    'error-string',
    'isAvailable',
    'isHealthy',
    'system.inf.name',
    'system.lastReloadRequest',
    'system.notAvailable',
  ]) {
    it(`${stat} is not numeric`, () => {
      assert.equal(isTextualStat(stat), true);
      assert.equal(isComputedStat(stat), false);
      assert.equal(computedStat(stat, metrics), undefined);
    });
  }

  for (const stat of ['loadAvg', 'ats.proxy.node.uptime', 'constructor', '__proto__', '']) {
    it(`'${stat}' is not one`, () => {
      assert.equal(isComputedStat(stat), false);
      assert.equal(isTextualStat(stat), false);
      assert.equal(computedStat(stat, metrics), undefined);
    });
  }
});

describe('a threshold on a longer load average', () => {
  const thresholds = [limit('<', 20, 'loadavg5'), limit('<', 10, 'loadavg15')];
  const table: readonly [five: number, fifteen: number, reason: string | null][] = [
    [19, 9, null],
    [21, 9, 'loadavg5 too high (21.00 > 20.00)'],
    [19, 11, 'loadavg15 too high (11.00 > 10.00)'],
    [Number.NaN, Number.NaN, null],
  ];
  for (const [five, fifteen, reason] of table) {
    it(`gives ${reason} for ${five} and ${fifteen}`, () => {
      const timing = { timeMs: 0, monotonicMs: 0, durationMs: 0, missedPolls: 0 };
      const sample = sampleOf({ loadAverages: [99, five, fifteen] });
      const found = computeVitals(sample, timing, [], null, { polls: 1, error: 1 });
      assert.equal(textOf(firstViolation(thresholds, { vitals: found, queryTimeMs: 0 })), reason);
    });
  }
});
