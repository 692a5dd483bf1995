import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { withoutSecrets } from './secrets.ts';

const SECRET = `pa"ss\\wo/rd %41 &+ü<😀>'`;

const html = (text: string): string =>
  text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

/** The encodings in which servers echo a string. */
const ENCODINGS: Readonly<Record<string, (text: string) => string>> = {
  'as it is': (text) => text,
  'as JSON': (text) => JSON.stringify(text).slice(1, -1),
  'as JSON in JSON': (text) => JSON.stringify(JSON.stringify(text)).slice(3, -3),
  'as JSON in ASCII': (text) =>
    JSON.stringify(text)
      .slice(1, -1)
      .replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  'in a URL': encodeURIComponent,
  'in a URL in a URL': (text) => encodeURIComponent(encodeURIComponent(text)),
  'in a form': (text) => new URLSearchParams({ p: text }).toString().slice(2),
  'in HTML': html,
  'as JSON in HTML': (text) => html(JSON.stringify(text).slice(1, -1)),
};

describe('a secret in a text', () => {
  for (const [how, write] of Object.entries(ENCODINGS)) {
    it(`is replaced if it is written ${how}`, () => {
      assert.equal(withoutSecrets(`a ${write(SECRET)} b`, [SECRET]), 'a ***** b');
    });
  }

  it('is replaced in base64, at any alignment', () => {
    for (const before of ['', 'a', 'ab', 'abc']) {
      for (const encoding of ['base64', 'base64url'] as const) {
        const text = Buffer.from(`${before}${SECRET}, and more`).toString(encoding);
        const shown = Buffer.from(withoutSecrets(text, [SECRET]).replace(/\*.*/, ''), encoding).toString();
        assert.equal(shown, before);
      }
    }
  });

  it('is replaced together with others that it contains', () => {
    assert.equal(withoutSecrets('abc-abcdef', ['abc', 'abcdef']), '*****-*****');
  });

  it('never appears in the result, for any secret', async () => {
    const secret = fc.string({ unit: fc.constantFrom(...'aZ7%&+/"\\ü😀<;#='), minLength: 6 });
    await fc.assert(
      fc.property(secret, fc.constantFrom(...Object.values(ENCODINGS)), (value, write) => {
        assert.ok(!withoutSecrets(`(${write(value)})`, [value]).includes(write(value)));
      }),
      { numRuns: 1000 },
    );
  });

  it('changes nothing else', async () => {
    const pieces = fc.constantFrom('&#', '&#x', '%', '\\u', ';', 'f', '9', 'd800', 'ff', ' ');
    const texts = fc.array(pieces).map((parts) => parts.join(''));
    await fc.assert(fc.property(texts, (text) => assert.equal(withoutSecrets(text, ['secret']), text)));
    const text = 'Invalid username or password.';
    assert.equal(withoutSecrets(text, []), text);
    assert.equal(withoutSecrets(text, ['']), text);
    assert.equal(withoutSecrets(text, ['secret']), text);
  });
});
