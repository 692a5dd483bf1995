import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { DOWN } from '../../health/verdict.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import type { Effect } from './messages.ts';
import { StateMachine } from './state-machine.ts';
import { catchUpMs } from './timing.ts';

const edge1 = cacheName('edge-1');
const HTTP_ERROR = { kind: 'error', reason: 'bad HTTP status: 500' } as const;

/** The owner of a healthy cache. `effectsOf` returns the effects of an action. */
function owner(changes = {}) {
  const apac = verdictsOf('apac', changes);
  const effectsOf = (action: () => void): Effect[] => {
    const { length } = apac.steps;
    apac.clock.aheadMs += 1000;
    action();
    return apac.steps.slice(length).flatMap(({ effects }) => effects);
  };
  return { ...apac, effectsOf };
}

const published = (effects: readonly Effect[]) =>
  effects.flatMap((one) => (one.kind === 'publish' ? one.verdicts.get(edge1)?.verdict.isAvailable : []));

it('a late poll tests the network and tells the other monitors, but changes no verdict', () => {
  const { verdicts, effectsOf } = owner();
  const effects = effectsOf(() => verdicts.retried(edge1, 'ipv4'));
  assert.deepEqual(new Set(effects.map(({ kind }) => kind)), new Set(['ask', 'publish', 'notify']));
  assert.deepEqual(published(effects), [true]);
});

it('a test of the network confirms the first failure, although it takes time to send it', (t) => {
  const { states, clock, verdicts } = owner({ secondOpinionMs: 0 });
  const { cachegroup, timeoutMs } = verdicts.known.caches.get(edge1) ?? assert.fail();
  const poll = { cache: edge1, family: 'ipv4' } as const;
  const startMs = performance.now();
  t.mock.method(performance, 'now', () => startMs);
  clock.aheadMs += 2 * timeoutMs;
  verdicts.run({ kind: 'retrying', poll });
  clock.aheadMs += 5;
  const sentMs = clock.now();
  verdicts.run({ kind: 'retried', poll });
  const response = { evaluation: HTTP_ERROR, response: 'some', durationMs: 0, endMs: sentMs } as const;
  verdicts.run({ kind: 'probed', probe: { ...poll, cachegroup, sentMs, wasFailing: false }, poll: response });
  const times = { endMs: Date.now(), monotonicMs: sentMs, durationMs: timeoutMs };
  const timedOut = { ...poll, poller: 'health', outcome: HTTP_ERROR, ...times } as const;
  states.record(timedOut);
  verdicts.polled(timedOut, 'none');
  assert.equal(states.get(edge1)?.verdict?.isAvailable, false);
});

it('a failure takes the cache down at once if second opinions are off', () => {
  const { poll, effectsOf } = owner({ secondOpinionMs: 0 });
  assert.deepEqual(published(effectsOf(() => poll(HTTP_ERROR))), [false]);
});

it("a deputy's answer brings back a cache that fails its owner", () => {
  const { poll, verdicts, clock, effectsOf } = owner();
  const { own } = verdicts.known.caches.find(edge1, 'ipv4') ?? assert.fail();
  assert.deepEqual(published(effectsOf(() => poll(HTTP_ERROR))), [false]);
  const observer = { group: groupName('emea'), name: 'emea-0', sharesPaths: true };
  const report = (): void => {
    const observation = { ...(own ?? assert.fail()), observer, isScheduled: false, atMs: clock.now() };
    verdicts.run({ kind: 'heard', monitors: [observer], timeMs: clock.now() });
    verdicts.run({
      kind: 'reported',
      observations: [{ caches: [edge1], family: 'ipv4', observation }],
      summaries: [],
    });
  };
  assert.deepEqual(published(effectsOf(report)), [true]);
});

it('copies of the same inputs give the same effects, without the rest of the monitor', () => {
  const [emea, apac] = [verdictsOf('emea'), owner()];
  const { verdicts, reports, older, clock } = emea;
  const group = groupName('apac');
  for (const outcome of [undefined, HTTP_ERROR, HTTP_ERROR, undefined]) {
    apac.poll(outcome);
    const request = reports.request(group, { isWhole: true, cursor: 0, relay: [] });
    reports.receive(group, apac.reports.answer(request) ?? assert.fail(), clock.now(), clock.now());
    verdicts.run({ kind: 'tick', newsDelayMs: 0 });
  }
  older.receive(group, '', new Map([[edge1, { ...DOWN, lastPollMs: 1 }]]), clock.now());
  assert.ok(emea.steps.some(({ effects }) => effects.some(({ kind }) => kind === 'send-opinion')));
  const outline = (effects: readonly Effect[]) => [effects.map(({ kind }) => kind), published(effects)];
  for (const { self, steps } of [emea, apac]) {
    const machine = new StateMachine(self);
    for (const { input, moment, effects } of steps)
      assert.deepEqual(outline(machine.step(structuredClone(input), moment)), outline(effects));
  }
});

it('asking whether the monitor is cut off does not end its catch-up', () => {
  const { known } = owner().verdicts;
  const { network, config, nowMs } = known;
  network.catchUp.restart(known);
  assert.equal(network.cutOffReason(nowMs + catchUpMs(config)), null);
  assert.match(String(network.cutOffReason(nowMs)), /has not yet asked all/);
});
