import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { byByteOrder, stableHash } from './strings.ts';

test('strings are ordered by their UTF-8 bytes', async () => {
  const unit = fc.constantFrom(
    'a',
    'B',
    '-',
    '\u00e9',
    '\ud7ff',
    '\ue000',
    '\uff5e',
    '\u{10000}',
    '\u{1f600}',
  );
  const text = fc.array(unit, { maxLength: 4 }).map((units) => units.join(''));
  await fc.assert(
    fc.property(text, text, (a, b) => {
      assert.equal(Math.sign(byByteOrder(a, b)), Buffer.compare(Buffer.from(a), Buffer.from(b)));
    }),
  );
});

test('characters beyond U+FFFF come last, unlike in the default sort order', () => {
  const names = ['\u{1f600}', '\uff5e', 'b', 'B', 'a-2', 'a-10', 'a', ''];
  assert.deepEqual([...names].sort(byByteOrder), ['', 'B', 'a', 'a-10', 'a-2', 'b', '\uff5e', '\u{1f600}']);
  assert.deepEqual([...names].sort().at(-1), '\uff5e');
});

test('hashes never change: the operator and running monitors have to agree on them', () => {
  const known: readonly (readonly [text: string, hash: number])[] = [
    ['', 2872998923],
    ['edge-1', 1384272833],
    ['cg-london', 2068271129],
    ['emea-0', 3779508303],
  ];
  for (const [text, hash] of known) assert.equal(stableHash(text), hash, text);
});
