import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { Store } from '../../common/kube/store.ts';
import { fakeApi } from '../../common/kube/testing/harness.ts';
import { plainSpec } from '../api/v1alpha1/testing/plain-spec.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { jsonLog } from '../config/log.ts';
import { readSettings } from '../config/settings.ts';
import { findAppliedKind, POD_DISRUPTION_BUDGETS, type PodObject } from '../kube/kinds.ts';
import { FIELD_MANAGER } from '../resources/names.ts';
import { Applier } from './applier.ts';
import { keepCdnObjects, type WriteFailure } from './cdn-objects.ts';
import type { OperatorContext } from './operator-context.ts';
import { resolveGroup } from './resolve-group.ts';
import type { GzippedSnapshot } from './snapshot-keeper.ts';
import { pathOf, settings, storesOf } from './testing/groups-on-fake.ts';

const never = new AbortController().signal;

const services = '/api/v1/namespaces/cdn/services';

/** An operator whose API server has a Service for the routers of CDN cdn1. */
async function withRouterService(t: TestContext, ROUTER_SERVICE: string) {
  const { server, api } = await fakeApi(t);
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: 'traffic-monitor-cdn1',
      namespace: 'cdn',
      labels: { 'app.kubernetes.io/managed-by': FIELD_MANAGER },
    },
    spec: { type: 'LoadBalancer', loadBalancerClass: 'example.net/a' },
  };
  const store = new Store<KubeObject>();
  store.set(server.objects.put(services, service) as Stored<KubeObject>);
  const settings = readSettings({
    NAMESPACE: 'cdn',
    POD_NAME: 'operator-0',
    MONITOR_IMAGE: 'tm:1',
    ROUTER_SERVICE,
  });
  const storeOf = () => store;
  const applier = new Applier({ api, storeOf, onApplied: () => {} });
  const context = {
    applier,
    settings,
    cluster: { storeOf },
    log: jsonLog({ write: () => {}, level: 'error' }),
  };
  const keep = () => keepCdnObjects(context as unknown as OperatorContext, cdnName('cdn1'), null, [], never);
  return { server, keep };
}

/** Wants another load balancer for the routers' Service, which the API server refuses with this message. */
async function refused(t: TestContext, message: string): Promise<WriteFailure | null> {
  const { server, keep } = await withRouterService(
    t,
    '{"type":"LoadBalancer","loadBalancerClass":"example.net/b"}',
  );
  server.fault = () => ({ kind: 'status', code: 422, reason: 'Invalid', message });
  return keep();
}

test('if a field of the Service cannot be changed, the problem says what to do, and there is no retry', async (t) => {
  const trouble = await refused(t, 'spec.loadBalancerClass: Invalid value: "b": may not change once set');
  assert.match(
    trouble?.problem ?? '',
    /spec\.loadBalancerClass: .* may not change once set; .* delete the Service, and the operator/,
  );
  assert.equal(trouble?.isTransient, false);
});

test('if a port of the Service is in use, there is a retry, because it may become free', async (t) => {
  const trouble = await refused(t, 'spec.ports[0].nodePort: Invalid value: 30080: port is already allocated');
  assert.match(trouble?.problem ?? '', /already allocated/);
  assert.equal(trouble?.isTransient, true);
});

test("the routers' Service is deleted when the settings no longer ask for it", async (t) => {
  const { server, keep } = await withRouterService(t, 'null');
  assert.equal(await keep(), null);
  assert.equal(server.objects.get(services, 'traffic-monitor-cdn1'), undefined);
});

/** Keeps the objects of CDN cdn1, without groups, while the API server refuses what `refuses` says. */
async function keeping(t: TestContext, refuses: (method: string, path: string) => boolean) {
  const { server, api } = await fakeApi(t);
  const storeOf = storesOf(server);
  const context = {
    applier: new Applier({ api, storeOf, onApplied: () => {} }),
    settings,
    cluster: { storeOf },
    log: jsonLog({ write: () => {}, level: 'error' }),
  } as unknown as OperatorContext;
  const keep = (gzipped: GzippedSnapshot) => keepCdnObjects(context, cdnName('cdn1'), gzipped, [], never);
  const refuse = () => {
    server.fault = ({ method, path }) =>
      refuses(method, path) ? { kind: 'status', code: 403, message: 'denied by policy' } : null;
  };
  return { server, storeOf, keep, refuse };
}

const small = { monitoring: Buffer.from('a'), crConfig: Buffer.from('b') };

test("if the routers' Service is refused, pieces of an older snapshot are still deleted", async (t) => {
  const { storeOf, keep, refuse } = await keeping(
    t,
    (method, path) => method === 'PATCH' && path.includes('/services/'),
  );
  refuse();
  await keep({ ...small, crConfig: Buffer.alloc(1_000_000, 'a large snapshot') });
  assert.equal(storeOf('ConfigMap').size, 2);
  assert.match((await keep(small))?.problem ?? '', /denied by policy/);
  assert.equal(storeOf('ConfigMap').size, 1);
});

test('if a budget cannot be deleted, the other objects are still written', async (t) => {
  const { server, storeOf, keep, refuse } = await keeping(t, (method) => method === 'DELETE');
  const name = 'traffic-monitor-cdn1-single-monitors';
  const metadata = { name, namespace: 'cdn', labels: { 'app.kubernetes.io/managed-by': FIELD_MANAGER } };
  server.objects.put(pathOf(POD_DISRUPTION_BUDGETS), { metadata });
  refuse();
  assert.match((await keep(small))?.problem ?? '', /denied by policy/);
  assert.deepEqual([storeOf('Service').size, storeOf('ConfigMap').size], [1, 1]);
});

test('a group that keeps a surplus monitor has one budget: with two, Kubernetes would evict none of its pods', async (t) => {
  const { server, api } = await fakeApi(t);
  const storeOf = storesOf(server);
  const pods = new Store<PodObject>();
  const podOf = (name: string, status: string) =>
    ({
      metadata: { name, namespace: 'cdn', uid: name, resourceVersion: '1' },
      status: { conditions: [{ type: 'Ready', status }] },
    }) as Stored<PodObject>;
  // The first monitor does not serve, so the second one stays, although the spec asks for only one.
  pods.set(podOf('tm-a-0', 'False'));
  pods.set(podOf('tm-a-1', 'True'));
  const SETS = findAppliedKind({ kind: 'StatefulSet' });
  const setOf = (replicas: number) =>
    ({ metadata: { name: 'tm-a', namespace: 'cdn' }, spec: { replicas } }) as KubeObject;
  server.objects.put(pathOf(SETS), setOf(2));
  const context = {
    applier: new Applier({ api, storeOf, onApplied: () => {} }),
    settings,
    cluster: { storeOf, pods },
    log: jsonLog({ write: () => {}, level: 'error' }),
  } as unknown as OperatorContext;
  const resource = {
    metadata: { name: 'a', namespace: 'cdn', uid: 'a' },
    spec: { ...plainSpec, replicas: 1 },
  };
  const group = resolveGroup(resource as Stored<TrafficMonitorGroup>, settings);
  const keep = () => keepCdnObjects(context, cdnName('cdn1'), null, [group], never);
  assert.equal(await keep(), null);
  assert.equal(storeOf('PodDisruptionBudget').size, 0);
  server.objects.put(pathOf(SETS), setOf(1));
  assert.equal(await keep(), null);
  assert.equal(storeOf('PodDisruptionBudget').size, 1);
});
