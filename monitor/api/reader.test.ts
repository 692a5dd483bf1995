import assert from 'node:assert/strict';
import { it } from 'node:test';
import { read, readCopy } from './reader.ts';
import { atMost, list, nullable, object, oneOf, string, timeMs, unchecked } from './shapes.ts';

const item = object({ kind: oneOf(['known']), atMs: nullable(timeMs('The time')) }, { note: string() });
const shape = object({ items: atMost(2, list(item)) }, { extra: unchecked(string()) });
const plain = { kind: 'known', atMs: null };

it('the members and values of a later release are accepted', () => {
  const later = { items: [{ ...plain, kind: 'new', more: 1 }], extra: 1 };
  assert.equal(read(shape, later), later);
});

it("a copy has only known members, short strings, and times on the reader's clock", () => {
  const items = [plain, { ...plain, atMs: 10, note: 'x'.repeat(3000), more: 1 }];
  assert.deepEqual(readCopy(shape, { items }, 5).items, [
    plain,
    { ...plain, atMs: 15, note: 'x'.repeat(2000) },
  ]);
});

for (const [items, message] of [
  [[plain, plain, plain], 'response.items is not a list of at most 2 items'],
  [[plain, { kind: 'known' }], 'response.items.atMs is not a time'],
  [[{ ...plain, note: null }], 'response.items.note is not a string'],
] as const)
  it(`a response is refused if ${message}`, () =>
    assert.throws(() => readCopy(shape, { items }), { message }));
