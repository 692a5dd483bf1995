import type { CachegroupName, GroupName } from '../ids.ts';
import type { AssignableGroup } from './assignable-group.ts';
import type { CachegroupPlace } from './closest.ts';
import type { AssignmentDocument, Failover } from './document.ts';
import type { PlanProblem } from './plan-problem.ts';

export interface PlanInput {
  readonly groups: readonly AssignableGroup[];
  readonly cachegroups: readonly CachegroupPlace[];
  /** The previous plan, which is kept as far as possible, or null to plan from scratch. */
  readonly previous: Pick<Plan, 'homes' | 'owners'> | null;
}

/** The desired owner of each cachegroup in one CDN. */
export interface Plan {
  /** The group that polls each cachegroup when all groups are up. */
  readonly homes: ReadonlyMap<CachegroupName, GroupName>;
  /** The group that should poll each cachegroup now. */
  readonly owners: ReadonlyMap<CachegroupName, GroupName>;
  /** The cachegroups whose owner is not their home. */
  readonly failovers: readonly Failover[];
  /** Unpolled cachegroups and settings that could not be followed. */
  readonly problems: readonly PlanProblem[];
}

/**
 * Reconstructs the plan from a document, for an operator that has just started.
 * @param staying the groups that are not being deleted
 */
export function plannedIn(
  document: AssignmentDocument,
  staying: ReadonlySet<GroupName>,
): Pick<Plan, 'homes' | 'owners'> {
  const owners = new Map<CachegroupName, GroupName>();
  for (const { name, cachegroups } of document.groups) {
    for (const cachegroup of cachegroups) owners.set(cachegroup, name);
  }
  // If `to` was deleted during the handover, `from` gets the cachegroup back, although the document still
  // shows the original direction.
  for (const { cachegroup, from, to } of document.handovers)
    owners.set(cachegroup, staying.has(to) ? to : from);
  const homes = new Map(owners);
  for (const { cachegroup, home } of document.failovers) homes.set(cachegroup, home);
  return { homes, owners };
}
