import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { profileName } from '../../common/ids.ts';
import { decodeCrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { warningText } from '../../common/snapshot/warning.ts';
import { networkInterface, profileOf, serverOf, serviceIds } from '../health/testing/builders.ts';
import { monitoringOf, snapshotOf } from '../health/testing/monitoring.ts';
import { planHealth } from './cache-plan.ts';

const warningsOf = (monitoring: MonitoringConfig): readonly string[] =>
  planHealth(snapshotOf(monitoring), { cachePollingProtocol: 'both', statPolling: false }).warnings.map(
    warningText,
  );

describe('the health config', () => {
  it('has every cache with its delivery services, polled or not', () => {
    const caches = [
      serverOf({ name: 'a', deliveryServices: serviceIds('x') }),
      serverOf({ name: 'b', status: 'OFFLINE' }),
      serverOf({ name: 'c', status: 'ONLINE' }),
    ];
    const applied = planHealth(snapshotOf(monitoringOf({ caches, services: { x: {}, y: {} } })), {
      cachePollingProtocol: 'ipv4only',
      statPolling: false,
    });
    const { monitoredCaches, deliveryServices, protocol, unpollable } = applied.health;
    assert.deepEqual(
      monitoredCaches.map((monitored) => [monitored.name, monitored.status, monitored.deliveryServices]),
      [
        ['a', 'REPORTED', ['x']],
        ['b', 'OFFLINE', []],
        ['c', 'ONLINE', []],
      ],
    );
    assert.deepEqual(deliveryServices, ['x', 'y']);
    assert.equal(protocol, 'ipv4only');
    assert.equal(unpollable.size, 0);
    assert.deepEqual(applied.warnings, []);
  });

  it('asks the snapshot for delivery services without a type', () => {
    const contentServers = { 'edge-1': { deliveryServices: { x: [] } } };
    for (const [type, services] of [
      ['', ['x']],
      ['HTTP', []],
    ] as const) {
      const monitoring = monitoringOf({ caches: [serverOf()], services: { x: { type } } });
      const { health } = planHealth(
        snapshotOf(monitoring),
        { cachePollingProtocol: 'both', statPolling: false },
        decodeCrConfigServices({ contentServers }),
      );
      assert.deepEqual(health.monitoredCaches[0]?.deliveryServices, services);
    }
  });
});

describe('a warning', () => {
  const down = 'it is unavailable until that is corrected';

  it('names each cache that cannot be polled, and why', () => {
    const caches = [
      serverOf({ name: 'lost', profile: profileName('GONE') }),
      serverOf({ name: 'mute', profile: profileName('MUTE') }),
      serverOf({ name: 'bare', status: 'ADMIN_DOWN', interfaces: [networkInterface({ addresses: [] })] }),
      serverOf({ name: 'on', status: 'ONLINE', profile: profileName('GONE') }),
    ];
    const profiles = [profileOf(), profileOf({ name: profileName('MUTE'), pollingUrl: '' })];
    assert.deepEqual(warningsOf(monitoringOf({ caches, profiles })), [
      `cache lost cannot be polled: its profile "GONE" is missing in the Traffic Ops monitoring config; ${down}`,
      `cache mute cannot be polled: its profile "MUTE" has no health.polling.url; ${down}`,
      `cache bare cannot be polled: no interface has a service address; ${down}`,
    ]);
  });

  it('names each threshold that is not checked, and why', () => {
    const threshold = (stat: string) => ({ stat, comparator: '<', value: 1 }) as const;
    const stats = ['loadavg', 'isHealthy', 'queryTime', 'proxy.node.uptime'];
    const profiles = [profileOf({ thresholds: stats.map(threshold) })];
    assert.deepEqual(warningsOf(monitoringOf({ profiles })), [
      'profile "EDGE1": health.threshold.isHealthy is not checked: this statistic is not a number',
      'profile "EDGE1": health.threshold.proxy.node.uptime is not checked: it is a statistic of the payload, and stat_polling is false',
    ]);
  });

  it('names only thresholds on values that are not numbers if statistics are polled', () => {
    const threshold = (stat: string) => ({ stat, comparator: '<', value: 1 }) as const;
    const profiles = [profileOf({ thresholds: ['isHealthy', 'proxy.node.uptime'].map(threshold) })];
    const settings = { cachePollingProtocol: 'both', statPolling: true } as const;
    const { warnings, health } = planHealth(snapshotOf(monitoringOf({ profiles })), settings);
    assert.deepEqual(warnings.map(warningText), [
      'profile "EDGE1": health.threshold.isHealthy is not checked: this statistic is not a number',
    ]);
    assert.equal(health.gatedBy, 'stat');
  });

  it('names caches whose bandwidth has thresholds and is not measured', () => {
    const thresholds = [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1 }] as const;
    const bare = profileOf({ name: profileName('BARE') });
    const interfaces = [networkInterface({ monitor: false })];
    const caches = [
      serverOf({ name: 'measured' }),
      serverOf({ name: 'new', interfaces }),
      serverOf({ name: 'on', status: 'ONLINE', interfaces }),
      serverOf({ name: 'without', profile: bare.name, interfaces }),
    ];
    assert.deepEqual(warningsOf(monitoringOf({ caches, profiles: [profileOf({ thresholds }), bare] })), [
      'thresholds on bandwidth are not checked for 1 cache (new) without a monitored interface; tick "Monitor this interface" in Traffic Portal',
    ]);
  });

  it('about thousands of caches is one line with a few names', () => {
    const thresholds = [{ stat: 'kbps', comparator: '<', value: 1 }] as const;
    const interfaces = [networkInterface({ monitor: false })];
    const servers = (prefix: string, profile: string) =>
      Array.from({ length: 2000 }, (_, number) =>
        serverOf({ name: `${prefix}${number}`, profile: profileName(profile), interfaces }),
      );
    const caches = [...servers('u', 'EDGE1'), ...servers('m', 'MUTE')];
    const profiles = [profileOf({ thresholds }), profileOf({ name: profileName('MUTE'), pollingUrl: '' })];
    assert.deepEqual(warningsOf(monitoringOf({ caches, profiles })), [
      `cache m0 cannot be polled: its profile "MUTE" has no health.polling.url; ${down}; the same applies to 1999 caches (m1, m2, m3, m4, m5 and 1994 more)`,
      'thresholds on bandwidth are not checked for 2000 caches (u0, u1, u2, u3, u4 and 1995 more) without a monitored interface; tick "Monitor this interface" in Traffic Portal',
    ]);
  });

  it('about caches that cannot be polled for many reasons is only a few lines', () => {
    const caches = Array.from({ length: 100 }, (_, number) =>
      serverOf({ name: `c${number}`, profile: profileName(`GONE${number}`) }),
    );
    const warnings = warningsOf(monitoringOf({ caches }));
    assert.equal(warnings.length, 21);
    assert.equal(
      warnings.at(-1),
      '80 caches (c20, c21, c22, c23, c24 and 75 more) cannot be polled either; the status of each gives the reason',
    );
  });

  it('names a profile with an unknown polling type', () => {
    const profiles = [profileOf({ pollingType: 'carrier-pigeon' })];
    const [warning, ...others] = warningsOf(monitoringOf({ profiles }));
    assert.match(warning ?? '', /^profile "EDGE1" .*"carrier-pigeon"/);
    assert.deepEqual(others, []);
  });
});

it('warns about health.errors.max.percent where no poll counts 5xx', () => {
  const warningsFor = (pollingFormat: string) => {
    const profiles = [profileOf({ pollingFormat, protection: { 'health.errors.max.percent': 10 } })];
    return warningsOf(monitoringOf({ caches: [serverOf()], profiles }));
  };
  const start = 'profile "EDGE1": health.errors.max.percent is not checked: the format';
  assert.deepEqual(['', 'vstats', 'stats_over_http'].map(warningsFor), [
    [`${start} astats counts 5xx only in stat polls, and stat_polling is false`],
    [`${start} vstats does not count 5xx`],
    [],
  ]);
});
