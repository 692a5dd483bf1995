import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatenated, finish, inBatches, STEP_ITEMS, sorted } from './work.ts';

describe('work in steps', () => {
  it('sorts like toSorted, and keeps the order of equal items', () => {
    for (const length of [0, 1, STEP_ITEMS + 1, 5 * STEP_ITEMS + 3]) {
      const items = Array.from({ length }, (_, index) => ({ index, key: (index * 7919) % 101 }));
      const byKey = (a: { key: number }, b: { key: number }) => a.key - b.key;
      assert.deepEqual(finish(sorted(items, byKey)), items.toSorted(byKey));
    }
  });

  it('joins buffers like Buffer.concat', () => {
    const parts = [Buffer.from('a'), Buffer.alloc(0), Buffer.alloc(2.5 * 2 ** 20, 'xyz'), Buffer.from('b')];
    assert.ok(finish(concatenated(parts)).equals(Buffer.concat(parts)));
  });

  it('passes all items in batches, and one empty batch if there are none', () => {
    const sizes = (length: number) => {
      const all: number[] = [];
      finish(inBatches(Array.from({ length }), (batch) => all.push(batch.length)));
      return all;
    };
    assert.deepEqual([0, STEP_ITEMS, STEP_ITEMS + 1].map(sizes), [[0], [STEP_ITEMS], [STEP_ITEMS, 1]]);
  });
});
