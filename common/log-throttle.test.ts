import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogThrottle } from './log-throttle.ts';

test('a failure is reported once, again after a minute, and again after it was over', () => {
  const notices = new LogThrottle();
  assert.equal(notices.shouldLog('to', 'refused', 0), true);
  assert.equal(notices.shouldLog('to', 'refused', 59_999), false);
  assert.equal(notices.shouldLog('to', 'timeout', 59_999), true);
  assert.equal(notices.shouldLog('to', 'refused', 60_000), true);
  assert.equal(notices.reset('to'), true);
  assert.equal(notices.reset('to'), false);
  assert.equal(notices.shouldLog('to', 'refused', 60_001), true);
});

test('two alternating failures do not flood the log', () => {
  const notices = new LogThrottle();
  const said = Array.from({ length: 100 }, (_, index) =>
    notices.shouldLog('to', index % 2 ? 'a' : 'b', index),
  );
  assert.equal(said.filter(Boolean).length, 2);
});

test('a clock that was set back suppresses no report', () => {
  const notices = new LogThrottle();
  assert.equal(notices.shouldLog('to', 'refused', 86_400_000), true);
  assert.equal(notices.shouldLog('to', 'refused', 0), true);
  assert.equal(notices.shouldLog('to', 'refused', 1), false);
});
