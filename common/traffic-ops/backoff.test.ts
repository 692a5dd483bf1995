import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loginDelayMs, mayUseDisk, pollIntervalMs } from './backoff.ts';

test('the wait after a failed login doubles, with jitter, up to the maximum', () => {
  const delays = (random: number) =>
    [0, 1, 2, 3, 9, 10, 5000].map((n) => loginDelayMs(n, 100, 60_000, random));
  assert.deepEqual(delays(0), [100, 200, 400, 800, 51_200, 60_000, 60_000]);
  assert.deepEqual(delays(0.5), [100, 250, 550, 1150, 60_000, 60_000, 60_000]);
});

test('invalid limits fall back to 30 s', () => {
  for (const [min, max] of [
    [0, 60_000],
    [-1, 5],
    [100, 100],
    [200, 100],
    [Number.NaN, 5],
  ] as const) {
    assert.equal(loginDelayMs(0, min, max, 0.5), 30_000);
  }
});

test('the poll interval is 0.97 times tm.polling.interval, or times the fallback', () => {
  const interval = (value: number | string) => pollIntervalMs(value, 5000);
  assert.equal(interval(10_000), 9700);
  assert.equal(interval(1000.9), 970);
  assert.equal(interval(400), 388);
  for (const useless of [0, -1, 0.5, 'ten', '10000']) assert.equal(interval(useless), 4850);
  assert.equal(pollIntervalMs(undefined, 5000), 4850);
});

test('an interval that was meant in seconds is not used as milliseconds', () => {
  for (const seconds of [1, 5, 300, 399]) assert.equal(pollIntervalMs(seconds, 5000), 4850);
});

test('an interval never floods Traffic Ops, and is never so long that a correction does not arrive', () => {
  assert.equal(pollIntervalMs(1e8, 5000), 4850);
  assert.equal(pollIntervalMs(undefined, 1e15), 2 ** 31 - 1);
  assert.equal(pollIntervalMs(undefined, 0), 10);
});

test('the disk is used after one failure more than configured', () => {
  assert.deepEqual(
    [1, 2, 3].map((failures) => mayUseDisk(failures, 2)),
    [false, false, true],
  );
});
