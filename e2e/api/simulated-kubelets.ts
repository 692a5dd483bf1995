import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isReady as isPodReady, type PodObject } from '../../operator/kube/kinds.ts';
import type { ControlPlane } from './control-plane.ts';
import type { Ground } from './on-ground.ts';
import { showRunning } from './program-pods.ts';
import type { KubeObject } from './rest.ts';

/** The time for which a new pod is not ready. */
const STARTING_MS = 300;
const LOOK_MS = 200;

export const isReady = ({ status }: KubeObject): boolean => isPodReady({ status } as PodObject);

export const imageOf = ({ spec }: KubeObject): string =>
  (spec as { containers: { image: string }[] }).containers[0]?.image ?? '';

/** Acts as the kubelets of the pods of monitors and operators in a namespace. */
export class SimulatedKubelets {
  /** Decides whether a pod gets ready at all. */
  canStart: (pod: KubeObject) => boolean = () => true;
  readonly #plane: ControlPlane;
  readonly #namespace: string;
  readonly #seenMs = new Map<string, number>();
  readonly #running: Promise<void>;
  #leastReady = Number.POSITIVE_INFINITY;
  #isStopped = false;

  /** Makes each pod ready a moment after its creation, unless its image has the tag `typo`. */
  constructor(plane: ControlPlane, namespace: string) {
    this.#plane = plane;
    this.#namespace = namespace;
    this.#running = (async () => {
      // A pod may be gone since it was listed, and the API server may stop before the kubelets.
      for (; !this.#isStopped; await sleep(LOOK_MS)) await this.#look().catch(() => {});
    })();
  }

  /** Returns the lowest number of ready pods since the last call. */
  leastReady(): number {
    const found = this.#leastReady;
    this.#leastReady = Number.POSITIVE_INFINITY;
    return found;
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #look(): Promise<void> {
    const selector = encodeURIComponent('app.kubernetes.io/component in (monitor,operator)');
    const found = await this.#plane.admin.list(`${this.#pods}?labelSelector=${selector}`);
    this.#leastReady = Math.min(this.#leastReady, found.filter(isReady).length);
    for (const pod of found.filter((one) => !isReady(one) && this.canStart(one))) {
      const { uid = '' } = pod.metadata;
      const sinceMs = this.#seenMs.get(uid) ?? Date.now();
      this.#seenMs.set(uid, sinceMs);
      if (Date.now() - sinceMs < STARTING_MS) continue;
      await this.#start(pod);
    }
  }

  async #start(pod: KubeObject): Promise<unknown> {
    const { name, resourceVersion } = pod.metadata;
    const image = imageOf(pod);
    await this.#forgetEviction(name);
    if (!image.endsWith(':typo'))
      return showRunning(this.#plane, this.#namespace, { name, address: '127.0.0.1' });
    const state = { waiting: { reason: 'ImagePullBackOff' } };
    const containerStatuses = [{ name: 'monitor', image, imageID: '', state, ready: false, restartCount: 0 }];
    const patch = { metadata: { resourceVersion }, status: { containerStatuses } };
    return this.#plane.admin.mergePatch(`${this.#pods}/${name}/status`, patch);
  }

  /**
   * A pod without a node is replaced so fast that Kubernetes may miss its end. It would then count the new pod
   * of that name as being evicted, for two minutes.
   */
  async #forgetEviction(pod: string): Promise<void> {
    const { admin } = this.#plane;
    const budgets = `/apis/policy/v1/namespaces/${this.#namespace}/poddisruptionbudgets`;
    for (const { metadata, status } of await admin.list(budgets)) {
      if ((status as { disruptedPods?: Record<string, string> }).disruptedPods?.[pod] === undefined) continue;
      await admin.mergePatch(`${budgets}/${metadata.name}/status`, {
        status: { disruptedPods: { [pod]: null } },
      });
    }
  }

  get #pods(): string {
    return `/api/v1/namespaces/${this.#namespace}/pods`;
  }
}

/**
 * Runs kubelets until the test ends.
 *
 * @returns a function: the lowest number of ready pods since its last call
 */
export function runPods(
  t: TestContext,
  { plane, ground }: Ground,
  canStart: (pod: KubeObject) => boolean = () => true,
): () => number {
  const kubelets = new SimulatedKubelets(plane, ground.namespace);
  kubelets.canStart = canStart;
  t.after(() => kubelets.stop());
  return () => kubelets.leastReady();
}
