import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TIMESTAMP_STAT, timestampOf } from './timestamp.ts';

const dated = (value: unknown) => new Map([[TIMESTAMP_STAT, value]]);

describe('the timestamp of a payload', () => {
  it('is null if there is none', () => assert.equal(timestampOf(new Map()), null));

  for (const value of [1_700_000_000_123, '1700000000123']) {
    it(`is milliseconds, as a ${typeof value}`, () =>
      assert.equal(timestampOf(dated(value)), 1_700_000_000_123));
  }

  for (const value of [
    -1,
    1.5,
    1e300,
    Number.NaN,
    '',
    '-1',
    '1.5',
    '1.7e12',
    ' 1',
    'now',
    '9'.repeat(19),
    null,
    true,
    {},
    [],
  ]) {
    it(`is ignored if it is ${JSON.stringify(value)} (${typeof value})`, () => {
      assert.equal(timestampOf(dated(value)), null);
    });
  }
});
