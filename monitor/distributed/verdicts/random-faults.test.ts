import assert from 'node:assert/strict';
import { it } from 'node:test';
import { randomRuns, seed } from '../../../common/testing/full-run.ts';
import { runSeed } from '../testing/promises.ts';

const KINDS = [
  { kind: 'groups', ...randomRuns(200, 10_000) },
  { kind: 'sites', ...randomRuns(40, 3000) },
];

for (const { kind, numRuns } of KINDS) {
  it(`monitors keep their promises in ${numRuns} random CDNs with ${kind} and random faults, from seed ${seed}`, () => {
    const counts = { healthy: 0, kept: 0, down: 0, status: 0 };
    for (let run = 0; run < numRuns; run++) runSeed(seed + run, counts, kind === 'sites');
    for (const [promise, count] of Object.entries(counts))
      assert.ok(count > numRuns, `few checks of "${promise}"`);
  });
}
