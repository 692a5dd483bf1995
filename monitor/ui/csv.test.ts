import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Cell, csvText } from './page/csv.ts';

const cases: [cell: Cell, text: string][] = [
  ['edge-1', 'edge-1'],
  [-1.5, '-1.5'],
  [null, ''],
  [false, 'false'],
  ['a, "b"', '"a, ""b"""'],
  ['two\nlines', '"two\nlines"'],
  ['=1+1', "'=1+1"],
  ['+1', "'+1"],
  ['-1', "'-1"],
  ['@SUM(A1)', "'@SUM(A1)"],
  ['  =1', "'  =1"],
  ['a;=1', `"a;'=1"`],
  ['a\t=1', `"a\t'=1"`],
];
for (const [cell, text] of cases) {
  it(`the CSV cell of ${JSON.stringify(cell)} is ${JSON.stringify(text)}`, () =>
    assert.equal(csvText({ a: () => 1, b: (item: Cell) => item }, [cell]), `a,b\r\n1,${text}\r\n`));
}
