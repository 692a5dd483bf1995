import { ApiError, isConflict, isForbidden, isNotFound } from '../../../common/kube/api-error.ts';
import { keyOf, type Stored } from '../../../common/kube/objects.ts';
import { messageOf } from '../../../common/log.ts';
import { PODS, type PodObject } from '../../kube/kinds.ts';
import type { GroupPlan } from '../../resources/group-plan.ts';
import { parseMemberName } from '../../resources/names.ts';
import { EvictionRefusedError, WaitError } from '../controller.ts';
import type { OperatorContext } from '../operator-context.ts';
import { type RunningPods, runningPods } from '../running-pods.ts';
import { isGoing } from './rollout-state.ts';

/** An aborted eviction can use up the disruption budget for two minutes, so a slow API server gets time. */
const EVICTION_TIMEOUT_MS = 8000;

/** Evicts pods, and makes up for the delay of the watch. Otherwise two groups could lose their monitors together. */
export class Evictions {
  readonly #context: OperatorContext;
  /** Pod uid → its eviction, until the watch reports it. */
  readonly #unseen = new Map<string, { readonly pod: Stored<PodObject>; readonly isUnclear: boolean }>();

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** Returns the objects of a group, with the evicted pods marked as deleted, as the watch soon will. */
  running(plan: GroupPlan): RunningPods {
    const running = runningPods(this.#context.cluster, plan);
    const pods = running.pods.map((pod) =>
      this.#unseen.has(pod.metadata.uid)
        ? { ...pod, metadata: { deletionTimestamp: '', ...pod.metadata } }
        : pod,
    );
    return { ...running, pods };
  }

  /** Ends a pod as a drain does, so that budgets cover both together. Returns null if it is going. */
  async evict(pod: Stored<PodObject>, why: string, signal: AbortSignal): Promise<WaitError | null> {
    const { api, log } = this.#context;
    const { name, namespace = '', uid } = pod.metadata;
    this.#unseen.set(uid, { pod, isUnclear: false });
    try {
      const options = { preconditions: { uid }, signal, deadlineMs: EVICTION_TIMEOUT_MS };
      await api.evict(PODS, { name, namespace }, options);
      log.about(PODS.kind, `${namespace}/${name}`).info(`replaced, because ${why}`);
      return null;
    } catch (error) {
      // It is gone already, and the watch will report that.
      if (isNotFound(error) || isConflict(error)) return null;
      const code = error instanceof ApiError ? error.code : null;
      // Status 500 can mean two disruption budgets, but also a timeout in etcd.
      if (code === null || code >= 500) this.#unseen.set(uid, { pod, isUnclear: true });
      else this.#unseen.delete(uid);
      if (code === null || code > 500) return unansweredWait(name, error);
      if (isForbidden(error))
        throw new Error(
          `the operator may not replace pods, so they stay as they are: add the permission to create pods/eviction to its Role (${messageOf(error)})`,
        );
      const message = `cannot evict pod ${name} yet, so it keeps running; check the disruption budgets that select it: ${messageOf(error)}`;
      return new (code === 429 ? WaitError : EvictionRefusedError)('RollingOut', message);
    }
  }

  /** Forgets the evictions that the watch has reported, and those of this group that turn out to have failed. */
  async confirm({ name: group }: GroupPlan, signal: AbortSignal): Promise<void> {
    const { api, cluster } = this.#context;
    for (const [uid, { pod, isUnclear }] of this.#unseen) {
      const runs = (found?: Stored<PodObject>): boolean => found?.metadata.uid === uid && !isGoing(found);
      if (!runs(cluster.pods.get(keyOf(pod)))) this.#unseen.delete(uid);
      else if (isUnclear && parseMemberName(pod.metadata.name).group === group) {
        const found = await api.get(PODS, pod.metadata, { signal }).catch((error: unknown) => {
          if (isNotFound(error)) return undefined;
          throw unansweredWait(pod.metadata.name, error);
        });
        if (runs(found)) this.#unseen.delete(uid);
        else this.#unseen.set(uid, { pod, isUnclear: false });
      }
    }
  }
}

const unansweredWait = (pod: string, error: unknown): WaitError =>
  new WaitError(
    'RollingOut',
    `the API server has not confirmed the eviction of pod ${pod}, so the other pods stay: ${messageOf(error)}`,
  );
