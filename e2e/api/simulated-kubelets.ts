import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isReady as isPodReady, type PodObject } from '../../operator/kube/kinds.ts';
import type { Ground } from './on-ground.ts';
import { showRunning } from './program-pods.ts';
import type { KubeObject } from './rest.ts';

/** The time for which a new pod is not ready. */
const STARTING_MS = 300;
const LOOK_MS = 100;

export const isReady = ({ status }: KubeObject): boolean => isPodReady({ status } as PodObject);

export const imageOf = ({ spec }: KubeObject): string =>
  (spec as { containers: { image: string }[] }).containers[0]?.image ?? '';

/**
 * Makes every pod ready a moment after its creation, until the test ends.
 *
 * @param canStart whether a pod gets ready at all
 * @returns a function: the lowest number of ready pods since its last call
 */
export function runPods(
  t: TestContext,
  { plane, ground }: Ground,
  canStart: (pod: KubeObject) => boolean = () => true,
): () => number {
  const seenMs = new Map<string, number>();
  let minimal = Number.POSITIVE_INFINITY;
  const look = async (): Promise<void> => {
    const found = await ground.list('v1', 'pods');
    minimal = Math.min(minimal, found.filter(isReady).length);
    for (const { metadata } of found.filter((pod) => !isReady(pod) && canStart(pod))) {
      const { uid = '', name } = metadata;
      const sinceMs = seenMs.get(uid) ?? Date.now();
      seenMs.set(uid, sinceMs);
      if (Date.now() - sinceMs < STARTING_MS) continue;
      await showRunning(plane, ground.namespace, { name, address: '127.0.0.1' }).catch((error: Error) => {
        // It may have been deleted since it was listed.
        if (!error.message.includes(': 404: ')) throw error;
      });
    }
  };
  let isOver = false;
  const running = (async () => {
    for (; !isOver; await sleep(LOOK_MS)) await look();
  })();
  t.after(() => {
    isOver = true;
    return running;
  });
  return () => {
    const found = minimal;
    minimal = Number.POSITIVE_INFINITY;
    return found;
  };
}
