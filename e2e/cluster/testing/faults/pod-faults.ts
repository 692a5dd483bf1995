import { setTimeout as sleep } from 'node:timers/promises';
import { podProcesses } from '../../processes.ts';
import { isReady, type Pod } from '../cdn-fixture.ts';
import { type Fault, noFailures } from './fault.ts';
import type { Stage } from './stage.ts';

/**
 * The readiness probe runs every 2 s with a timeout of 2 s, and must fail twice; then the Service must be
 * updated.
 */
const noticedMs = 10_000;

export const podFaults: readonly Fault[] = [
  {
    name: 'monitor pods deleted',
    about: 'every monitor pod in turn, with its usual grace period (short: one of each group, all at once)',
    stopsMonitors: true,
    async run(stage, length) {
      const { pods } = stage.fixture;
      if (length === 'short') {
        const firsts = pods.filter(({ metadata }) => metadata.name.endsWith('-0'));
        await Promise.all(firsts.map((pod) => deletePod(stage, pod)));
        return noFailures;
      }
      for (const pod of pods) {
        await deletePod(stage, pod);
        await stage.settle();
      }
      return noFailures;
    },
  },
  {
    name: 'monitors paused',
    about:
      'SIGSTOP to the process of a container and SIGCONT after 1 s, for every monitor in turn: requests wait',
    stopsMonitors: true,
    async run(stage) {
      for (const pod of stage.readyPods()) await stopDuring(pod, () => sleep(1000));
      return noFailures;
    },
  },
  {
    name: 'monitor stopped',
    about: 'SIGSTOP to the process of a container; SIGCONT after 15 s (full: 30 s)',
    stopsMonitors: true,
    async run(stage, length) {
      const [pod] = stage.readyPods();
      if (pod === undefined) throw new Error('there is no ready monitor');
      const share = 1 / stage.readyPods().length;
      await stopDuring(pod, () => stage.keepFault(length === 'full' ? 30_000 : 15_000));
      return { share, withinMs: noticedMs };
    },
  },
];

/**
 * Pauses the processes of a pod. They still exist, and the kernel continues to accept connections for them.
 */
async function stopDuring({ metadata }: Pod, wait: () => Promise<void>): Promise<void> {
  const pids = podProcesses(metadata.uid ?? '');
  if (pids.length === 0) throw new Error(`no process of ${metadata.name} was found`);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    await wait();
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
}

/** Deletes a pod with its usual grace period, and waits until its replacement is ready. */
export async function deletePod(stage: Stage, { metadata }: Pod): Promise<void> {
  const { cluster, namespace } = stage.fixture;
  await cluster.kubectl('delete', 'pod', '-n', namespace, metadata.name, '--wait=false');
  await stage.until(`${metadata.name} to be back`, async () =>
    stage.fixture.pods.some(
      (pod) => pod.metadata.name === metadata.name && pod.metadata.uid !== metadata.uid && isReady(pod),
    ),
  );
}
