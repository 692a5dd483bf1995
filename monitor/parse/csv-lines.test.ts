import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { forEachCsvLine } from './csv-lines.ts';

function linesOf(text: string): [string, string][] {
  const lines: [string, string][] = [];
  forEachCsvLine(text, (key, value) => lines.push([key, value]));
  return lines;
}

describe('CSV lines', () => {
  const tables: readonly [text: string, lines: [string, string][]][] = [
    ['', []],
    [
      'a,1\nb,2',
      [
        ['a', '1'],
        ['b', '2'],
      ],
    ],
    [
      'a,1\r\nb,2\r\n',
      [
        ['a', '1'],
        ['b', '2'],
      ],
    ],
    [
      'no comma\na,1\n\nneither\nb,2,3\nnor this',
      [
        ['a', '1'],
        ['b', '2,3'],
      ],
    ],
    [
      ',7\nx,\n',
      [
        ['', '7'],
        ['x', ''],
      ],
    ],
  ];
  for (const [text, lines] of tables) {
    it(JSON.stringify(text), () => assert.deepEqual(linesOf(text), lines));
  }

  it('may be longer than 64 KiB', () => {
    const long = 'x'.repeat(100_000);
    assert.deepEqual(linesOf(`${long},1\nb,2`), [
      [long, '1'],
      ['b', '2'],
    ]);
  });
});
