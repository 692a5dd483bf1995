import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { shareOut, UNASSIGNED } from './share-out.ts';

/**
 * `costs` has a row per group with a digit per item, or `-` if forbidden. `had` has each item's previous
 * group, or `-`.
 */
function shared(costs: readonly string[], had: string, loads = costs.map(() => 0)): string {
  const numbers = (text: string, none: number) => [...text].map((one) => (one === '-' ? none : Number(one)));
  const owners = shareOut({
    costs: costs.map((row) => Float64Array.from(numbers(row, Infinity))),
    loads,
    previous: Int32Array.from(numbers(had, UNASSIGNED)),
  });
  return [...owners].map((group) => (group === UNASSIGNED ? '-' : String(group))).join('');
}

describe('items are assigned', () => {
  const cases: readonly (readonly [
    what: string,
    costs: readonly string[],
    had: string,
    expected: string,
    loads?: number[],
  ])[] = [
    ['in turn, each group picking the cheapest that is left', ['1234', '1234'], '----', '0101'],
    [
      'in index order if they cost the same, even after others were taken',
      ['22122', '22222'],
      '-----',
      '10010',
    ],
    ['to the groups with the fewest items first', ['111', '111'], '---', '111', [3, 0]],
    ['to their previous groups', ['9999', '1111'], '0-1-', '0011'],
    ['but not to previous groups that are now forbidden to have them', ['-1', '11'], '00', '10'],
    [
      'evenly: a group that has two more gives one away, the cheapest for the other',
      ['1111', '3212'],
      '0000',
      '0110',
    ],
    ['to nobody, if nobody may have them', ['-1', '-1'], '--', '-0'],
    [
      'until they are as even as possible, also by groups that found nothing at first',
      ['1------', '1111111', '-111111'],
      '1222222',
      '0111222',
    ],
  ];
  for (const [what, costs, had, expected, loads] of cases) {
    it(what, () => assert.equal(shared(costs, had, loads), expected));
  }
});
