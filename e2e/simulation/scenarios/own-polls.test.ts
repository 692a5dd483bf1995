import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { OwnNetwork } from '../../../monitor/fleet/verdicts/own-network.ts';
import { OwnPolls } from '../../../monitor/fleet/verdicts/own-polls.ts';
import { DOWN } from '../../../monitor/health/verdict.ts';
import { GROUPS, started } from '../scenarios.ts';
import { SimulatedCdn } from '../simulated-cdn.ts';

it('a stand-in polls the other IP family early once, although its checks have failed before', async () => {
  const cdn = await started(new SimulatedCdn({ groups: GROUPS, families: ['ipv4', 'ipv6'] }));
  const { caches, observers, self } =
    cdn.alive[1]?.read(({ verdicts }) => verdicts.knowledge) ?? assert.fail();
  const ipv4 = caches.get(cacheName('a1-0'))?.addresses[0] ?? assert.fail();
  const early: string[] = [];
  const polls = new OwnPolls({
    self: () => self,
    observers,
    network: new OwnNetwork(() => false),
    blindness: { hadUplink: () => true },
    now: () => 0,
    intervalMs: () => 3000,
    stretch: () => 1,
    testNetwork: () => {},
    pollNeighbour: () => {},
    pollAgain: ({ family }) => early.push(family),
    onObservation: () => {},
  });
  const fail = (isScheduled: boolean): string[] => {
    polls.record(ipv4, {
      result: 'failed',
      verdict: DOWN,
      isScheduled,
      lastPollMs: 0,
      response: 'some',
      durationMs: 0,
      endMs: 0,
    });
    return early.splice(0);
  };
  assert.deepEqual([false, false, true, true].map(fail), [['ipv6'], [], ['ipv6'], []]);
});
