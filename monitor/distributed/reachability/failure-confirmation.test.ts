import assert from 'node:assert/strict';
import net from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { monotonicNow } from '../../../common/time.ts';
import { statusText } from '../../health/status-text.ts';
import { at, edge1, goodPoll, pollingOf, refused } from '../../pipeline/testing/polling.ts';
import { httpServer } from '../../testing/servers.ts';
import { FailureConfirmation } from './failure-confirmation.ts';
import { IsolationDetector } from './isolation-detector.ts';
import { SecondOpinions } from './second-opinions.ts';

const ASTATS = JSON.stringify({
  ats: {},
  system: {
    'inf.name': 'bond0',
    'inf.speed': 10_000,
    'proc.net.dev': 'bond0: 1 0',
    'proc.loadavg': '0.1 0 0',
  },
});

/** Polls one cache in distributed mode. By default there are no other groups to ask. */
function reviewedPolling(t: TestContext, opinions = new SecondOpinions({ ask: async () => null })) {
  const isolation = new IsolationDetector();
  const rig = pollingOf(t, (states) => {
    const onFault = (error: unknown) => assert.fail(String(error));
    const review = new FailureConfirmation({ userAgent: 'test', states, isolation, opinions, onFault });
    t.after(() => review.stop());
    return review;
  });
  return { ...rig, isolation };
}

it('a refused connection counts only while other caches answer', async (t) => {
  t.mock.method(net, 'connect', refused);
  const { states, isolation, apply } = reviewedPolling(t);
  isolation.configure({ otherGroups: 1, pollIntervalMs: 60_000, peerIntervalMs: 1000 }, 0);
  const polled = t.mock.method(isolation, 'recordPoll');
  apply(at('192.0.2.1'));
  await until('a poll has ended', () => polled.mock.callCount() > 0);
  assert.equal(states.polls, 0);
  assert.match(isolation.isolationReason(monotonicNow()) ?? '', /cut off from the caches/);
  await until('the cache has a verdict', () => {
    isolation.recordProbeResponse(monotonicNow());
    return states.polls > 0;
  });
});

describe('a cache that refuses connections from here', () => {
  const upFromAmer = { isReached: true, isHealthy: true, reason: 'available' };

  /** Another group answers when the test says so. */
  function askingAmer(t: TestContext) {
    t.mock.method(net, 'connect', refused);
    const answers: ((result: typeof upFromAmer | null) => void)[] = [];
    const opinions = new SecondOpinions({ ask: () => new Promise((resolve) => answers.push(resolve)) });
    opinions.apply({
      own: groupName('emea'),
      others: [groupName('amer')],
      waitMs: 60_000,
      pollIntervalMs: 60_000,
    });
    t.after(() => opinions.stop());
    return { ...reviewedPolling(t, opinions), answers };
  }

  it('stays up if another group reaches it; events say when the path was lost and restored', async (t) => {
    const { polling, states, events, answers, apply } = askingAmer(t);
    apply(at('192.0.2.1'), { intervalMs: 100 });
    states.record(goodPoll({}));
    await until('the other group is asked', () => answers.length > 0);
    polling.stop();
    assert.equal(statusText(states.get(edge1)?.verdict), 'REPORTED - available');
    answers[0]?.(upFromAmer);
    const lost = /^REPORTED - down from emea, up from amer: .*connection refused$/;
    await until('the poll counts', () => lost.test(statusText(states.get(edge1)?.verdict)));
    assert.equal(states.get(edge1)?.verdict?.isAvailable, true);
    states.record(goodPoll({ endMs: 1, monotonicMs: monotonicNow() }));
    assert.deepEqual(
      events.map(({ description, isAvailable }) => [description.slice(0, 58), isAvailable]),
      [
        ['Protocol (IPv4) REPORTED - available (health) ', true],
        ['Protocol (IPv4) REPORTED - down from emea, up from amer: i', true],
        ['Protocol (IPv4) REPORTED - available (health) ', true],
      ],
    );
  });

  it('is down if only its health polls fail, though stat polls are good in the meantime', async (t) => {
    const { port } = await httpServer(t, (request, response) => {
      const isHealthPoll = request.url?.includes('application=system') === true;
      if (isHealthPoll) request.socket.resetAndDestroy();
      else response.end(ASTATS);
    });
    const opinions = new SecondOpinions({ ask: () => new Promise(() => {}) });
    const groups = { own: groupName('emea'), others: [groupName('amer')] };
    opinions.apply({ ...groups, waitMs: 500, pollIntervalMs: 100 });
    t.after(() => opinions.stop());
    const { states, apply } = reviewedPolling(t, opinions);
    apply({ port, ...at('127.0.0.1') }, { intervalMs: 100 });
    for (const poller of ['health', 'stat'] as const) states.record(goodPoll({ poller }));
    await until('it is down', () => states.get(edge1)?.verdict?.isAvailable === false);
  });

  it('is not judged by a poll from before a new snapshot or another assignment', async (t) => {
    const { polling, states, answers, apply } = askingAmer(t);
    for (const change of [() => apply(at('192.0.2.2')), () => states.setPolledElsewhere(new Set([edge1]))]) {
      apply(at('192.0.2.1'), { intervalMs: 100 });
      states.record(goodPoll({}));
      const asked = answers.length;
      await until('the other group is asked', () => answers.length > asked);
      polling.stop();
      change();
      answers.at(-1)?.(null);
      await new Promise(setImmediate);
      assert.equal(statusText(states.get(edge1)?.verdict), 'REPORTED - available');
    }
  });

  it('keeps what a poll over the other family found in the meantime', async (t) => {
    const { polling, states, answers, apply } = askingAmer(t);
    apply(at('192.0.2.1', '2001:db8::1'), { intervalMs: 100 });
    for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
    await until('the other group is asked', () => answers.length > 0);
    polling.stop();
    const endMs = Date.now() + 60_000;
    states.record(goodPoll({ family: 'ipv6', endMs, monotonicMs: monotonicNow() }));
    answers[0]?.(null);
    await until('the poll counts', () => states.get(edge1)?.verdict?.ipv4Available === false);
    const {
      lastPollMs,
      polls: { health },
    } = states.get(edge1) ?? assert.fail();
    assert.deepEqual([lastPollMs, health.failures, health.isAnswering], [endMs, 0, true]);
  });
});
