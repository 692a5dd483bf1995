import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { deliveryServiceId, monitorName, profileName } from '../../../common/ids.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { warningText } from '../../../common/snapshot/warning.ts';
import { planMonitoring } from '../../planning/plan.ts';
import { cacheServer, profile, settings, snapshotOf } from '../../testing/configs.ts';
import { MonitorFolder } from '../../testing/monitor-child.ts';
import { assertFindings, check, smallCdn } from './testing/checking.ts';

const LIFE = { 'health.service.url': 'http://${hostname}/life' };
const LOAD = { 'health.polling.url': 'http://${hostname}:9100/load' };
const NOOP = { ...LOAD, 'health.polling.format': 'noop' };
const FIXED = 'http://192.0.2.1/';
const SAME = { ip: '192.0.2.1' };

describe('the check of a CDN file', () => {
  const cases: [
    title: string,
    file: { keys: object; first?: object; second?: object; parameters?: object },
    ...RegExp[],
  ][] = [
    [
      'a fixed service URL',
      { keys: { 'health.service.url': FIXED }, second: { fqdn: 'b.test' } },
      /"default": health.service.url is the same .*\$\{hostname\}.* 2 caches \(a, b\)/,
    ],
    ['a fixed polling URL', { keys: { ...LIFE, 'health.polling.url': FIXED } }, /polling.url is the same/],
    ['a fixed URL for one cache', { keys: { 'health.service.url': FIXED }, second: { status: 'OFFLINE' } }],
    ['a proxy', { keys: { 'health.service.url': `${FIXED}?target=\${hostname}` } }],
    ['a copied address', { keys: LIFE, second: SAME }, /\$\{hostname\} .* same address and port/],
    ['a port that the URL overrides', { keys: LOAD, second: { ...SAME, port: 81 } }, /same address and port/],
    [
      'a copied name with a final dot',
      { keys: LOAD, first: { managementAddress: 'a.test' }, second: { managementAddress: 'a.test.' } },
      /same address and port/,
    ],
    ['virtual hosts', { keys: LIFE, second: { ...SAME, fqdn: 'b.test' } }],
    ['two caches with one exporter', { keys: { ...LIFE, ...LOAD }, second: { ...SAME, port: 81 } }],
    ['seconds', { keys: LIFE, parameters: { 'heartbeat.polling.interval': 30 } }, /write 30000/],
    ['a timeout in seconds', { keys: { ...LIFE, 'health.connection.timeout': 30 } }, /write 30000/],
    [
      'queryTime without a payload',
      { keys: { ...LIFE, 'health.threshold.queryTime': 500 } },
      /queryTime has no effect/,
    ],
    [
      'queryTime above the timeout',
      { keys: { ...LOAD, 'health.threshold.queryTime': 3000 } },
      /fails after 2000 ms/,
    ],
    ['queryTime of an unread payload', { keys: { ...NOOP, 'health.threshold.queryTime': 50 } }],
    ['an unmeasured load', { keys: { ...NOOP, 'health.threshold.loadavg': 25 } }, /loadavg cannot work/],
    [
      'unmeasured traffic',
      { keys: NOOP, second: { maxBandwidth: 1e6 } },
      /maxBandwidth of 1 cache \(b\) cannot/,
    ],
    ['uncounted errors', { keys: { ...NOOP, 'health.errors.max.percent': 5 } }, /does not count 5xx/],
    ['a format without a payload', { keys: { ...LOAD, 'health.polling.type': 'noop' } }, /every poll fails/],
  ];
  for (const [title, { keys, first, second, parameters }, ...warnings] of cases)
    it(`${warnings.length === 0 ? 'is silent' : 'warns'} about ${title}`, async (t) => {
      const folder = await MonitorFolder.create(t, null);
      const cdnFile = join(folder.path, 'cdn.yaml');
      const caches = {
        a: { ...SAME, interface: 'bond0', ...first },
        b: { ip: '192.0.2.2', interface: 'bond0', ...second },
      };
      const cdn = {
        name: 'shop',
        profiles: { default: keys },
        parameters,
        cachegroups: { west: { caches } },
      };
      writeFileSync(cdnFile, JSON.stringify(cdn));
      folder.write({ ops: { url: '', cdnFile } });
      assertFindings(await check(folder), 0, warnings);
    });
});

it('the check warns about each interval in seconds in Traffic Ops', async (t) => {
  const intervals = { health: 30, stat: 120, peers: 60, trafficOps: 60 };
  const { folder } = await smallCdn(t, { world: { intervals } });
  assertFindings(await check(folder), 0, [
    /tm.polling.interval is 60/,
    /write 30000/,
    /write 120000/,
    /write 60000/,
  ]);
});

describe('the warnings for the log', () => {
  const warningsOf = (snapshot: Snapshot): string =>
    planMonitoring({
      ...{ snapshot, crConfigServices: null, assignment: null, hostFamilies: new Set() },
      ...{ settings: settings().monitor, self: monitorName('tm-1') },
    })
      .warnings.map(warningText)
      .join('\n');

  it('name a threshold in the wrong profile', () => {
    const snapshot = snapshotOf({ parameters: { 'health.threshold.loadavg': 25 } });
    assert.match(warningsOf(snapshot), /loadavg has no effect here/);
  });

  it('name the limit of a delivery service that none of its caches counts', () => {
    const [both, one, name] = [deliveryServiceId('both'), deliveryServiceId('one'), profileName('VARNISH')];
    const { monitoring, ...rest } = snapshotOf({
      profiles: [profile(), profile({ name, pollingFormat: 'vstats' })],
      caches: [
        cacheServer('a', { deliveryServices: [both] }),
        cacheServer('b', { profile: name, deliveryServices: [both, one] }),
      ],
      deliveryServices: [both, one],
    });
    const deliveryServices = new Map(
      Array.from(monitoring.deliveryServices, ([id, service]) => [id, { ...service, totalTpsThreshold: 9 }]),
    );
    assert.match(
      warningsOf({ ...rest, monitoring: { ...monitoring, deliveryServices } }),
      /of 1 delivery service \(one\) have no effect/,
    );
  });
});
