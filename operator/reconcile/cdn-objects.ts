import { isDeepStrictEqual } from 'node:util';
import type { CdnName } from '../../common/ids.ts';
import { isConflict } from '../../common/kube/api-error.ts';
import { CONFIG_MAPS, type KubeObject, type ResourceKind } from '../../common/kube/objects.ts';
import { messageOf } from '../../common/log.ts';
import { POD_DISRUPTION_BUDGETS, SERVICES } from '../kube/kinds.ts';
import {
  FIELD_MANAGER,
  routerServiceName,
  sharedOwnerReference,
  singleMonitorsBudgetName,
  siteServiceName,
  snapshotConfigMapName,
} from '../resources/names.ts';
import { singleMonitorsBudget } from '../resources/pod-disruption-budget.ts';
import { routerService, siteService } from '../resources/services.ts';
import {
  type CompressedSnapshot,
  SNAPSHOT_PIECES,
  snapshotConfigMaps,
} from '../resources/snapshot-config-maps.ts';
import { CONFLICT_MS, runSteps, TerminalError } from './controller.ts';
import { isIndispensable, unprovenPods } from './disruptions.ts';
import { cdnKey, type OperatorContext } from './operator-context.ts';
import type { ResolvedGroup } from './resolve-group.ts';
import { monitorsNow, runningPods, type StatefulSetFacts } from './running-pods.ts';
import type { GzippedSnapshot } from './snapshot-keeper.ts';

/** Limits the owners of a shared object. Otherwise each new or deleted group would rewrite it. */
const MAX_OWNERS = 3;

/** A failure to write the objects of a CDN. */
export interface WriteFailure {
  /** Human-readable. */
  readonly problem: string;
  /** True if a retry may help even if nothing changes here. */
  readonly isTransient: boolean;
}

/**
 * Writes the objects of a whole CDN: the Services for routers and other sites, the copy of the snapshot, and the
 * disruption budget of groups with one monitor.
 */
export async function keepCdnObjects(
  context: OperatorContext,
  cdn: CdnName,
  gzipped: GzippedSnapshot | null,
  groups: readonly ResolvedGroup[],
  signal: AbortSignal,
): Promise<WriteFailure | null> {
  const { applier, settings } = context;
  const common = {
    cdn,
    namespace: settings.namespace,
    owners: sharedOwners(groups).map(sharedOwnerReference),
  };
  const parameters = settings.routerService;
  const forSites = settings.site?.service ?? null;
  const single = groups.filter(
    (group) =>
      group.plan.podDisruptionBudget && replicasOf(group, context.cluster) === 1 && !isIndispensable(group),
  );
  const leftOut = single.flatMap((group) => unprovenPods(group, runningPods(context.cluster, group.plan)));
  const remove = (unwanted: Unwanted) => removeUnwanted(context, cdn, unwanted, signal);
  const keepCopy = async (snapshot: GzippedSnapshot): Promise<void> => {
    const pieces = piecesOf(snapshot, common);
    if (pieces === null)
      throw new TerminalError(
        `the compressed snapshot of CDN ${cdn} does not fit into ${SNAPSHOT_PIECES} ConfigMaps: monitors cannot start while its source is unavailable`,
      );
    for (const piece of pieces) await applier.apply(piece, signal);
    // Pieces of an older, larger snapshot have to go: together with the new ones they cannot be read.
    for (let piece = pieces.length; piece < SNAPSHOT_PIECES; piece++) {
      const name = snapshotConfigMapName(cdn, piece);
      await remove({ kind: CONFIG_MAPS, name, why: 'the snapshot is smaller' });
    }
  };
  const failures = await runSteps(signal, [
    () =>
      parameters === null
        ? remove({ kind: SERVICES, name: routerServiceName(cdn), why: 'it is no longer needed' })
        : applier.apply(routerService({ ...common, parameters }, settings.https), signal),
    () =>
      forSites === null
        ? remove({ kind: SERVICES, name: siteServiceName(cdn), why: 'it is no longer needed' })
        : applier.apply(siteService({ ...common, parameters: forSites }), signal),
    () =>
      single.length === 0
        ? remove({
            kind: POD_DISRUPTION_BUDGETS,
            name: singleMonitorsBudgetName(cdn),
            why: 'no group has one monitor',
          })
        : applier.apply(
            singleMonitorsBudget({ ...common, leftOut, groups: single.map(({ plan }) => plan.name) }),
            signal,
          ),
    async () => (gzipped === null ? undefined : keepCopy(gzipped)),
  ]);
  // A conflict is not an error: the watch will soon report the newer version.
  if (failures.some(isConflict)) context.cdnObjectsQueue.addAfter(cdn, CONFLICT_MS);
  const errors = failures.filter((error) => !isConflict(error));
  if (errors.length === 0) return null;
  const isTransient = errors.some((error) => !(error instanceof TerminalError));
  return { problem: errors.map(messageOf).join('; '), isTransient };
}

/** Returns a group's current number of monitors. A paused group keeps its number, whatever its spec says. */
function replicasOf({ state, plan }: ResolvedGroup, cluster: OperatorContext['cluster']): number {
  const running = runningPods(cluster, plan);
  // A group that keeps surplus monitors has its own budget. Kubernetes evicts no pod with two budgets.
  if (state !== 'paused') return monitorsNow(plan.replicas, running);
  return (running.live as StatefulSetFacts | undefined)?.spec?.replicas ?? plan.replicas;
}

/**
 * Gives the shared objects an owner that stays. Must be called before a group is deleted: Kubernetes deletes
 * objects whose owners are all gone, and a new routers' Service would have another address. `apply` also adds
 * owners, but it may come too late, or be rejected because of another field.
 *
 * @param staying the groups that outlast the one that goes
 * @throws {ApiError} a conflict if an object has changed in the meantime
 */
export async function keepSharedObjects(
  context: OperatorContext,
  cdn: CdnName,
  staying: readonly ResolvedGroup[],
  signal: AbortSignal,
): Promise<void> {
  const { api, cluster, settings } = context;
  if (staying.length === 0) return;
  const uids = new Set(staying.map(({ plan }) => plan.uid));
  const names: (readonly [ResourceKind<KubeObject>, string])[] = [
    [SERVICES, routerServiceName(cdn)],
    [SERVICES, siteServiceName(cdn)],
    [POD_DISRUPTION_BUDGETS, singleMonitorsBudgetName(cdn)],
  ];
  for (let piece = 0; piece < SNAPSHOT_PIECES; piece++)
    names.push([CONFIG_MAPS, snapshotConfigMapName(cdn, piece)]);
  for (const [kind, name] of names) {
    const object = cluster.storeOf(kind.kind).get(`${settings.namespace}/${name}`);
    if (object === undefined) continue;
    const { namespace = '', resourceVersion, ownerReferences = [] } = object.metadata;
    if (ownerReferences.some(({ uid }) => uids.has(uid))) continue;
    const owners = [...ownerReferences, ...sharedOwners(staying).map(sharedOwnerReference)];
    const patch = { metadata: { resourceVersion, ownerReferences: owners } };
    await api.mergePatch(kind, { name, namespace }, patch, { fieldManager: FIELD_MANAGER, signal });
  }
}

type Pieces = ReturnType<typeof snapshotConfigMaps>;

/** The pieces are several MB, and each plan needs them, so they are cached. */
const made = new WeakMap<GzippedSnapshot, { readonly with: unknown; readonly pieces: Pieces }>();

function piecesOf(gzipped: GzippedSnapshot, common: Omit<CompressedSnapshot, keyof GzippedSnapshot>): Pieces {
  const known = made.get(gzipped);
  if (known !== undefined && isDeepStrictEqual(known.with, common)) return known.pieces;
  const pieces = snapshotConfigMaps({ ...common, ...gzipped });
  made.set(gzipped, { with: common, pieces });
  return pieces;
}

interface Unwanted {
  readonly kind: ResourceKind<KubeObject>;
  readonly name: string;
  /** Human-readable, for the log. */
  readonly why: string;
}

/** Deletes an object of the CDN if it exists. */
async function removeUnwanted(
  { cluster, applier, settings, log }: OperatorContext,
  cdn: CdnName,
  { kind, name, why }: Unwanted,
  signal: AbortSignal,
): Promise<void> {
  const key = `${settings.namespace}/${name}`;
  const object = cluster.storeOf(kind.kind).get(key);
  if (object === undefined || object.metadata.deletionTimestamp !== undefined) return;
  await applier.remove(kind, object, signal);
  log.about('CDN', cdnKey(settings.namespace, cdn)).info(`${kind.kind} ${key} removed: ${why}`);
}

/** The oldest groups. Deleted groups count only if there are no others. */
function sharedOwners(groups: readonly ResolvedGroup[]): ResolvedGroup['plan'][] {
  const staying = groups.filter(({ deletedMs }) => deletedMs === null);
  const order = ({ createdAt, plan }: ResolvedGroup): string => `${createdAt} ${plan.uid}`;
  return (staying.length > 0 ? staying : groups)
    .toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
    .slice(0, MAX_OWNERS)
    .map(({ plan }) => plan);
}
