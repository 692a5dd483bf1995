import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OwnDelay } from './own-delay.ts';

it('work that follows the start of a reading counts as delay, even before the reading ends', (t) => {
  const now = t.mock.method(performance, 'now', () => 1000);
  const delay = new OwnDelay();
  assert.equal(delay.ms, 0);
  delay.read();
  now.mock.mockImplementation(() => 1041);
  assert.equal(Math.round(delay.ms), 40);
});
