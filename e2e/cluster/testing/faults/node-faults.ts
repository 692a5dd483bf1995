import { setTimeout as sleep } from 'node:timers/promises';
import { type Allowed, type Fault, noFailures } from './fault.ts';
import type { Stage } from './stage.ts';

/** The deadline for the Service to stop using a node that is cut off. */
const goneLimitMs = 15_000;

/** Kubernetes itself removes the pods of such a node from Services after 50 s. */
const fullMs = 60_000;

export const nodeFaults: readonly Fault[] = [
  {
    name: 'kubelet restarted',
    about: 'on one node (full: on each node in turn)',
    async run(stage, length) {
      const cluster = stage.fixture.cluster.local;
      for (const { name } of length === 'full' ? cluster.nodes : cluster.nodes.slice(0, 1)) {
        await cluster.restartKubelet(name);
        await sleep(5000);
      }
      return noFailures;
    },
  },
  ...['node-1', 'node-2', 'node-3'].map(
    (node): Fault => ({
      name: `${node} cut off`,
      about: 'the node has no network for 25 s (full: 60 s)',
      stopsMonitors: true,
      ...(node === 'node-2' ? {} : { only: 'full' }),
      run: (stage, length) => cutOff(stage, node, () => stage.keepFault(length === 'full' ? fullMs : 25_000)),
    }),
  ),
  {
    name: 'upgrade while a node is down',
    about:
      '`helm upgrade` with a new annotation for all monitor pods while a node has no network; the last monitor of a group waits until the node is back',
    stopsMonitors: true,
    only: 'full',
    run: (stage) => upgradeWithout(stage, 'node-2'),
  },
  {
    name: 'node drained',
    about: '`kubectl drain`, then `uncordon`',
    stopsMonitors: true,
    async run(stage) {
      const cluster = stage.fixture.cluster.local;
      const node = 'node-3';
      try {
        await cluster.kubectl(
          'drain',
          node,
          '--ignore-daemonsets',
          '--delete-emptydir-data',
          '--timeout=110s',
        );
      } finally {
        await cluster.kubectl('uncordon', node);
      }
      return noFailures;
    },
  },
];

/**
 * Sends the routers' traffic through another node meanwhile. That must not be the node of the previous fault,
 * whose kube-proxy may take 30 s to receive updates again.
 */
async function cutOff(stage: Stage, node: string, during: () => Promise<void>): Promise<Allowed> {
  const cluster = stage.fixture.cluster.local;
  const names = cluster.nodes.map(({ name }) => name);
  await cluster.reachServicesThrough(names[(names.indexOf(node) + 1) % names.length] ?? node);
  const share = stage.shareOf(node);
  await cluster.cutOff(node);
  try {
    await during();
  } finally {
    await cluster.join(node);
  }
  return { share, withinMs: goneLimitMs };
}

async function upgradeWithout(stage: Stage, node: string): Promise<Allowed> {
  const { fixture } = stage;
  const changed = new Date().toISOString();
  const halved = Object.keys(stage.state.groups).filter((group) =>
    fixture.podsOf(group).some(({ spec }) => spec.nodeName === node),
  );
  const allowed = await cutOff(stage, node, async () => {
    // Otherwise Kubernetes may schedule the upgrade Job on this node.
    await stage.until(
      'Kubernetes to notice',
      async () => !(await fixture.cluster.local.readyNodes()).includes(node),
    );
    // No --wait, because the operator pod on this node is not ready either.
    await stage.upgrade({ podAnnotations: { 'example.net/changed': changed } }, []);
    await stage.untilCondition(halved, 'Progressing', /replaces the next pod when .* serves again/);
  });
  await stage.untilAllPods(
    'have the annotation',
    ({ metadata }) => metadata.annotations?.['example.net/changed'] === changed,
  );
  return allowed;
}
