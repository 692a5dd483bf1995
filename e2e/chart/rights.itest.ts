import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { cdnName, groupName } from '../../common/ids.ts';
import { statefulSet } from '../../operator/resources/manifests.ts';
import { groupPlan } from '../../operator/resources/testing/group-plans.ts';
import { ControlPlane } from '../api/control-plane.ts';
import { Rest, reasonOf } from '../api/rest.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { chartFolder, type Helm, type Values } from './helm.ts';
import type { ReleasePods } from './release-pods.ts';
import { openReleaseSpace } from './release-space.ts';

const missing = whyMissing([...programSets.api, ...programSets.chart]);
if (missing !== null) console.log(`SKIPPED: rights that the chart gives: ${missing}`);

const cdn = 'my-cdn';
const secrets = ['traffic-ops', 'of-emea', 'by-hand', 'of-running-group', 'of-others'] as const;
const podFields = {
  cachePollingCertificateSecretRef: { name: 'cache-client' },
  image: 'registry.example.net/own:1',
  podTemplate: { spec: { nodeSelector: { disk: 'ssd' } } },
};
const groupRights = {
  apiGroups: ['trafficcontrol.cdn'],
  resources: ['trafficmonitorgroups'],
  verbs: ['get', 'create', 'patch'],
};

describe('rights that the chart gives, on a real API server,', { skip: missing ?? false }, () => {
  let plane: ControlPlane;
  let namespace: string;
  let groupsPath: string;
  let helm: Helm;
  let pods: ReleasePods;
  /** May only work with groups. */
  let user: Rest;
  /** May create StatefulSets too. */
  let deployer: Rest;
  let operator: Rest;

  const install = (emea: Values): Promise<string> => {
    const trafficOps = {
      url: 'https://traffic-ops.example.net',
      existingSecret: 'traffic-ops',
      otherSecrets: ['by-hand'],
    };
    const own = { url: 'https://emea.example.net', secretRef: { name: 'of-emea' } };
    return helm.run(['upgrade', '--install', 'one', chartFolder, '--namespace', namespace], {
      cdn,
      trafficOps,
      groups: { emea: { location: 'cg-london', trafficOps: own, ...emea } },
      crds: { enabled: false },
      rbac: { podFieldsPolicy: true },
    });
  };
  /** The Secrets that the operator can read. */
  const readable = async (): Promise<readonly string[]> => {
    const statuses = await Promise.all(
      secrets.map(async (name) => {
        const { status } = await operator.ask('GET', `/api/v1/namespaces/${namespace}/secrets/${name}`);
        assert.ok(status === 200 || status === 403, `${name}: ${status}`);
        return { name, status };
      }),
    );
    return statuses.filter(({ status }) => status === 200).map(({ name }) => name);
  };
  const create = (as: Rest, name: string, spec: Values, query = ''): ReturnType<Rest['ask']> =>
    as.ask('POST', `${groupsPath}${query}`, {
      apiVersion: 'trafficcontrol.cdn/v1alpha1',
      kind: 'TrafficMonitorGroup',
      metadata: { name },
      spec: { cdn, location: 'cg-london', ...spec },
    });
  const patch = (as: Rest, name: string, spec: Values): ReturnType<Rest['ask']> =>
    as.ask('PATCH', `${groupsPath}/${name}`, { spec }, 'application/merge-patch+json');

  before(async () => {
    plane = await ControlPlane.shared();
    ({ namespace, helm, pods } = await openReleaseSpace(plane, 'rights'));
    groupsPath = `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${namespace}/trafficmonitorgroups`;
    for (const name of secrets)
      await plane.admin.create(`/api/v1/namespaces/${namespace}/secrets`, { metadata: { name } });
    await plane.grant('monitor', namespace, [groupRights]);
    await plane.grant('operator', namespace, [
      groupRights,
      { apiGroups: ['apps'], resources: ['statefulsets'], verbs: ['create'] },
    ]);
    user = new Rest(plane.access('monitor'));
    deployer = new Rest(plane.access('operator'));
    await install({});
    const account = `/api/v1/namespaces/${namespace}/serviceaccounts/one-traffic-monitor-operator/token`;
    const { token } = (await plane.admin.create(account, { spec: {} }))['status'] as { token: string };
    operator = new Rest({ ...plane.access('admin'), token });
    await plane.until('the API server to apply the policy', async () => {
      return (await create(user, 'trial', podFields, '?dryRun=All')).status === 403;
    });
  });

  after(async () => {
    // Its policy is outside of the namespace.
    await helm?.run(['uninstall', 'one', '--namespace', namespace]);
    await pods?.stop();
    await Promise.all([user, deployer, operator].map((client) => client?.close()));
    helm?.close();
    await plane?.stop();
  });

  test('the operator reads only the Secrets in the values', async () => {
    assert.deepEqual(await readable(), ['traffic-ops', 'of-emea', 'by-hand']);
  });

  test('an upgrade lets it read the Secrets of monitors that run already', async () => {
    const plan = groupPlan({ cdn: cdnName(cdn), name: groupName('by-hand'), namespace });
    const set = statefulSet({ ...plan, trafficOps: { ...plan.trafficOps, secretName: 'of-running-group' } });
    // Kubernetes would delete it, because its group does not exist.
    const metadata = { ...set.metadata, ownerReferences: [] };
    await plane.admin.create(`/apis/apps/v1/namespaces/${namespace}/statefulsets`, { ...set, metadata });
    await install({});
    await plane.until('the new right', async () => (await readable()).includes('of-running-group'));
    assert.deepEqual(await readable(), ['traffic-ops', 'of-emea', 'by-hand', 'of-running-group']);
  });

  test('a user who may not create StatefulSets creates groups only without the fields that expose Secrets', async () => {
    assert.equal((await create(user, 'plain', {})).status, 201);
    for (const [field, value] of Object.entries(podFields)) {
      const refusal = new RegExp(`only users who may create StatefulSets .* can set ${field}:`);
      assert.match(reasonOf(await create(user, 'other', { [field]: value })), refusal);
      assert.match(reasonOf(await patch(user, 'plain', { [field]: value })), refusal);
    }
  });

  test('this user changes other fields of a group that has them, or removes them', async () => {
    assert.equal((await create(deployer, 'special', podFields)).status, 201);
    assert.equal((await patch(user, 'special', { replicas: 3 })).status, 200);
    assert.equal((await patch(user, 'special', { image: 'other:1' })).status, 403);
    const more = { spec: { hostNetwork: true } };
    assert.equal((await patch(user, 'special', { podTemplate: more })).status, 403);
    assert.equal((await patch(user, 'special', { image: null, podTemplate: null })).status, 200);
    assert.equal((await patch(deployer, 'special', podFields)).status, 200);
  });

  test('the values of the release may have them', async () => {
    await install(podFields);
    const spec = (await plane.admin.get(`${groupsPath}/emea`))?.['spec'] as Values | undefined;
    for (const [field, value] of Object.entries(podFields)) assert.deepEqual(spec?.[field], value);
  });
});
