import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { isFullRun } from '../../common/testing/full-run.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';
import { SimulatedKubelets } from './simulated-kubelets.ts';

/** The operator races with the garbage collector, so one round shows little. */
const ROUNDS = isFullRun ? 10 : 2;

describeOnGround('a group that is created again right after its deletion', (at) => {
  let kubelets: SimulatedKubelets;
  let operator: OperatorProcess;

  before(async () => {
    const { plane, ground } = at();
    kubelets = new SimulatedKubelets(plane, ground.namespace);
    operator = await ground.startOperator();
  });

  after(() => kubelets?.stop());

  const replace = async (name: string): Promise<void> => {
    const { plane, ground } = at();
    const { apiVersion, kind, spec } = (await ground.group(name)) ?? assert.fail(name);
    const file = path.join(ground.logFolder, 'group.json');
    fs.writeFileSync(file, JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
    await plane.kubectl('replace', '--force', '--namespace', ground.namespace, '--filename', file);
    await ground.untilReady(name);
  };

  const assertNoComplaints = async (): Promise<void> => {
    const events = await at().ground.list('events.k8s.io/v1', 'events');
    const warnings = events.filter(
      ({ type, action }) => type === 'Warning' && /Degraded|Stalled/.test(`${action}`),
    );
    assert.deepEqual(
      warnings.map(({ note }) => note),
      [],
    );
    assert.equal(await operator.metric('controller_runtime_reconcile_errors_total'), 0);
  };

  test('gets ready without an error or a warning, as the only group', async () => {
    const { ground } = at();
    await ground.applyGroup('emea');
    await ground.untilReady('emea');
    for (let round = 0; round < ROUNDS; round++) await replace('emea');
    await assertNoComplaints();
  });

  test('and beside another group', async () => {
    const { ground } = at();
    await ground.applyGroup('apac', { location: 'tokyo' });
    await ground.untilReady('emea', 'apac');
    for (let round = 0; round < ROUNDS; round++) await replace('emea');
    await assertNoComplaints();
  });

  test('gets no Lease that a monitor of the deleted group could renew as it stops', async () => {
    const { plane, ground } = at();
    const pod = `${ground.path('v1', 'pods')}/tm-emea-0`;
    await ground.admin.mergePatch(pod, { metadata: { finalizers: ['example.net/stopping'] } });
    await ground.deleteGroup('emea');
    await plane.until('the end of the group', async () => (await ground.group('emea')) === null);
    await ground.applyGroup('emea');
    await plane.until('the group to name the pod', async () =>
      /^Pod .*tm-emea-0 belongs to a deleted group/.test(
        (await ground.condition('emea', 'Ready'))?.message ?? '',
      ),
    );
    assert.equal(await ground.object('coordination.k8s.io/v1', 'leases', 'tm-emea-0'), null);
    await ground.admin.mergePatch(pod, { metadata: { finalizers: null } });
    await ground.untilReady('emea');
    await assertNoComplaints();
  });
});
