import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as format from './page/format.ts';

function table<A extends unknown[]>(
  name: string,
  convert: (...args: A) => string,
  rows: readonly (readonly [A, string])[],
): void {
  describe(name, () => {
    for (const [args, text] of rows) {
      it(`${JSON.stringify(args)} is ${text}`, () => assert.equal(convert(...args), text));
    }
  });
}

table('a bit rate', format.bitRate, [
  [[null], '–'],
  [[0], '0 kbps'],
  [[999], '999 kbps'],
  [[1000], '1.00 Mbps'],
  [[9994], '9.99 Mbps'],
  [[9996], '10.0 Mbps'],
  [[800_000], '800 Mbps'],
  [[999_499], '999 Mbps'],
  [[999_600], '1.00 Gbps'],
  [[19_600_000], '19.6 Gbps'],
  [[1_320_000_000], '1.32 Tbps'],
]);

table('a duration', format.duration, [
  [[-5], '0 ms'],
  [[7.4], '7 ms'],
  [[1000], '1 s'],
  [[61_000], '1 min 1 s'],
  [[3_600_000 * 5 + 60_000], '5 h 1 min'],
  [[86_400_000 * 3], '3 d 0 h'],
]);

table('a duration in a column', format.roughly, [
  [[-5], '1 s'],
  [[59_900], '59 s'],
  [[61_000], '1 min'],
  [[3_600_000 * 47], '47 h'],
  [[86_400_000 * 3], '3 d'],
]);

table('a measured interval', format.interval, [
  [[7.4], '7 ms'],
  [[999.7], '1 s'],
  [[1540], '1.5 s'],
  [[5990], '6 s'],
  [[119_900], '2 min 0 s'],
]);

table('the time in a state', format.lastingText, [
  [[{ timeMs: 0, isLonger: false }, 40_000], '40 s'],
  [[{ timeMs: 0, isLonger: true }, 725_000], '> 12 min'],
  [[{ timeMs: 0, isLonger: false }, 11_520_000], '3 h 12 min'],
]);

const noon = Date.UTC(2026, 11, 17, 12);
table('a moment', format.moment, [
  [[noon - 3_600_000, noon], '11:00:00'],
  [[noon - 13 * 3_600_000, noon], '16 Dec 23:00:00'],
]);

table('a share', format.percent, [
  [[null], '–'],
  [[0], '0 %'],
  [[0.034], '3.4 %'],
  [[0.98], '98 %'],
]);

table('how long ago', format.ago, [
  [[null, 0], 'never'],
  [[1000, 1500], 'now'],
  [[1000, 900], 'now'],
  [[1000, 6000], '5 s ago'],
]);
