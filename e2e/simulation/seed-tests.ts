import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Kind } from './random-cdn.ts';
import { runSeed } from './random-run.ts';

/** The number of seeds of each kind that `npm test` runs. */
export const SAMPLE: Readonly<Record<Kind, number>> = {
  sequences: 3,
  crashes: 2,
  legacy: 1,
  busy: 1,
  groups: 2,
  sites: 2,
  mixed: 4,
  outages: 2,
  snapshots: 2,
  peaks: 1,
};

export const seedsFrom = (first: number, length: number): number[] =>
  Array.from({ length }, (_, index) => first + index);

/**
 * Adds one test for each seed, so that a failure shows immediately.
 * @returns how often each check has applied; it fills while the tests run
 */
export function testSeeds(kind: Kind, seeds: readonly number[]): ReadonlyMap<string, number> {
  const totals = new Map<string, number>();
  for (const seed of seeds) {
    it(`monitors are right in the random CDN ${kind} ${seed}`, async () => {
      const { failure, counts } = await runSeed(kind, seed);
      for (const [check, count] of counts) totals.set(check, (totals.get(check) ?? 0) + count);
      if (failure !== null) assert.fail(failure);
    });
  }
  return totals;
}
