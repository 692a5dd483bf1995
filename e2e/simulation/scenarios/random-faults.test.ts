/** Continues with the seeds after those of `random-sample.test.ts`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isFullRun, seed } from '../../../common/testing/full-run.ts';
import { SAMPLE, seedsFrom, testSeeds } from '../seed-tests.ts';

const PROMISES = ['healthy', 'kept', 'down', 'status'];
const SCORES = ['changes of mind, groups', 'changes of mind, legacy mode'];
const CLOSED_PORTS = ['reads in which a closed port is avoided'];
const COMPARISONS = ['cache up', 'cache down', 'service up'];

/**
 * Most faults show in `mixed`. CI adds the `chosen` seeds, because few CDNs use the checks "kept" and "status". The
 * full run has `fixed` seeds from 1, and `drawn` new ones.
 */
const KINDS = [
  { kind: 'sequences', checks: ['healthy', 'down'], inCi: 30, chosen: [], fixed: 30, drawn: 1000 },
  { kind: 'crashes', checks: ['healthy', 'down'], inCi: 12, chosen: [], fixed: 20, drawn: 500 },
  { kind: 'legacy', checks: ['healthy', 'down'], inCi: 8, chosen: [], fixed: 20, drawn: 500 },
  { kind: 'busy', checks: ['healthy', 'down'], inCi: 6, chosen: [], fixed: 20, drawn: 500 },
  { kind: 'groups', checks: PROMISES, inCi: 6, chosen: [10, 25], fixed: 200, drawn: 1000 },
  { kind: 'sites', checks: PROMISES, inCi: 4, chosen: [9, 13, 14], fixed: 40, drawn: 300 },
  { kind: 'mixed', checks: COMPARISONS, inCi: 20, chosen: [], fixed: 20, drawn: 700 },
  { kind: 'outages', checks: SCORES, inCi: 20, chosen: [], fixed: 20, drawn: 500 },
  { kind: 'snapshots', checks: CLOSED_PORTS, inCi: 15, chosen: [], fixed: 20, drawn: 500 },
  { kind: 'peaks', checks: ['healthy', 'down', 'minimum'], inCi: 8, chosen: [], fixed: 20, drawn: 500 },
] as const;

/** With `SHARE=2/3`, this is the second of three processes that share the seeds. */
const [share = 1, shares = 1] = process.env['SHARE']?.split('/').map(Number) ?? [];

for (const { kind, checks, inCi, chosen, fixed, drawn } of KINDS) {
  const all = isFullRun
    ? [...seedsFrom(seed, drawn), ...seedsFrom(1, fixed)]
    : [...seedsFrom(seed, inCi), ...chosen];
  const seeds = [...new Set(all)].slice(SAMPLE[kind]).filter((_, index) => index % shares === share - 1);
  const totals = testSeeds(kind, seeds);

  it(`the random CDNs of the kind ${kind} use every check`, () => {
    for (const check of checks)
      assert.ok((totals.get(check) ?? 0) > seeds.length, `few checks of "${check}"`);
  });
}
