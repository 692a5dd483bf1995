import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cdnName, monitorName } from '../../common/ids.ts';
import { listedSites } from '../../common/sites/listed-sites.ts';
import { decodeMonitoring } from '../../common/snapshot/decode-monitoring.ts';
import { warningText } from '../../common/snapshot/warning.ts';
import { monitoringDocument } from '../../common/traffic-ops/testing/fixtures.ts';
import { computeAssignment } from '../fleet/assignment/from-snapshot.ts';
import { slipWarnings } from './slip-warnings.ts';

const INTERVALS = { 'peers.polling.interval': 3000, 'health.polling.interval': 6000 };
const configWith = (changes: Record<string, unknown>) => decodeMonitoring(monitoringDocument(changes));

describe('a likely slip', () => {
  const ofCaches: [name: string, value: string | number, warning: RegExp | null][] = [
    ['health.polling.url', 'http://${hostname}/_astats?application=&inf.name=${interface_name}', null],
    ['health.polling.url', 'http://u:pa$word@${hostname}/_astats', null],
    [
      'health.polling.url',
      'http://${hostname}/_astats?inf.name=${interface}',
      /placeholder \$\{interface\},/,
    ],
    ['health.service.url', 'http://${HOSTNAME}/health', /unknown placeholder \$\{HOSTNAME\},/],
    ['health.service.url', 'http://$hostname/health', /placeholder \$hostname,/],
    ['health.service.url', 'http://{{hostname}}/health', /placeholder \{\{hostname\}\},/],
    ['health.service.url', 'http://${hostname/health', /placeholder \$\{hostname,/],
    ['health.service.url', 'http://${cache_name}/health', /placeholder \$\{cache_name\},/],
    ['health.hold.max.ms', 300, /means 300 milliseconds; for 300 seconds, write 300000/],
    ['health.hold.max.ms', '300.000', /means 300 milliseconds/],
    ['health.hold.max.ms', 300_000, null],
    ['health.hold.max.ms', 0, null],
    ['health.min.available.percent', '0.75', /means 0.75 %; for 75 %/],
    ['health.min.available.percent', 75, null],
    ['health.errors.max.percent', '0.07', /for 7 %/],
    ['health.connection.timeout', 2, /write 2000/],
    ['health.threshold.queryTime', '0.5', /write 500/],
    ['health.threshold.queryTime', 1000, null],
    ['health.threshold.availableBandwidthInKbps', '>1750', /means 1.75 Mbit\/s/],
    ['health.threshold.availableBandwidthInKbps', '>1750000000', /means 1.75 Tbit\/s/],
    [
      'health.threshold.availableBandwidthInMbps',
      '>1750000',
      /means 1.75 Tbit\/s, because its unit is Mbit\/s/,
    ],
    ['health.threshold.availableBandwidthInKbps', '>1750000', null],
    ['health.threshold.availableBandwidthInKbps', '>0', null],
  ];
  for (const [name, value, warning] of ofCaches)
    it(`is ${warning === null ? 'not ' : ''}${name} = ${value}`, () => {
      const found = slipWarnings(
        configWith({ profiles: [{ name: 'EDGE1', parameters: { [name]: value } }] }),
      ).map(warningText);
      assert.equal(found.length, warning === null ? 0 : 1, found.join());
      if (warning !== null)
        assert.match(found[0] ?? '', new RegExp(`^profile "EDGE1": ${name} .*${warning.source}`));
    });

  it("is an interval in seconds or a fraction in the monitors' profile", () => {
    const config = { ...INTERVALS, 'heartbeat.polling.interval': 3, 'health.min.available.percent': '0.5' };
    assert.match(
      slipWarnings(configWith({ config })).join('\n'),
      /interval means 3 milliseconds.*\n.*for 50 %/,
    );
  });

  it('is a maxBandwidth in Mbit/s', () => {
    const text = JSON.stringify(monitoringDocument()).replace('"maxBandwidth":null', '"maxBandwidth":10000');
    assert.match(slipWarnings(decodeMonitoring(JSON.parse(text))).join(), /1 cache \(edge-1\) .* 10 Mbit\/s/);
  });

  it('is a site, or one of several groups, at 0,0', () => {
    const cacheGroups = ['cg-1', 'infra'].map((name, index) => ({
      name,
      coordinates: { latitude: 1 - index, longitude: 0 },
    }));
    const monitors = cacheGroups.map(({ name }) => ({ hostname: name, cachegroup: name, status: 'ONLINE' }));
    const sites = Object.fromEntries(
      cacheGroups.map(({ name }) => [`distributed_polling.site.${name}`, 'https://a.test']),
    );
    const groupWarnings = (trafficMonitors: readonly object[]) =>
      computeAssignment(cdnName('a'), configWith({ cacheGroups, trafficMonitors }), monitorName('infra'))
        .warnings;
    assert.match(
      listedSites(configWith({ cacheGroups, config: { ...INTERVALS, ...sites } })).warnings.join('\n'),
      /^site "infra" is at 0,0.*$/,
    );
    assert.match(groupWarnings(monitors).join('\n'), /^group "infra" is at 0,0.*$/);
    assert.deepEqual(groupWarnings(monitors.slice(1)), []);
  });
});
