import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TableThrottle } from './routes.ts';

/** The seconds of one minute in which there is a new version. */
function versions(caches: number, verdictsAt: (second: number) => number): number[] {
  const pace = new TableThrottle();
  let last = 0;
  return Array.from({ length: 60 }, (_, second) => second).filter((second) => {
    const before = last;
    last = pace.advance(caches, verdictsAt(second), second * 1000);
    return last !== before;
  });
}

it('tables of 10,000 caches are rebuilt every ten seconds', () => {
  assert.deepEqual(
    versions(10_000, () => 0),
    [0, 10, 20, 30, 40, 50],
  );
});

it('a changed verdict does not wait for that', () => {
  assert.deepEqual(
    versions(10_000, (second) => Number(second >= 33)),
    [0, 10, 20, 30, 33, 43, 53],
  );
});

it('verdicts that keep changing get only a few early versions', () => {
  assert.deepEqual(versions(10_000, (second) => second).slice(0, 3), [0, 3, 6]);
  assert.ok(versions(10_000, (second) => second).length <= 10);
});

it('tables of a small CDN are rebuilt every second', () => {
  assert.equal(versions(0, () => 0).length, 60);
});
