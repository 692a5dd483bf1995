import assert from 'node:assert/strict';
import { it } from 'node:test';
import { getOrCreate, keepOnly } from './maps.ts';

it('keepOnly removes the other entries of a map, and reports their values', () => {
  const map = new Map(Object.entries({ a: 1, b: 2, c: 3, d: 4 }));
  const removed: number[] = [];
  keepOnly(map, new Set(['d', 'a', 'x']), (value) => removed.push(value));
  assert.deepEqual([...map.keys()], ['a', 'd']);
  assert.deepEqual(removed, [2, 3]);
});

it('getOrCreate stores a new value once, and keeps falsy ones', () => {
  const map = new Map<string, number | null>([
    ['zero', 0],
    ['null', null],
  ]);
  let created = 0;
  const values = ['a', 'a', 'zero', 'null', 'b'].map((key) => getOrCreate(map, key, () => ++created));
  assert.deepEqual(values, [1, 1, 0, null, 2]);
  assert.deepEqual(Object.fromEntries(map), { zero: 0, null: null, a: 1, b: 2 });
});
