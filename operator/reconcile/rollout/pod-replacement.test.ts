import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type PodState, podsOfGroup } from '../testing/pods-of-group.ts';
import { nextStep } from './pod-replacement.ts';
import type { OtherGroup, RunningGroup } from './rollout-state.ts';

const groupOf = (states: readonly PodState[], changes: Partial<RunningGroup> = {}): RunningGroup => ({
  ...podsOfGroup('a', states),
  replicas: states.length,
  others: () => [],
  wallMs: 0,
  ...changes,
});

/** The ordinals of the pods that go next, or what the next one waits for. */
function nextOf(group: RunningGroup): number[] | string | null {
  const step = nextStep(group);
  return step?.until ?? step?.evict.map(({ metadata }) => Number(metadata.name.at(-1))) ?? null;
}

describe('the pods of a group', () => {
  const cases: [what: string, states: PodState[], expected: number[] | RegExp | null][] = [
    ['stay if none is outdated', ['ready', 'starting', 'ready'], null],
    ['go one at a time if all serve', ['old, ready', 'old, ready', 'old, ready'], [2]],
    ['go first if they run no monitor: the change may repair them', ['old', 'old, ready', 'old'], [0, 2]],
    [
      'stay if they are not ready while a new one cannot start',
      ['old, waiting', 'old, waiting', 'starting'],
      /^tm-a-2 serves again$/,
    ],
    ['go one first if none is ready', ['old, waiting', 'old, waiting', 'old, waiting'], [2]],
    [
      'go together if they are not ready and a new one serves',
      ['old, waiting', 'old, waiting', 'ready'],
      [0, 1],
    ],
    ['go youngest first after a failed change', ['old, ready', 'older, ready'], [0]],
    [
      'go youngest first after a failed change, also if none is ready',
      ['old, waiting', 'older, waiting'],
      [0],
    ],
    [
      'stay while another one is down: the last one must not stop',
      ['starting', 'old, ready'],
      /^tm-a-0 serves again$/,
    ],
    [
      'stay while another one is missing',
      ['missing', 'old, ready'],
      /^tm-a-0 \(it has no pod\) serves again$/,
    ],
    [
      'stay while another one is being deleted, even if it still answers',
      ['ending, ready', 'old, ready'],
      /^tm-a-0 \(its pod is being deleted on node node-1\) serves again$/,
    ],
    ['stay if there are two more, but one is down', ['old, ready', 'old, ready', 'starting'], /^tm-a-2/],
  ];
  for (const [what, states, expected] of cases) {
    it(what, () => {
      const next = nextOf(groupOf(states));
      if (expected instanceof RegExp) assert.match(String(next), expected);
      else assert.deepEqual(next, expected);
    });
  }

  it('go if they are not ready and the rollout is forced', () =>
    assert.deepEqual(nextOf(groupOf(['old, waiting', 'starting'], { isForced: true })), [0]));

  it('get their volumes from the lowest ordinal up', () =>
    assert.deepEqual(nextOf(groupOf(['old, ready', 'old, ready'], { hasClaims: true })), [0]));

  it('stay until Kubernetes has seen the change', () =>
    assert.equal(nextOf(groupOf(['old, ready', 'old'], podsOfGroup('a', ['old'], { isSeen: false }))), null));

  it('stay until the last new one has served for some seconds, so that peers have polled it', () => {
    const group = groupOf(['old, ready', 'ready']);
    const live = { ...group.live, status: { ...Object(group.live).status, availableReplicas: 1 } };
    assert.match(String(nextOf({ ...group, live } as RunningGroup)), /has served for 5 s$/);
  });

  it('stay if Kubernetes does not reach any of their nodes: they may still serve', () =>
    assert.match(String(nextOf(groupOf(['old, unreachable', 'old, unreachable']))), /^tm-a-0 serves again$/));

  it('go before those that serve if Kubernetes does not reach their node', () =>
    assert.deepEqual(nextOf(groupOf(['old, unreachable', 'old, ready'])), [0]));

  it('are replaced while a surplus monitor serves, which itself stays as it is', () => {
    const group = groupOf(['old, ready', 'old, ready'], { replicas: 1 });
    assert.deepEqual(nextOf(group), [0]);
    assert.equal(nextOf(groupOf(['ready', 'old, ready'], { replicas: 1 })), null);
  });
});

describe('the pod of a group with one monitor', () => {
  const other = (name: string, states: readonly PodState[], isReturning = false): OtherGroup => ({
    ...podsOfGroup(name, states),
    isReturning,
  });
  const nextWith = (...others: readonly OtherGroup[]) =>
    nextOf(groupOf(['old, ready'], { others: () => others }));

  it('goes if there is no other group', () => assert.deepEqual(nextWith(), [0]));

  it('goes while at least half of these groups have their monitor', () => {
    assert.deepEqual(nextWith(other('b', ['ready'])), [0]);
    assert.deepEqual(nextWith(other('b', ['starting']), other('c', ['ready']), other('d', ['ready'])), [0]);
    assert.match(
      String(nextWith(other('b', ['starting']), other('c', ['ready']))),
      /^tm-b polls its caches again/,
    );
  });

  it('stays until a group that is back polls its caches again: otherwise they would be unpolled', () =>
    assert.match(String(nextWith(other('b', ['ready'], true))), /^tm-b polls its caches again/));

  it('stays while no other group serves', () => {
    assert.match(String(nextWith(other('b', ['starting', 'ending, ready']))), /^a monitor of another group/);
    assert.deepEqual(nextWith(other('b', ['starting', 'ready'])), [0]);
  });

  it('stays while it is not ready and the new monitor of another group cannot start', () => {
    const nextBeside = (stalledReason: string | null) =>
      nextOf(groupOf(['old, waiting'], { others: () => [{ ...other('b', ['starting']), stalledReason }] }));
    assert.match(String(nextBeside('PodCannotStart')), /^tm-b polls its caches again/);
    assert.deepEqual(nextBeside(null), [0]);
  });

  it('goes immediately if it runs no monitor', () =>
    assert.deepEqual(nextOf(groupOf(['old'], { others: () => [other('b', ['starting'])] })), [0]));

  it('waits for groups of which the message names only a few, in any order', () => {
    const others = Array.from({ length: 400 }, (_, number) => other(`${number}`, ['starting']));
    const message = String(nextWith(...others));
    assert.equal(message, nextWith(...others.toReversed()));
    assert.ok(message.length < 200);
  });
});
