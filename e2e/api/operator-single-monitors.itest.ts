import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeOnGround } from './on-ground.ts';
import type { KubeObject } from './rest.ts';
import { imageOf, isReady, runPods } from './simulated-kubelets.ts';

const GROUPS = ['emea', 'apac'];
describeOnGround('groups with one monitor each', (at) => {
  const pods = (): Promise<readonly KubeObject[]> => at().ground.list('v1', 'pods');

  /** Waits until this many monitors run, all of them ready and with the change. */
  const untilRunning = (what: string, count: number, isNew: (pod: KubeObject) => boolean): Promise<void> =>
    at().plane.until(`monitors ${what}`, async () => {
      const found = await pods();
      return found.length === count && found.every((pod) => isReady(pod) && isNew(pod));
    });

  test('are changed one after the other, so that routers always get an answer', async (t) => {
    const { ground } = at();
    const leastReady = runPods(t, at());
    await ground.startOperator();
    for (const [index, name] of GROUPS.entries()) {
      const location = ground.world.cachegroups[index * 6]?.cachegroup;
      await ground.applyGroup(name, { replicas: 1, location, image: 'traffic-monitor:1' });
    }
    await untilRunning('of the first image', GROUPS.length, (pod) => imageOf(pod) === 'traffic-monitor:1');
    await ground.untilSettled(...GROUPS);
    const isMarked = ({ metadata }: KubeObject): boolean => metadata?.annotations?.['mark'] === 'yes';
    const marked = { metadata: { annotations: { mark: 'yes' } } };
    const changes = [
      ['of the next image', { image: 'traffic-monitor:2' }, (pod) => imageOf(pod) === 'traffic-monitor:2'],
      ['with an annotation', { podTemplate: marked }, isMarked],
      ['without it again', { podTemplate: null }, (pod) => !isMarked(pod)],
    ] as const satisfies readonly (readonly [string, object, (pod: KubeObject) => boolean])[];
    for (const [what, change, isNew] of changes) {
      leastReady();
      for (const name of GROUPS) await ground.patchGroup(name, change);
      await untilRunning(what, GROUPS.length, isNew);
      assert.equal(leastReady(), 1, what);
      await ground.untilSettled(...GROUPS);
    }
  });

  const evict = (name: string): Promise<KubeObject> => {
    const { ground } = at();
    return ground.admin.create(`/api/v1/namespaces/${ground.namespace}/pods/${name}/eviction`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name, namespace: ground.namespace },
    });
  };

  /** Waits until the disruption controller has counted this many ready pods. */
  const untilCounted = (currentHealthy: number, disruptionsAllowed: number): Promise<void> =>
    at().plane.until(`a budget that lets ${disruptionsAllowed} go`, async () => {
      const [budget, ...others] = await at().ground.list('policy/v1', 'poddisruptionbudgets');
      const status = (budget?.['status'] ?? {}) as { currentHealthy?: number; disruptionsAllowed?: number };
      return (
        others.length === 0 &&
        status.currentHealthy === currentHealthy &&
        status.disruptionsAllowed === disruptionsAllowed
      );
    });

  test('are evicted one after the other, even if nodes are drained at the same time', async (t) => {
    const leastReady = runPods(t, at());
    await untilCounted(2, 1);
    leastReady();
    await evict('tm-emea-0');
    await assert.rejects(evict('tm-apac-0'), /disruption budget/);
    await untilRunning('again', GROUPS.length, () => true);
    assert.equal(leastReady(), 1);
  });

  test('keep the last one while the pod of another cannot start again', async (t) => {
    const { plane, ground } = at();
    runPods(t, at());
    const quotas = ground.path('v1', 'resourcequotas');
    await ground.admin.create(quotas, { metadata: { name: 'full' }, spec: { hard: { pods: '1' } } });
    await plane.until('the quota to take effect', async () => {
      const [quota] = await ground.list('v1', 'resourcequotas');
      return JSON.stringify(quota?.status).includes('"used":{"pods":"2"}');
    });
    await untilCounted(2, 1);
    await evict('tm-emea-0');
    await plane.until('one pod alone', async () => (await pods()).length === 1);
    await assert.rejects(evict('tm-apac-0'), /disruption budget/);
    await untilCounted(1, 0);
    await assert.rejects(evict('tm-apac-0'), /disruption budget/);
    await ground.admin.delete(`${quotas}/full`);
    await untilRunning('again', GROUPS.length, () => true);
  });

  test('keep a ready monitor when they are scaled from two to one and changed at the same time', async (t) => {
    const { ground } = at();
    const leastReady = runPods(t, at());
    const isOfEmea = ({ metadata }: KubeObject): boolean => metadata?.name?.startsWith('tm-emea') === true;
    await ground.patchGroup('emea', { replicas: 2 });
    await untilRunning('of the larger group', 3, () => true);
    leastReady();
    await ground.patchGroup('emea', { replicas: 1, image: 'traffic-monitor:3' });
    await untilRunning(
      'of the smaller group',
      2,
      (pod) => !isOfEmea(pod) || imageOf(pod) === 'traffic-monitor:3',
    );
    // The other group serves all the time.
    assert.equal(leastReady(), 2);
  });
});
