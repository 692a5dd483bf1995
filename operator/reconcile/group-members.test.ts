import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { cachegroupName, monitorName } from '../../common/ids.ts';
import { Store } from '../../common/kube/store.ts';
import type { PodObject } from '../kube/kinds.ts';
import { Liveness } from '../leases/liveness.ts';
import { groupPlan } from '../resources/testing/group-plans.ts';
import { buildMembers, groupLife, unreachableCachegroups, type Watching } from './group-members.ts';

test('a paused group keeps its members, whatever its replicas say: peers must not ask monitors that do not exist', () => {
  const plan = { ...groupPlan(), replicas: 3 };
  const members = ['tm-emea-0', 'tm-emea-1'].map((name) => ({
    name: monitorName(name),
    host: name,
    port: 1,
  }));
  const groups = [{ name: plan.name, cachegroups: [], members }];
  const known: AssignmentDocument = {
    version: 1,
    revision: 1,
    cdn: plan.cdn,
    group: plan.name,
    redundancy: 'All',
    groups,
    handovers: [],
    failovers: [],
  };
  const count = (state: 'paused' | 'normal') =>
    buildMembers({ plan, state }, new Store<PodObject>(), known).length;
  assert.equal(count('paused'), 2);
  assert.equal(count('normal'), 3);
});

const LEASE_MS = 10_000;
const members = ['tm-a-0', 'tm-a-1'].map((name) => ({ name: monitorName(name), host: name, port: 8080 }));
const report = (renewTime: string, polledRevision: number) => ({
  renewTime,
  appliedRevision: polledRevision,
  polledRevision,
  ready: true,
  notReadyReason: '',
  unpolled: 0,
  trafficOpsProblem: '',
  unreachable: null,
});

test('a group is live since its oldest live member is, and has polled what all live members have polled', () => {
  const liveness = new Liveness(LEASE_MS);
  liveness.observe('tm-a-0', report('1', 7), 1000);
  liveness.observe('tm-a-1', report('1', 6), 2000);
  assert.deepEqual(groupLife(members, liveness, { groupMs: 0, podsMs: 0, pods: [] }, 3000), {
    live: true,
    sinceMs: 1000,
    polledRevision: 6,
    hasLived: true,
  });
});

const waiting = (reason: string): PodObject => ({
  status: { containerStatuses: [{ state: { waiting: { reason } } }] },
});
const unplaced: PodObject = {
  status: { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] },
};
const withoutSecret: PodObject = {
  status: { initContainerStatuses: [{ state: { waiting: { reason: 'CreateContainerConfigError' } } }] },
};

const silences: [what: string, watching: Partial<Watching>, sinceMs: number][] = [
  ['after the start time of its pods', {}, 35_000],
  ['later if it has no StatefulSet yet', { podsMs: null }, 301_000],
  ['after the start time if one pod may still start', { pods: [unplaced, {}] }, 35_000],
  ['after the start time if one pod does not exist yet', { pods: [unplaced] }, 35_000],
  ['after the start time if a pod pulls images', { pods: [unplaced, waiting('ContainerCreating')] }, 35_000],
  ['immediately if none of its pods can start', { pods: [waiting('ImagePullBackOff'), unplaced] }, 5000],
  [
    'immediately if its pods crash or lack a Secret',
    { pods: [waiting('CrashLoopBackOff'), withoutSecret] },
    5000,
  ],
];
for (const [what, changes, sinceMs] of silences) {
  test(`the silence of a group that was never live begins ${what}`, () => {
    const watching = { groupMs: 1000, podsMs: 5000, pods: [], ...changes };
    const { live, hasLived, ...life } = groupLife(members, new Liveness(LEASE_MS), watching, 6000);
    assert.deepEqual([live, hasLived, life.sinceMs], [false, false, sinceMs]);
  });
}

test('a group that was live is silent since its last renewal, or since this process knows it', () => {
  const liveness = new Liveness(LEASE_MS);
  liveness.observe('tm-a-0', report('1', 7), 1000);
  for (let nowMs = 2000; nowMs <= 20_000; nowMs += 1000) liveness.confirm(nowMs);
  assert.equal(groupLife(members, liveness, { groupMs: 0, podsMs: 0, pods: [] }, 20_000).sinceMs, 1000);
  assert.equal(groupLife(members, liveness, { groupMs: 9000, podsMs: 9000, pods: [] }, 20_000).sinceMs, 9000);
});

type Paths = readonly [state: 'ready' | 'not ready' | 'dead', unreachable: readonly string[] | null];

const paths: readonly [what: string, first: Paths, second: Paths, expected: readonly string[]][] = [
  ['what none of its monitors reaches', ['ready', ['x', 'y']], ['ready', ['y', 'z']], ['y']],
  ['what only a dead monitor reached', ['ready', ['x']], ['dead', []], ['x']],
  ['what only an unready monitor reached', ['ready', ['x']], ['not ready', []], ['x']],
  ['what its monitors list, ignoring one without a list', ['ready', null], ['ready', ['x']], ['x']],
  ['nothing if only a dead monitor has a list', ['ready', null], ['dead', ['x']], []],
  ['what it last reported if no monitor is ready', ['not ready', ['x']], ['dead', ['x']], ['x']],
];
for (const [what, first, second, expected] of paths) {
  test(`a group cannot reach ${what}`, () => {
    const liveness = new Liveness(LEASE_MS);
    for (let nowMs = 0; nowMs <= 2 * LEASE_MS; nowMs += 1000) {
      for (const [ordinal, [state, names]] of [first, second].entries()) {
        const renewal = report(state === 'dead' ? '0' : String(nowMs), 7);
        const unreachable = names?.map(cachegroupName) ?? null;
        liveness.observe(`tm-a-${ordinal}`, { ...renewal, ready: state !== 'not ready', unreachable }, nowMs);
      }
    }
    assert.deepEqual(unreachableCachegroups(members, liveness, 2 * LEASE_MS), expected);
  });
}
