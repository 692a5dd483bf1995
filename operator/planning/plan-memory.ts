import type { CachegroupPlace } from '../../common/assignment/closest.ts';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { type GroupLiveness, isOnDuty } from '../../common/assignment/group-activity.ts';
import { type Ownership, ownershipIn } from '../../common/assignment/handover.ts';
import { type Plan, plannedIn } from '../../common/assignment/plan.ts';
import type { GroupName } from '../../common/ids.ts';
import type { GroupFacts, PlanFacts } from './group-facts.ts';
import { movedGroups, type Placement } from './moved-groups.ts';

/** The state carried from one plan to the next. A new process recovers it from the stored documents. */
export interface PlanMemory {
  readonly ownership: Ownership;
  /** True for each group that is active, that is, polls its own cachegroups: `status.onDuty`. */
  readonly activity: ReadonlyMap<GroupName, boolean>;
  /** Groups that are active as soon as they are live: they never were, or went down with all others. */
  readonly newcomers: ReadonlySet<GroupName>;
  /** The last positions of groups: a group that has moved gets a new share. */
  readonly placements: ReadonlyMap<GroupName, Placement>;
  readonly previous: Pick<Plan, 'homes' | 'owners'> | null;
  /** The last plan, which is reused while its input is the same. */
  readonly cached: CachedPlan | null;
  /** The documents of this revision. */
  readonly documents: ReadonlyMap<GroupName, AssignmentDocument>;
  /** Monotonic times: since when new addresses are being batched, and when this revision began. */
  readonly heldSinceMs: number | null;
  readonly revisedMs: number;
}

export interface CachedPlan {
  readonly inputKey: string;
  readonly cachegroups: readonly CachegroupPlace[];
  readonly plan: Plan;
}

/** The memory of this process. If another operator has led since, its newer documents count instead. */
export function memoryFor(facts: PlanFacts, remembered: PlanMemory | null): PlanMemory {
  const current = newestOf(facts.documents);
  const known = Math.max(current?.revision ?? 0, facts.reportedRevision);
  if (remembered !== null && remembered.ownership.revision >= known) return remembered;
  return recovered(current, facts);
}

/** The positions to remember: a group that has not moved keeps its old one. */
export function updatePlacements(
  groups: readonly GroupFacts[],
  { placements }: PlanMemory,
): PlanMemory['placements'] {
  const moved = movedGroups(groups, placements);
  return new Map(
    groups.map(({ name, coordinates, strategy }) => {
      const known = moved.has(name) ? undefined : placements.get(name);
      return [name, known ?? { coordinates, strategy }];
    }),
  );
}

function newestOf(documents: PlanFacts['documents']): AssignmentDocument | null {
  let newest: AssignmentDocument | null = null;
  for (const document of documents.values()) {
    if (newest === null || document.revision > newest.revision) newest = document;
  }
  return newest;
}

function recovered(
  current: AssignmentDocument | null,
  { groups, documents, nowMs, reportedRevision }: PlanFacts,
): PlanMemory {
  const ownership: Ownership =
    current === null ? { revision: 0, owners: new Map(), pending: [] } : ownershipIn(current, nowMs);
  const staying = new Set(groups.filter(({ state }) => state !== 'leaving').map(({ name }) => name));
  const homesDown = new Set((current?.failovers ?? []).map(({ home }) => home));
  return {
    // Monitors refuse a document that is not newer than theirs.
    ownership: { ...ownership, revision: Math.max(ownership.revision, reportedRevision) },
    activity: new Map(groups.map(({ name, wasOnDuty }) => [name, wasOnDuty && !homesDown.has(name)])),
    newcomers: new Set(groups.filter(({ hasLived }) => !hasLived).map(({ name }) => name)),
    placements: new Map(),
    previous: current === null ? null : plannedIn(current, staying),
    cached: null,
    documents: new Map([...documents].filter(([, { revision }]) => revision === current?.revision)),
    heldSinceMs: null,
    revisedMs: nowMs,
  };
}

/**
 * Decides which groups are active. A group that comes back stays inactive for a while, and others poll for
 * it. But if no live group is active, all live groups become active immediately, and the rest as soon as
 * they are live.
 */
export function updateActivity(
  groups: readonly GroupFacts[],
  memory: PlanMemory,
  nowMs: number,
): Pick<PlanMemory, 'activity' | 'newcomers'> {
  const activityNow = new Map(groups.map((group) => [group.name, isActive(group, memory, nowMs)]));
  const isAnyActive = groups.some(
    ({ name, state, live }) => state === 'normal' && live && activityNow.get(name),
  );
  const isNewcomer = ({ name, live, hasLived }: GroupFacts): boolean =>
    !hasLived || (!live && (memory.newcomers.has(name) || !isAnyActive));
  return {
    activity: isAnyActive
      ? activityNow
      : new Map(groups.map(({ name, live }) => [name, live || activityNow.get(name) === true])),
    newcomers: new Set(groups.filter(isNewcomer).map(({ name }) => name)),
  };
}

function isActive(group: GroupFacts, { activity, newcomers }: PlanMemory, nowMs: number): boolean {
  // A newcomer does not have to stay live for a while first.
  if (group.live && newcomers.has(group.name)) return true;
  return isOnDuty(toGroupLiveness(group, activity.get(group.name)), group.times, nowMs);
}

export const toGroupLiveness = ({ live, sinceMs }: GroupFacts, wasOnDuty = true): GroupLiveness => ({
  wasOnDuty,
  live,
  sinceMs,
});
