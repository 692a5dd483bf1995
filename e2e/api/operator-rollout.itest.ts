import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { untilRemoved } from './group-objects.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';
import { SimulatedKubelets } from './simulated-kubelets.ts';

describeOnGround('the status of a rollout', (at) => {
  let kubelets: SimulatedKubelets;
  let operator: OperatorProcess;

  const kubectl = (...args: readonly string[]) => at().plane.kubectl(...args, '-n', at().ground.namespace);
  const untilReady = (...groups: readonly string[]) => at().ground.untilReady(...groups);
  const column = async (name: string): Promise<string | undefined> => {
    const [head = [], row = []] = (await kubectl('get', 'tmg', 'emea'))
      .split('\n')
      .map((line) => line.split(/ +/));
    return row[head.indexOf(name)];
  };
  /** Adds a disruption budget, and returns a function that deletes it. */
  const addBudget = async (matchLabels: object, maxUnavailable: number): Promise<() => Promise<void>> => {
    const { ground } = at();
    const budgets = ground.path('policy/v1', 'poddisruptionbudgets');
    await ground.admin.create(budgets, {
      metadata: { name: 'own' },
      spec: { selector: { matchLabels }, maxUnavailable },
    });
    return () => ground.admin.delete(`${budgets}/own`);
  };
  const monitors = { 'app.kubernetes.io/name': 'traffic-monitor' };

  before(async () => {
    const { plane, ground } = at();
    kubelets = new SimulatedKubelets(plane, ground.namespace);
    operator = await ground.startOperator();
  });

  after(() => kubelets?.stop());

  test('a new group is not ready for kstatus before the operator reports, and then for kubectl wait', async () => {
    const created = await at().ground.applyGroup('emea', { image: 'tm:1' });
    assert.deepEqual(created['status'], { observedGeneration: 0 });
    await untilReady('emea');
    await kubectl('wait', 'tmg', 'emea', '--for=condition=Ready');
    assert.equal(await column('UP-TO-DATE'), '2');
  });

  test('a wrong image stalls and degrades the group, which is never ready in between', async () => {
    const { plane, ground } = at();
    const { metadata } = await ground.patchGroup('emea', { image: 'tm:typo' });
    await plane.until('the group to stall', async () => {
      const ready = await ground.condition('emea', 'Ready');
      if (ready?.observedGeneration !== metadata['generation']) return false;
      return ready?.status === 'True' || ready?.reason === 'PodCannotStart';
    });
    assert.match(
      (await ground.condition('emea', 'Ready'))?.message ?? '',
      /tm-emea-1 \(ImagePullBackOff: tm:typo\)/,
    );
    await ground.untilStatus('emea', 'Stalled', 'True');
    assert.deepEqual(
      [await column('DEGRADED'), await column('READY'), await column('UP-TO-DATE')],
      ['True', '1', '1'],
    );
    await ground.patchGroup('emea', { image: 'tm:1' });
    await untilReady('emea');
  });

  test('a quota stalls and degrades the group', async () => {
    const { plane, ground } = at();
    const quotas = ground.path('v1', 'resourcequotas');
    await ground.admin.create(quotas, { metadata: { name: 'full' }, spec: { hard: { pods: '2' } } });
    await plane.until('the quota to count', async () =>
      /"used":\{"pods"/.test(JSON.stringify(await ground.admin.get(`${quotas}/full`))),
    );
    await ground.patchGroup('emea', { replicas: 3 });
    assert.match(
      await ground.untilReason('emea', 'Stalled', 'PodCannotStart'),
      /tm-emea-2 .*exceeded quota: full/,
    );
    assert.equal(await column('DEGRADED'), 'True');
    await ground.admin.delete(`${quotas}/full`);
    await ground.patchGroup('emea', { replicas: 2 });
    await untilReady('emea');
  });

  test('a second disruption budget shows in the columns, an event and the metrics of the alert', async () => {
    const { plane, ground } = at();
    const removeBudget = await addBudget(monitors, 1);
    await ground.patchGroup('emea', { image: 'tm:2' });
    const message = await ground.untilReason('emea', 'Stalled', 'EvictionRefused');
    assert.match(message, /cannot evict pod tm-emea-1 .*more than one PodDisruptionBudget/);
    assert.deepEqual([await column('UP-TO-DATE'), await column('REASON')], ['0', 'EvictionRefused']);
    await plane.until('a warning', async () =>
      /Warning +EvictionRefused/.test(await kubectl('get', 'events')),
    );
    for (const type of ['Stalled', 'Progressing'])
      assert.equal(await operator.metric('tm_operator_group_condition', `type="${type}",status="True"`), 1);
    await removeBudget();
    await untilReady('emea');
  });

  test('refused evictions in four groups are not retried by the client, and end at the progress deadline', async () => {
    const { plane, ground } = at();
    const others = ['a', 'b', 'c'];
    const groups = ['emea', ...others];
    for (const name of others) await ground.applyGroup(name, { podDisruptionBudget: false });
    await ground.patchGroup('emea', { podDisruptionBudget: false });
    await untilReady(...groups);
    const removeBudget = await addBudget(monitors, 0);
    const counts = async () => [
      await operator.metric('rest_client_requests_total', 'code="429"'),
      await operator.metric('controller_runtime_reconcile_total', 'controller="group"'),
    ];
    for (const name of groups) await ground.patchGroup(name, { image: 'tm:3', progressDeadlineSeconds: 5 });
    for (const name of groups)
      assert.match(
        await ground.untilReason(name, 'Degraded', 'ProgressDeadlineExceeded'),
        /^no progress for 5 s: /,
      );

    const [refusalsBefore = 0, reconcilesBefore = 0] = await counts();
    await plane.until('more refusals', async () => ((await counts())[0] ?? 0) >= refusalsBefore + 32);
    const [refusals = 0, reconciles = 0] = await counts();
    // Each reconcile tries once. The margin is for those that run while the metrics are read.
    assert.ok(refusals - refusalsBefore <= reconciles - reconcilesBefore + 8, `${refusals} in ${reconciles}`);

    const moved =
      (await ground.assignment('a'))?.groups.find(({ name }) => name === 'b')?.cachegroups[0] ?? '';
    const startMs = performance.now();
    await ground.patchGroup('a', { cacheGroups: [moved] });
    await plane.until(
      'the new assignment',
      async () => (await ground.owners('a')).get(moved)?.includes('a') === true,
    );
    reportTime('a new assignment beside four blocked rollouts', performance.now() - startMs);

    await removeBudget();
    for (const name of others) await ground.deleteGroup(name);
    for (const name of others) await untilRemoved(ground, `tm-${name}`);
    await untilReady('emea');
  });

  test('pods are replaced one by one after their ServiceAccount is recreated', async () => {
    const { plane, ground } = at();
    const uids = async () => (await ground.list('v1', 'pods')).map(({ metadata }) => metadata.uid);
    const old = await uids();
    // Creation times are whole seconds, and a pod from the same second as its account is not replaced.
    await plane.until('all pods to be a second old', async () =>
      (await ground.list('v1', 'pods')).every(
        ({ metadata }) => Date.parse(`${metadata['creationTimestamp']}`) + 1000 < Date.now(),
      ),
    );
    kubelets.leastReady();
    await ground.admin.delete(`${ground.path('v1', 'serviceaccounts')}/tm-emea`);
    await plane.until(
      'new pods',
      async () => (await uids()).filter((uid) => !old.includes(uid)).length === 2,
    );
    await untilReady('emea');
    assert.equal(kubelets.leastReady(), 1);
  });
});
