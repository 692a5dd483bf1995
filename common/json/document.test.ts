import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { JsonDocumentError, parseJson, topLevelValue } from './document.ts';

const find = (text: string) => topLevelValue(Buffer.from(text), 'response')?.toString();

test('the value of response is found, byte for byte', () => {
  for (const [document, value] of [
    ['{"response":{"a":1.00}}', '{"a":1.00}'],
    [' { "alerts" : [ "}" , {"response":3} ] , "response" : [ 1 , "\\"]" ] } ', '[ 1 , "\\"]" ]'],
    ['{"RESPONSE":null}', 'null'],
    ['{"\\u0072esponse":"é"}', '"é"'],
    ['{"response":1,"Response":-2e3}', '-2e3'],
    ['{"response":true,"x":"a\\\\"}', 'true'],
  ] as const) {
    assert.equal(find(document), value, document);
  }
});

test('a document without response has no value', () => {
  assert.equal(find('{}'), undefined);
  assert.equal(find('{"a":{"response":1}}'), undefined);
});

test('a document that is not an object, or is truncated, is refused with the offset', () => {
  for (const document of [
    '',
    '[]',
    '<html>',
    '{"response":',
    '{"response":{"a":1}',
    '{"a"}',
    '{"a":1',
    '{} x',
    '{"a":,}',
    '{"a',
    '{,}',
  ]) {
    assert.throws(() => find(document), JsonDocumentError, document);
  }
  assert.throws(() => find('<html>gateway'), {
    message: 'not a JSON object: expected a JSON object at byte 0, but there is "<"',
  });
});

test('an error about JSON does not quote it', () => {
  for (const text of [
    'secret',
    '{"a":secret',
    '"secret',
    '{"secret"',
    '["secret" secret',
    '{"a": "secret" "b"',
  ]) {
    assert.throws(
      () => parseJson(text),
      ({ message }: Error) => message !== '' && !message.includes('secr'),
      text,
    );
  }
  assert.throws(() => parseJson('{"a": <b>}'), { message: "Unexpected token '<'" });
});

test('it agrees with JSON.parse on any object', async () => {
  await fc.assert(
    fc.property(
      fc.dictionary(fc.string(), fc.jsonValue()),
      fc.jsonValue(),
      fc.boolean(),
      (others, value, indent) => {
        const rest = Object.entries(others).filter(([key]) => key.toLowerCase() !== 'response');
        const document = JSON.stringify(
          { ...Object.fromEntries(rest), response: value },
          null,
          indent ? 2 : 0,
        );
        assert.deepEqual(JSON.parse(find(document) ?? ''), JSON.parse(JSON.stringify(value)));
      },
    ),
  );
});

test('deep nesting and large documents need neither a deep stack nor quadratic time', () => {
  const deep = '['.repeat(500_000) + ']'.repeat(500_000);
  assert.equal(find(`{"x":${deep},"response":${deep}}`)?.length, deep.length);
});
