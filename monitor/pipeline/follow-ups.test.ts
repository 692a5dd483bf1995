import assert from 'node:assert/strict';
import { it } from 'node:test';
import { NO_PROTECTION } from '../health/protection.ts';
import { failedPoll, goodPoll } from '../health/testing/builders.ts';
import { upStates } from '../health/testing/watched-states.ts';
import { followUpOf } from './follow-ups.ts';

for (const [fall, rise, downMs, upMs] of [
  [3, 2, 3000, 2000],
  [3, 5, 3000, 4000],
  [5, 2, 4000, 2000],
] as const)
  it(`with fall ${fall} and rise ${rise}, a fault must last ${downMs} ms, and the way back takes ${upMs} ms`, () => {
    const states = upStates({ hasIpv6: false, protection: { ...NO_PROTECTION, fall, rise } });
    const spanOf = (poll = goodPoll({ durationMs: 0 })): number => {
      states.record(poll);
      const next = followUpOf(states.of().state, poll, null, 6000);
      return next === null ? 0 : next.afterMs + spanOf(poll);
    };
    assert.deepEqual([spanOf(failedPoll({ durationMs: 0 })), spanOf()], [downMs, upMs]);
  });
