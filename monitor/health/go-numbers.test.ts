import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { float64, floatText, int64, lossyNumber, twoDecimals, uint64, valueText } from './go-numbers.ts';

describe('a number for Go clients', () => {
  const cases: readonly [value: number, asInt64: string, asUint64: string, asFloat64: string][] = [
    [1_778_126_706_789.5, '1778126706789', '1778126706789', '1778126706789.5'],
    [-1, '-1', '0', '-1'],
    [-0.5, '0', '0', '-0.5'],
    [2 ** 64, '9223372036854775000', '9223372036854775000', '18446744073709552000'],
    [Number.NaN, '0', '0', '0'],
    [Number.NEGATIVE_INFINITY, '-9223372036854775000', '0', '-1.7976931348623157e+308'],
  ];
  for (const [value, ...texts] of cases) {
    it(`${value} is ${texts.join(', ')}`, () => {
      assert.deepEqual(
        [int64, uint64, float64].map((type) => JSON.stringify(type(value))),
        texts,
      );
    });
  }

  it('is always in the range of 64 bits, without an exponent', async () => {
    await fc.assert(
      fc.property(fc.double(), (value) => {
        const whole = BigInt(String(int64(value)));
        return BigInt.asIntN(64, whole) === whole;
      }),
    );
  });
});

describe('a number with two decimals', () => {
  const table: readonly [value: number, text: string][] = [
    [0, '0.00'],
    [-0, '0.00'],
    [25, '25.00'],
    [30.5, '30.50'],
    [0.125, '0.12'],
    [0.375, '0.38'],
    [0.625, '0.62'],
    [0.875, '0.88'],
    [1.125, '1.12'],
    [-0.125, '-0.12'],
    [-0.375, '-0.38'],
    [-2.625, '-2.62'],
    [2.675, '2.67'],
    [1.005, '1.00'],
    [0.005, '0.01'],
    [0.015, '0.01'],
    [0.995, '0.99'],
    [-0.001, '-0.00'],
    [5e-324, '0.00'],
    [2 ** 49 + 0.125, '562949953421312.12'],
    [2 ** 49 + 0.375, '562949953421312.38'],
    [2 ** 53 - 1, '9007199254740991.00'],
    [1e21, '1000000000000000000000.00'],
    [-1e21, '-1000000000000000000000.00'],
    [1e23, '99999999999999991611392.00'],
    [2 ** 64, '18446744073709551616.00'],
    [Number.NaN, 'NaN'],
    [Infinity, '+Inf'],
    [-Infinity, '-Inf'],
  ];
  for (const [value, text] of table) {
    it(`${Object.is(value, -0) ? '-0' : value} is ${text}`, () => assert.equal(twoDecimals(value), text));
  }

  it('is the exact binary value rounded half to even, whatever the value', async () => {
    const eighths = fc.maxSafeInteger().map((n) => n / 8);
    const thousandths = fc.integer().map((n) => n / 1000);
    const finite = fc.double({ noNaN: true, noDefaultInfinity: true });
    await fc.assert(
      fc.property(fc.oneof(eighths, thousandths, finite), (value) => {
        assert.equal(twoDecimals(value), exactly(value));
      }),
      { numRuns: 2000 },
    );
  });
});

/** Computes the expected text from the bits of the double, using only integers. */
function exactly(value: number): string {
  const bits = new BigUint64Array(Float64Array.of(value).buffer)[0] ?? 0n;
  const exponent = Number((bits >> 52n) & 0x7ffn);
  const fraction = bits & (2n ** 52n - 1n);
  const mantissa = exponent === 0 ? fraction : fraction + 2n ** 52n;
  const shift = BigInt(Math.max(exponent, 1) - 1075);
  const numerator = 100n * mantissa * (shift > 0n ? 2n ** shift : 1n);
  const denominator = shift < 0n ? 2n ** -shift : 1n;
  let hundredths = numerator / denominator;
  const twiceRest = 2n * (numerator % denominator);
  if (twiceRest > denominator || (twiceRest === denominator && hundredths % 2n === 1n)) hundredths++;
  const digits = hundredths.toString().padStart(3, '0');
  return `${value < 0 ? '-' : ''}${digits.slice(0, -2)}.${digits.slice(-2)}`;
}

describe('the CacheStats text', () => {
  const cases: readonly [value: number | string | boolean | null | bigint, text: string][] = [
    [0, '0'],
    [-0, '-0'],
    [999_999, '999999'],
    [123_456.789, '123456.789'],
    [1_000_000, '1e+06'],
    [1_234_567, '1.234567e+06'],
    [34_236_999, '3.4236999e+07'],
    [-34_236_999, '-3.4236999e+07'],
    [734_003_200, '7.340032e+08'],
    [1_710_002_411, '1.710002411e+09'],
    [0.0001, '0.0001'],
    [0.00001, '1e-05'],
    [1.5e-10, '1.5e-10'],
    [1e100, '1e+100'],
    [2 ** 64, '1.8446744073709552e+19'],
    [Number.POSITIVE_INFINITY, '+Inf'],
    [Number.NEGATIVE_INFINITY, '-Inf'],
    [Number.NaN, 'NaN'],
    [18_446_744_073_709_551_615n, '18446744073709551615'],
    ['34236999', '34236999'],
    [true, 'true'],
    [null, '<nil>'],
  ];
  for (const [value, text] of cases)
    it(`of ${String(value)} is ${text}`, () => assert.equal(valueText(value), text));

  it('reads back as the same number', async () => {
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) =>
        Object.is(Number(floatText(value)), value),
      ),
    );
  });
});

describe('the StatSummary text', () => {
  const cases: readonly [value: number, text: string][] = [
    [0, '0'],
    [3_338_959.6, '3338959.6'],
    [1 / 3, '0.333333'],
    [-2 / 3, '-0.666667'],
    [1.0000001, '1'],
    [0.9999999, '1'],
    [1e-7, '0'],
    [1_710_000_000, '1710000000'],
    [83_886_079.123_456_7, '83886079.1234567'],
    [1e21, '1e+21'],
  ];
  for (const [value, text] of cases)
    it(`of ${value} is ${text}`, () => assert.equal(lossyNumber(value), text));

  it('is always valid JSON, and close to the value', async () => {
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => {
        const read: unknown = JSON.parse(lossyNumber(value));
        return typeof read === 'number' && Math.abs(read - value) <= 1e-6;
      }),
    );
  });
});
