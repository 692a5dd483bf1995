import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { cdnName } from '../common/ids.ts';
import {
  CONFIG_MAPS,
  type ConfigMap,
  collectionPath,
  type KubeObject,
  LEASES,
  type Lease,
  type ResourceKind,
} from '../common/kube/objects.ts';
import type { FakeApiServer } from '../common/kube/testing/fake-api-server.ts';
import { fakeApi, NAMESPACE, plainCredentials } from '../common/kube/testing/harness.ts';
import { until } from '../common/testing/waiting.ts';
import { crConfigText, monitoringDocument } from '../common/traffic-ops/testing/fixtures.ts';
import { plainSpec } from './api/v1alpha1/testing/plain-spec.ts';
import type {
  TrafficMonitorGroupSpec,
  TrafficMonitorGroupStatus,
} from './api/v1alpha1/trafficmonitorgroup.ts';
import { jsonLog } from './config/log.ts';
import { readSettings } from './config/settings.ts';
import { GROUPS, PODS } from './kube/kinds.ts';
import { Operator } from './operator.ts';
import { GROUP_LABEL, ownerReference, parseMemberName } from './resources/names.ts';
import { snapshotConfigMaps } from './resources/snapshot-config-maps.ts';

const pathOf = (kind: ResourceKind<KubeObject>): string => collectionPath(kind, NAMESPACE);

/** Adds groups with one monitor each, and pods and Leases of these members. No monitor runs in these pods. */
function fill({ objects }: FakeApiServer, groups: readonly string[], members: readonly string[]): void {
  for (const name of groups) {
    const group = { metadata: { name, namespace: NAMESPACE }, spec: { cdn: 'cdn1', replicas: 1 } };
    objects.put(pathOf(GROUPS), group);
  }
  for (const name of members) {
    const { group } = parseMemberName(name);
    const uid = objects.get(pathOf(GROUPS), group)?.metadata?.uid ?? '';
    const ownerReferences = [ownerReference({ name: group, uid })];
    const metadata = { name, namespace: NAMESPACE, labels: { [GROUP_LABEL]: group }, ownerReferences };
    const status = { podIP: '127.99.0.1', conditions: [{ type: 'Ready', status: 'True' }] };
    objects.put(pathOf(PODS), { metadata, status } as KubeObject);
    objects.put(pathOf(LEASES), { metadata, spec: { renewTime: 't0' } } as KubeObject);
  }
}

const operatorOn = (server: FakeApiServer): Operator =>
  new Operator({
    settings: readSettings({
      NAMESPACE,
      POD_NAME: 'operator-0',
      MONITOR_IMAGE: 'tm:1',
      LISTEN: '127.0.0.1:0',
    }),
    credentials: plainCredentials(server.url),
    userAgent: 'test/1',
    log: jsonLog({ level: 'error', write: () => {} }),
    onLost: () => {},
  });

/**
 * Starts an operator that is never elected, and lets time pass quickly until it marks a pod not ready.
 *
 * @returns the names of the pods that it has marked
 */
async function marked(
  t: TestContext,
  server: FakeApiServer,
  renews: (member: string, afterMs: number) => boolean,
): Promise<string[]> {
  let aheadMs = 0;
  const now = performance.now.bind(performance);
  t.mock.method(performance, 'now', () => now() + aheadMs);
  const { fault } = server;
  server.fault = (request) =>
    request.method !== 'GET' && request.path.startsWith(pathOf(LEASES))
      ? { kind: 'status', code: 403 }
      : fault(request);
  const operator = operatorOn(server);
  t.after(() => operator.stop());
  await operator.start();
  const patched = (): string[] =>
    server.requests
      .filter(({ method, path }) => method === 'PATCH' && path.startsWith(pathOf(PODS)))
      .map(({ path }) => path.split('/').at(-2) ?? '');
  const passTime = (): void => {
    aheadMs += 100;
    for (const name of ['tm-a-0', 'tm-b-0']) {
      const lease = server.objects.get(pathOf(LEASES), name);
      if (lease === undefined || !renews(name, aheadMs)) continue;
      server.objects.put(pathOf(LEASES), { ...lease, spec: { renewTime: `t${aheadMs}` } } as KubeObject);
    }
  };
  const passing = setInterval(passTime, 5);
  t.after(() => clearInterval(passing));
  await until('a pod to be marked', () => patched().length > 0);
  return patched();
}

test('an operator finds a monitor that was dead before it started, even if it reads the groups last', async (t) => {
  const { server } = await fakeApi(t);
  fill(server, ['a', 'b'], ['tm-a-0', 'tm-b-0']);
  let isFirst = true;
  server.fault = ({ path }) => {
    if (path !== pathOf(GROUPS) || !isFirst) return null;
    isFirst = false;
    return { kind: 'status', code: 500 };
  };
  assert.deepEqual(await marked(t, server, (member) => member === 'tm-a-0'), ['tm-b-0']);
});

test('a monitor that was scaled down is forgotten with its Lease: a new one of that name does not count as dead', async (t) => {
  const { server } = await fakeApi(t);
  fill(server, ['a', 'b'], ['tm-a-0', 'tm-b-0', 'tm-b-1']);
  const renews = (member: string, afterMs: number): boolean => {
    if (afterMs === 100) server.objects.remove(pathOf(LEASES), 'tm-b-1');
    return member === 'tm-a-0' || afterMs < 15_000;
  };
  assert.deepEqual(await marked(t, server, renews), ['tm-b-0']);
});

test('a leader that stops releases its Lease, even if it cannot write events', async (t) => {
  const { server } = await fakeApi(t);
  const metadata = { name: 'a', namespace: NAMESPACE };
  const status = { conditions: [{ type: 'Ready', status: 'True', reason: 'AllReady', message: '' }] };
  server.objects.put(pathOf(GROUPS), { metadata, spec: plainSpec, status } as KubeObject);
  const isEvent = ({ path }: { readonly path: string }): boolean => path.endsWith('/events');
  server.fault = (request) => (isEvent(request) ? { kind: 'hang' } : null);
  const operator = operatorOn(server);
  await operator.start();
  await until('an event', () => server.requests.some(isEvent));
  const stopping = operator.stop();
  const lease = () => server.objects.get(pathOf(LEASES), 'traffic-monitor-operator') as Lease;
  try {
    await until('the Lease is given back', () => lease().spec?.holderIdentity === '');
  } finally {
    server.fault = (request) => (isEvent(request) ? { kind: 'status', code: 500 } : null);
    server.dropConnections();
    await stopping;
  }
});

/** The statuses of groups that the operator has written so far, the newest last. */
const statusesIn = ({ requests }: FakeApiServer): TrafficMonitorGroupStatus[] =>
  requests
    .filter(({ path }) => path.startsWith(pathOf(GROUPS)) && path.endsWith('/status'))
    .map(({ body }) => (JSON.parse(body) as { status: TrafficMonitorGroupStatus }).status);

test('an error message that is different each time does not make the operator write without end', async (t) => {
  const { server } = await fakeApi(t);
  for (const name of ['a', 'b'])
    server.objects.put(pathOf(GROUPS), {
      metadata: { name, namespace: NAMESPACE },
      spec: plainSpec,
    } as KubeObject);
  let id = 0;
  server.fault = ({ method, path }) => {
    if (method !== 'PATCH' || !path.includes('/services/')) return null;
    id += 1;
    const message = `admission webhook "policy" denied the request: overloaded, request ${id}`;
    return { kind: 'status', code: 500, reason: 'InternalError', message };
  };
  const operator = operatorOn(server);
  t.after(() => operator.stop());
  await operator.start();
  const startMs = performance.now();
  await until(
    'many different messages, and a status of each group',
    () => id >= 22 && statusesIn(server).length >= 2,
  );
  const reported = statusesIn(server).length;
  const seconds = (performance.now() - startMs) / 1000;
  // In a loop, each write would cause the next within milliseconds. The limit grows with the elapsed time.
  assert.ok(reported < 6 + 4 * seconds, `${reported} times in ${seconds} seconds`);
});

test('an operator that has just started does not report that a dead monitor serves', async (t) => {
  const { server } = await fakeApi(t);
  fill(server, ['a'], ['tm-a-0']);
  const [group, lease] = [
    server.objects.get(pathOf(GROUPS), 'a'),
    server.objects.get(pathOf(LEASES), 'tm-a-0'),
  ];
  const condition = {
    type: 'Available',
    status: 'False',
    reason: 'NoMonitorReady',
    message: 'dead for a day',
  };
  const spec = { ...plainSpec, replicas: 1 };
  server.objects.put(pathOf(GROUPS), { ...group, spec, status: { conditions: [condition] } } as KubeObject);
  const annotations = { 'trafficcontrol.cdn/ready': 'true' };
  server.objects.put(pathOf(LEASES), { ...lease, metadata: { ...lease?.metadata, annotations } });
  const operator = operatorOn(server);
  t.after(() => operator.stop());
  await operator.start();
  await until('it leads', () => server.requests.some(({ method }) => method === 'PATCH'));
  const isRenewal = ({ method, path }: { readonly method: string; readonly path: string }): boolean =>
    method === 'PUT' && path.endsWith('/traffic-monitor-operator');
  await until('it has led for a while', () => server.requests.some(isRenewal));
  const reported = statusesIn(server).flatMap(({ conditions = [] }) => conditions);
  assert.ok(!reported.some(({ type, status }) => type === 'Available' && status === 'True'));
});

/** Creates a group, or changes its spec. */
function want({ objects }: FakeApiServer, name: string, spec: Partial<TrafficMonitorGroupSpec> = {}): void {
  const known = objects.get(pathOf(GROUPS), name) ?? { metadata: { name, namespace: NAMESPACE } };
  objects.put(pathOf(GROUPS), { ...known, spec: { ...plainSpec, ...spec } } as KubeObject);
}

test('after a pause a group gets the assignment that the other groups already have', async (t) => {
  const { server } = await fakeApi(t);
  const snapshot = {
    monitoring: gzipSync(JSON.stringify(monitoringDocument())),
    crConfig: gzipSync(crConfigText(100, plainSpec.cdn)),
  };
  const common = { cdn: plainSpec.cdn, namespace: NAMESPACE, owners: [] };
  for (const map of snapshotConfigMaps({ ...common, ...snapshot }) ?? [])
    server.objects.put(pathOf(CONFIG_MAPS), map as KubeObject);
  for (const name of ['a', 'b']) want(server, name);
  const operator = operatorOn(server);
  t.after(() => operator.stop());
  await operator.start();
  const reported = (group: string): number => {
    const map = server.objects.get(pathOf(CONFIG_MAPS), `tm-${group}`) as ConfigMap | undefined;
    return (JSON.parse(map?.data?.['assignment.json'] ?? '{}') as { revision?: number }).revision ?? 0;
  };
  await until('both have a document', () => reported('a') > 0 && reported('b') > 0);
  want(server, 'a', { paused: true });
  want(server, 'b', { redundancy: 1 });
  await until('the other one has a newer revision', () => reported('b') > reported('a'));
  want(server, 'a');
  await until('both have the same revision', () => reported('a') === reported('b'));
});

test('a webhook that hangs on the Service of one CDN does not delay other CDNs', async (t) => {
  const { server } = await fakeApi(t);
  want(server, 'a');
  want(server, 'b', { cdn: cdnName('cdn2') });
  server.fault = ({ path }) => (path.endsWith('/services/traffic-monitor-cdn1') ? { kind: 'hang' } : null);
  const operator = operatorOn(server);
  t.after(() => operator.stop());
  await operator.start();
  const isMade = () => server.objects.get(pathOf(CONFIG_MAPS), 'tm-b') !== undefined;
  await until('the group of the other CDN is made', isMade);
});
