import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bodyKind } from './content-type.ts';

describe('the Content-Type', () => {
  const known: readonly [contentType: string, kind: string][] = [
    ['', 'json'],
    ['text/json', 'json'],
    ['text/javascript', 'json'],
    ['application/json', 'json'],
    ['application/json; charset=utf-8', 'json'],
    ['Text/JSON', 'json'],
    ['text/csv', 'csv'],
    ['TEXT/CSV;header=absent', 'csv'],
  ];
  for (const [contentType, kind] of known) {
    it(`'${contentType}' means ${kind}`, () => assert.equal(bodyKind(contentType, 'astats'), kind));
  }

  for (const contentType of [
    'text/html',
    'text/plain; charset=utf-8',
    'Application/XML',
    'json',
    'text/csvx',
  ]) {
    it(`'${contentType}' is refused and quoted unchanged`, () => {
      assert.throws(() => bodyKind(contentType, 'statsOverHTTP'), {
        message: `stats Content-Type (${contentType}) can not be parsed by statsOverHTTP`,
      });
    });
  }
});
