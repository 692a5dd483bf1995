import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { DOWN } from '../../health/verdict.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import type { Effect, Input } from './messages.ts';
import type { Observation } from './observation.ts';
import { catchUpMs } from './timing.ts';

const edge1 = cacheName('edge-1');
const kindsOf = (effects: readonly Effect[]) => effects.map(({ kind }) => kind);

/** The owner of a healthy cache. The tests inspect the effects of `step`, and do not run them. */
function owner(t: TestContext, changes = {}) {
  const nowMs = performance.now();
  t.mock.method(performance, 'now', () => nowMs);
  const { machine, states, clock, poll } = verdictsOf('apac', changes);
  const address = machine.known.caches.find(edge1, 'ipv4') ?? assert.fail();
  const step = (input: Input) => machine.step(input, clock.now(), Date.now());
  clock.aheadMs += 1000;
  /** Takes the latest poll again, with these changes. */
  const observe = (changes: Partial<Observation>) => {
    clock.aheadMs += 10_000;
    const observation = { ...(address.own ?? assert.fail()), atMs: clock.now(), ...changes };
    const caches = [address.cache];
    return step({ kind: 'observed', caches, observations: [{ caches, family: 'ipv4', observation }] });
  };
  return { known: machine.known, states, clock, address, poll, step, observe };
}

it('a late poll tests the network first, and makes the address suspect afterwards', (t) => {
  const { address, step, known } = owner(t);
  const [ask, next] = step({ kind: 'retried', cache: edge1, family: 'ipv4' });
  assert.deepEqual([ask, address.phase], [{ kind: 'ask' }, 'settled']);
  assert.ok(next?.kind === 'step');
  const [observed] = step(next.input);
  assert.ok(observed?.kind === 'step');
  assert.deepEqual(kindsOf(step(observed.input)), ['publish', 'notify']);
  assert.deepEqual([address.phase, [...known.caches.doubts]], ['suspect', [address]]);
});

it('a test of the network confirms the first failure, although it takes time to send it', (t) => {
  const { states, clock, address, step } = owner(t);
  const [{ cache, family }, startMs] = [address, clock.now()];
  clock.aheadMs += cache.timeoutMs;
  const [, next] = step({ kind: 'retried', cache: edge1, family });
  assert.ok(next?.kind === 'step');
  clock.aheadMs += 5;
  const sentMs = clock.now();
  step(next.input);
  const error = { kind: 'error', reason: '' } as const;
  const response = { evaluation: error, response: 'some', durationMs: 0, endMs: sentMs } as const;
  step({ kind: 'probed', probe: { cache, family, sentMs, wasFailing: false }, poll: response });
  const times = { endMs: Date.now(), monotonicMs: clock.now(), durationMs: clock.now() - startMs };
  const poll = { cache: edge1, poller: 'health', family, outcome: error, ...times } as const;
  states.record(poll);
  step({ kind: 'polled', poll, response: 'none' });
  assert.deepEqual([address.own?.result, address.own?.isConfirmed], ['failed', true]);
});

it('a step returns a new verdict, and leaves it to the caller to publish it', (t) => {
  const { states, observe } = owner(t);
  const [publish] = observe({ result: 'unhealthy', verdict: DOWN });
  assert.ok(publish?.kind === 'publish');
  assert.equal(publish.verdicts.get(edge1)?.verdict.isAvailable, false);
  assert.equal(states.get(edge1)?.decided?.isAvailable, true);
});

it('an address is covered while only a deputy reaches it, and settled once its owner does again', (t) => {
  const { known, address, observe } = owner(t);
  const observer = known.observers.register(groupName('emea'), 'emea-0');
  const phases = [{ result: 'failed' as const }, { observer, isScheduled: false }, {}].map((changes) => {
    observe(changes);
    return address.phase;
  });
  assert.deepEqual(phases, ['suspect', 'covered', 'settled']);
});

it('a failure is only disputed if second opinions are off', (t) => {
  const { address, poll } = owner(t, { secondOpinionMs: 0 });
  poll({ kind: 'error', reason: 'bad HTTP status: 500' });
  assert.deepEqual([address.phase, address.decision.row], ['disputed', 'down']);
});

it('asking whether the monitor is cut off does not end its catch-up', (t) => {
  const { known } = owner(t);
  const { network, config, nowMs } = known;
  network.catchUp.restart(known);
  assert.equal(network.cutOffReason(nowMs + catchUpMs(config)), null);
  assert.match(String(network.cutOffReason(nowMs)), /has not yet asked all/);
});
