import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus, PodObject } from '../kube/kinds.ts';
import { podProblem, shortened } from './pod-trouble.ts';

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
