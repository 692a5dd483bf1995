import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { V1RoleBinding } from '@kubernetes/client-node';
import { ControlPlane } from '../api/control-plane.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { chartFolder, type Values } from './helm.ts';
import { ReleaseOperators } from './release-operators.ts';
import { openReleaseSpace } from './release-space.ts';
import { location, minimal } from './rendering.ts';

const missing = whyMissing([...programSets.api, ...programSets.chart]);
if (missing !== null) console.log(`SKIPPED: values of the first chart: ${missing}`);

describe('values that the first chart accepted, on a real API server:', { skip: missing ?? false }, () => {
  let plane: ControlPlane;

  const open = async (t: TestContext) => {
    const { namespace, helm, pods } = await openReleaseSpace(plane, 'first');
    const operators = new ReleaseOperators(plane, namespace, pods);
    t.after(async () => {
      await operators.close();
      await pods.stop();
      helm.close();
    });
    const list = (version: string, plural: string) =>
      plane.admin.list(`/apis/${version}/namespaces/${namespace}/${plural}`);
    return {
      operators,
      list,
      groups: () => list('trafficcontrol.cdn/v1alpha1', 'trafficmonitorgroups'),
      /** Returns the notes. */
      install: (values: Values, ...args: readonly string[]) =>
        helm.run(['install', 'one', chartFolder, '--disable-openapi-validation', ...args], {
          ...values,
          crds: { enabled: false },
        }),
      uninstall: () => helm.run(['uninstall', 'one']),
    };
  };

  before(async () => {
    plane = await ControlPlane.shared();
  });

  after(() => plane?.stop());

  test('without a service account, operator and Jobs run as "default", with a warning', async (t) => {
    const { install, uninstall, operators, list, groups } = await open(t);
    const notes = await install({
      ...minimal,
      serviceAccount: { create: false },
      groups: { a: { location } },
    });
    assert.match(notes, /WARNING: the operator and the Jobs use the service account "default"/);
    const bindings = async () =>
      ((await list('rbac.authorization.k8s.io/v1', 'rolebindings')) as readonly Partial<V1RoleBinding>[])
        .flatMap(({ subjects = [] }) => subjects)
        .filter(({ name }) => name === 'default');
    assert.equal((await bindings()).length, 2);
    await operators.start('one');
    await plane.until('the finalizer of the group', async () =>
      (await groups()).some(({ metadata }) => metadata['finalizers'] !== undefined),
    );
    await operators.stop();
    await uninstall();
    assert.deepEqual(await groups(), []);
    assert.deepEqual(await bindings(), []);
  });

  test('a release with neither groups nor a URL installs with a warning, and uninstalls', async (t) => {
    const { install, uninstall, operators, list } = await open(t);
    assert.match(await install({ cdn: 'my-cdn' }), /WARNING: trafficOps\.url is not set/);
    await operators.start('one');
    await plane.until('a leader', async () => (await list('coordination.k8s.io/v1', 'leases')).length > 0);
    await operators.stop();
    await uninstall();
    assert.deepEqual(await list('apps/v1', 'deployments'), []);
    assert.deepEqual(await list('batch/v1', 'jobs'), []);
  });

  test('there is no warning if account and URL are set in another way', async (t) => {
    const { install } = await open(t);
    const operator = { extraEnv: [{ name: 'TRAFFIC_OPS_URL', value: 'https://traffic-ops.example.net' }] };
    for (const values of [
      { serviceAccount: { create: false, name: 'own' }, trafficOps: { otherSecrets: ['own'] } },
      { operator },
      { operator, groups: { a: { location } } },
    ])
      assert.doesNotMatch(await install({ cdn: 'my-cdn', ...values }, '--dry-run=client'), /WARNING: /);
  });
});
