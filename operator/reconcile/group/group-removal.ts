/** Decides when a group that is deleted or retired may go. */

import { someNames } from '../../../common/message-text.ts';
import { isReleased } from '../../planning/cdn-plan.ts';
import { memberName } from '../../resources/names.ts';
import type { CdnController, CdnView } from '../cdn-controller.ts';
import { WaitError } from '../controller.ts';
import { listGroups, type OperatorContext } from '../operator-context.ts';
import { hasMonitor } from '../pod-trouble.ts';
import type { ResolvedGroup } from '../resolve-group.ts';
import type { ReachChecks } from '../rollout/reach-checks.ts';
import { isServing, runningPods } from '../running-pods.ts';

/** Groups that are deleted within this time of each other were meant to go together. */
const TOGETHER_MS = 30_000;

/** A message names at most this many monitors. */
const MAX_LISTED = 5;

export interface RemovalParts {
  readonly context: OperatorContext;
  readonly cdns: Pick<CdnController, 'documents'>;
  readonly reach: ReachChecks;
}

/** Returns true if the group may go, false while its handover runs, and otherwise what it waits for. */
export function advanceRemoval(
  parts: RemovalParts,
  group: ResolvedGroup,
  view: CdnView,
): boolean | WaitError {
  const { context, cdns } = parts;
  const { plan } = group;
  const others = listGroups(context, plan.cdn).filter(
    (one) => one.plan.uid !== plan.uid && one.deletedMs === null,
  );
  if (others.length === 0 && group.deletedMs !== null) {
    if (!outlivesSuccessors(context, group)) return true;
    return new WaitError(
      'HandingOver',
      'its successors were deleted before they could take over, so it keeps serving; add a group under a new name, or set forceRollout to stop the last monitors of the CDN',
    );
  }
  const wait = followSuccessors(parts, group, others, view);
  if (wait !== null) return wait;
  if (!others.some(({ state }) => state !== 'leaving')) return false;
  if (view.plan !== null) return isReleased(plan.name, view.plan);
  // Without a snapshot there can be no handover, so the group stays for as long as it polls anything.
  const own = cdns.documents.of(plan)?.groups.find(({ name }) => name === plan.name);
  return (own?.cachegroups.length ?? 0) === 0;
}

/** Returns true for a deleted group that has long waited for a successor. Deleting that one must not end it too. */
export function outlivesSuccessors(
  { cluster, wallMs }: Pick<OperatorContext, 'cluster' | 'wallMs'>,
  { plan, deletedMs, isHandingOver, isForced }: ResolvedGroup,
): boolean {
  if (deletedMs === null || !isHandingOver || isForced) return false;
  return wallMs() - deletedMs > TOGETHER_MS && runningPods(cluster, plan).pods.some(hasMonitor);
}

/** The successors are all groups that stay, except those that once worked and whose caches others poll already. */
function followSuccessors(
  { context, reach }: RemovalParts,
  group: ResolvedGroup,
  others: readonly ResolvedGroup[],
  view: CdnView,
): WaitError | null {
  const { cluster, liveness } = context;
  const { pods } = runningPods(cluster, group.plan);
  if (group.isForced) return null;
  reach.recordPods(group, pods);
  if (!reach.hasMonitors(group)) return null;
  const staying = others.filter(({ state }) => state !== 'leaving');
  const active = staying.filter(
    ({ plan }) =>
      view.plan?.inactiveGroups.has(plan.name) !== true || liveness.of(memberName(plan.name, 0)) === null,
  );
  const successors = (active.length > 0 ? active : staying).map((one) => ({
    ...one,
    ...runningPods(cluster, one.plan),
  }));
  const compared = successors.filter(({ isForced }) => !isForced);
  const gap = reach.updateRemoval(group, pods, compared);
  if (gap !== null) {
    const message = `it stays until its successors reach what it reaches: ${gap.text}; fix that, undo the change, or set forceRollout`;
    return new WaitError('HandingOver', message, gap.isLasting ? 'SuccessorReachesLess' : null);
  }
  const unready = successors.flatMap(({ plan, state, pods: theirs }) => {
    const serving = new Set(theirs.filter(isServing).map(({ metadata }) => metadata.name));
    // A paused group keeps its number of monitors, whatever its spec says.
    const length = state === 'paused' ? Math.max(1, theirs.length) : plan.replicas;
    return Array.from({ length }, (_, ordinal) => memberName(plan.name, ordinal)).filter(
      (name) => !serving.has(name),
    );
  });
  if (unready.length === 0) return null;
  const names = someNames(unready.sort(), MAX_LISTED, ' and others');
  return new WaitError('HandingOver', `it stays until its successors are ready; not ready: ${names}`);
}
