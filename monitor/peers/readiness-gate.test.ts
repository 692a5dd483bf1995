import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { configOf, failedPoll, monitoredCache } from '../health/testing/builders.ts';
import { TestStates } from '../testing/test-states.ts';
import { ReadinessGate } from './readiness-gate.ts';

function gated(lost: () => string | null = () => null): { states: TestStates; gate: ReadinessGate } {
  const states = new TestStates();
  return { states, gate: new ReadinessGate(states.views, () => null, lost) };
}

const named = (count: number) =>
  Array.from({ length: count }, (_, at) => monitoredCache({ name: `edge-${String(at).padStart(2, '0')}` }));

describe('the readiness gate', () => {
  it('is closed before there is a config', () => {
    assert.equal(gated().gate.notReadyReason(), 'service still starting, no snapshot yet');
  });

  it('names the caches that it waits for', () => {
    const { states, gate } = gated();
    states.apply(configOf(['b', 'a'].map((name) => monitoredCache({ name, hasIpv6: false }))), 0);
    assert.equal(gate.notReadyReason(), 'service still starting, some caches unpolled: a, b');
    states.record(failedPoll({ cache: 'a' }));
    assert.equal(gate.notReadyReason(), 'service still starting, some caches unpolled: b');
    states.record(failedPoll({ cache: 'b' }));
    assert.equal(gate.notReadyReason(), null);
  });

  it('waits for other missing data too, but only until it opens', () => {
    const { states } = gated();
    let awaited: string | null = 'some peers not asked yet: tm-b';
    const gate = new ReadinessGate(states.views, () => awaited);
    states.apply(configOf([]), 0);
    assert.equal(gate.notReadyReason(), 'service still starting, some peers not asked yet: tm-b');
    awaited = null;
    assert.equal(gate.notReadyReason(), null);
    gate.update();
    awaited = 'some peers not asked yet: tm-c';
    assert.equal(gate.notReadyReason(), null);
  });

  it('names at most ten caches', () => {
    const { states, gate } = gated();
    const ten = 'edge-00, edge-01, edge-02, edge-03, edge-04, edge-05, edge-06, edge-07, edge-08, edge-09';
    states.apply(configOf(named(10)), 0);
    assert.equal(gate.notReadyReason(), `service still starting, some caches unpolled: ${ten}`);
    states.apply(configOf(named(11)), 0);
    assert.equal(gate.notReadyReason(), `service still starting, some caches unpolled: ${ten} and more`);
  });

  it('stays open once it is open, even if caches are added', () => {
    const { states, gate } = gated();
    states.apply(configOf([]), 0);
    assert.equal(gate.notReadyReason(), null);
    gate.update();
    states.apply(configOf(named(3)), 0);
    assert.equal(states.isComplete, false);
    assert.equal(gate.notReadyReason(), null);
  });

  it('announces each scope once, when its last cache gets a verdict, and never because it is asked', (t) => {
    const onOpen = t.mock.fn();
    const states = new TestStates();
    const gate: ReadinessGate = new ReadinessGate(states.views, () => null, undefined, onOpen);
    states.apply(configOf([]), 0);
    assert.deepEqual([gate.notReadyReason(), onOpen.mock.callCount()], [null, 0]);
    states.apply(configOf([monitoredCache()]), 0);
    states.record(failedPoll());
    states.record(failedPoll({ family: 'ipv6' }));
    gate.update();
    gate.update();
    assert.equal(onOpen.mock.callCount(), 2);
  });

  it('is closed while this monitor is cut off, whether it was open before or not', () => {
    let lost: string | null = 'cut off';
    const { states, gate } = gated(() => lost);
    states.apply(configOf([]), 0);
    for (const expected of ['cut off', null, 'cut off', null]) {
      lost = expected;
      assert.equal(gate.notReadyReason(), expected);
    }
  });

  it('opens immediately if there is nothing to poll', () => {
    const { states, gate } = gated();
    const caches = [
      monitoredCache({ status: 'ONLINE' }),
      monitoredCache({ name: 'off', status: 'OFFLINE' }),
      monitoredCache({ name: 'bad' }),
    ];
    states.apply(configOf(caches, { unpollable: { bad: 'cannot be polled' } }), 0);
    assert.equal(gate.notReadyReason(), null);
  });

  it('opens for locally polled caches before those of other monitors are known', () => {
    const { states, gate } = gated();
    const caches = [monitoredCache({ name: 'far' }), monitoredCache({ name: 'near' })];
    states.apply(configOf(caches, { polledElsewhere: new Set([cacheName('far')]) }), 0);
    assert.match(gate.notReadyReason('local') ?? '', /unpolled: near$/);
    for (let polls = 0; polls < 2; polls++) states.record(failedPoll({ cache: 'near' }));
    assert.equal(gate.notReadyReason('local'), null);
    assert.match(gate.notReadyReason() ?? '', /unpolled: far$/);
  });
});
