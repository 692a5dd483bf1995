import type { CdnName } from '../../common/ids.ts';
import { ApiError, isConflict, isForbidden, isNotFound } from '../../common/kube/api-error.ts';
import { type KubeObject, keyOf, type Stored } from '../../common/kube/objects.ts';
import { messageOf } from '../../common/log.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { APPLIED_KINDS, GROUPS, PODS, type PodObject } from '../kube/kinds.ts';
import { isReleased } from '../planning/cdn-plan.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { groupManifests } from '../resources/manifests.ts';
import { memberName } from '../resources/names.ts';
import type { CdnController, CdnView } from './cdn-controller.ts';
import { keepSharedObjects } from './cdn-objects.ts';
import { type Outcome, runSteps, TerminalError, WaitError } from './controller.ts';
import { FINALIZER, setFinalizer, unsetFinalizer } from './finalizer.ts';
import { listGroups, type OperatorContext, queueStatusUpdate } from './operator-context.ts';
import { type OtherGroup, PodReplacement, type RunningGroup } from './pod-replacement.ts';
import { type ResolvedGroup, resolveGroup } from './resolve-group.ts';
import { monitorsNow, runningPods, surplusWaitsFor } from './running-pods.ts';
import { allowedAccess, checkSecretAllows, oldOpsCfg } from './traffic-ops-access.ts';

/** The pause after a conflict, for the watch to report the newer version. */
const CONFLICT_MS = 200;

/** The interval for checking a waiting group. Each of its changes triggers a check too. */
const WAIT_MS = 2000;

/** An aborted eviction can use up the disruption budget for two minutes, so a slow API server gets time. */
const EVICTION_TIMEOUT_MS = 8000;

/** A status update waits this long for more changes. */
const STATUS_BATCH_MS = 300;

/**
 * Writes the objects of each group from its resource and the plan of its CDN, and deletes those that are no
 * longer needed. A deleted group stays until other groups poll its cachegroups.
 */
export class GroupController {
  readonly #context: OperatorContext;
  readonly #cdns: CdnController;
  readonly #errors = new Map<string, string>();
  readonly #replacement = new PodReplacement();
  readonly #waits = new Map<string, WaitError>();

  constructor(context: OperatorContext, cdns: CdnController) {
    this.#context = context;
    this.#cdns = cdns;
  }

  /** Returns the error from applying the objects of the group `namespace/name`, or null. */
  errorOf(key: string): string | null {
    return this.#errors.get(key) ?? null;
  }

  /** Returns what the changes of the group `namespace/name` are waiting for, or null. */
  waitOf(key: string): WaitError | null {
    return this.#waits.get(key) ?? null;
  }

  async reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const { cluster, settings, statusQueue, namespaceDeletion } = this.#context;
    if (namespaceDeletion.isDeleting) return {};
    const resource = cluster.groups.get(key);
    if (resource === undefined) {
      this.#errors.delete(key);
      this.#waits.delete(key);
      statusQueue.add(key);
      return {};
    }
    const group = resolveGroup(resource, settings);
    const view = this.#cdns.viewOf(group.plan.cdn);
    if (view === null) return {};
    if (group.state === 'leaving' && this.#mayRemove(group, view)) {
      return this.#removeFinalizer(resource, group.plan.cdn, signal);
    }
    const isLeftAlone = group.state === 'paused' || group.isForegroundDeleted;
    const failures = isLeftAlone ? [] : await this.#applyAll(resource, group, view, signal);
    const [wait] = failures.filter((error) => error instanceof WaitError);
    if (wait === undefined) this.#waits.delete(key);
    else this.#waits.set(key, wait);
    // A conflict is not an error: the watch will soon report the newer version.
    const errors = failures.filter((error) => !isConflict(error) && !(error instanceof WaitError));
    if (errors.length === 0) this.#errors.delete(key);
    else this.#errors.set(key, errors.map(messageOf).join('; '));
    queueStatusUpdate(this.#context, key, STATUS_BATCH_MS);
    // Check this often: the retries below get rare if another object keeps failing.
    if (wait !== undefined) this.#context.groupQueue.addAfter(key, WAIT_MS);
    if (errors.length > 0) throw toError(errors);
    if (failures.some(isConflict)) return { requeueAfterMs: CONFLICT_MS };
    // Other groups decide when a deleted group may go, but their changes do not start this reconcile.
    return group.state === 'leaving' ? { requeueAfterMs: WAIT_MS } : {};
  }

  async #removeFinalizer(
    resource: Stored<TrafficMonitorGroup>,
    cdn: CdnName,
    signal: AbortSignal,
  ): Promise<Outcome> {
    try {
      await keepSharedObjects(this.#context, cdn, signal);
      await unsetFinalizer(this.#context.api, resource, signal);
      return {};
    } catch (error) {
      // The object has changed or is gone, and the watch will report that soon.
      if (isConflict(error) || isNotFound(error)) return { requeueAfterMs: CONFLICT_MS };
      signal.throwIfAborted();
      const key = keyOf(resource);
      this.#errors.set(key, messageOf(error));
      queueStatusUpdate(this.#context, key, STATUS_BATCH_MS);
      throw error;
    }
  }

  /** Returns true if the monitors of a deleted group are not needed. */
  #mayRemove({ plan }: ResolvedGroup, { plan: cdnPlan }: CdnView): boolean {
    const others = [...this.#context.cluster.groups.values()].some(
      ({ spec, metadata }) =>
        spec.cdn === plan.cdn && metadata.uid !== plan.uid && metadata.deletionTimestamp === undefined,
    );
    if (!others) return true;
    if (cdnPlan !== null) return isReleased(plan.name, cdnPlan);
    // Without a snapshot there can be no handover, so the group stays for as long as it polls anything.
    const own = this.#cdns.documents.of(plan)?.groups.find(({ name }) => name === plan.name);
    return (own?.cachegroups.length ?? 0) === 0;
  }

  /** Writes all objects of a group, and returns the errors. */
  async #applyAll(
    resource: Stored<TrafficMonitorGroup>,
    group: ResolvedGroup,
    view: CdnView,
    signal: AbortSignal,
  ): Promise<readonly unknown[]> {
    const { api, applier, cluster } = this.#context;
    const wanted = group.plan.trafficOps;
    const allowed = allowedAccess(this.#context, group.plan);
    const refusals =
      allowed === wanted
        ? []
        : await runSteps(signal, [() => checkSecretAllows(this.#context, wanted, signal)]);
    const trafficOps = refusals.length === 0 ? wanted : allowed;
    if (trafficOps === null) return refusals;
    const plan = { ...group.plan, trafficOps };
    const document = view.plan?.documents.get(plan.name) ?? this.#cdns.documents.of(plan);
    const manifests = groupManifests(
      plan,
      document,
      monitorsNow(plan.replicas, runningPods(cluster, plan)),
      oldOpsCfg(cluster, plan),
    );
    const hasFinalizer = resource.metadata.finalizers?.includes(FINALIZER) === true;
    const failures = await runSteps(signal, [
      ...(group.state === 'normal' && !hasFinalizer ? [() => setFinalizer(api, resource, signal)] : []),
      ...manifests.map(
        (manifest) => () =>
          manifest.kind === 'StatefulSet'
            ? this.#applyPods(plan, manifest, signal)
            : applier.apply(manifest, signal),
      ),
      () => this.#removeSurplus(group, manifests, signal),
    ]);
    return [...refusals, ...failures];
  }

  /** @throws {WaitError} while pods still have to be replaced or removed */
  async #applyPods(plan: GroupPlan, manifest: KubeObject, signal: AbortSignal): Promise<void> {
    const { applier, cluster } = this.#context;
    const running = runningPods(cluster, plan);
    const monitors = monitorsNow(plan.replicas, running);
    // The other changes come first: surplus monitors are needed while the others are replaced.
    const isNew = await applier.apply(withReplicas(manifest, monitors), signal);
    const until =
      monitors === plan.replicas
        ? null
        : isNew
          ? 'Kubernetes has seen the change'
          : surplusWaitsFor(plan.replicas, running);
    if (monitors !== plan.replicas && until === null) await applier.apply(manifest, signal);
    else if (!isNew) await this.#replacePods(plan, signal);
    if (until !== null)
      throw new WaitError('RollingOut', `the group keeps ${monitors} monitors until ${until}`);
  }

  /** @throws {WaitError} while outdated pods are left */
  async #replacePods(plan: GroupPlan, signal: AbortSignal): Promise<void> {
    const step = this.#replacement.next(this.#runningOf(plan));
    if (step === null) return;
    for (const pod of step.evict) await this.#evict(pod, signal);
    throw new WaitError(
      'RollingOut',
      step.until === null
        ? 'its pods are being replaced one by one'
        : `the operator replaces the next pod when ${step.until}`,
    );
  }

  /** Ends a pod as a drain does: disruption budgets prevent that both end pods of a group at the same time. */
  async #evict(pod: Stored<PodObject>, signal: AbortSignal): Promise<void> {
    const { api, log } = this.#context;
    const { name, namespace = '', uid } = pod.metadata;
    this.#replacement.evicting(pod);
    try {
      await api.evict(
        PODS,
        { name, namespace },
        { preconditions: { uid }, signal, deadlineMs: EVICTION_TIMEOUT_MS },
      );
      log.about(PODS.kind, `${namespace}/${name}`).info('replaced, because its template has changed');
    } catch (error) {
      // It is gone already, and the watch will report that.
      if (isNotFound(error) || isConflict(error)) return;
      this.#replacement.refused(pod);
      if (isForbidden(error))
        throw new Error(
          `the operator may not replace pods, so they stay as they are: add the permission to create pods/eviction to its Role (${messageOf(error)})`,
        );
      if (error instanceof ApiError)
        throw new WaitError('RollingOut', `cannot evict pod ${name} yet: ${messageOf(error)}`);
      throw error;
    }
  }

  #runningOf(plan: GroupPlan): RunningGroup {
    const { cluster, liveness, nowMs } = this.#context;
    const inactiveGroups = this.#cdns.viewOf(plan.cdn)?.plan?.inactiveGroups;
    const otherOf = (other: GroupPlan): OtherGroup[] => {
      const { live, pods } = runningPods(cluster, other);
      const isReturning =
        inactiveGroups?.has(other.name) === true && liveness.isLive(memberName(other.name, 0), nowMs());
      return live === undefined ? [] : [{ live, pods, isReturning }];
    };
    const others = () =>
      listGroups(this.#context, plan.cdn).flatMap((other) =>
        other.plan.name === plan.name ? [] : otherOf(other.plan),
      );
    return { ...runningPods(cluster, plan), replicas: plan.replicas, others };
  }

  /** Deletes objects that the group owns but does not need, such as the Leases of former members. */
  async #removeSurplus(
    group: ResolvedGroup,
    wanted: readonly KubeObject[],
    signal: AbortSignal,
  ): Promise<void> {
    const { cluster, applier, log } = this.#context;
    const names = new Set(wanted.map(({ kind, metadata }) => `${kind} ${metadata?.name}`));
    for (const kind of APPLIED_KINDS) {
      // Without an assignment the StatefulSet has no manifest, but one that runs has to stay.
      if (kind.kind === 'StatefulSet') continue;
      for (const object of cluster.ownedBy(group.plan.uid, kind.kind)) {
        const { name, deletionTimestamp } = object.metadata;
        if (deletionTimestamp !== undefined || names.has(`${kind.kind} ${name}`)) continue;
        await applier.remove(kind, object, signal);
        log
          .about(GROUPS.kind, `${group.plan.namespace}/${group.plan.name}`)
          .info(`${kind.kind} ${name} removed: it is no longer needed`);
      }
    }
  }
}

const withReplicas = (set: KubeObject, replicas: number): KubeObject => ({
  ...set,
  ...{ spec: { ...(set as { spec?: object }).spec, replicas } },
});

/** A retry can help unless all errors are terminal. */
function toError(failures: readonly unknown[]): Error {
  const message = failures.map(messageOf).join('; ');
  const [first] = failures;
  if (failures.every((error) => error instanceof TerminalError)) return new TerminalError(message);
  return failures.length === 1 && first instanceof Error ? first : new Error(message);
}
