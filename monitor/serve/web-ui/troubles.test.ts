import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Reach } from '../../api/map-routes.ts';
import { failingGroups } from './troubles.ts';

const cases: [what: string, amer: Reach[], apac: Reach[], failing: string[]][] = [
  ['all fail', ['no', 'no'], ['no', 'unknown'], ['amer', 'apac']],
  ['one reaches a cachegroup', ['no', 'no'], ['no', 'yes'], []],
  ['some members of one reach a cachegroup', ['no', 'no'], ['partly', 'no'], []],
  ['one is not heard', ['no', 'no'], ['unknown', 'unknown'], ['amer']],
  ['none is heard', ['unknown', 'unknown'], ['unknown', 'unknown'], []],
];
for (const [what, amer, apac, failing] of cases)
  it(`the other groups that fail too, if ${what}: ${failing.join(', ') || 'none'}`, () => {
    const rows = { emea: ['no', 'no'] as Reach[], amer, apac };
    const groups = Object.entries(rows).map(([name, cachegroups]) => ({
      name,
      cachegroups,
      isHeard: true,
      groups: [],
    }));
    assert.deepEqual(failingGroups({ cachegroups: ['london', 'tokyo'], groups }, 'emea'), failing);
  });
