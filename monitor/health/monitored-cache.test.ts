import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { profileName } from '../../common/ids.ts';
import type { CacheServer } from '../../common/snapshot/monitoring.ts';
import { planMonitoredCache } from './monitored-cache.ts';
import { bothFamilies, networkInterface, profileOf, serverOf, serviceIds } from './testing/builders.ts';
import { monitoringOf } from './testing/monitoring.ts';

const load = { stat: 'loadavg', comparator: '<', value: 25 } as const;
const ofPayload = { stat: 'proxy.node.uptime', comparator: '>', value: 0 } as const;
const textual = { stat: 'status', comparator: '=', value: 0 } as const;
const slow = { stat: 'queryTime', comparator: '<', value: 500 } as const;
const config = monitoringOf({ profiles: [profileOf({ thresholds: [slow, ofPayload, textual, load] })] });

const monitoredFrom = (changes: Partial<Omit<CacheServer, 'name'>>) =>
  planMonitoredCache(serverOf(changes), config, []);

describe('the settings of a cache', () => {
  it('list the thresholds on computed stats separately, in config order', () => {
    assert.deepEqual(monitoredFrom({}).computedThresholds, [slow, load]);
  });

  it('omit bandwidth thresholds if no interface is monitored', () => {
    const stats = [
      'kbps',
      'bandwidth',
      'gbps',
      'maxKbps',
      'availableBandwidthInKbps',
      'availableBandwidthInMbps',
    ];
    const thresholds = [...stats.map((stat) => ({ stat, comparator: '>', value: 1 }) as const), slow, load];
    const monitoring = monitoringOf({ profiles: [profileOf({ thresholds })] });
    for (const interfaces of [[], [networkInterface({ monitor: false })]])
      assert.deepEqual(planMonitoredCache(serverOf({ interfaces }), monitoring, []).computedThresholds, [
        slow,
        load,
      ]);
    assert.deepEqual(planMonitoredCache(serverOf(), monitoring, []).computedThresholds, thresholds);
  });

  it('say if the profile has a service URL', () => {
    const monitoring = monitoringOf({
      profiles: [profileOf({ service: { url: 'http://127.0.0.1/health' } })],
    });
    assert.equal(planMonitoredCache(serverOf(), monitoring, []).hasServiceUrl, true);
    assert.equal(monitoredFrom({}).hasServiceUrl, undefined);
  });

  it('have no URL and no thresholds if the profile is missing', () => {
    const { pollingUrl, computedThresholds } = monitoredFrom({ profile: profileName('GONE') });
    assert.deepEqual({ pollingUrl, computedThresholds }, { pollingUrl: null, computedThresholds: [] });
  });

  it('list only monitored interfaces, in config order', () => {
    const interfaces = [
      networkInterface({ name: 'lo', monitor: false }),
      networkInterface({ name: 'b' }),
      bothFamilies,
    ];
    assert.deepEqual(
      monitoredFrom({ interfaces }).monitoredInterfaces.map(({ name }) => name),
      ['b', 'eth0'],
    );
  });

  it('have the families of its service addresses, monitored or not', () => {
    const [ipv4] = bothFamilies.addresses;
    assert.ok(ipv4 !== undefined);
    const interfaces = [networkInterface({ monitor: false, addresses: [ipv4] })];
    const { hasIpv4, hasIpv6 } = monitoredFrom({ interfaces });
    assert.deepEqual({ hasIpv4, hasIpv6 }, { hasIpv4: true, hasIpv6: false });
    const none = monitoredFrom({ interfaces: [] });
    assert.deepEqual([none.hasIpv4, none.hasIpv6], [false, false]);
  });

  it('have a normalized status and type, and the given delivery services', () => {
    const { status, type } = monitoredFrom({ status: 'admindown', type: 'mid_02' });
    assert.deepEqual({ status, type }, { status: 'ADMIN_DOWN', type: 'MID' });
    const odd = monitoredFrom({ status: 'PRE_PROD', type: 'ORG' });
    assert.deepEqual([odd.status, odd.type], ['invalid', 'invalid']);
    assert.deepEqual(planMonitoredCache(serverOf(), config, serviceIds('x')).deliveryServices, ['x']);
  });
});
