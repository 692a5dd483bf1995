import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildWorld } from './world.ts';

const number = /^-?\d+(\.\d+)?$/;
const boolean = /^(true|false)$/;
const host = /^[\w-]+(\.[\w-]+)+$/;
const url = /^https?:\/\/\S+$/;
const address = /^[\d.]+$/;
const name = /^[\w-]+$/;
const text = /./;

/**
 * The fields that Traffic Router 8.1 requires in a snapshot: the path, the value's pattern, and the Java
 * class that rejects the snapshot or cannot route without it. `*` matches every member.
 */
const requirements: readonly (readonly [place: string, value: RegExp, javaClass: string])[] = [
  ['stats/date', number, 'ConfigHandler'],
  ['stats/tm_host', host, 'ConfigHandler'],
  ['stats/CDN_name', name, 'TrafficOpsUtils'],
  ['config/geolocation.polling.url', url, 'ConfigHandler'],
  ['config/coveragezone.polling.url', url, 'ConfigHandler'],
  ['config/domain_name', host, 'ZoneManager'],
  ['contentRouters/*/fqdn', host, 'ConfigHandler'],
  ['contentRouters/*/ip', address, 'ZoneManager'],
  ['contentRouters/*/ip6', /^[\da-f:]*$/, 'ZoneManager'],
  ['contentRouters/*/location', name, 'ConfigHandler'],
  ['contentRouters/*/port', number, 'ConfigHandler'],
  ['contentRouters/*/status', /^(ONLINE|REPORTED)$/, 'ConfigHandler'],
  ['trafficRouterLocations/*/latitude', number, 'ConfigHandler'],
  ['trafficRouterLocations/*/longitude', number, 'ConfigHandler'],
  ['edgeLocations/*/latitude', number, 'ConfigHandler'],
  ['edgeLocations/*/longitude', number, 'ConfigHandler'],
  ['edgeLocations/*/localizationMethods/*', /^(DEEP_CZ|CZ|GEO)$/, 'CacheLocation'],
  ['contentServers/*/fqdn', host, 'ConfigHandler'],
  ['contentServers/*/ip', address, 'ConfigHandler'],
  ['contentServers/*/locationId', name, 'ConfigHandler'],
  ['contentServers/*/port', number, 'ConfigHandler'],
  ['contentServers/*/deliveryServices/*/*', host, 'Cache'],
  ['deliveryServices/*/coverageZoneOnly', boolean, 'DeliveryService'],
  ['deliveryServices/*/domains/0', host, 'DeliveryService'],
  ['deliveryServices/*/routingName', name, 'DeliveryService'],
  ['deliveryServices/*/ttls/A', number, 'Node'],
  ['deliveryServices/*/ttls/AAAA', number, 'Node'],
  ['deliveryServices/*/matchsets/*/protocol', /^(HTTP|DNS)$/, 'ConfigHandler'],
  ['deliveryServices/*/matchsets/*/matchlist/*/match-type', /^(HOST|HEADER|PATH)$/, 'DeliveryServiceMatcher'],
  ['deliveryServices/*/matchsets/*/matchlist/*/regex', text, 'ConfigHandler'],
  ['topologies/*/nodes/*', name, 'ConfigHandler'],
  ['monitors/*/fqdn', host, 'ConfigHandler'],
  ['monitors/*/status', name, 'ConfigHandler'],
];

/** Returns the path and value of everything that a pattern matches. A missing last member gives undefined. */
function valuesAt(document: unknown, pattern: string): [path: string, value: unknown][] {
  const steps = pattern.split('/');
  return steps.reduce<[string, unknown][]>(
    (found, step) =>
      found.flatMap(([path, value]) => {
        const members = Object(value) as Readonly<Record<string, unknown>>;
        const keys = step === '*' ? Object.keys(members) : [step];
        return keys.map((key): [string, unknown] => [`${path}/${key}`, members[key]]);
      }),
    [['', document]],
  );
}

const { snapshot, caches } = buildWorld({ cachePort: 80, edges: 24, mids: 3, ipv6: true });

for (const [place, value, javaClass] of requirements) {
  test(`the snapshot has ${place}, which ${javaClass} of Traffic Router requires`, () => {
    const found = valuesAt(snapshot, place);
    assert.ok(found.length > 0, 'there is no such place');
    assert.deepEqual(
      found.filter(([, one]) => one === undefined || one === null || !value.test(String(one))),
      [],
    );
  });
}

test('the parts of the snapshot fit together, so that a router can route', () => {
  const valuesOf = (place: string): readonly unknown[] => valuesAt(snapshot, place).map(([, value]) => value);
  const domain = String(snapshot.config['domain_name']);

  // ConfigHandler rejects a snapshot without an ONLINE monitor.
  assert.ok(valuesOf('monitors/*/status').includes('ONLINE'));
  for (const location of valuesOf('contentRouters/*/location'))
    assert.ok(String(location) in snapshot.trafficRouterLocations, String(location));
  for (const node of valuesOf('topologies/*/nodes/*')) assert.ok(String(node) in snapshot.edgeLocations);
  for (const topology of valuesOf('deliveryServices/*/topology'))
    assert.ok(topology === undefined || String(topology) in snapshot.topologies);
  for (const { type, cachegroup } of caches)
    assert.equal(cachegroup in snapshot.edgeLocations, type === 'EDGE');
  // ZoneManager answers only for domains below that of the CDN. For topologies, DeliveryService makes the domain
  // from the regular expression.
  assert.deepEqual(
    valuesOf('deliveryServices/*/matchsets/0/matchlist/0/regex').map((regex) =>
      String(regex).replace(/^\.\*\\\.|\\\.\.\*/g, ''),
    ),
    valuesOf('deliveryServices/*/domains/0').map((one) => String(one).replace(`.${domain}`, '')),
  );
});
