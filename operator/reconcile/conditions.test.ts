import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Condition, type Findings, transitions, updateConditions } from './conditions.ts';

const good: Findings = {
  Available: { status: 'True', reason: 'MonitorsReady', message: '2 of 2' },
  Progressing: { status: 'False', reason: 'Settled', message: '' },
  Degraded: { status: 'False', reason: 'AsExpected', message: '' },
  TrafficOpsReachable: { status: 'True', reason: 'Answers', message: '' },
  CoverageComplete: { status: 'True', reason: 'AllAssigned', message: '' },
  FailoverPathsOpen: { status: 'True', reason: 'NoneBlocked', message: '' },
  Ready: { status: 'True', reason: 'UpToDate', message: '' },
  Reconciling: { status: 'False', reason: 'Settled', message: '' },
  Stalled: { status: 'False', reason: 'AsExpected', message: '' },
};
const bad: Findings = {
  ...good,
  Available: { status: 'False', reason: 'NoMonitorReady', message: '0 of 2' },
  Ready: { status: 'False', reason: 'MonitorsNotReady', message: '' },
};
const first = updateConditions([], good, { generation: 1, nowMs: Date.UTC(2026, 0, 1) });

const announced = (before: readonly Condition[], findings: Findings) =>
  transitions(before, updateConditions(before, findings, { generation: 1, nowMs: 0 }));

test('conditions always have the same order', () => {
  const shuffled = [...first].reverse();
  const types = updateConditions(shuffled, good, { generation: 1, nowMs: 0 }).map(({ type }) => type);
  assert.deepEqual(types, [
    'Available',
    'Progressing',
    'Degraded',
    'TrafficOpsReachable',
    'CoverageComplete',
    'FailoverPathsOpen',
    'Ready',
    'Reconciling',
    'Stalled',
  ]);
});

test('a status that does not change keeps the time of its last change, even if its message changes', () => {
  const changed = { ...good, Available: { ...good.Available, message: '1 of 2', reason: 'SomeReady' } };
  const [available] = updateConditions(first, changed, { generation: 2, nowMs: Date.UTC(2026, 0, 2) });
  assert.deepEqual(available, {
    type: 'Available',
    status: 'True',
    reason: 'SomeReady',
    message: '1 of 2',
    observedGeneration: 2,
    lastTransitionTime: '2026-01-01T00:00:00Z',
  } satisfies Condition);
});

test('a status that changes gets the current time', () => {
  const [available] = updateConditions(first, bad, { generation: 1, nowMs: Date.UTC(2026, 0, 2) });
  assert.equal(available?.lastTransitionTime, '2026-01-02T00:00:00Z');
});

test('for a new group only bad conditions cause events, not good or unknown ones', () => {
  assert.deepEqual(announced([], good), []);
  const unknown = { status: 'Unknown', reason: 'NotHeardYet', message: '' } as const;
  assert.deepEqual(announced([], { ...good, TrafficOpsReachable: unknown }), []);
  const away = { status: 'False', reason: 'Unreachable', message: '' } as const;
  assert.deepEqual(
    announced([], { ...good, TrafficOpsReachable: away }).map(({ type }) => type),
    ['TrafficOpsReachable'],
  );
});

test('a new group that is not available yet causes no event: it is starting', () =>
  assert.deepEqual(announced([], bad), []));

test('a new status or reason causes an event, a new message does not', () => {
  const reasons = (findings: Findings) => announced(first, findings).map(({ reason }) => reason);
  assert.deepEqual(reasons(bad), ['NoMonitorReady']);
  assert.deepEqual(reasons({ ...good, Available: { ...good.Available, reason: 'SomeReady' } }), [
    'SomeReady',
  ]);
  assert.deepEqual(reasons({ ...good, Available: { ...good.Available, message: 'x' } }), []);
});
