import { isConflict, isNotFound } from '../../../common/kube/api-error.ts';
import { CONFIG_MAPS, type KubeObject, keyOf, LEASES, type Stored } from '../../../common/kube/objects.ts';
import { messageOf } from '../../../common/log.ts';
import type { Stall, TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { APPLIED_KINDS, GROUPS } from '../../kube/kinds.ts';
import { groupManifests } from '../../resources/manifests.ts';
import {
  FIELD_MANAGER,
  GROUP_LIST_LABEL,
  isRetired,
  RETIRED_ANNOTATION,
  rolloutRecordName,
} from '../../resources/names.ts';
import type { CdnController, CdnView } from '../cdn-controller.ts';
import { keepSharedObjects } from '../cdn-objects.ts';
import { CONFLICT_MS, type Outcome, runSteps, TerminalError, WaitError } from '../controller.ts';
import { isIndispensable, unprovenPods } from '../disruptions.ts';
import { FINALIZER, setFinalizer, unsetFinalizer } from '../finalizer.ts';
import { findLeftover, refuseLeaseOfFormerPod } from '../leftovers.ts';
import { groupOf, listGroups, type OperatorContext, queueStatusUpdate } from '../operator-context.ts';
import { isDropped } from '../release-lists.ts';
import { isLeftAlone, type ResolvedGroup, specVersion } from '../resolve-group.ts';
import { ReachChecks } from '../rollout/reach-checks.ts';
import { Rollouts, UnseenWrite } from '../rollout/rollouts.ts';
import { monitorsNow, runningPods } from '../running-pods.ts';
import { allowedAccess, cdnConfigMapsInUse, checkSecretAllows } from '../traffic-ops-access.ts';
import { FormerDefault } from './former-default.ts';
import { advanceRemoval, outlivesSuccessors } from './group-removal.ts';
import { ReplicaChanges, type ReplicaConflict } from './replica-changes.ts';

/** The interval for checking a waiting group. Each of its changes triggers a check too. */
const WAIT_MS = 2000;

/** A status update waits this long for more changes. */
const STATUS_BATCH_MS = 300;

/** The result of writing the objects of a group. */
export interface ApplyResult {
  /** The `specVersion` that was written. */
  readonly version: string;
  /** Human-readable, or null if nothing failed. */
  readonly error: string | null;
  /** What the changes are waiting for, or null. */
  readonly wait: WaitError | null;
  readonly stall: Stall | null;
  readonly replicaConflict?: ReplicaConflict | null;
}

/** Returns true if a step only has to be repeated when the watch has reported a newer version. */
const isBehind = (error: unknown): boolean => isConflict(error) || error instanceof UnseenWrite;

/**
 * Writes the objects of each group from its resource and the plan of its CDN, and deletes those that are no
 * longer needed. A deleted or retired group stays until other groups have taken its place.
 */
export class GroupController {
  readonly #context: OperatorContext;
  readonly #cdns: CdnController;
  readonly #rollouts: Rollouts;
  readonly #reach: ReachChecks;
  readonly #replicaChanges: ReplicaChanges;
  readonly #formerDefault: FormerDefault;
  readonly #results = new Map<string, ApplyResult>();

  constructor(context: OperatorContext, cdns: CdnController) {
    this.#context = context;
    this.#cdns = cdns;
    this.#reach = new ReachChecks(context);
    this.#replicaChanges = new ReplicaChanges(context.api);
    this.#formerDefault = new FormerDefault(context);
    this.#rollouts = new Rollouts(context, cdns, this.#reach);
  }

  /** Returns null until the cache shows the objects for the current spec of the group, or they have failed. */
  resultOf(group: ResolvedGroup): ApplyResult | null {
    const result = this.#results.get(keyOf({ metadata: group.plan }));
    return result?.version === specVersion(group) ? result : null;
  }

  async reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const { cluster, statusQueue, namespaceDeletion } = this.#context;
    if (namespaceDeletion.isDeleting) return {};
    const resource = cluster.groups.get(key);
    if (resource === undefined) {
      this.#results.delete(key);
      this.#replicaChanges.forget(key);
      this.#formerDefault.forget(key);
      this.#reach.forget(key.slice(key.indexOf('/') + 1));
      statusQueue.add(key);
      return {};
    }
    const group = groupOf(this.#context, resource);
    const view = this.#cdns.viewOf(group.plan.cdn);
    if (view === null) return {};
    if (group.state !== 'leaving' || group.isForced) this.#reach.endRemoval(group);
    const removal =
      group.state === 'leaving' &&
      advanceRemoval({ context: this.#context, cdns: this.#cdns, reach: this.#reach }, group, view);
    if (removal === true) return this.#write(group, signal, () => this.#remove(resource, group, signal));
    if (isRetired(resource) && this.#lacksSuccessors(group))
      return this.#write(group, signal, () => this.#reinstate(resource, signal));
    const failures = isLeftAlone(group)
      ? await runSteps(signal, [() => this.#rollouts.leave(group, signal)])
      : await this.#applyAll(resource, group, view, signal).catch((error: unknown) => [error]);
    const wait = [removal, ...failures].find((error) => error instanceof WaitError) ?? null;
    const errors = failures.filter((error) => !isBehind(error) && !(error instanceof WaitError));
    // The writes for a group that has just been deleted fail in many ways.
    if (errors.some(isNotFound) && (await this.#isGone(resource, signal))) return {};
    const error = errors.length === 0 ? null : errors.map(messageOf).join('; ');
    if (error !== null || !failures.some(isBehind)) this.#report(group, { error, wait });
    // Check this often: the retries below get rare if another object keeps failing.
    if (wait !== null) this.#context.groupQueue.addAfter(key, WAIT_MS);
    if (errors.length > 0) throw toError(errors);
    if (failures.some(isBehind)) return { requeueAfterMs: CONFLICT_MS };
    // Other groups decide when a deleted group may go, but their changes do not start this reconcile.
    return group.state === 'leaving' ? { requeueAfterMs: WAIT_MS } : {};
  }

  #report(group: ResolvedGroup, result: Pick<ApplyResult, 'error' | 'wait'>): void {
    const key = keyOf({ metadata: group.plan });
    this.#results.set(key, {
      ...result,
      stall: this.#reach.stallOf(group),
      replicaConflict: this.#replicaChanges.conflictOf(key),
      version: specVersion(group),
    });
    queueStatusUpdate(this.#context, key, STATUS_BATCH_MS);
  }

  /** Asks the API server, because the cache may still have the group. */
  async #isGone({ metadata }: Stored<TrafficMonitorGroup>, signal: AbortSignal): Promise<boolean> {
    return this.#context.api
      .get(GROUPS, metadata, { signal })
      .then((found) => found.metadata.uid !== metadata.uid, isNotFound);
  }

  /** Deletes a retired group, or lets a deleted one go. */
  async #remove(
    resource: Stored<TrafficMonitorGroup>,
    group: ResolvedGroup,
    signal: AbortSignal,
  ): Promise<void> {
    const { api } = this.#context;
    const { name, namespace = '', uid, resourceVersion } = resource.metadata;
    // A rollback may be reinstating the group right now.
    const preconditions = { uid, resourceVersion };
    if (group.deletedMs === null) {
      if (!isRetired(resource) && !(await this.#isStillDropped(resource, signal))) throw new UnseenWrite();
      return api.delete(GROUPS, { name, namespace }, { preconditions, signal });
    }
    const others = listGroups(this.#context, group.plan.cdn).filter(({ plan }) => plan.uid !== uid);
    const staying = others.filter(({ deletedMs }) => deletedMs === null);
    const heirs =
      staying.length > 0 ? staying : others.filter((one) => outlivesSuccessors(this.#context, one));
    await keepSharedObjects(this.#context, group.plan.cdn, heirs, signal);
    await unsetFinalizer(api, resource, signal);
  }

  /** Asks the API server, because the watch may report a new group before the list that names it. */
  async #isStillDropped(resource: Stored<TrafficMonitorGroup>, signal: AbortSignal): Promise<boolean> {
    const { api, cluster, settings } = this.#context;
    const selection = { namespace: settings.namespace, labelSelector: GROUP_LIST_LABEL, signal };
    return isDropped(resource, (await api.list(CONFIG_MAPS, selection)).items, cluster.groups);
  }

  /** Returns true if a group is retired, and no group is left that could take its place. */
  #lacksSuccessors({ plan, state, deletedMs }: ResolvedGroup): boolean {
    if (state !== 'leaving' || deletedMs !== null) return false;
    return listGroups(this.#context, plan.cdn).every((other) => other.state === 'leaving');
  }

  async #reinstate({ metadata }: Stored<TrafficMonitorGroup>, signal: AbortSignal): Promise<void> {
    const { api, log } = this.#context;
    const { name, namespace = '', resourceVersion } = metadata;
    const patch = { metadata: { resourceVersion, annotations: { [RETIRED_ANNOTATION]: null } } };
    await api.mergePatch(GROUPS, { name, namespace }, patch, { fieldManager: FIELD_MANAGER, signal });
    log
      .about(GROUPS.kind, `${namespace}/${name}`)
      .warning('it is no longer retired, because it has no successor left');
  }

  /** Changes the resource of a group that is leaving, and reports the result. */
  async #write(group: ResolvedGroup, signal: AbortSignal, change: () => Promise<void>): Promise<Outcome> {
    try {
      await change();
      // Another finalizer may keep the group.
      this.#report(group, { error: null, wait: null });
      return {};
    } catch (error) {
      // The object has changed or is gone, and the watch will report that soon.
      if (isBehind(error) || isNotFound(error)) return { requeueAfterMs: CONFLICT_MS };
      signal.throwIfAborted();
      this.#report(group, { error: messageOf(error), wait: null });
      throw error;
    }
  }

  /** Writes all objects of a group, and returns the errors. */
  async #applyAll(
    resource: Stored<TrafficMonitorGroup>,
    group: ResolvedGroup,
    view: CdnView,
    signal: AbortSignal,
  ): Promise<readonly unknown[]> {
    const { api, cluster } = this.#context;
    // It comes first, so that the pods are replaced only once.
    if (await this.#formerDefault.remove(keyOf(resource), resource, signal)) throw new UnseenWrite();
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
    const running = runningPods(cluster, plan);
    const manifests = groupManifests(plan, document, {
      cdnConfigMaps: cdnConfigMapsInUse(cluster, plan),
      monitors: monitorsNow(plan.replicas, running),
      unproven: unprovenPods(group, running),
      isIndispensable: isIndispensable(group),
    });
    const hasFinalizer = resource.metadata.finalizers?.includes(FINALIZER) === true;
    const leftover = findLeftover(cluster, manifests);
    const failures = await runSteps(signal, [
      ...(group.state === 'normal' && !hasFinalizer ? [() => setFinalizer(api, resource, signal)] : []),
      ...(leftover === null ? manifests : []).map(
        (manifest) => () => this.#apply({ ...group, plan }, manifest, signal),
      ),
      () => this.#removeSurplus(group, manifests, signal),
    ]);
    return [...refusals, ...failures, ...(leftover === null ? [] : [leftover])];
  }

  async #apply(group: ResolvedGroup, manifest: KubeObject, signal: AbortSignal): Promise<void> {
    const { applier, cluster, nowMs } = this.#context;
    if (manifest.kind === 'StatefulSet') {
      await this.#replicaChanges.check(group.plan, runningPods(cluster, group.plan), nowMs());
      return this.#rollouts.apply(group, manifest, signal);
    }
    if (manifest.kind === LEASES.kind) refuseLeaseOfFormerPod(cluster, group.plan, manifest);
    await applier.apply(manifest, signal);
  }

  /** Deletes objects that the group owns but does not need, such as the Leases of former members. */
  async #removeSurplus(
    group: ResolvedGroup,
    wanted: readonly KubeObject[],
    signal: AbortSignal,
  ): Promise<void> {
    const { cluster, applier, log } = this.#context;
    const names = new Set(wanted.map(({ kind, metadata }) => `${kind} ${metadata?.name}`));
    names.add(`${CONFIG_MAPS.kind} ${rolloutRecordName(group.plan.name)}`);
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

/** A retry can help unless all errors are terminal. */
function toError(failures: readonly unknown[]): Error {
  const message = failures.map(messageOf).join('; ');
  const [first] = failures;
  if (failures.every((error) => error instanceof TerminalError)) return new TerminalError(message);
  return failures.length === 1 && first instanceof Error ? first : new Error(message);
}
