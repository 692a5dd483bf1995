import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { OpinionQueue } from '../../../monitor/fleet/verdicts/opinion-queue.ts';
import { OwnPolls } from '../../../monitor/fleet/verdicts/own-polls.ts';
import { Probes } from '../../../monitor/fleet/verdicts/probes.ts';
import { DOWN } from '../../../monitor/health/verdict.ts';
import { GROUPS, started } from '../scenarios.ts';
import { SimulatedCdn } from '../simulated-cdn.ts';

it('a stand-in polls the other IP family early once, although its second opinions have failed before', async () => {
  const cdn = await started(new SimulatedCdn({ groups: GROUPS, families: ['ipv4', 'ipv6'] }));
  const known = cdn.alive[1]?.read((mode) => mode.known) ?? assert.fail();
  const ipv4 = known.caches.find(cacheName('a1-0'), 'ipv4') ?? assert.fail();
  const early: string[] = [];
  const queue = new OpinionQueue();
  queue.repeat = ({ family }) => early.push(family);
  const polls = new OwnPolls(known, new Probes(known), queue);
  const fail = (isScheduled: boolean): string[] => {
    polls.record(ipv4, {
      result: 'failed',
      verdict: DOWN,
      isScheduled,
      lastPollMs: 0,
      response: 'some',
      durationMs: 0,
      endMs: known.nowMs,
    });
    return early.splice(0);
  };
  assert.deepEqual([false, false, true, true].map(fail), [['ipv6'], [], ['ipv6'], []]);
});
