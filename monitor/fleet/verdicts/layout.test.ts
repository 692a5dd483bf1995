import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import type { ObservedCache } from './address.ts';
import { Layout } from './layout.ts';
import { toRuns } from './runs.ts';

const cachesOf = (...names: readonly string[]) => names.map((name) => ({ name, index: -1 }) as ObservedCache);

it('runs name exactly the chosen caches', () => {
  const caches = cachesOf(...Array.from({ length: 30 }, (_, index) => `edge-${index}`));
  const layout = new Layout([caches]);
  const holds = (chosen: ObservedCache[]): void =>
    assert.deepEqual(new Set(layout.cachesIn(toRuns(chosen.map(({ index }) => index)))), new Set(chosen));
  fc.assert(fc.property(fc.shuffledSubarray(caches), holds), { seed: 1 });
});

it('neighbours share a run, and a run beyond the end names nothing more', () => {
  assert.deepEqual(toRuns([7, 2, 3, 4]), [2, 3, 2, 1]);
  assert.equal(new Layout([cachesOf('a', 'b')]).cachesIn([1, 2 ** 40, 5, 5]).length, 1);
});

it('the hash changes with the order of the caches', () => {
  const hashOf = (...names: readonly string[]): string => new Layout([cachesOf(...names)]).hash;
  assert.equal(hashOf('a', 'b'), hashOf('a', 'b'));
  assert.notEqual(hashOf('a', 'b'), hashOf('b', 'a'));
});
