import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RemoteClock } from './remote-clock.ts';

/** The other clock is 500 s ahead, and the first request took 10 ms each way. */
function knownClock(): RemoteClock {
  const clock = new RemoteClock();
  assert.equal(clock.date(501_010, 1000, 1020), 1000);
  return clock;
}

it('a report whose request has waited dates from just before it was written', () => {
  assert.equal(knownClock().date(509_010, 4000, 9020), 8992);
});

it('a report that has waited unread dates from its request', () => {
  assert.equal(knownClock().date(504_010, 4000, 14_000), 4000);
});

it('a report dates from its request after the other clock has jumped', () => {
  for (const remoteMs of [7, 900_000]) assert.equal(knownClock().date(remoteMs, 4000, 4020), 4000);
});
