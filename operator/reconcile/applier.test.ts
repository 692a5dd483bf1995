import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { groupName } from '../../common/ids.ts';
import { CONFIG_MAPS, collectionPath, type KubeObject, type Stored } from '../../common/kube/objects.ts';
import { Store } from '../../common/kube/store.ts';
import { configMap, fakeApi, MAPS_PATH, NAMESPACE } from '../../common/kube/testing/harness.ts';
import { findAppliedKind } from '../kube/kinds.ts';
import { FIELD_MANAGER, ownerReference } from '../resources/names.ts';
import { Applier } from './applier.ts';
import { WaitError } from './controller.ts';

const never = new AbortController().signal;

const ownedBy = (name: string, uid: string): KubeObject => {
  const { metadata, ...rest } = configMap('tm-emea', 'x');
  const ownerReferences = [ownerReference({ name: groupName(name), uid })];
  return { ...rest, apiVersion: 'v1', kind: CONFIG_MAPS.kind, metadata: { ...metadata, ownerReferences } };
};

test('an object that is left of a deleted group makes the next group of that name wait', async (t) => {
  const { server, api } = await fakeApi(t);
  const maps = new Store<KubeObject>();
  maps.set(server.objects.put(MAPS_PATH, ownedBy('emea', 'before')) as Stored<KubeObject>);
  const applier = new Applier({ api, storeOf: () => maps, onApplied: () => {} });
  const signal = never;
  await assert.rejects(applier.apply(ownedBy('emea', 'now'), signal), WaitError);
  await assert.rejects(
    applier.apply(ownedBy('apac', 'now'), signal),
    /belongs to TrafficMonitorGroup emea; rename/,
  );
});

const setOf = (serviceName: string): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: {
    name: 'tm-emea',
    namespace: NAMESPACE,
    labels: { 'app.kubernetes.io/managed-by': FIELD_MANAGER },
  },
  ...{ spec: { serviceName, selector: { matchLabels: {} }, template: {} } },
});

/** An API server that has this StatefulSet, and an applier that knows it. */
async function knowing(t: TestContext, live: KubeObject) {
  const { server, api } = await fakeApi(t);
  const path = collectionPath(findAppliedKind(live), NAMESPACE);
  const sets = new Store<KubeObject>();
  sets.set(server.objects.put(path, live) as Stored<KubeObject>);
  const applier = new Applier({ api, storeOf: () => sets, onApplied: () => {} });
  return { server, path, applier, signal: never };
}

test('a StatefulSet that has to be recreated stays if the next one would be refused', async (t) => {
  const { server, path, applier, signal } = await knowing(t, setOf('before'));
  server.fault = ({ method, path }) => {
    if (method !== 'PATCH') return null;
    return path.endsWith('-next')
      ? { kind: 'status', code: 403, message: 'exceeded quota' }
      : { kind: 'status', code: 422, message: 'serviceName: field is immutable' };
  };
  await assert.rejects(applier.apply(setOf('after'), signal), /exceeded quota/);
  assert.ok(server.objects.get(path, 'tm-emea'));
});

test('a StatefulSet is recreated even if a webhook does not support dry runs', async (t) => {
  const { server, path, applier, signal } = await knowing(t, setOf('before'));
  server.fault = ({ method, query }) => {
    if (method !== 'PATCH') return null;
    if (query.has('dryRun'))
      return { kind: 'status', code: 400, message: 'admission webhook "a" does not support dry run' };
    const isThere = server.objects.get(path, 'tm-emea') !== undefined;
    return isThere ? { kind: 'status', code: 422, message: 'serviceName: field is immutable' } : null;
  };
  await applier.apply(setOf('after'), signal);
  assert.match(JSON.stringify(server.objects.get(path, 'tm-emea')), /"serviceName":"after"/);
});

test('objects get the common labels, and are written again when these change', async (t) => {
  const { server, api } = await fakeApi(t);
  const path = collectionPath(findAppliedKind(setOf('a')), NAMESPACE);
  const sets = new Store<KubeObject>();
  const applierWith = (labels: Record<string, string>): Applier =>
    new Applier({ api, storeOf: () => sets, onApplied: () => {}, labels });
  await applierWith({ team: 'cdn' }).apply(setOf('a'), never);
  const live = server.objects.get(path, 'tm-emea') as Stored<KubeObject>;
  assert.deepEqual(live.metadata.labels, { 'app.kubernetes.io/managed-by': FIELD_MANAGER, team: 'cdn' });
  sets.set(live);
  assert.equal(await applierWith({ team: 'cdn' }).apply(setOf('a'), never), false);
  assert.equal(await applierWith({}).apply(setOf('a'), never), true);
});

test('a change counts as new until the watch has reported it', async (t) => {
  const { server, api } = await fakeApi(t);
  const path = collectionPath(findAppliedKind(setOf('a')), NAMESPACE);
  const sets = new Store<KubeObject>();
  sets.set(server.objects.put(path, setOf('before')) as Stored<KubeObject>);
  const applier = new Applier({ api, storeOf: () => sets, onApplied: () => {} });
  assert.equal(await applier.apply(setOf('after'), never), true);
  assert.equal(await applier.apply(setOf('after'), never), true);
  sets.set(server.objects.get(path, 'tm-emea') as Stored<KubeObject>);
  assert.equal(await applier.apply(setOf('after'), never), false);
});

test('it is no error to remove an object that is gone already', async (t) => {
  const { server, path, applier, signal } = await knowing(t, setOf('before'));
  const live = server.objects.get(path, 'tm-emea') as Stored<KubeObject>;
  server.objects.remove(path, 'tm-emea');
  await applier.remove(findAppliedKind(live), live, signal);
});
