import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keepOnly } from './maps.ts';

it('keepOnly removes the other entries of a map, and reports their values', () => {
  const map = new Map(Object.entries({ a: 1, b: 2, c: 3, d: 4 }));
  const removed: number[] = [];
  keepOnly(map, new Set(['d', 'a', 'x']), (value) => removed.push(value));
  assert.deepEqual([...map.keys()], ['a', 'd']);
  assert.deepEqual(removed, [2, 3]);
});
