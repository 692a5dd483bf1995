import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import type { CacheServer, Comparator, Profile } from '../../../common/snapshot/monitoring.ts';
import { NO_VALUES } from '../../fleet/values/cache-values.ts';
import { limitKbpsOf } from '../../fleet/values/traffic-limit.ts';
import { REMEMBERED_POLLS } from '../../health/last-values.ts';
import { failedPoll } from '../../health/testing/builders.ts';
import type { Sample } from '../../parse/sample.ts';
import {
  cacheServer,
  networkInterface,
  profile,
  recordError,
  recordGood,
  sample,
  statesOf,
} from '../../testing/configs.ts';
import { type LimitContext, limitsOf } from './limits.ts';

const T = Date.UTC(2026, 4, 7);
const name = cacheName('edge');

/** A cache that sends 8,000 kbps of 10 Gbps at a load of 0.3. Thresholds are written as `loadavg < 25`. */
function polledCache(
  rules: readonly string[],
  server: Partial<CacheServer> = {},
  changes: Partial<Profile> = {},
) {
  const thresholds = rules.map((rule) => {
    const [stat = '', comparator, value] = rule.split(' ');
    return { stat, comparator: comparator as Comparator, value: Number(value) };
  });
  const used = profile({ thresholds, ...changes });
  const states = statesOf({ caches: [cacheServer(name, server)], profiles: [used] });
  recordGood(states, name, T);
  recordGood(states, name, T + 2000, 2_000_000n);
  const limits = (context: Partial<LimitContext> = {}) =>
    states.configured.flatMap((state) =>
      limitsOf(state, { profile: used, statPolling: true, outlier: null, ...context }),
    );
  return {
    states,
    limits,
    results: (context?: Partial<LimitContext>) =>
      limits(context).map(
        ({ result, value, margin, note }) => `${result}: ${note ?? `${value}, margin ${margin}`}`,
      ),
    poll(poller: 'health' | 'stat', payload: Partial<Sample>): void {
      const times = { endMs: T + 3000, monotonicMs: T + 3000, durationMs: 5 };
      states.record({
        cache: name,
        poller,
        family: 'ipv4',
        ...times,
        outcome: { kind: 'sample', sample: sample(payload, 10n ** 12n) },
      });
    },
  };
}

describe('the limits of a cache', () => {
  it('are not checked on the payload after three failed stat polls', () => {
    const { states, poll, results } = polledCache(['disks < 1']);
    poll('stat', { stats: new Map([['disks', 9]]) });
    const found = [4000, 5000, 6000].flatMap((ms) => {
      states.record(failedPoll({ cache: name, poller: 'stat', endMs: T + ms }));
      return results();
    });
    assert.equal(found.indexOf('not-checked: stat polls fail'), 2);
  });

  for (const [rule, result] of [
    ['loadavg < 1.3', 'passes: 0.3, margin 1'],
    ['kbps < 8000', 'violated: 8000, margin 0'],
    ['kbps <= 8000', 'passes: 8000, margin 0'],
    ['availableBandwidthInKbps > 9993000', 'violated: 9992000, margin -1000'],
    ['queryTime = 7', 'violated: 5, margin -2'],
    ['loadavg5 < 1.2', 'passes: 0.2, margin 1'],
    ['kbps < Infinity', 'passes: 8000, margin null'],
    ['status = 1', 'not-checked: this statistic is not a number'],
    ['proxy.x < 1', 'unknown: no stat poll yet'],
  ] as const)
    it(`${rule} ${result}`, () => assert.deepEqual(polledCache([rule]).results(), [result]));

  it('spell out an infinite limit, which JSON lacks', () => {
    assert.deepEqual(polledCache(['kbps > -Infinity']).limits()[0]?.limit, '-inf');
  });

  it('have every statistic of the payload, and not only the first that is violated', () => {
    const { poll, results } = polledCache(['a < 5', 'b < 5', 'c < 5']);
    poll('stat', { stats: new Map(Object.entries({ a: '7', b: 9 })) });
    assert.deepEqual(results(), [
      'violated: 7, margin -2',
      'violated: 9, margin -4',
      'not-checked: the payload has no number of this name',
    ]);
    assert.match(results({ statPolling: false }).join(), /^not-checked: .*stat_polling is false/);
  });

  it('skip what a verdict skips', () => {
    const { poll, results } = polledCache(['loadavg15 < 1', 'maxKbps > 1']);
    const interfaces = new Map([['bond0', { speedMbps: -1, bytesIn: 0n, bytesOut: 10n ** 12n }]]);
    for (let count = 0; count <= REMEMBERED_POLLS; count++)
      poll('health', { loadAverages: [0.3, Number.NaN, Number.NaN], interfaces });
    assert.deepEqual(results(), [
      'not-checked: the payload lacks it',
      'not-checked: the speed of an interface is unknown',
    ]);
  });

  it('have maxBandwidth, and need a monitored interface for bandwidth', () => {
    const withInterface = (monitor: boolean) =>
      polledCache(['kbps < 9000'], {
        interfaces: [networkInterface(['192.0.2.1/24'], { maxBandwidth: 5000, monitor })],
      }).results();
    assert.deepEqual(withInterface(true), ['passes: 8000, margin 1000', 'violated: 8000, margin -3000']);
    assert.deepEqual(withInterface(false), [
      'not-checked: the cache has no monitored interface',
      'not-checked: the interface is not monitored',
    ]);
  });

  it('have the share of 5xx, if the format counts them', () => {
    const protection = { 'health.errors.max.percent': 10 };
    const { results } = polledCache([], {}, { protection });
    assert.deepEqual(results({ outlier: { share: 0.5, typicalShare: 0 } }), ['violated: 50, margin -40']);
    assert.match(results().join(), /^unknown: .*100 responses/);
    assert.match(results({ statPolling: false }).join(), /^not-checked: the format astats/);
  });

  it('show no old value after a failed poll or a handover', () => {
    const { states, results } = polledCache(['loadavg < 25']);
    recordError(states, name, T + 4000, 'gone');
    assert.deepEqual(results(), ['unknown: the last poll failed']);
    states.setPolledElsewhere(new Set([name]));
    assert.deepEqual(results(), ['unknown: this monitor does not poll the cache']);
  });

  for (const status of ['ADMIN_DOWN', 'ONLINE', 'OFFLINE'])
    it(`do not count while it is ${status}`, () => {
      assert.deepEqual(polledCache(['loadavg < 0.1'], { status }).results(), [
        `not-checked: the cache is ${status}`,
      ]);
    });
});

const limitedTo = (maxBandwidth: number | null) => ({
  interfaces: [networkInterface(['192.0.2.1'], { maxBandwidth })],
});

it('while polls fail, limits have the values of the monitor that reaches the cache', () => {
  const { states, results } = polledCache(['loadavg < 25', 'queryTime < 500'], limitedTo(9000));
  recordError(states, name, T + 3000, 'connection refused');
  const substitute = { monitor: 'amer-0', values: { ...NO_VALUES, loadAverage: 40, kbps: 8000 } };
  assert.deepEqual(results({ substitute }), [
    'violated: measured by amer-0',
    'unknown: amer-0 reaches the cache, but does not report this value',
    'passes: measured by amer-0',
  ]);
});

describe('the traffic at which a cache of 10 Gbps is taken down', () => {
  for (const [rules, maxBandwidth, expected] of [
    [['loadavg < 25', 'kbps > 1'], null, null],
    [['availableBandwidthInKbps > 1750000'], 9_000_000, 8_250_000],
    [['availableBandwidthInMbps > 1000', 'gbps < 7'], null, 7_000_000],
    [['bandwidth < 6000000'], 5_000_000, 5_000_000],
  ] as const)
    it(`is ${expected} with ${rules.join(', ')} and maxBandwidth ${maxBandwidth}`, () => {
      const { configured } = polledCache(rules, limitedTo(maxBandwidth)).states;
      assert.deepEqual(
        configured.map(({ monitored }) => limitKbpsOf(monitored, { capacityKbps: 10_000_000 })),
        [expected],
      );
    });
});
