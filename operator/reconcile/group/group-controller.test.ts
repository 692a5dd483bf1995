import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  CONFIG_MAPS,
  collectionPath,
  type KubeObject,
  type ResourceKind,
  type Stored,
} from '../../../common/kube/objects.ts';
import { Store } from '../../../common/kube/store.ts';
import { fakeApi, NAMESPACE } from '../../../common/kube/testing/harness.ts';
import { plainSpec } from '../../api/v1alpha1/testing/plain-spec.ts';
import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { readSettings } from '../../config/settings.ts';
import { GROUPS, POD_DISRUPTION_BUDGETS, SERVICES } from '../../kube/kinds.ts';
import { sharedOwnerReference } from '../../resources/names.ts';
import type { CdnController } from '../cdn-controller.ts';
import { FINALIZER } from '../finalizer.ts';
import type { OperatorContext } from '../operator-context.ts';
import { resolveGroup } from '../resolve-group.ts';
import { groupsOnFake } from '../testing/groups-on-fake.ts';
import type { PodState } from '../testing/pods-of-group.ts';
import { WorkQueue } from '../work-queue.ts';
import { GroupController } from './group-controller.ts';

const never = new AbortController().signal;

const SHARED: readonly (readonly [ResourceKind<KubeObject>, string])[] = [
  [SERVICES, 'traffic-monitor-cdn1'],
  [POD_DISRUPTION_BUDGETS, 'traffic-monitor-cdn1-single-monitors'],
  [CONFIG_MAPS, 'traffic-monitor-cdn1-snapshot-0'],
];

/** Groups of one CDN that poll nothing, and their shared objects, which the first two groups own. */
async function deletingGroups(t: TestContext, names: readonly string[], deleted: readonly string[]) {
  const { server, api } = await fakeApi(t);
  const groups = new Store<TrafficMonitorGroup>();
  for (const [index, name] of names.entries()) {
    const metadata = {
      name,
      namespace: NAMESPACE,
      creationTimestamp: `2026-01-0${index + 1}T00:00:00Z`,
      finalizers: [FINALIZER],
      ...(deleted.includes(name) ? { deletionTimestamp: '2026-02-01T00:00:00Z' } : {}),
    };
    const group = server.objects.put(collectionPath(GROUPS, NAMESPACE), { metadata });
    groups.set({ ...group, spec: plainSpec } as Stored<TrafficMonitorGroup>);
  }
  const stores = new Map(SHARED.map(([{ kind }]) => [kind, new Store<KubeObject>()]));
  const uidOf = (name: string): string => groups.get(`${NAMESPACE}/${name}`)?.metadata.uid ?? '';
  const ownerReferences = names
    .slice(0, 2)
    .map((name) => sharedOwnerReference({ name: name as never, uid: uidOf(name) }));
  for (const [kind, name] of SHARED) {
    const object = { metadata: { name, namespace: NAMESPACE, ownerReferences } };
    stores
      .get(kind.kind)
      ?.set(server.objects.put(collectionPath(kind, NAMESPACE), object) as Stored<KubeObject>);
  }
  const settings = readSettings({ NAMESPACE, POD_NAME: 'operator-0', MONITOR_IMAGE: 'tm:1' });
  const cluster = {
    groups,
    groupLists: new Store(),
    storeOf: (kind: string) => stores.get(kind) ?? new Store(),
  };
  const cdns = { viewOf: () => ({ plan: null }), documents: { of: () => null } };
  const [statusQueue, groupQueue] = [new WorkQueue(), new WorkQueue()];
  t.after(() => statusQueue.stop());
  const controller = new GroupController(
    {
      api,
      settings,
      cluster,
      statusQueue,
      groupQueue,
      nowMs: () => 0,
      namespaceDeletion: { isDeleting: false },
    } as unknown as OperatorContext,
    cdns as unknown as CdnController,
  );
  const finalize = (name: string) => controller.reconcile(`${NAMESPACE}/${name}`, never);
  const owners = SHARED.map(
    ([kind, name]) =>
      () =>
        server.objects
          .get(collectionPath(kind, NAMESPACE), name)
          ?.metadata?.ownerReferences?.map((owner) => owner.name),
  );
  const written = () =>
    server.requests.filter(({ method }) => method === 'PATCH').map(({ path }) => path.split('/').at(-1));
  const errorOf = (name: string) =>
    controller.resultOf(resolveGroup(groups.get(`${NAMESPACE}/${name}`) ?? assert.fail(name), settings))
      ?.error ?? null;
  return { server, finalize, owners, written, errorOf };
}

test('the last owner of shared objects is deleted only when a group that stays owns them too', async (t) => {
  const { finalize, owners, written } = await deletingGroups(t, ['a', 'b', 'c', 'd'], ['a', 'b']);
  await finalize('a');
  for (const of of owners) assert.deepEqual(of(), ['a', 'b', 'c', 'd']);
  assert.deepEqual(written(), [
    'traffic-monitor-cdn1',
    'traffic-monitor-cdn1-single-monitors',
    'traffic-monitor-cdn1-snapshot-0',
    'a',
  ]);
});

test('if a group that stays owns the shared objects, only the finalizer of the deleted group is written', async (t) => {
  const { finalize, written } = await deletingGroups(t, ['a', 'b', 'c'], ['a']);
  await finalize('a');
  assert.deepEqual(written(), ['a']);
});

test('if all groups are deleted, the shared objects get no other owner', async (t) => {
  const { finalize, written } = await deletingGroups(t, ['a', 'b'], ['a', 'b']);
  await finalize('a');
  assert.deepEqual(written(), ['a']);
});

test('a deleted group that stays because of a refused write reports that error', async (t) => {
  const { server, finalize, errorOf } = await deletingGroups(t, ['a', 'b', 'c', 'd'], ['a', 'b']);
  server.fault = ({ method, path }) =>
    method === 'PATCH' && path.includes('/services/')
      ? { kind: 'status', code: 500, message: 'no endpoints for service "webhook"' }
      : null;
  await assert.rejects(finalize('a'));
  assert.match(errorOf('a') ?? '', /no endpoints for service "webhook"/);
});

/** A group `a` whose pods are as given, and whose StatefulSet Kubernetes has seen. */
async function running(t: TestContext, ...states: readonly PodState[]) {
  const ground = await groupsOnFake(t);
  ground.want('a', { replicas: states.length, image: 'tm:1' });
  await ground.reconcile('a');
  ground.see('a');
  for (const [ordinal, state] of states.entries()) ground.pod(`tm-a-${ordinal}`, state);
  /** The operator evicts a pod only in the reconcile after the one that records it. */
  const advance = async (group: string) => {
    await ground.reconcile(group);
    await ground.reconcile(group);
  };
  return { ...ground, advance };
}

test('a change is written immediately, also while a monitor is down; its pods follow one by one', async (t) => {
  const { reconcile, advance, want, pod, see, imageOf, evicted, waitOf } = await running(t, 'ready', 'ready');
  want('a', { image: 'tm:2' });
  await reconcile('a');
  assert.equal(imageOf('a'), 'tm:2');
  see('a');
  pod('tm-a-0', 'starting');
  pod('tm-a-1', 'old, ready');
  await reconcile('a');
  assert.deepEqual(evicted(), []);
  assert.equal(waitOf('a'), 'the operator replaces the next pod when tm-a-0 serves again');
  pod('tm-a-0', 'ready');
  await advance('a');
  assert.deepEqual(evicted(), ['tm-a-1']);
  assert.equal(waitOf('a'), 'its pods are being replaced one by one');
});

test('no pod is replaced until the watch has reported the latest change of the StatefulSet', async (t) => {
  const { server, reconcile, advance, want, see, imageOf, evicted } = await running(t, 'ready', 'old, ready');
  const { onEvent } = server.objects;
  server.objects.onEvent = () => {};
  want('a', { image: 'tm:2' });
  // The first reconcile writes the change, and the second still sees the StatefulSet without it.
  await reconcile('a');
  await reconcile('a');
  assert.deepEqual([imageOf('a'), evicted()], ['tm:2', []]);
  server.objects.onEvent = onEvent;
  see('a');
  await advance('a');
  assert.deepEqual(evicted(), ['tm-a-1']);
});

test('pods do not go twice, nor two at a time, before the watch reports the end of the first', async (t) => {
  const { advance, evicted, waitOf } = await running(t, 'old, ready', 'old, ready');
  await advance('a');
  await advance('a');
  assert.deepEqual(evicted(), ['tm-a-1']);
  assert.match(waitOf('a') ?? '', /when tm-a-1 \(its pod is being deleted .* serves again$/);
});

test('pods are being replaced until the last new one serves, also under a new operator', async (t) => {
  const { advance, pod, restart, waitOf } = await running(t, 'old');
  await advance('a');
  pod('tm-a-0', 'starting');
  restart();
  await advance('a');
  assert.equal(waitOf('a'), 'its pods are being replaced one by one');
  pod('tm-a-0', 'ready');
  await advance('a');
  assert.equal(waitOf('a'), null);
});

test('a disruption budget delays the replacement, which is no error', async (t) => {
  const { server, advance, waitOf } = await running(t, 'ready', 'old, ready');
  server.fault = ({ path }) =>
    path.endsWith('/eviction')
      ? { kind: 'status', code: 429, reason: 'TooManyRequests', message: "it would violate the pod's budget" }
      : null;
  await advance('a');
  assert.match(waitOf('a') ?? '', /^cannot evict pod tm-a-1 yet, so it keeps running; .*budget$/);
  server.fault = () => null;
  await advance('a');
  assert.equal(waitOf('a'), 'its pods are being replaced one by one');
});

test('without the right to replace pods they stay, and the error names the right', async (t) => {
  const { server, advance } = await running(t, 'ready', 'old, ready');
  server.fault = ({ path }) =>
    path.endsWith('/eviction') ? { kind: 'status', code: 403, reason: 'Forbidden', message: 'no' } : null;
  await assert.rejects(advance('a'), /add the permission to create pods\/eviction to its Role/);
});

test('a surplus monitor that has to stay keeps its permissions', async (t) => {
  const { reconcile, want, pod, see, replicasOf, storeOf } = await running(t, 'starting', 'ready');
  want('a', { replicas: 1, image: 'tm:1' });
  await reconcile('a');
  assert.equal(replicasOf('a'), 2);
  assert.match(JSON.stringify(storeOf('Role').get('cdn/tm-a')), /"tm-a-1"/);
  pod('tm-a-0', 'ready');
  await reconcile('a');
  assert.equal(replicasOf('a'), 1);
  see('a');
  await reconcile('a');
  assert.doesNotMatch(JSON.stringify(storeOf('Role').get('cdn/tm-a')), /"tm-a-1"/);
});

test('a surplus monitor stays, with its permissions, until a change of the others is done', async (t) => {
  const { reconcile, advance, want, pod, see, replicasOf, imageOf, evicted, storeOf } = await running(
    t,
    'ready',
    'ready',
  );
  want('a', { replicas: 1, image: 'tm:2' });
  await reconcile('a');
  assert.deepEqual([imageOf('a'), replicasOf('a')], ['tm:2', 2]);
  assert.match(JSON.stringify(storeOf('Role').get('cdn/tm-a')), /"tm-a-1"/);
  see('a');
  for (const name of ['tm-a-0', 'tm-a-1']) pod(name, 'old, ready');
  await advance('a');
  assert.deepEqual([evicted(), replicasOf('a')], [['tm-a-0'], 2]);
  pod('tm-a-0', 'ready');
  await reconcile('a');
  assert.equal(replicasOf('a'), 1);
});
