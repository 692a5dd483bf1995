import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { Store } from '../../common/kube/store.ts';
import { fakeApi, NAMESPACE } from '../../common/kube/testing/harness.ts';
import { readSettings } from '../config/settings.ts';
import type { GroupPlan, TrafficOpsAccess } from '../resources/group-plan.ts';
import { groupConfigMap, role, statefulSet } from '../resources/manifests.ts';
import { groupPlan } from '../resources/testing/group-plans.ts';
import type { ClusterCache } from './cluster-cache.ts';
import { allowedAccess, cdnConfigMapsInUse, checkSecretAllows } from './traffic-ops-access.ts';

const settings = readSettings({
  NAMESPACE,
  POD_NAME: 'operator-0',
  MONITOR_IMAGE: 'tm:1',
  TRAFFIC_OPS_URL: 'https://to.test',
  TRAFFIC_OPS_SECRET_URLS: 'apac=https://to.apac.test',
});
const never = new AbortController().signal;

const planFor = (secretName: string, url: string, more: Partial<TrafficOpsAccess> = {}): GroupPlan =>
  groupPlan({ trafficOps: { secretName, url, insecure: false, ca: null, ...more } });

interface Written {
  readonly kind: string;
  readonly metadata: { annotations?: Record<string, string> };
  readonly spec: { readonly template: { readonly metadata: { annotations: Record<string, string> } } };
}

/** The objects of groups that run, as the operator has written them, and then changed. */
function running(plans: readonly GroupPlan[], change = (_: Written): void => {}): ClusterCache {
  const stores = new Map(
    ['StatefulSet', 'ConfigMap', 'ServiceAccount'].map((kind) => [kind, new Store<KubeObject>()]),
  );
  for (const manifest of plans.flatMap((plan) => [groupConfigMap(plan, null), statefulSet(plan)])) {
    const object = structuredClone(manifest);
    Object.assign(object.metadata ?? {}, { resourceVersion: '1' });
    change(object as unknown as Written);
    stores.get(manifest.kind ?? '')?.set(object as Stored<KubeObject>);
  }
  return { storeOf: (kind: string) => stores.get(kind), pods: new Store() } as unknown as ClusterCache;
}

const theirs = planFor('theirs', 'https://theirs.test', { ca: { name: 'ca', key: 'ca.pem' } });
const foreign = planFor('theirs', 'https://foreign.test');

test('a group may use the URL of the operator, and what the settings allow', () => {
  const accessOf = (plan: GroupPlan) => allowedAccess({ settings, cluster: running([]) }, plan);
  for (const plan of [planFor('any', 'https://to.test'), planFor('apac', 'https://TO.apac.test/')])
    assert.equal(accessOf(plan), plan.trafficOps);
  assert.equal(accessOf(planFor('theirs', 'https://to.apac.test')), null);
});

for (const [what, cluster] of [
  ['its objects', running([theirs])],
  [
    'a StatefulSet without its ConfigMap',
    running([theirs], (object) =>
      Object.assign(
        object,
        object.kind === 'ConfigMap' ? { metadata: { name: 'gone', resourceVersion: '1' } } : {},
      ),
    ),
  ],
  [
    'a ConfigMap without its StatefulSet',
    running([theirs], (object) =>
      Object.assign(
        object,
        object.kind === 'StatefulSet' ? { metadata: { name: 'gone', resourceVersion: '1' } } : {},
      ),
    ),
  ],
] as const) {
  test(`a group keeps the Traffic Ops that it uses by ${what}, and gets no other one`, () => {
    assert.equal(allowedAccess({ settings, cluster }, theirs), theirs.trafficOps);
    assert.deepEqual(allowedAccess({ settings, cluster }, foreign), theirs.trafficOps);
  });
}

test('a Secret that a group may use is not allowed for the URL of another one', () => {
  const cluster = running([planFor('own', 'https://own.test')]);
  assert.equal(
    allowedAccess({ settings, cluster }, planFor('theirs', 'https://own.test'))?.secretName,
    'own',
  );
});

test('a group whose ConfigMap is damaged keeps its client certificate', () => {
  const plan = planFor('theirs', 'https://theirs.test', { usesCertificate: true });
  const cluster = running([plan], ({ metadata }) => delete metadata.annotations);
  assert.deepEqual(allowedAccess({ settings, cluster }, foreign), plan.trafficOps);
});

test('damaged objects allow nothing', () => {
  const cluster = running([theirs], ({ metadata, spec }) => {
    metadata.annotations = { 'trafficcontrol.cdn/traffic-ops': '{' };
    if (spec?.template !== undefined) spec.template.metadata.annotations = {};
  });
  assert.equal(allowedAccess({ settings, cluster }, theirs), null);
});

test('monitors may read their CDN file until they are replaced', () => {
  const reading = (cdnConfigMap: string) => ({
    ...theirs,
    trafficOps: { ...theirs.trafficOps, cdnConfigMap },
  });
  const cdnConfigMaps = cdnConfigMapsInUse(running([reading('old')]), theirs);
  assert.deepEqual(role(reading('new'), cdnConfigMaps).rules?.[0]?.resourceNames?.slice(1), ['new', 'old']);
});

/** Checks against the Secret `theirs`, which has this key `url`. */
async function ask(t: TestContext, urls: string | null, url: string): Promise<void> {
  const { api, server } = await fakeApi(t);
  const data = urls === null ? {} : { url: Buffer.from(urls).toString('base64') };
  const secret = { metadata: { name: 'theirs' }, data };
  server.objects.put(`/api/v1/namespaces/${NAMESPACE}/secrets`, secret as never);
  await checkSecretAllows({ api, settings }, planFor('theirs', url).trafficOps, never);
}

test('the owner of a Secret allows URLs in its key `url`', async (t) => {
  await ask(t, 'https://one.test/\nhttps://two.test\n', 'https://two.test');
  await ask(t, 'https://one.test/\nhttps://two.test\n', 'https://one.test');
});

for (const [what, urls, url] of [
  ['a Secret without the key', null, 'https://theirs.test'],
  ['an empty key', '', 'https://theirs.test'],
  ['another host', 'https://theirs.test', 'https://theirs.test.foreign.test'],
  ['plain HTTP', 'https://theirs.test', 'http://theirs.test'],
  ['another port', 'https://theirs.test', 'https://theirs.test:8443'],
] as const) {
  test(`refused: ${what}`, async (t) => {
    await assert.rejects(
      ask(t, urls, url),
      /credentials in Secret theirs may not be sent to https?:.* its key "url"$/,
    );
  });
}
