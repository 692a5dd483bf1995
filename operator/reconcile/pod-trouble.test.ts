import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus, PodObject } from '../kube/kinds.ts';
import { blockerOf, podProblem, shortened } from './pod-trouble.ts';

const waiting = (reason: string, more: ContainerStatus = {}, message = ''): PodObject => ({
  status: { containerStatuses: [{ state: { waiting: { reason, message } }, ...more }] },
});
const unplaced = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: '0/3 nodes' };

const cases: readonly (readonly [what: string, pod: PodObject, problem: string | null])[] = [
  ['a pod that starts', waiting('ContainerCreating'), null],
  ['a pod without a node', { status: { conditions: [unplaced] } }, 'Unschedulable: 0/3 nodes'],
  ['a wrong image', waiting('ErrImagePull', { image: 'tm:9' }), 'ImagePullBackOff: tm:9'],
  ['the same a moment later', waiting('ImagePullBackOff', { image: 'tm:9' }), 'ImagePullBackOff: tm:9'],
  [
    'a missing Secret',
    waiting('CreateContainerConfigError', {}, 'secret "x" not found'),
    'CreateContainerConfigError: secret "x" not found',
  ],
  [
    'a monitor that ends again and again',
    waiting('CrashLoopBackOff', { lastState: { terminated: { exitCode: 1, message: 'a\nno url\n' } } }),
    'CrashLoopBackOff: no url',
  ],
  [
    'the same without a log',
    waiting('CrashLoopBackOff', { lastState: { terminated: { exitCode: 137 } } }),
    'CrashLoopBackOff: exit status 137',
  ],
];
for (const [what, pod, problem] of cases)
  test(`the problem of ${what}`, () => assert.equal(podProblem(pod), problem));

test('a text of Kubernetes has no times and IDs, which change with each try, and is not too long', () => {
  const id = 'ab'.repeat(32);
  assert.equal(
    shortened(`sandbox "${id}" at 2026-01-01T00:00:00.5Z: no network`),
    'sandbox "…" at …: no network',
  );
  assert.equal(shortened('x'.repeat(1000)).length, 301);
});

test('a container that has failed twice is in a crash loop, also before it waits', () => {
  const failed = { terminated: { exitCode: 1, message: 'no url' } };
  const problemOf = (container: ContainerStatus) =>
    podProblem({ status: { containerStatuses: [container] } });
  assert.equal(problemOf({ state: failed, lastState: failed }), 'CrashLoopBackOff: no url');
  assert.equal(problemOf({ state: failed }), null);
  assert.equal(problemOf({ state: { terminated: { exitCode: 0 } }, lastState: failed }), null);
});

test('only lasting causes block a pod', () => {
  const creating = waiting('ContainerCreating');
  const mount = 'MountVolume.SetUp failed for volume "traffic-ops" : ';
  assert.equal(blockerOf(undefined, 'exceeded quota'), 'error');
  assert.equal(blockerOf(undefined, null), null);
  assert.equal(blockerOf(waiting('ErrImagePull'), null), 'error');
  assert.equal(blockerOf({ ...waiting('ErrImagePull'), metadata: { deletionTimestamp: 'now' } }, null), null);
  assert.equal(blockerOf({ status: { conditions: [unplaced] } }, null), 'no-node');
  assert.equal(blockerOf(creating, `${mount}secret "x" not found`), 'error');
  assert.equal(blockerOf(creating, `${mount}references non-existent secret key: password`), 'error');
  assert.equal(blockerOf(creating, `${mount}failed to sync secret cache: timed out`), null);
  assert.equal(blockerOf(creating, '0/3 nodes are available'), null);
});
