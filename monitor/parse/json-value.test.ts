import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readJsonObject } from './json-value.ts';
import { MAX_NESTING } from './limits.ts';

const nested = (levels: number, rest = '') =>
  `{"a":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}${rest}}`;

describe('the JSON of a payload', () => {
  it('is the first object; what follows is ignored', () => {
    for (const rest of ['', '\n', 'garbage', '{"a":2}', ']', '\0']) {
      assert.deepEqual(readJsonObject(` {"a":"}\\"{","b":[{}]}${rest}`), { a: '}"{', b: [{}] });
    }
  });

  it('may have any number of brackets that are not nested', () => {
    const flat = { a: '['.repeat(500), b: Array.from({ length: 500 }, () => [{}]) };
    assert.deepEqual(readJsonObject(JSON.stringify(flat)), flat);
  });

  it(`nests up to ${MAX_NESTING} levels`, () => {
    assert.doesNotThrow(() => readJsonObject(nested(MAX_NESTING)));
    assert.doesNotThrow(
      () => readJsonObject(`${nested(2)}${'['.repeat(1000)}`),
      'what follows does not count',
    );
    const reason = { message: `invalid JSON: nested deeper than ${MAX_NESTING} levels` };
    assert.throws(() => readJsonObject(nested(MAX_NESTING + 1)), reason);
    assert.throws(() => readJsonObject('['.repeat(3_000_000)), reason);
    assert.throws(() => readJsonObject('{"a":'.repeat(1_000_000)), reason);
  });

  const refused: readonly [text: string, reason: RegExp][] = [
    ['', /^EOF$/],
    [' \r\n', /^EOF$/],
    ['NOT JSON AT ALL', /^invalid JSON: Unexpected token/],
    ['{"ats": {"server": "9.2.1"},', /^invalid JSON: /],
    ['{"a":1,}{"b":2}', /^invalid JSON: /],
    ['{]}', /^invalid JSON: /],
    ['\ufeff{}', /^invalid JSON: /],
    ['null', /^invalid JSON: expected an object, got null$/],
    ['[{}]', /^invalid JSON: expected an object, got array$/],
    ['7', /^invalid JSON: expected an object, got number$/],
    ['"ats"', /^invalid JSON: expected an object, got string$/],
  ];
  for (const [text, reason] of refused) {
    it(`'${text.trim()}' is refused: ${reason.source}`, () => {
      assert.throws(() => readJsonObject(text), { message: reason });
    });
  }
});
