import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { profileName } from '../../../common/ids.ts';
import { CACHE_PARAMETERS, MONITOR_PARAMETERS } from '../../../common/snapshot/parameters.ts';
import { parseThreshold } from '../../../common/snapshot/thresholds.ts';
import { inProfile, warningText } from '../../../common/snapshot/warning.ts';
import { planHealth } from '../../pipeline/cache-plan.ts';
import { parameterWarnings } from '../../planning/parameter-warnings.ts';
import {
  type ConfigParts,
  cacheServer,
  monitoringConfig,
  networkInterface,
  profile,
  snapshotOf,
} from '../../testing/configs.ts';
import { Report } from './report.ts';
import { check, smallCdn } from './testing/checking.ts';

const warningsOf = (parts: ConfigParts): string =>
  [
    ...parameterWarnings(monitoringConfig(parts)),
    ...planHealth(snapshotOf(parts), { cachePollingProtocol: 'both', statPolling: true }).warnings,
  ]
    .map(warningText)
    .join('\n');
const ofNames = (...parameterNames: string[]): string =>
  warningsOf({ profiles: [profile({ parameterNames })] });

describe('parameters without effect', () => {
  test('are not those that a monitor reads, nor those of other programs', () => {
    assert.equal(ofNames(...CACHE_PARAMETERS, 'health.threshold.x', 'location', 'health_threshold'), '');
    const names = [...MONITOR_PARAMETERS, 'Distributed_Polling.site.a', 'health.event-count', 'hack.ttl'];
    assert.equal(warningsOf({ parameters: Object.fromEntries(names.map((name) => [name, 1])) }), '');
  });

  const names: [string, RegExp][] = [
    ['health.fal', /^profile "EDGE1": health.fal is unknown .*did you mean health.fall\?$/],
    ['Health.Polling.URL', /did you mean health.polling.url\?/],
    ['health.rise ', /did you mean health.rise\?/],
    ['history_count', /did you mean history.count\?/],
    ['health.thresholds.loadavg', /did you mean health.threshold.loadavg\?/],
    ['heartbeat.polling.interval', /belongs in the monitors' profile/],
    ['heartbeat.poling.interval', /did you mean heartbeat.polling.interval, in the monitors' profile/],
    ['health.service.host', /has no effect without health.service.url/],
    ['health.service.header.X', /has no effect without health.service.url/],
    ['health.polling.header.X', /^$/],
    ['health.polling.headers.X', /write each header as health.polling.header.NAME/],
    ['Health.Polling.Header.X', /write each header as health.polling.header.NAME/],
    ['health.magic', /unknown and has no effect; correct or remove it/],
  ];
  for (const [name, warning] of names) test(`include "${name}"`, () => assert.match(ofNames(name), warning));

  const thresholds: [string, string, RegExp][] = [
    ['loadAvg', '25', /did you mean health.threshold.loadavg\?/],
    ['ats.proxy.x', '25', /did you mean health.threshold.proxy.x\?/],
    ['system.proc.loadavg', '25', /has no effect: this statistic is always 0/],
    ['system.inf.speed', '>1000', /takes every cache down/],
    ['availableBandwidthInKbps', '1750000', /did you mean >1750000\?/],
    ['availableBandwidthInKbps', '>1750000', /^$/],
  ];
  for (const [stat, value, warning] of thresholds) {
    test(`the threshold ${value} on ${stat} gives ${warning}`, () => {
      const profiles = [profile({ thresholds: [parseThreshold(stat, value) ?? assert.fail()] })];
      assert.match(warningsOf({ profiles }), warning);
    });
  }

  test("include those in the monitors' profile, and the limit of an unmonitored interface", () => {
    assert.match(
      warningsOf({ parameters: { 'health.threshold.loadavg': 1 } }),
      /belongs in the caches' profiles/,
    );
    assert.match(warningsOf({ parameters: { 'stat.polling.keepalive': 0 } }), /is 0, which has no effect/);
    const interfaces = [networkInterface([], { monitor: false, maxBandwidth: 1000 })];
    assert.match(warningsOf({ caches: [cacheServer('a', { interfaces })] }), /maxBandwidth has no effect/);
  });

  test('get one line for all profiles, without control characters', () => {
    const lines: string[] = [];
    const messages = ['a', 'b', '19" rack'].map((name) => inProfile(profileName(name), 'x\u001b is unknown'));
    new Report((line) => lines.push(line)).warnByProfile([...messages, 'other']);
    assert.deepEqual(lines, [
      'warning: profile "a": x\\u001b is unknown; the same applies to 2 profiles ("b", "19" rack")',
      'warning: other',
    ]);
  });
});

test('the check prints the protections in force, and likely slips', async (t) => {
  const profile = { parameters: { 'health.fall': 3, 'health.hold.max.ms': 300 } };
  const { folder } = await smallCdn(t, {
    world: { profile, monitorParameters: { 'health.min.available.percent': 50 } },
  });
  const output = (await check(folder)).lines.join('\n');
  assert.match(
    output,
    /^note: protections of 1 profile .*: health.fall 3, health.hold.max.ms 300; off: health.min.available.percent, health.rise,/m,
  );
  assert.match(output, /^note: protections of the monitors' profile, .*: health.min.available.percent 50$/m);
  assert.match(output, /^warning: .*health.hold.max.ms means 300 milliseconds/m);
});
