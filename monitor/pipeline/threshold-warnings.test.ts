import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  networkInterface,
  sampleOf,
} from '../health/testing/builders.ts';
import { WatchedStates } from '../health/testing/watched-states.ts';
import { profile } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { at, pollingOf } from './testing/polling.ts';
import { ThresholdWarnings } from './threshold-warnings.ts';

const RULES = {
  computedThresholds: [
    { stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 },
    { stat: 'loadavg5', comparator: '<', value: 25 },
  ],
  rawThresholds: [{ stat: 'disks', comparator: '<', value: 5 }],
  monitoredInterfaces: ['eth0', 'eth1'].map((name) => networkInterface({ name })),
  historyPolls: 30,
} as const;

const HEALTHY = {
  speeds: [10_000, 10_000],
  mbps: [4750, 4750],
  load5: 1,
  disks: 0 as unknown,
  hasStats: true,
};
type Answer = Partial<typeof HEALTHY>;

/** Two caches with two links each. `run` polls them once a second, and returns the verdicts on the first. */
function cdnOf() {
  const names = ['edge-1', 'edge-2'];
  const states = new WatchedStates();
  states.apply(configOf(names.map((name) => monitoredCache({ name, ...RULES }))), 0);
  const warnings: string[] = [];
  const watcher = new ThresholdWarnings((message) => warnings.push(message));
  const sent = new Map<string, bigint>();
  let endMs = 0;
  const poll = (cache: string, answer: Answer): void => {
    const { speeds, mbps, load5, disks, hasStats } = { ...HEALTHY, ...answer };
    const links = speeds.map((speedMbps, index) => {
      const bytesOut = (sent.get(cache + index) ?? 1n) + BigInt(125_000 * (mbps[index] ?? 0));
      sent.set(cache + index, bytesOut);
      return [`eth${index}`, { speedMbps, bytesIn: 0n, bytesOut }] as const;
    });
    const sample = {
      ...sampleOf({ loadAverages: [1, load5, 1], stats: { disks } }),
      interfaces: new Map(links),
    };
    const stat = { cache, endMs, poller: 'stat' } as const;
    states.record(hasStats ? goodPoll(stat, sample) : failedPoll(stat));
    states.record(goodPoll({ cache, endMs }, sample));
  };
  const run = (length: number, first: Answer = {}, second: Answer = {}): string =>
    Array.from({ length }, () => {
      endMs += 1000;
      poll('edge-1', first);
      poll('edge-2', second);
      watcher.review(states.tracked.polledLocally, endMs);
      return states.of().verdict?.isAvailable ? '+' : '-';
    }).join('');
  return { run, warnings };
}

describe('a link without carrier', () => {
  for (const speed of [-1, 0, 65_535]) {
    it(`adds no capacity with a speed of ${speed}, and the threshold stays on`, () => {
      const cut = { speeds: [10_000, speed], mbps: [9500, 0] };
      const { run, warnings } = cdnOf();
      run(40);
      assert.match(run(40, cut), /^\+-+$/);
      assert.equal(run(2), '++');
      assert.deepEqual(warnings, []);
      assert.equal(cdnOf().run(4, cut), '+---');
    });
  }

  it('is not assumed for an idle link whose speed one payload lacks', () => {
    const { run } = cdnOf();
    run(10, { mbps: [9500, 0] });
    assert.equal(run(1, { mbps: [9500, 0], speeds: [-1, -1] }), '+');
  });
});

describe('a threshold whose value goes missing', () => {
  const gaps: readonly (readonly [string, Answer, Answer, string])[] = [
    [
      'availableBandwidthInKbps is not checked: the speed',
      { mbps: [9500, 9500] },
      { speeds: [-1, -1] },
      '-----++',
    ],
    ['loadavg5 is not checked: the payload lacks', { load5: 30 }, { load5: Number.NaN }, '-----++'],
    ['disks is not checked: its caches do not report', { disks: 9 }, { disks: 'NaN' }, '-----++'],
    ['disks is not checked: stat polls fail', { disks: 9 }, { hasStats: false }, '--+++++'],
  ];
  for (const [warning, violation, gap, verdicts] of gaps) {
    it(`outlasts a short gap, and then logs once per cache that ${warning}`, () => {
      const { run, warnings } = cdnOf();
      run(10, violation);
      assert.equal(run(7, { ...violation, ...gap }), verdicts);
      run(30, gap);
      run(30);
      run(30, gap, gap);
      assert.deepEqual(
        warnings.map((line) => line.includes(warning) && line.split('applies to ')[1]),
        ['1 cache (edge-1)', '1 cache (edge-2)'],
      );
    });
  }

  it('is not logged for a cache that has just started', () => {
    const { run, warnings } = cdnOf();
    run(4, { disks: undefined });
    run(30);
    assert.deepEqual(warnings, []);
  });

  it('gets one line for all caches, and another after it has worked for an hour', () => {
    const { run, warnings } = cdnOf();
    const gap = { disks: undefined };
    for (const answer of [gap, {}, gap]) run(3700, answer, answer);
    assert.deepEqual(
      warnings.map((line) => line.endsWith('2 caches (edge-1, edge-2)')),
      [true, true],
    );
  });
});

it('a monitor that polls a cache logs the threshold that its payload cannot check', async (t) => {
  const global = { 'plugin.system_stats.loadavg.one': 1, 'plugin.system_stats.net.bond0.tx_bytes': 1 };
  const { port } = await httpServer(t, (_, response) => {
    response.writeHead(200, { 'Content-Type': 'text/json' }).end(JSON.stringify({ global }));
  });
  const thresholds = [{ stat: 'disks', comparator: '<', value: 1 }] as const;
  const used = profile({ pollingFormat: 'stats_over_http', connectionTimeoutMs: 60_000, thresholds });
  const { apply, warnings } = pollingOf(t);
  apply({ ...at('127.0.0.1'), port }, { profile: used, intervalMs: 200 });
  await until('a warning', () => warnings.some((line) => line.includes('health.threshold.disks')));
  assert.match(warnings.join('\n'), /disks is not checked: its caches do not report .*edge-1/);
});
