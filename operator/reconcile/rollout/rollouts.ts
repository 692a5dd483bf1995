import { isDeepStrictEqual } from 'node:util';
import type { V1StatefulSet } from '@kubernetes/client-node';
import { ApiError, isConflict, isForbidden, isNotFound } from '../../../common/kube/api-error.ts';
import type { KubeObject, Stored } from '../../../common/kube/objects.ts';
import { messageOf } from '../../../common/log.ts';
import type { Wire } from '../../api/wire.ts';
import { PODS, type PodObject } from '../../kube/kinds.ts';
import type { GroupPlan } from '../../resources/group-plan.ts';
import { memberName } from '../../resources/names.ts';
import type { CdnController } from '../cdn-controller.ts';
import { EvictionRefusedError, WaitError } from '../controller.ts';
import { listGroups, type OperatorContext } from '../operator-context.ts';
import type { ResolvedGroup } from '../resolve-group.ts';
import { type RolloutRecord, rolloutConfigMap, type Templates } from '../rollout-record.ts';
import {
  hasStaleToken,
  monitorsNow,
  type RunningPods,
  runningPods,
  surplusWaitsFor,
} from '../running-pods.ts';
import { recordBefore, recordFor, templatesInForce, templatesOf } from './last-good-template.ts';
import { PodReplacement } from './pod-replacement.ts';
import type { ReachChecks } from './reach-checks.ts';
import type { Gap } from './reach-gaps.ts';
import type { OtherGroup, RunningGroup, Step } from './rollout-state.ts';

/** An aborted eviction can use up the disruption budget for two minutes, so a slow API server gets time. */
const EVICTION_TIMEOUT_MS = 8000;

/** The cache does not have the object that was just written. */
export class UnseenWrite extends Error {}

/** Writes the StatefulSets, and replaces their pods after a change. */
export class Rollouts {
  readonly #context: OperatorContext;
  readonly #cdns: Pick<CdnController, 'viewOf'>;
  readonly #reach: ReachChecks;
  readonly #replacement = new PodReplacement();
  /** Group → its pod whose eviction got no clear answer. */
  readonly #unconfirmed = new Map<string, Stored<PodObject>>();

  constructor(context: OperatorContext, cdns: Pick<CdnController, 'viewOf'>, reach: ReachChecks) {
    this.#context = context;
    this.#cdns = cdns;
    this.#reach = reach;
  }

  /** @throws {WaitError} while pods still have to be replaced or removed */
  async apply(group: ResolvedGroup, manifest: KubeObject, signal: AbortSignal): Promise<void> {
    const { plan, stalledReason, isForced } = group;
    const { applier, cluster, wallMs } = this.#context;
    await this.#confirmEviction(plan, signal);
    const running = this.#replacement.withEvictions(runningPods(cluster, plan));
    const wanted = templatesOf(manifest);
    await this.#store(plan, running, recordFor(wanted, running, stalledReason), signal);
    const scaleTo = async (replicas: number): Promise<void> => {
      const set = withPods(manifest, replicas, templatesInForce(wanted, running));
      if (await applier.apply(set, signal)) throw new UnseenWrite();
    };
    // The other changes come first: surplus monitors are needed while the others are replaced.
    const monitors = monitorsNow(plan.replicas, running);
    await scaleTo(monitors);
    const gap = this.#reach.updateRollout(group, running);
    const until = monitors === plan.replicas ? null : surplusWaitsFor(plan.replicas, running);
    if (monitors !== plan.replicas && until === null && gap === null) await scaleTo(plan.replicas);
    const state: RunningGroup = {
      ...running,
      replicas: plan.replicas,
      hasClaims: wanted.volumeClaimTemplates !== undefined,
      wallMs: wallMs(),
      others: () => this.#otherGroups(plan),
      gap,
      isForced,
      stalledReason,
    };
    const step = this.#replacement.advance(state);
    if (step !== null) {
      await this.#store(plan, running, recordBefore(step, wanted, state), signal);
      for (const pod of step.evict) {
        const refusal = await this.#evict(plan, pod, reasonToReplace(pod, step, running), signal);
        if (refusal !== null) throw gap === null ? refusal : gapWait(gap);
      }
    }
    if (gap !== null) throw gapWait(gap);
    if (step?.until)
      throw new WaitError('RollingOut', `the operator replaces the next pod when ${step.until}`);
    if (step !== null) throw new WaitError('RollingOut', 'its pods are being replaced one by one');
    if (until !== null)
      throw new WaitError('RollingOut', `the group keeps ${monitors} monitors until ${until}`);
  }

  /** The operator acts on a record only after it has read it back, so a restart can come at any point. */
  async #store(
    plan: GroupPlan,
    running: RunningPods,
    record: RolloutRecord | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    if (record === undefined || isDeepStrictEqual(record, running.record)) return;
    await this.#context.applier.apply(rolloutConfigMap(plan, record), signal);
    throw new UnseenWrite();
  }

  /**
   * Ends a pod as a drain does, so that disruption budgets cover both together.
   *
   * @returns the reason to wait, or null if the pod is going
   */
  async #evict(
    plan: GroupPlan,
    pod: Stored<PodObject>,
    why: string,
    signal: AbortSignal,
  ): Promise<WaitError | null> {
    const { api, log } = this.#context;
    const { name, namespace = '', uid } = pod.metadata;
    this.#replacement.evicting(pod);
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
      if (code === null || code >= 500) this.#unconfirmed.set(plan.name, pod);
      else this.#replacement.refused(pod);
      if (code === null || code > 500) return unansweredWait(name, error);
      if (isForbidden(error))
        throw new Error(
          `the operator may not replace pods, so they stay as they are: add the permission to create pods/eviction to its Role (${messageOf(error)})`,
        );
      const message = `cannot evict pod ${name} yet, so it keeps running; check the disruption budgets that select it: ${messageOf(error)}`;
      return new (code === 429 ? WaitError : EvictionRefusedError)('RollingOut', message);
    }
  }

  /** A pod counts as evicted until the API server shows that it still runs. The cache may lag. */
  async #confirmEviction(plan: GroupPlan, signal: AbortSignal): Promise<void> {
    const pod = this.#unconfirmed.get(plan.name);
    if (pod === undefined) return;
    try {
      const { uid, deletionTimestamp } = (await this.#context.api.get(PODS, pod.metadata, { signal }))
        .metadata;
      if (uid === pod.metadata.uid && deletionTimestamp === undefined) this.#replacement.refused(pod);
    } catch (error) {
      if (!isNotFound(error)) throw unansweredWait(pod.metadata.name, error);
    }
    this.#unconfirmed.delete(plan.name);
  }

  #otherGroups({ cdn, name }: GroupPlan): OtherGroup[] {
    const { cluster, liveness, nowMs } = this.#context;
    const inactiveGroups = this.#cdns.viewOf(cdn)?.plan?.inactiveGroups;
    return listGroups(this.#context, cdn).flatMap(({ plan, state, stalledReason }): OtherGroup[] => {
      const { live, pods, record } = runningPods(cluster, plan);
      if (plan.name === name || live === undefined) return [];
      const isReturning =
        inactiveGroups?.has(plan.name) === true && liveness.isLive(memberName(plan.name, 0), nowMs());
      // The rollout of a paused group must not delay the others.
      return [{ live, pods, record: state === 'paused' ? undefined : record, isReturning, stalledReason }];
    });
  }
}

function withPods(
  manifest: KubeObject,
  replicas: number,
  templates: Templates,
): KubeObject & { spec: object } {
  const { volumeClaimTemplates: _, ...spec } = (manifest as Wire<V1StatefulSet>).spec ?? {};
  return { ...manifest, spec: { ...spec, replicas, ...templates } };
}

function reasonToReplace(pod: Stored<PodObject>, { effect }: Step, running: RunningPods): string {
  if (effect === 'restore') return 'the group needs a monitor from its last good template';
  return hasStaleToken(pod, running) ? 'its ServiceAccount was recreated' : 'its template has changed';
}

const gapWait = ({ text, isLasting }: Gap): WaitError =>
  new WaitError(
    'RollingOut',
    `the rollout waits until the new monitors reach what the old ones reach: ${text}; fix that, undo the change, or set forceRollout`,
    isLasting ? 'ReachesLess' : null,
  );

const unansweredWait = (pod: string, error: unknown): WaitError =>
  new WaitError(
    'RollingOut',
    `the API server has not confirmed the eviction of pod ${pod}, so the other pods stay: ${messageOf(error)}`,
  );
