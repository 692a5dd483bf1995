import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decodeCrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { DeliveryServiceLookup, deliveryServiceHosts } from './delivery-service-lookup.ts';
import { ids, serviceWith } from './testing/samples.ts';

function lookupOf(services: Readonly<Record<string, readonly string[]>>): DeliveryServiceLookup {
  return new DeliveryServiceLookup(
    Object.entries(services).map(([xmlId, regexes]) => ({ ...serviceWith(xmlId), regexes })),
  );
}

describe('the delivery service of a host name', () => {
  const lookup = lookupOf({
    dot: ['.*\\.dot\\..*', '.*\\.second\\..*'],
    exact: ['www.exact.kit.test'],
    pattern: ['^img[0-9]+\\.pics\\.kit\\.test$'],
    syntax: ['.*\\.a(b|c)\\..*'],
    wide: ['.*\\.w.de\\..*'],
    later: ['.*\\.pics\\.kit\\..*x.*'],
  });
  const cases: readonly [host: string, xmlId: string | null][] = [
    ['edge-1.dot.kit.test', 'dot'],
    ['edge-1.second.kit.test', 'dot'],
    ['dot.edge-1.kit.test', null],
    ['edge-1.DOT.kit.test', null],
    ['www.exact.kit.test', 'exact'],
    ['wwwxexact.kit.test', null],
    ['img7.pics.kit.test', 'pattern'],
    ['img.pics.kit.test', null],
    ['edge.ab.kit.test', 'syntax'],
    ['edge.ad.kit.test', null],
    ['edge.wxde.kit.test', 'wide'],
    ['two.labels', null],
    ['', null],
    [`${'a'.repeat(300)}.ab.kit.test`, null],
  ];
  for (const [host, xmlId] of cases) {
    it(`'${host.slice(0, 40)}' belongs to ${xmlId ?? 'none'}`, () => assert.equal(lookup.find(host), xmlId));
  }

  it('is that of the first pattern in the config', () => {
    const both = lookupOf({ one: ['[a]b'], two: ['ab|x'] });
    assert.equal(both.find('x.ab.y'), 'one');
    assert.equal(lookupOf({ two: ['ab|x'], one: ['[a]b'] }).find('x.ab.y'), 'two');
  });

  it('is found by a fixed name first, whatever the order of the config', () => {
    const mixed = lookupOf({ pattern: ['(x)'], exact: ['x.foo.test'], dot: ['.*\\.foo\\..*'] });
    assert.equal(mixed.find('x.foo.test'), 'dot');
  });
});

describe('host regexes use Go syntax', () => {
  for (const regex of [
    '(?i).*\\.DEMO\\..*',
    '\\Aedge1\\.demo\\.cdn\\.test\\z',
    '[[:alnum:]]+\\.demo\\.cdn\\.test',
    '\\w+\\.demo\\.\\w+\\.\\w+',
  ]) {
    it(regex, () => assert.equal(lookupOf({ demo: [regex] }).find('edge1.demo.cdn.test'), 'demo'));
  }
});

describe('host regexes that cannot be used', () => {
  const bad: readonly [why: string, regex: string][] = [
    ['bad', '(foo'],
    ['bad without its ends', '.*(foo.*'],
    ['known to JavaScript only', 'foo(?=x)'],
    ['referring back', '(a)\\1'],
    ['too long', `a{1}${'b'.repeat(1001)}`],
  ];
  for (const [why, regex] of bad) {
    it(`are left out with a warning: ${why}`, () => {
      const lookup = lookupOf({ bad: [regex], good: ['.*\\.good\\..*'] });
      assert.equal(lookup.warnings.length, 1, lookup.warnings.join());
      assert.match(lookup.warnings.join(), /^delivery service "bad": the host regex ".*" is ignored: ./s);
      assert.equal(lookup.find('x.good.test'), 'good');
    });
  }

  for (const regex of [
    '.*\\.foo-.*\\.bar\\..*',
    '(www\\.)?foo\\.test',
    '^[^.]+\\.[a-z]+\\.x\\..*$',
    '.*\\.(a|b)\\..*',
  ]) {
    it(`do not include common ones: ${regex}`, () => assert.deepEqual(lookupOf({ a: [regex] }).warnings, []));
  }

  it('include duplicates of another delivery service', () => {
    const lookup = lookupOf({ one: ['.*\\.x\\..*', '.*\\.x\\..*'], two: ['.*\\.x\\..*'] });
    assert.deepEqual(lookup.warnings, [
      'delivery service "two": the host regex ".*\\\\.x\\\\..*" is ignored: delivery service "one" already has it',
    ]);
    assert.equal(lookup.find('a.x.b'), 'one');
  });

  // A JavaScript regex would take days to match this host.
  for (const regex of ['(.*a){20}x', '(a+)+$', '^(a|aa|\\.)*$', '^((a*)b?)*$'])
    it(`do not include ones that would backtrack catastrophically in JavaScript: ${regex}`, () => {
      const lookup = lookupOf({ slow: [regex, 'x'] });
      assert.equal(lookup.find(`${'a'.repeat(100)}.${'a'.repeat(100)}.!`), null);
      assert.deepEqual(lookup.warnings, []);
    });
});

describe('the counter of a statistic', () => {
  const lookup = lookupOf({ demo: ['.*\\.demo\\..*'], 'dotted.id': [] });
  const byHost: readonly [name: string, counter: number | null][] = [
    ['plugin.remap_stats.edge.demo.cdn.test.out_bytes', 0],
    ['plugin.remap_stats.edge.demo.cdn.test.status_2xx', 1],
    ['plugin.remap_stats.edge.demo.cdn.test.status_5xx', 4],
    ['plugin.remap_stats.edge.demo.cdn.test.in_bytes', 5],
    ['plugin.remap_stats.edge.demo.cdn.test.status_unknown', null],
    ['plugin.remap_stats.edge.other.cdn.test.out_bytes', null],
    ['plugin.remap_stats.short', null],
    ['plugin.remap_stats.out_bytes', null],
    ['plugin.remap_stats.', null],
    ['plugin.other.edge.demo.cdn.test.out_bytes', null],
  ];
  for (const [name, counter] of byHost) {
    it(`${name} → ${counter ?? 'nothing'}`, () =>
      assert.equal(lookup.byHost(name)?.counter ?? null, counter));
  }

  it('is looked up by xmlId in astats-dsnames (D2)', () => {
    assert.deepEqual(lookup.byXmlId('plugin.remap_stats.demo.status_3xx'), { xmlId: 'demo', counter: 2 });
    assert.deepEqual(lookup.byXmlId('plugin.remap_stats.dotted.id.in_bytes'), {
      xmlId: 'dotted.id',
      counter: 5,
    });
    assert.equal(lookup.byXmlId('plugin.remap_stats.nobody.in_bytes'), null);
  });
});

describe('types and regexes of delivery services', () => {
  const [typed, untyped, silent] = ids('typed', 'untyped', 'silent');
  const config = {
    deliveryServices: new Map([
      [typed, { xmlId: typed, type: 'dns', hostRegexes: ['a'] }],
      [untyped, { xmlId: untyped, type: '', hostRegexes: ['ignored'] }],
      [silent, { xmlId: silent, type: '', hostRegexes: [] }],
    ]),
  } as unknown as MonitoringConfig;

  it('come from the snapshot where the monitoring config gives no type (D43)', () => {
    const document = {
      deliveryServices: {
        typed: { matchsets: [{ protocol: 'HTTP', matchlist: [{ regex: 'b', 'match-type': 'HOST' }] }] },
        untyped: {
          matchsets: [
            {
              protocol: 'HTTP',
              matchlist: [
                { regex: 'one', 'match-type': 'HOST' },
                { regex: 'not', 'match-type': 'HOST' },
              ],
            },
            { protocol: 'DNS', matchlist: [{ regex: 'path', 'match-type': 'PATH' }] },
            { protocol: 'HTTP', matchlist: [{ regex: 'two', 'match-type': 'HOST' }] },
          ],
        },
      },
    };
    assert.deepEqual(deliveryServiceHosts(config, decodeCrConfigServices(document)), [
      { xmlId: 'typed', type: 'DNS', regexes: ['a'] },
      { xmlId: 'untyped', type: 'HTTP', regexes: ['one', 'two'] },
      { xmlId: 'silent', type: null, regexes: [] },
    ]);
  });

  for (const document of [
    null,
    7,
    { deliveryServices: [] },
    { deliveryServices: { untyped: { matchsets: 'x' } } },
  ]) {
    it(`are empty if the snapshot is ${JSON.stringify(document)}`, () => {
      assert.deepEqual(deliveryServiceHosts(config, decodeCrConfigServices(document))[1], {
        xmlId: 'untyped',
        type: null,
        regexes: [],
      });
    });
  }
});
