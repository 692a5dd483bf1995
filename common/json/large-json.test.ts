import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { randomRuns } from '../testing/full-run.ts';
import { finish } from '../work.ts';
import { keysOf } from './fields.ts';
import { parseLargeJson } from './large-json.ts';

const LIMITS = { maxDepth: 64, maxValues: 1_000_000, parse: JSON.parse };

const parsed = (text: string, partBytes: number, options = {}) =>
  finish(parseLargeJson(Buffer.from(text), { ...LIMITS, ...options }, partBytes));

/** Returns the value with ordinary prototypes, or undefined if the text is refused. */
function outcome(read: () => unknown) {
  try {
    return JSON.parse(JSON.stringify(read()));
  } catch {
    return undefined;
  }
}

const text = fc.string({ unit: fc.constantFrom('a', '"', '\\', ',', ']', '}', '{', 'é', '\n') });
const key = fc.oneof(text, fc.constantFrom('__proto__', 'constructor', '', '1'));
const { container } = fc.letrec((tie) => ({
  value: fc.oneof({ depthSize: 'medium' }, fc.integer(), text, fc.constant(null), tie('container')),
  container: fc.oneof(
    fc.array(tie('value'), { maxLength: 5 }),
    fc.array(fc.tuple(key, tie('value')), { maxLength: 5 }).map(Object.fromEntries),
  ),
}));
const document = fc.tuple(container, fc.nat(1)).map(([value, indent]) => JSON.stringify(value, null, indent));
const partBytes = fc.nat(40);

describe('JSON that is parsed in parts', () => {
  it('equals what JSON.parse reads, whatever the size of the parts', async () => {
    const property = fc.property(document, partBytes, (json, size) => {
      const { value, end } = parsed(` ${json} and more`, size);
      assert.equal(end, Buffer.byteLength(json) + 1);
      assert.deepEqual(JSON.parse(JSON.stringify(value)), JSON.parse(json));
      assert.deepEqual(keysOf(value as object).toSorted(), Object.keys(value as object).sort());
    });
    await fc.assert(property, randomRuns(500, 50_000));
  });

  it('is refused exactly if JSON.parse refuses it', async () => {
    const added = fc.constantFrom('', ',', ':', '"', '[', ']', '{', '}', ' ', '0', '\\', '[]', '"":');
    const property = fc.property(
      document,
      partBytes,
      fc.nat(),
      fc.nat(2),
      added,
      (json, size, at, cut, more) => {
        const place = 1 + (at % (json.length - 1));
        const damaged = json.slice(0, place) + more + json.slice(place + cut);
        const whole = () => {
          const { value, end } = parsed(damaged, size);
          assert.equal(Buffer.from(damaged).toString('utf8', end).trim(), '');
          return value;
        };
        assert.deepEqual(
          outcome(whole),
          outcome(() => JSON.parse(damaged)),
        );
      },
    );
    await fc.assert(property, randomRuns(3000, 300_000));
  });

  it('has long strings cut, but never within an escape', () => {
    const long = ['x'.repeat(30), `${'x'.repeat(17)}\\u00e9xxxx`, '\\\\'.repeat(30)];
    const json = `{"a":1,"b":[${long.map((each) => `"${each}"`)}],"c":2}`;
    assert.deepEqual(
      outcome(() => parsed(json, 1000, { maxStringBytes: 20 }).value),
      { a: 1, b: ['x'.repeat(20), 'x'.repeat(17), ''], c: 2 },
    );
  });

  it('is condensed member by member', () => {
    const json = JSON.stringify({ servers: { a: { status: 'up', more: [1, 2] }, b: { status: 'down' } } });
    const condense = (path: string[], value: { status: string }) =>
      path.join() === 'servers' ? value.status : value;
    assert.deepEqual(
      outcome(() => parsed(json, 0, { condense }).value),
      { servers: { a: 'up', b: 'down' } },
    );
  });

  it('is refused with too many values before any part is parsed', () => {
    const parse = () => assert.fail('parsed');
    const json = JSON.stringify(new Array(100_000).fill(1));
    assert.throws(() => parsed(json, 100, { maxValues: 1000, parse }), /more than 1000 values/);
    assert.throws(() => parsed('['.repeat(65), 100), /nested deeper than 64 levels/);
  });
});
