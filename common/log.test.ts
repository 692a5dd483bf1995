import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogThrottle, messageOf, oneLine } from './log.ts';

test('a failure is logged once, again after a minute, and again after a reset', () => {
  const throttle = new LogThrottle();
  assert.equal(throttle.admit('to', 'refused', 0), true);
  assert.equal(throttle.admit('to', 'refused', 59_999), false);
  assert.equal(throttle.admit('to', 'timeout', 59_999), true);
  assert.equal(throttle.admit('to', 'refused', 60_000), true);
  assert.equal(throttle.reset('to'), true);
  assert.equal(throttle.reset('to'), false);
  assert.equal(throttle.admit('to', 'refused', 60_001), true);
});

test('two alternating failures do not flood the log', () => {
  const throttle = new LogThrottle();
  const logged = Array.from({ length: 100 }, (_, index) =>
    throttle.admit('to', index % 2 ? 'a' : 'b', index),
  );
  assert.equal(logged.filter(Boolean).length, 2);
});

test('setting the clock back does not suppress log lines', () => {
  const throttle = new LogThrottle();
  assert.equal(throttle.admit('to', 'refused', 86_400_000), true);
  assert.equal(throttle.admit('to', 'refused', 0), true);
  assert.equal(throttle.admit('to', 'refused', 1), false);
});

test('the Node.js hint is removed from certificate errors', () => {
  const message =
    'unable to verify the first certificate; if the root CA is installed locally, try running Node.js with --use-system-ca';
  assert.equal(messageOf(new Error(message)), 'unable to verify the first certificate');
});

test('a message can neither start a new line nor reverse its text', () => {
  assert.equal(oneLine('a\nb\u2028c\u202ed\u2066e\u001b ä'), 'a\\nb\\u2028c\\u202ed\\u2066e\\u001b ä');
});
