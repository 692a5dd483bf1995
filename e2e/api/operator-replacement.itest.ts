import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { describeOnGround } from './on-ground.ts';
import type { KubeObject } from './rest.ts';
import { imageOf, isReady, runPods } from './simulated-kubelets.ts';

const GOOD = /^traffic-monitor:\d$/;

/** With this feature, Kubernetes 1.35.0 to 1.35.3 replace no pods of such a StatefulSet while one is down. */
const featureGates = ['MaxUnavailableStatefulSet'];

const hasGoodImage = (pod: KubeObject): boolean => GOOD.test(imageOf(pod));

describeOnGround(
  'monitors that have to be replaced',
  (at) => {
    const pods = (): Promise<readonly KubeObject[]> => at().ground.list('v1', 'pods');
    const podNamed = async (name: string): Promise<KubeObject> =>
      (await at().ground.object('v1', 'pods', name)) ?? assert.fail(name);

    /** Waits until both monitors run with this image, and are ready. */
    const untilImage = (image: string): Promise<void> =>
      at().plane.until(`monitors of ${image}`, async () => {
        const found = await pods();
        return found.length === 2 && found.every((pod) => isReady(pod) && imageOf(pod) === image);
      });

    before(() => at().ground.startOperator('operator-0', undefined, { monitorLeaseSeconds: 10 }));

    test('a wrong image or Secret of a later change takes one monitor at most, and heals', async (t) => {
      const { plane, ground } = at();
      runPods(t, at(), hasGoodImage);
      await ground.applyGroup('emea', { image: 'traffic-monitor:1' });
      await untilImage('traffic-monitor:1');
      await ground.untilSettled('emea');
      const leastReady = runPods(t, at(), hasGoodImage);
      await ground.patchGroup('emea', { image: 'traffic-monitr:2' });
      await plane.until('the first pod to be replaced', async () =>
        (await pods()).some((pod) => !hasGoodImage(pod)),
      );
      const broken = await podNamed('tm-emea-1');
      await ground.admin.create(ground.path('events.k8s.io/v1', 'events'), {
        metadata: { name: 'mount', namespace: ground.namespace },
        eventTime: new Date().toISOString().replace('Z', '000Z'),
        type: 'Warning',
        reason: 'FailedMount',
        action: 'Mounting',
        note: 'MountVolume.SetUp failed for volume "traffic-ops" : secret "traffic-op" not found',
        reportingController: 'kubelet',
        reportingInstance: 'node-1',
        regarding: { kind: 'Pod', name: 'tm-emea-1', namespace: ground.namespace, uid: broken.metadata.uid },
      });
      ground.members.die('tm-emea-1');
      await plane.until('the condition to name the Secret', async () =>
        /tm-emea-1 \(no Lease renewal: .*secret "traffic-op" not found\)/.test(
          (await ground.condition('emea', 'Available'))?.message ?? '',
        ),
      );
      ground.members.revive('tm-emea-1');
      await ground.patchGroup('emea', { image: 'traffic-monitor:3' });
      await untilImage('traffic-monitor:3');
      assert.equal(leastReady(), 1);
      await ground.untilSettled('emea');
    });

    test('the last monitor that serves stays while the other one is down', async (t) => {
      const { plane, ground } = at();
      const isDown = ({ metadata }: KubeObject): boolean => metadata.name === 'tm-emea-0';
      const leastReady = runPods(t, at(), (pod) => !isDown(pod));
      const { uid } = (await podNamed('tm-emea-1')).metadata;
      await ground.admin.delete(`${ground.path('v1', 'pods')}/tm-emea-0`);
      await plane.until('a monitor that is down', async () => !isReady(await podNamed('tm-emea-0')));
      ground.members.die('tm-emea-0');
      await ground.patchGroup('emea', { image: 'traffic-monitor:4' });
      await plane.until(
        'the broken one to be replaced first',
        async () => imageOf(await podNamed('tm-emea-0')) === 'traffic-monitor:4',
      );
      await plane.until('the condition to say what the change waits for', async () =>
        /replaces the next pod when tm-emea-0.* serves again/.test(
          (await ground.condition('emea', 'Progressing'))?.message ?? '',
        ),
      );
      assert.equal((await podNamed('tm-emea-1')).metadata.uid, uid);
      assert.equal(leastReady(), 1);
      runPods(t, at());
      ground.members.revive('tm-emea-0');
      await untilImage('traffic-monitor:4');
      await ground.untilSettled('emea');
    });
  },
  { featureGates },
);
