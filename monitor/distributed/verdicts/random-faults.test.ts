import assert from 'node:assert/strict';
import { it } from 'node:test';
import { randomRuns, seed } from '../../../common/testing/full-run.ts';
import { runSeed } from '../testing/random-run.ts';

const PROMISES = ['healthy', 'kept', 'down', 'status'];

const KINDS = [
  { kind: 'groups', checks: PROMISES, ...randomRuns(200, 1000) },
  { kind: 'sites', checks: PROMISES, ...randomRuns(40, 300) },
  { kind: 'mixed', checks: ['cache up', 'cache down', 'service up'], ...randomRuns(12, 700) },
] as const;

/** With `SHARE=2/3`, this is the second of three processes that share the seeds. */
const [share = 1, shares = 1] = process.env['SHARE']?.split('/').map(Number) ?? [];

for (const { kind, checks, numRuns } of KINDS) {
  it(`monitors are right in ${numRuns} random CDNs of the kind ${kind}, from seed ${seed}`, async () => {
    const totals = new Map<string, number>();
    const messages: string[] = [];
    for (let run = share - 1; run < numRuns; run += shares) {
      const { failure, counts } = await runSeed(kind, seed + run);
      if (failure !== null) messages.push(failure);
      for (const [check, count] of counts) totals.set(check, (totals.get(check) ?? 0) + count);
    }
    if (messages.length > 0) assert.fail(messages.join('\n\n'));
    for (const check of checks)
      assert.ok((totals.get(check) ?? 0) > numRuns / shares, `few checks of "${check}"`);
  });
}
