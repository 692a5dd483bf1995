import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { nameFinder, typedNames } from './typed-names.ts';

describe('a list of names that a person has typed', () => {
  const lists: readonly (readonly [text: string, names: readonly string[]])[] = [
    ['edge-1, edge-2', ['edge-1', 'edge-2']],
    [' edge-1,,edge-2 , ', ['edge-1', 'edge-2']],
    ['edge-1 edge-2\nedge-3', ['edge-1', 'edge-2', 'edge-3']],
    ['', []],
    [' , ', []],
  ];
  for (const [text, names] of lists) {
    it(`${JSON.stringify(text)} has ${names.length} names`, () => {
      assert.deepEqual(typedNames(text), names);
    });
  }

  it('finds names in any case, unless the match is ambiguous', () => {
    const find = nameFinder(['Paris', 'lyon', 'LYON', 'lyon']);
    assert.equal(find('paris'), 'Paris');
    assert.equal(find('LYON'), 'LYON');
    assert.equal(find('lyon'), 'lyon');
    assert.equal(find('Lyon'), null);
    assert.equal(find('pari'), null);
  });
});
