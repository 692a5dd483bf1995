import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseQuery } from '../http/url.ts';
import { cacheFilter, filterQuery, passes, peerFilter, serviceFilter } from './stat-filters.ts';

const ofCaches = (text: string, argument = '') => cacheFilter(parseQuery(text), argument);
const ofServices = (text: string, argument = '') => serviceFilter(parseQuery(text), argument);

describe('a filter that cannot be parsed', () => {
  const cacheType = (type: string) => `invalid query parameter type '${type}' - valid types are: {edge, mid}`;
  const serviceType = (type: string) =>
    `invalid query parameter type '${type}' - valid types are: {http, dns}`;
  const cases: readonly [text: string, caches: string | null, services: string | null][] = [
    ['colour=red', "invalid query parameter 'colour'", "invalid query parameter 'colour'"],
    ['edge-1', "invalid query parameter 'edge-1'", "invalid query parameter 'edge-1'"],
    ['HC=1', "invalid query parameter 'HC'", "invalid query parameter 'HC'"],
    ['hosts=a', null, "invalid query parameter 'hosts'"],
    ['deliveryservices=a', "invalid query parameter 'deliveryservices'", null],
    ['type=origin', cacheType('origin'), serviceType('origin')],
    ['type=EDGE_7', null, serviceType('EDGE_7')],
    ['type=Dns', cacheType('Dns'), null],
    ['type=', cacheType(''), serviceType('')],
    ['type=mid&type=bad', null, serviceType('mid')],
    ['a=1&b=1&c=1&d=1&e=1&f=1&g=1&h=1', 'invalid query parameters', 'invalid query parameters'],
    ['hc=1&stats=a&wildcard=1&type=edge&hosts=b&cache=c&interfaceStats=d', null, 'invalid query parameters'],
  ];
  for (const [text, caches, services] of cases) {
    it(`is reported: ${text}`, () => {
      const problems = [ofCaches(text), ofServices(text)].map((filter) =>
        'problem' in filter ? filter.problem : null,
      );
      assert.deepEqual(problems, [caches, services]);
    });
  }
});

describe('a filter of caches', () => {
  const all = Number.POSITIVE_INFINITY;
  for (const [text, count] of [
    ['', 1],
    ['hc=3', 3],
    ['hc=0', all],
    ['hc=many', 1],
    ['hc=-2', 1],
    ['hc=', 1],
    ['hc=2.5', 1],
    ['hc=%2B2', 1],
    ['hc=18446744073709551616', 1],
    ['hc=2&hc=9', 2],
  ] as const) {
    it(`selects ${count} values with '${text}'`, () => {
      const filter = ofCaches(text);
      assert.equal('problem' in filter ? null : filter.historyCount, count);
    });
  }

  it('merges hosts, caches and the path', () => {
    const filter = ofCaches('hosts=a,b&cache=c', 'd');
    assert.deepEqual('problem' in filter ? null : filter.hosts, new Set(['a', 'b', 'c', 'd']));
  });

  it('is the same for another monitor, which gets the names of its caches', () => {
    for (const text of [
      'hc=0&stats=a,b&wildcard=1&interfaceStats=speed&type=MID&hosts=c',
      'stats=&hosts=c',
      'stats=&stats=a&hosts=c',
      'stats=a,&wildcard=1&hosts=c',
    ]) {
      const filter = ofCaches(text);
      assert.ok(!('problem' in filter), text);
      const hosts = new Set(['c']);
      assert.deepEqual(ofCaches(filterQuery(filter, hosts)), { ...filter, hosts }, text);
    }
  });
});

describe('a parameter with an empty value', () => {
  /** The hosts, delivery services or peers that a query selects. */
  const selected = {
    caches: (text: string) => {
      const filter = ofCaches(text);
      return 'problem' in filter ? filter.problem : filter.hosts;
    },
    services: (text: string) => {
      const filter = ofServices(text);
      return 'problem' in filter ? filter.problem : filter.names;
    },
    peers: (text: string) => {
      const filter = peerFilter(parseQuery(text), '');
      return 'problem' in filter ? filter.problem : filter.peers;
    },
  };
  const cases: readonly [kind: keyof typeof selected, text: string, names: readonly string[]][] = [
    ['caches', 'hc=', ['hc']],
    ['caches', 'stats=', ['stats']],
    ['caches', 'hc=1&wildcard=1&stats=', ['stats']],
    ['caches', 'wildcard', ['wildcard']],
    ['caches', 'interfaceStats=', ['interfaceStats']],
    ['caches', 'hosts=', ['', 'hosts']],
    ['caches', 'cache=&hosts=edge-1', ['edge-1', '', 'cache']],
    ['services', 'hc=1&wildcard=1&stats=', ['stats']],
    ['services', 'stats=&deliveryservices=a', ['a', 'stats']],
    ['services', 'deliveryservices=', ['', 'deliveryservices']],
    ['peers', 'stats=', ['stats']],
    ['peers', 'peers=', ['', 'peers']],
    ['peers', 'hc=', ['hc']],
  ];
  for (const [kind, text, names] of cases) {
    it(`adds its own name to the selected ${kind}: ${text}`, () => {
      assert.deepEqual(selected[kind](text), new Set(names));
    });
  }

  it('does not if it is given twice', () => {
    assert.equal(selected.caches('stats=&stats=a'), null);
  });
});

describe('a filter of statistics', () => {
  const cases: readonly [names: string[] | null, wildcard: boolean, name: string, passes: boolean][] = [
    [null, false, 'x', true],
    [['kbps'], false, 'kbps', true],
    [['kbps'], false, 'maxKbps', false],
    [['Kbps'], true, 'maxKbps', true],
    [['kbps'], true, 'maxKbps', false],
    [['a', 'b'], true, 'xbx', true],
  ];
  for (const [names, wildcard, name, expected] of cases) {
    it(`${names} ${wildcard ? 'in' : 'is'} ${name}: ${expected}`, () => {
      assert.equal(passes({ names: names === null ? null : new Set(names), wildcard }, name), expected);
    });
  }
});

it('a filter may have 200 names with wildcard, and any number without', () => {
  const isRefused = (count: number, wildcard: number) =>
    [ofCaches, ofServices].map(
      (read) => 'problem' in read(`wildcard=${wildcard}&stats=${Array(count).fill('a')}`),
    );
  assert.deepEqual(
    [isRefused(200, 1), isRefused(201, 1), isRefused(201, 0)],
    [
      [false, false],
      [true, true],
      [false, false],
    ],
  );
});

it('a filter keeps the labels of a Prometheus series together', () => {
  const names = ['ats.free{dev="a",mount="/"}', 'kbps'];
  const filter = ofCaches(`stats=${encodeURIComponent(names.join())}`);
  assert.deepEqual('stats' in filter && filter.stats.names, new Set(names));
});
