import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { booleanField, integerField, objectField, stringField } from './json-fields.ts';

describe('the deprecated field readers', () => {
  const readers = [
    [stringField, 'eth0', '', 'a string'],
    [integerField, -7, 0, 'an integer'],
    [booleanField, true, false, 'a boolean'],
    [objectField, { hits: 1 }, {}, 'an object'],
  ] as const;
  for (const [read, value, zero, wanted] of readers) {
    it(`read ${wanted} by its name in any case, and refuse other types`, () => {
      assert.deepEqual(read({ FIELD: value }, 'field'), value);
      assert.deepEqual([read({}, 'field'), read({ field: null }, 'field')], [zero, zero]);
      assert.throws(() => read({ field: [] }, 'field'), {
        message: `field 'field' must be ${wanted}, got array`,
      });
    });
  }

  it('refuse a number that is not a 64-bit integer', () => {
    for (const mbps of [1.5, 1e300])
      assert.throws(() => integerField({ mbps }, 'mbps'), {
        message: `field 'mbps' must be an integer of 64 bits, got ${mbps}`,
      });
  });
});
