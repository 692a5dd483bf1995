import { assign } from '../../common/assignment/assign.ts';
import { bucketOf, bucketOwners } from '../../common/assignment/buckets.ts';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { nextActivityChangeMs } from '../../common/assignment/group-activity.ts';
import { type Ownership, planHandover } from '../../common/assignment/handover.ts';
import type { AssignableGroup, Plan, PlanProblem } from '../../common/assignment/plan.ts';
import { cachegroupsWithoutBackup } from '../../common/assignment/without-backup.ts';
import type { CachegroupName, GroupName } from '../../common/ids.ts';
import { byByteOrder } from '../../common/strings.ts';
import { type ChangeKind, classifyChange, type SharedContent, sharedContent } from './draft-documents.ts';
import type { GroupFacts, PlanFacts } from './group-facts.ts';
import { movedGroups, pastWithout } from './moved-groups.ts';
import {
  type CachedPlan,
  memoryFor,
  type PlanMemory,
  toGroupLiveness,
  updateActivity,
  updatePlacements,
} from './plan-memory.ts';

export interface CdnPlan {
  readonly revision: number;
  /** The document of each group that is not paused; the same object as before if nothing is new. */
  readonly documents: ReadonlyMap<GroupName, AssignmentDocument>;
  readonly plan: Plan;
  /** Groups that have been down long enough for others to take over. */
  readonly inactiveGroups: ReadonlySet<GroupName>;
  /** The cachegroups of each group that no other group could take over. */
  readonly withoutBackup: ReadonlyMap<GroupName, readonly CachegroupName[]>;
  /** The latest time to plan again, on the monotonic clock, or null to wait for a change. */
  readonly wakeAtMs: number | null;
  readonly memory: PlanMemory;
}

/**
 * Starting pods get their addresses one by one, and each revision rewrites the documents of all groups. So
 * new addresses are batched for this long, plus `BATCH_PER_GROUP_MS` per group, unless another change creates
 * a revision anyway.
 */
const BATCH_MS = 1000;
const BATCH_PER_GROUP_MS = 20;

/**
 * With more groups than `UNPACED_GROUPS`, changes wait until the last revision is written everywhere, so that
 * one new revision has them all. They wait at most `PACE_PER_GROUP_MS` for each further group, because one
 * document may fail forever.
 */
const PACE_PER_GROUP_MS = 30;
const UNPACED_GROUPS = 20;

/**
 * Assigns the cachegroups of one CDN to its groups, and builds their assignment documents. It starts from the
 * newest stored document, so that a new leader can continue even between two writes. All documents of a
 * revision have the same content; a change to any of them creates a new revision of all.
 */
export function planCdn(facts: PlanFacts, remembered: PlanMemory | null): CdnPlan {
  const { groups, nowMs } = facts;
  const memory = memoryFor(facts, remembered);
  const { revision: before } = memory.ownership;
  const { activity, newcomers } = updateActivity(groups, memory, nowMs);
  const cached = cachedPlanFor(facts, activity, memory);
  const plan = withLeavingMonitors(
    withSuccessors(withKept(cached.plan, memory.ownership, facts), groups, activity),
    groups,
  );
  const step = planHandover({
    current: memory.ownership,
    desired: plan.owners,
    progress: new Map(groups.map((group) => [group.name, { ...group, ...group.times }])),
    nowMs,
  });
  const draft = sharedContent(facts, plan, step.next);
  const change = classifyChange(draft, memory.documents, facts, {
    revision: before,
    ownersChanged: step.changed,
  });
  const heldSinceMs = change === 'addresses' ? (memory.heldSinceMs ?? nowMs) : null;
  const releaseMs = releaseAtMs(change, heldSinceMs, memory, facts);
  const isNew = releaseMs !== null && nowMs >= releaseMs;
  const revision = isNew ? before + 1 : before;
  const documents = isNew
    ? documentsOf(groups, draft, revision)
    : new Map([
        ...documentsOf(groups, [...memory.documents.values()][0] ?? draft, revision),
        ...rememberedDocuments(groups, memory),
      ]);
  return {
    revision,
    documents,
    plan,
    inactiveGroups: new Set([...activity].filter(([, is]) => !is).map(([name]) => name)),
    withoutBackup: withoutBackupIn(draft, groups),
    wakeAtMs: earliest([
      step.wakeAtMs,
      isNew ? null : releaseMs,
      ...groups.map((group) =>
        nextActivityChangeMs(toGroupLiveness(group, activity.get(group.name)), group.times),
      ),
    ]),
    memory: {
      // A change that has to wait is not remembered as applied.
      ownership: isNew ? { ...step.next, revision } : memory.ownership,
      activity,
      newcomers,
      placements: updatePlacements(groups, memory),
      previous: cached.plan,
      cached,
      documents,
      heldSinceMs: isNew ? null : heldSinceMs,
      revisedMs: isNew ? nowMs : memory.revisedMs,
    },
  };
}

/** The assignment leaves out the groups that are leaving, but those keep polling until a successor is live. */
function withLeavingMonitors(plan: Plan, groups: readonly GroupFacts[]): Plan {
  if (!groups.some(({ state, live }) => state === 'leaving' && live)) return plan;
  return { ...plan, problems: plan.problems.filter(({ kind }) => kind !== 'all-groups-down') };
}

function withoutBackupIn(draft: SharedContent, groups: readonly GroupFacts[]): CdnPlan['withoutBackup'] {
  const unreachable = new Map(groups.map((group) => [group.name, group.unreachable]));
  return cachegroupsWithoutBackup(
    draft.groups.map((group) => ({ ...group, unreachableCachegroups: unreachable.get(group.name) ?? [] })),
  );
}

/** Returns true if a group has nothing left to poll, so that its monitors can be deleted. */
export function isReleased(group: GroupName, { memory }: CdnPlan): boolean {
  return ![...memory.ownership.owners.values()].some((owners) => owners.includes(group));
}

/** The problems to report for one group: its own, and those that concern all groups, such as gaps. */
export function selectProblems(group: GroupName, problems: readonly PlanProblem[]): PlanProblem[] {
  return problems.filter((problem) => {
    if ('group' in problem) return problem.group === group;
    if (problem.kind === 'claimed-twice') return problem.winner === group || problem.loser === group;
    return true;
  });
}

/** Returns the earliest monotonic time for a new revision, or null if nothing has changed. */
function releaseAtMs(
  change: ChangeKind,
  heldSinceMs: number | null,
  memory: PlanMemory,
  facts: PlanFacts,
): number | null {
  if (change === 'none') return null;
  const { length } = facts.groups;
  const paceMs = Math.max(0, length - UNPACED_GROUPS) * PACE_PER_GROUP_MS;
  const waits = paceMs > 0 && change !== 'failover' && !isWritten(memory, facts);
  const nextMs = waits ? memory.revisedMs + paceMs : Number.NEGATIVE_INFINITY;
  return heldSinceMs === null
    ? nextMs
    : Math.max(nextMs, heldSinceMs + BATCH_MS + BATCH_PER_GROUP_MS * length);
}

/** Returns true if the current revision is written to all groups that are not paused. */
function isWritten({ documents: planned, ownership }: PlanMemory, { groups, documents }: PlanFacts): boolean {
  return groups.every(
    ({ name, state }) =>
      state === 'paused' || !planned.has(name) || (documents.get(name)?.revision ?? 0) >= ownership.revision,
  );
}

/**
 * Planning takes a quarter of a second with 200 groups, so the last plan is reused if the input is the same.
 */
function cachedPlanFor(
  facts: PlanFacts,
  activity: ReadonlyMap<GroupName, boolean>,
  { cached, previous, placements, ownership }: PlanMemory,
): CachedPlan {
  const { cachegroups } = facts;
  // Paths matter only for failovers, so otherwise they do not count as new input.
  const isAnyInactive = [...activity.values()].includes(false);
  // Sorted, so that another order of the groups does not count as new input.
  const groups = facts.groups
    .filter(({ state }) => state !== 'leaving')
    .toSorted((a, b) => byByteOrder(a.name, b.name))
    .map((group) => ({
      ...assignable(group, activity.get(group.name) ?? true, facts, ownership),
      unreachable: isAnyInactive ? group.unreachable : [],
    }));
  const inputKey = JSON.stringify(groups);
  if (cached?.inputKey === inputKey && cached.cachegroups === cachegroups) return cached;
  const past = pastWithout(movedGroups(facts.groups, placements), { groups, cachegroups, previous });
  return { inputKey, cachegroups, plan: assign({ groups, cachegroups, previous: past }) };
}

function assignable(
  group: GroupFacts,
  isActive: boolean,
  { cachegroups, documents }: PlanFacts,
  { owners }: Ownership,
): AssignableGroup {
  const { name, coordinates, strategy, claims, excludes, state } = group;
  const base = { name, coordinates, strategy, onDuty: isActive };
  if (state !== 'paused') return { ...base, claims, excludes };
  // The document of a paused group stays as it is, so the group keeps these cachegroups and gets no new ones.
  const planned = documents.get(name);
  const polled = planned?.groups.find((one) => one.name === name)?.cachegroups;
  const isKept = (cachegroup: CachegroupName): boolean =>
    polled?.includes(cachegroup) ?? owners.get(cachegroup)?.includes(name) ?? false;
  // Cachegroups that it polls during a failover, or only until a handover ends, belong to the other group.
  const lent = new Set([
    ...(planned?.failovers ?? []).filter(({ standIn }) => standIn === name).map((one) => one.cachegroup),
    ...(planned?.handovers ?? []).filter(({ from }) => from === name).map((one) => one.cachegroup),
  ]);
  const known = cachegroups.map((place) => place.name);
  return {
    ...base,
    claims: known.filter((one) => isKept(one) && !lent.has(one)),
    excludes: known.filter((one) => !isKept(one)),
  };
}

/**
 * If only paused groups could take a cachegroup, it stays with the group that polls it now: an exclusion or a
 * deletion waits until one of them is resumed. A new cachegroup waits too, unpolled.
 */
function withKept(plan: Plan, { owners }: Ownership, { groups, cachegroups }: PlanFacts): Plan {
  const paused = groups.filter(({ state }) => state === 'paused');
  const kept = new Map<CachegroupName, GroupName>();
  const waiting = new Set<CachegroupName>();
  if (paused.length === 0) return plan;
  // Paused groups are left out. If the document of one has the cachegroup, the plan already gives it to that
  // group; the others do not know the cachegroup.
  const candidates = new Set(groups.filter(({ state }) => state !== 'paused').map(({ name }) => name));
  for (const { name } of cachegroups) {
    if (plan.owners.has(name) || paused.every(({ excludes }) => excludes.includes(name))) continue;
    const owner = owners.get(name)?.find((one) => candidates.has(one));
    if (owner === undefined) waiting.add(name);
    else kept.set(name, owner);
  }
  const claimsOf = new Map(groups.map(({ name, claims }) => [name, claims]));
  return {
    ...plan,
    owners: new Map([...plan.owners, ...kept]),
    problems: plan.problems.flatMap((problem): PlanProblem[] => {
      if (problem.kind === 'claimed-twice') {
        // A paused group claims what it keeps, even if its spec does not: that is no mistake to report.
        const claimants = [problem.winner, problem.loser];
        return claimants.every((one) => claimsOf.get(one)?.includes(problem.cachegroup)) ? [problem] : [];
      }
      if (problem.kind !== 'excluded-by-all') return [problem];
      if (waiting.has(problem.cachegroup)) return [{ ...problem, kind: 'awaits-paused' }];
      return kept.has(problem.cachegroup) ? [] : [problem];
    }),
  };
}

function documentsOf(
  groups: readonly GroupFacts[],
  { cdn, groups: all, handovers, failovers }: SharedContent,
  revision: number,
): Map<GroupName, AssignmentDocument> {
  // The last documents do not name a new group yet: it gets its first document with the next revision.
  const known = new Set(all.map(({ name }) => name));
  return new Map(
    groups
      .filter(({ name, state }) => state !== 'paused' && known.has(name))
      .map(({ name, redundancy }) => [
        name,
        { version: 1, revision, cdn, group: name, redundancy, groups: all, handovers, failovers },
      ]),
  );
}

/** The last planned documents of all groups that are not paused. */
function rememberedDocuments(
  groups: readonly GroupFacts[],
  { documents }: PlanMemory,
): [GroupName, AssignmentDocument][] {
  return groups.flatMap(({ name, state }) => {
    const planned = documents.get(name);
    return planned === undefined || state === 'paused' ? [] : [[name, planned]];
  });
}

/** Returns the least of the times, or null if there is none. */
export function earliest(times: readonly (number | null)[]): number | null {
  const known = times.filter((time) => time !== null);
  return known.length === 0 ? null : Math.min(...known);
}

/**
 * If every group excludes a cachegroup, no document names it, and the monitors choose by a hash which group
 * polls it. That may be a group that is being deleted. Then the plan names the group that the monitors will
 * choose next, so that it takes over before the deleted group goes.
 */
function withSuccessors(
  plan: Plan,
  groups: readonly GroupFacts[],
  activity: ReadonlyMap<GroupName, boolean>,
): Plan {
  if (!groups.some(({ state }) => state === 'leaving')) return plan;
  const candidates = groups.filter(({ name, state }) => state === 'normal' && activity.get(name) === true);
  const chosen = bucketOwners(
    candidates.map(({ name }) => name),
    1,
  );
  const successors = plan.problems.flatMap((problem): [CachegroupName, GroupName][] => {
    if (problem.kind !== 'excluded-by-all') return [];
    const [successor] = chosen[bucketOf(problem.cachegroup)] ?? [];
    return successor === undefined ? [] : [[problem.cachegroup, successor]];
  });
  return successors.length === 0 ? plan : { ...plan, owners: new Map([...plan.owners, ...successors]) };
}
