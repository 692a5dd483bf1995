import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../common/work.ts';
import { type PayloadStats, tabulate } from './payload-stats.ts';

describe('a table of statistics', () => {
  const stats = new Map<string, unknown>([
    ['hits', 7],
    ['nested', {}],
    ['version', '9.2'],
    ['misses', 1],
  ]);
  const withoutKeys: PayloadStats = {
    get: (name) => stats.get(name),
    forEach: (visitor) => stats.forEach(visitor),
  };

  for (const [what, view] of [
    ['a map', stats],
    ['a view without `keys`', withoutKeys],
  ] as const) {
    it(`has the first scalar values of ${what}`, () => {
      const table = finish(tabulate(view, 2));
      assert.deepEqual(
        table.keys().map((name) => [name, table.get(name)]),
        [
          ['hits', 7],
          ['version', '9.2'],
        ],
      );
    });
  }
});
