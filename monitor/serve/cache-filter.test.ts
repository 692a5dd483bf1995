import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName } from '../../common/ids.ts';
import { ownValues } from '../fleet/values/cache-values.ts';
import { cacheServer, recordError, recordGood, statesOf } from '../testing/configs.ts';
import { CACHE_FILTERS, hasFilter } from './cache-filter.ts';
import { isStreamed } from './http/reply.ts';
import { ignoredParameters, parseQuery } from './http/url.ts';
import { NO_MARKS } from './protection-marks.ts';
import { type CacheTableSource, cacheTable, filteredCacheTable } from './web-ui/caches.ts';

describe('the filters of /api/caches', () => {
  const cachegroup = cachegroupName('Paris');
  const states = statesOf({
    caches: [
      cacheServer('a'),
      cacheServer('b'),
      cacheServer('C', { cachegroup }),
      cacheServer('d', { cachegroup }),
    ],
  });
  recordGood(states, 'a', 1000);
  for (const name of ['b', 'C']) recordError(states, name, 1000, 'gone');
  const source: CacheTableSource = {
    caches: states.configured,
    isAvailable: ({ verdict }) => verdict?.isAvailable ?? false,
    isDisputed: ({ monitored }) => monitored.name === 'b',
    marksOf: () => NO_MARKS,
    sinceOf: () => null,
    valuesOf: ownValues,
  };
  const whole = JSON.parse(cacheTable(source));

  for (const [query, names] of [
    ['state=down', 'b C'],
    ['state=DOWN,+unknown', 'b C d'],
    ['state=available&state=unknown', 'a d'],
    ['cachegroup=paris', 'C d'],
    ['name=c,A,', 'a C'],
    ['state=down&cachegroup=Paris', 'C'],
    ['state=&name=b', 'b'],
    ['name=b.', 'b'],
    ['name=nobody', ''],
    ['cachegroup=Par', ''],
  ] as const) {
    it(`${query} selects "${names}" from the whole table`, () => {
      const { body } = filteredCacheTable(parseQuery(query), source);
      assert.ok(isStreamed(body));
      const isWanted = (name: string): boolean => names.split(' ').includes(name);
      assert.deepEqual(JSON.parse([...(body.pieces as Iterable<string>)].join('')), {
        ...whole,
        rows: whole.rows.filter(([name]: [string]) => isWanted(name)),
        disputed: whole.disputed.filter(isWanted),
      });
    });
  }

  it('an unknown state is refused, even beside a known one', () => {
    const { status, body } = filteredCacheTable(parseQuery('state=down,up'), source);
    assert.deepEqual([status, body], [400, 'unknown state "up"; the states are available, down, unknown\n']);
  });

  it('empty values leave the request to the shared table', () => {
    assert.deepEqual(['', 'state=&name=,', '_=1', 'name=a'].map(parseQuery).map(hasFilter), [
      false,
      false,
      false,
      true,
    ]);
  });

  for (const [query, ignored] of [
    ['state=down&&name=a&_=123', []],
    ['t=1&t=2&1700000000', ['t', '1700000000']],
    ['State=down', ['State']],
    ['state=down;name=a', ['state=down;name=a']],
    ['name=100%', ['name=100%']],
  ] as const) {
    it(`${query} ignores [${ignored}]`, () =>
      assert.deepEqual(ignoredParameters(query, CACHE_FILTERS), ignored));
  }

  it('too many parameters are refused', () => {
    assert.match(String(ignoredParameters('name=a&'.repeat(1001), CACHE_FILTERS)), /at most 1000 parameters/);
  });
});
