import { cdnName } from '../../../../common/ids.ts';
import { messageOf } from '../../../../common/log.ts';
import { routerServiceName } from '../../../../operator/resources/names.ts';
import { chartFolder, type Values } from '../../../chart/helm.ts';
import { commandsOf } from '../../../documents/runners.ts';
import { imageValues } from '../../image-name.ts';
import type { CdnFixture } from '../cdn-fixture.ts';
import { restrictedPod } from '../restricted-pod.ts';
import { AdminShell } from './admin-shell.ts';
import { changingCommands } from './command-kinds.ts';

/** Name of the namespace, release and node that the commands may destroy. */
const spare = 'spare';
const group = 'emea';
/** Named like a monitor pod. */
const pod = `tm-${group}-0`;
const logTimeoutMs = 60_000;
/** Starts its own pod, which is called `compare`. */
const comparison = /^kubectl run compare /;

/** Runs the matching commands in sequence. */
type Run = (which: RegExp | string) => Promise<void>;

/**
 * Runs the commands that change something or inspect a failure, and returns the problems. They run in a
 * separate namespace without an operator, so they cannot affect other tests.
 */
export async function runChangingCommands(
  fixture: CdnFixture,
  commands: readonly string[],
): Promise<readonly string[]> {
  const { cdn, cluster } = fixture;
  const { admin } = cluster;
  const [namespaces, nodes] = ['/api/v1/namespaces', '/api/v1/nodes'];
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await admin.create(namespaces, { metadata: { name: spare, labels } });
  await admin.create(nodes, { metadata: { name: spare }, spec: { unschedulable: true } });
  const service = `http://${routerServiceName(cdnName(cdn.world.cdn))}.${cluster.namespace}`;
  const adminShell = await AdminShell.open(cluster, {
    names: [
      ['registry.example.net/traffic-monitor-operator:0.5.0', cluster.image.name],
      ['http://traffic-monitor-my-cdn.traffic-control', service],
      ['http://OLD', service],
      ['traffic-control', spare],
      ['my-cdn', spare],
    ],
    filling: { GROUP: group, NAME: group, NAMESPACE: spare, NODE: spare, POD: pod, RELEASE: spare },
  });
  const problems: string[] = [];
  // Reading a comparison's log needs a running comparison, which a code block in the docs starts.
  const blocks = commandsOf('e2e/chart/documents.itest.ts').map(({ text }) => text);
  const all = [...commands, ...blocks.filter((block) => comparison.test(block))];
  const left = new Set(all);
  const run: Run = async (which) => {
    for (const command of all.filter((one) =>
      typeof which === 'string' ? one === which : which.test(one),
    )) {
      left.delete(command);
      const problem = await adminShell.attempt(
        command,
        command.startsWith('kubectl logs') ? logTimeoutMs : 0,
      );
      if (problem !== null) problems.push(problem);
    }
  };
  try {
    const groups = tryGroup(fixture, run, commands);
    const tasks = [
      groups,
      tryRelease(fixture, run, groups),
      run(comparison).then(() => run(changingCommands.comparisonLog)),
      run(changingCommands.deleteNode),
      admin
        .create(`${namespaces}/${spare}/pods`, restrictedPod(pod, ['--version']))
        .then(() => run(changingCommands.deletePod)),
    ];
    for (const one of await Promise.allSettled(tasks))
      if (one.status === 'rejected') problems.push(messageOf(one.reason));
    return [
      ...problems,
      ...[...left].map((command) => `${command}: changing.ts does not say when to run it`),
    ];
  } finally {
    adminShell.close();
    await admin.delete('/api/v1/namespaces/default/pods/compare', { gracePeriodSeconds: 0 });
    await admin.delete(`${nodes}/${spare}`);
    await admin.delete(`${namespaces}/${spare}`);
  }
}

/** Runs the commands for a refused upgrade: examine it, roll it back, uninstall the release. */
async function tryRelease({ cluster }: CdnFixture, run: Run, groupsGone: Promise<void>): Promise<void> {
  const { image, helm } = cluster;
  const values = (groups: Values): Values => ({
    cdn: spare,
    trafficOps: { url: 'http://traffic-ops.example.net', existingSecret: 'none' },
    image: { ...imageValues(image.name), pullPolicy: image.pullPolicy },
    crds: { enabled: false },
    operator: { replicas: 0 },
    groups,
  });
  const release = [spare, chartFolder, '--namespace', spare];
  await helm.run(['install', ...release, '--no-hooks'], values({}));
  const upgrade = helm.run(['upgrade', ...release], values({ [group]: { location: 'x', redundancy: 9 } }));
  // The upgrade must fail: otherwise its Job is deleted, and the next command finds nothing.
  await upgrade.catch(() => {});
  await run(changingCommands.jobLog);
  // The upgrade deletes the groups of the release that are not in its values.
  await groupsGone.catch(() => {});
  await run(changingCommands.rollback);
  await run(changingCommands.uninstall);
}

/**
 * Runs the commands for a group that is stuck in deletion, with a StatefulSet named as the operator would.
 */
async function tryGroup({ cluster, cdn }: CdnFixture, run: Run, commands: readonly string[]): Promise<void> {
  const { admin, namespace } = cluster;
  const sets = (where: string): string => `/apis/apps/v1/namespaces/${where}/statefulsets`;
  const selector = encodeURIComponent(`trafficcontrol.cdn/group=${group}`);
  const [set] = await admin.list(`${sets(namespace)}?labelSelector=${selector}`);
  if (set === undefined) throw new Error(`group ${group} has no StatefulSet`);
  const metadata = { name: set.metadata.name };
  await admin.create(sets(spare), { metadata, spec: { ...(set['spec'] as object), replicas: 0 } });
  const groups = `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${spare}/trafficmonitorgroups`;
  const labels = { 'app.kubernetes.io/instance': spare };
  const create = (): Promise<unknown> =>
    admin.create(groups, {
      apiVersion: 'trafficcontrol.cdn/v1alpha1',
      kind: 'TrafficMonitorGroup',
      metadata: { name: group, labels, finalizers: ['trafficcontrol.cdn/hand-over'] },
      spec: { cdn: spare, location: cdn.world.cachegroups[0]?.cachegroup },
    });
  const isStuck = async (): Promise<boolean> =>
    (await admin.get(`${groups}/${group}`))?.metadata['deletionTimestamp'] !== undefined;
  await create();
  await run(changingCommands.restartOrScale);
  for (const deletion of commands.filter((command) => changingCommands.deleteGroup.test(command))) {
    if ((await admin.get(`${groups}/${group}`)) === null) await create();
    const release = cluster
      .until('the group to be deleted', isStuck)
      .then(() => run(changingCommands.patchGroup));
    await Promise.all([run(deletion), release]);
  }
}
