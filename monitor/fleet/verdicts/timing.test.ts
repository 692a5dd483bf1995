import assert from 'node:assert/strict';
import { it } from 'node:test';
import { REPLIES } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

for (const settings of [{ secondOpinionMs: 0 }, { healthProtocol: 'pessimistic' }] as const) {
  it(`with ${JSON.stringify(settings)}, a cache that is slow only for its owner goes down`, () => {
    const thresholds = [{ stat: 'queryTime', comparator: '<', value: 500 }] as const;
    const fleet = ScriptedFleet.settled({ settings, profile: { thresholds } });
    fleet.replyTo = ({ group, cache }) =>
      group === 'a' && cache === 'a1-0' ? { ...REPLIES.healthy, delayMs: 800 } : 'healthy';
    for (const { down } of fleet.pass(10_000).monitors) assert.deepEqual(down, ['a1-0']);
  });
}
