import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cachegroupName, deliveryServiceId, monitorName, profileName } from '../../../common/ids.ts';
import { EXAMPLE } from '../../../common/snapshot/cdn-file/testing/examples.ts';
import { translateCdnFile } from '../../../common/snapshot/cdn-file/translate.ts';
import { decodeMonitoring } from '../../../common/snapshot/decode-monitoring.ts';
import type { Threshold } from '../../../common/snapshot/monitoring.ts';
import {
  type ConfigParts,
  cacheServer,
  monitoringConfig,
  networkInterface,
  profile,
} from '../../testing/configs.ts';
import { describeChanges } from './snapshot-diff.ts';
import { summaryOf } from './texts.ts';

const edges = (count: number) => Array.from({ length: count }, (_, index) => cacheServer(`edge-${index}`));
const namesFrom = (from: number, to: number) =>
  edges(to)
    .slice(from)
    .map(({ name }) => name)
    .join(', ');
const load = (value: number): Threshold => ({ stat: 'loadavg', comparator: '<', value });
const changes = (before: ConfigParts, after: ConfigParts): string[] =>
  describeChanges(monitoringConfig(before), monitoringConfig({ ...before, ...after }));

it('lists thresholds first, then statuses, then caches that come and go', () => {
  const before = { caches: edges(50), profiles: [profile({ thresholds: [load(25)] })] };
  const thresholds = [load(0.1), { stat: 'queryTime', comparator: '<=', value: 500 } as const];
  const caches = [cacheServer('edge-0', { status: 'ADMIN_DOWN' }), ...edges(10).slice(1), cacheServer('new')];
  assert.deepEqual(changes(before, { caches, profiles: [profile({ thresholds })] }), [
    'threshold loadavg: <25 → <0.1 in profile EDGE1 (11 caches)',
    'threshold queryTime: none → <=500 in profile EDGE1 (11 caches)',
    'status: REPORTED → ADMIN_DOWN for cache edge-0',
    '40 caches removed or set OFFLINE: edge-10, edge-11, edge-12 and 37 more',
    `… ${namesFrom(13, 39)}`,
    `… ${namesFrom(39, 50)}`,
    '1 cache added: new',
  ]);
});

it('ignores order, unused profiles and parameters that monitors do not read', () => {
  const services = [deliveryServiceId('a'), deliveryServiceId('b')];
  const parts = (ids: typeof services, value: number): ConfigParts => ({
    caches: [cacheServer('edge', { deliveryServices: ids })],
    profiles: [profile(), profile({ name: profileName('UNUSED'), thresholds: [load(value)] })],
    parameters: { 'some.password': value },
  });
  assert.deepEqual(changes(parts(services, 1), parts(services.toReversed(), 2)), []);
});

it('lists the other settings of caches, profiles and monitors that can change a verdict', () => {
  const moved = cacheServer('edge-0', {
    profile: profileName('NEW'),
    cachegroup: cachegroupName('cg-2'),
    deliveryServices: [deliveryServiceId('a')],
    interfaces: [networkInterface(['192.0.2.2/24'], { maxBandwidth: 1000 })],
  });
  const after = {
    caches: [moved, cacheServer('edge-1')],
    profiles: [profile({ connectionTimeoutMs: 5, protection: { 'health.fall': 3 } })],
    parameters: { 'health.polling.interval': 100 },
  };
  assert.deepEqual(changes({ caches: edges(2), parameters: { 'health.polling.interval': 6000 } }, after), [
    'health.connection.timeout: 2000 → 5 in profile EDGE1 (1 cache)',
    'health.fall: none → 3 in profile EDGE1 (1 cache)',
    'profile: EDGE1 → NEW for cache edge-0',
    'cachegroup: cg-1 → cg-2 for cache edge-0',
    'service addresses: 192.0.2.1/24 → 192.0.2.2/24 for cache edge-0',
    'maxBandwidth: none → bond0 1000 kbps for cache edge-0',
    'health.polling.interval: 6000 → 100',
    'assigned delivery services changed for cache edge-0',
  ]);
  assert.deepEqual(changes({ caches: edges(2) }, { profiles: [] }), [
    'all parameters removed in profile EDGE1 (2 caches)',
  ]);
});

it('lists delivery services and monitors', () => {
  const name = monitorName('tm-1');
  const monitor = {
    name,
    fqdn: '',
    port: 80,
    ip: '',
    ip6: '',
    profile: profileName('TM'),
    cachegroup: cachegroupName('a'),
  };
  const before = monitoringConfig({ deliveryServices: ['a', 'b'] });
  const services = [...before.deliveryServices].slice(0, 1);
  const after = {
    ...before,
    deliveryServices: new Map(services.map(([id, one]) => [id, { ...one, totalTpsThreshold: 10 }])),
    monitors: new Map([[name, { ...monitor, status: 'OFFLINE' }]]),
  };
  assert.deepEqual(
    describeChanges({ ...before, monitors: new Map([[name, { ...monitor, status: 'ONLINE' }]]) }, after),
    [
      'threshold total tps: none → 10 for delivery service a',
      '1 delivery service removed: b',
      'status: ONLINE → OFFLINE for monitor tm-1',
    ],
  );
});

it('shows no URL and no credentials', () => {
  const secret = profile({
    pollingUrl: 'http://edge/_astats?token=secret',
    pollingAuthorization: 'Basic secret',
    service: { url: 'http://edge/?secret' },
  });
  const parameters = { 'distributed_polling.site.eu': 'https://a:secret@eu' };
  assert.deepEqual(changes({ caches: edges(1) }, { profiles: [secret], parameters }), [
    'health.polling.url changed in profile EDGE1 (1 cache)',
    'credentials of health.polling.url added in profile EDGE1 (1 cache)',
    'health.service.url added in profile EDGE1 (1 cache)',
    'distributed_polling.site.eu added',
  ]);
});

it('names a changed header without its values', () => {
  const withToken = (value: string) => {
    const headers = [{ name: 'X-Token', value }];
    return { profiles: [profile({ pollingHeaders: headers, service: { url: 'u', headers } })] };
  };
  assert.deepEqual(changes({ caches: edges(1), ...withToken('a') }, withToken('b')), [
    'health.polling.header.X-Token changed in profile EDGE1 (1 cache)',
    'health.service.header.X-Token changed in profile EDGE1 (1 cache)',
  ]);
});

it('stays short if every cache changes in its own way', () => {
  const caches = edges(1000).map((cache, index) => ({ ...cache, fqdn: `${'x'.repeat(40)}${index}` }));
  const lines = changes({ caches: edges(1000) }, { caches, deliveryServices: ['a'] });
  assert.equal(lines.length, 16);
  assert.match(lines.at(-2) ?? '', /^… edge-\d+, .* and \d+ more$/);
  assert.deepEqual(
    [lines[4], lines.at(-1)],
    ['host name changed for 996 caches: edge-4, edge-5, edge-6 and 993 more', '1 delivery service added: a'],
  );
  assert.match(summaryOf(lines), /^host name: .{1,215}; and 4 more changes$/);
  assert.match(summaryOf(['x'.repeat(250), 'y']), /^x{230}…; and 1 more change$/);
});

it('lists long names whole, over several lines', () => {
  const names = Array.from({ length: 16 }, (_, index) => `${'x'.repeat(75)}-${index}`);
  const lines = changes({ caches: names.map((name) => cacheServer(name)) }, { caches: [] });
  assert.deepEqual(lines.join(' ').match(/x+-\d+/g), names);
  assert.equal(summaryOf(lines), `16 caches removed or set OFFLINE: ${names[0]} and 15 more`);
});

it('says nothing about the monitor of a CDN file that lists none', () => {
  const configOf = (text: string) => {
    const translation = translateCdnFile(text, { date: 1, configuredCdn: '', monitorName: 'tm-1' });
    return 'monitoring' in translation
      ? decodeMonitoring(JSON.parse(translation.monitoring))
      : assert.fail(String(translation.problems));
  };
  const edited = EXAMPLE.replace(
    '  london:',
    '  busy:\n    caches:\n      edge-3: { ip: 192.0.2.12, interface: eth0 }\n$&',
  );
  assert.deepEqual(describeChanges(configOf(EXAMPLE), configOf(edited)), ['1 cache added: edge-3']);
});
