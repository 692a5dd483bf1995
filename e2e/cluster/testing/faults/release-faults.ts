import { cachegroupName } from '../../../../common/ids.ts';
import type { Values } from '../../../chart/helm.ts';
import { isReady, type Pod } from '../cdn-fixture.ts';
import { type Fault, noFailures } from './fault.ts';
import type { Stage } from './stage.ts';

const mark = 'example.net/release';

export const upgradeAndBack: Fault = {
  name: 'helm upgrade, rollback',
  about:
    'to a new image and another value of the chart, with all pods replaced, and back (short: before all are)',
  stopsMonitors: true,
  only: 'full',
  async run(stage, length) {
    const before = stage.state;
    const { cluster } = stage.fixture;
    const has = (image: string, marked: string | undefined) => (pod: Pod) =>
      pod.metadata.annotations?.[mark] === marked &&
      (pod.spec.containers?.every((container) => container.image === image) ?? false);
    const next = await cluster.nextImage();
    // The annotation replaces every pod, even if there is no other image.
    await stage.upgrade({ image: next, operatorLogLevel: 'debug', podAnnotations: { [mark]: 'next' } });
    const isNew = has(next, 'next');
    if (length === 'full') {
      await stage.untilAllPods('have the new image', isNew);
      await stage.settle();
    } else {
      const groups = Object.keys(before.groups);
      const hasBegun = (group: string) =>
        stage.fixture.podsOf(group).some((pod) => isNew(pod) && isReady(pod));
      await stage.until('every group to have a new monitor', async () => groups.every(hasBegun));
    }
    await stage.rollBack(before);
    await stage.untilAllPods('have the old image', has(cluster.image.name, undefined));
    return noFailures;
  },
};

/** Invalid group values, each with the condition that names it. A missing Secret stalls the rollout before a pod stops. */
const mistakes: readonly (readonly [Values, condition: string, message: RegExp])[] = [
  [{ image: 'no-such-image:1' }, 'Available', /no-such-image:1/],
  [{ trafficOps: { secretRef: { name: 'no-such-secret' } } }, 'Degraded', /no-such-secret does not exist/],
  [
    { podTemplate: { spec: { nodeSelector: { 'example.net/no-such': 'node' } } } },
    'Available',
    /Unschedulable/,
  ],
];

export const releaseFaults: readonly Fault[] = [
  {
    name: 'mistakes in the values, corrected',
    about:
      '`helm upgrade` with an image that does not exist, then back; full: the same with a Secret and a node selector',
    stopsMonitors: true,
    async run(stage, length) {
      const groups = Object.keys(stage.state.groups);
      for (const [groupDefaults, condition, cause] of length === 'full' ? mistakes : mistakes.slice(0, 1)) {
        await stage.upgrade({ groupDefaults });
        await stage.untilCondition(groups, condition, cause);
        await stage.upgrade({ groupDefaults: {} });
        await stage.settle();
      }
      return noFailures;
    },
  },
  {
    name: 'rolling update',
    about: '`helm upgrade` with a new annotation for all monitor pods',
    stopsMonitors: true,
    only: 'full',
    async run(stage) {
      // A new value each time, because this fault runs twice.
      const changed = new Date().toISOString();
      await stage.upgrade({ podAnnotations: { 'example.net/changed': changed } });
      await stage.untilAllPods(
        'have the annotation',
        ({ metadata }) => metadata.annotations?.['example.net/changed'] === changed,
      );
      return noFailures;
    },
  },
  {
    name: 'group scaled',
    about: '`helm upgrade`: a group from 2 monitors to 1, to 3, to 1 and back',
    stopsMonitors: true,
    only: 'full',
    async run(stage) {
      const { groups } = stage.state;
      for (const apac of [1, 3, 1]) {
        await stage.upgrade({ groups: { ...groups, apac } });
        await stage.settle();
      }
      await stage.upgrade({ groups });
      return noFailures;
    },
  },
  {
    name: 'group added, deleted',
    about: '`helm upgrade` with one more group, then without it',
    stopsMonitors: true,
    only: 'full',
    async run(stage) {
      const { groups } = stage.state;
      await stage.upgrade({ groups: { ...groups, south: 2 } });
      await stage.settle();
      await stage.upgrade({ groups });
      await untilGone(stage, 'south');
      return noFailures;
    },
  },
  {
    name: 'group scaled, another added, deleted',
    about: '`helm upgrade`: a group from 2 monitors to 1 while another one is added, and back',
    stopsMonitors: true,
    only: 'short',
    async run(stage) {
      const { groups } = stage.state;
      await stage.upgrade({ groups: { ...groups, apac: 1, south: 2 } });
      await stage.settle();
      await stage.upgrade({ groups });
      await untilGone(stage, 'south');
      return noFailures;
    },
  },
  upgradeAndBack,
];

/** Installs a release in a separate namespace, then deletes that namespace. */
async function deleteNamespace(stage: Stage): Promise<void> {
  const { fixture } = stage;
  const namespace = 'cdn-deleted';
  const where = `/api/v1/namespaces/${namespace}`;
  await fixture.installIn(namespace, cachegroupName('london'));
  await fixture.cluster.admin.delete(where);
  await stage.until(
    'the end of the namespace',
    async () => (await fixture.cluster.admin.get(where)) === null,
  );
}

export const namespaceDeleted: Fault = {
  name: 'namespace deleted',
  about:
    'ten times in a row (short: once), another release is installed and its namespace is deleted; each deletion has to finish',
  async run(stage, length) {
    for (let left = length === 'full' ? 10 : 1; left > 0; left--) await deleteNamespace(stage);
    return noFailures;
  },
};

const untilGone = (stage: Stage, group: string): Promise<void> =>
  stage.until('the group to be gone', async () => (await stage.fixture.group(group)) === null);
