import type { CachegroupName, GroupName } from '../ids.ts';
import type { CachegroupPlace, GroupPlace } from './closest.ts';
import type { AssignmentDocument, Failover } from './document.ts';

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

/**
 * The way unclaimed cachegroups are distributed. `nearest`: each to its nearest group. `closest`: in equal
 * shares, picked by distance. `buckets`: in equal shares, by a hash of their names.
 */
export type Strategy = 'nearest' | 'closest' | 'buckets';

/** A monitor group as input to the plan. */
export interface AssignableGroup extends GroupPlace {
  readonly strategy: Strategy;
  /** Cachegroups that it always polls. */
  readonly claims: readonly CachegroupName[];
  /** Cachegroups that it must not poll. */
  readonly excludes: readonly CachegroupName[];
  /** Cachegroups that it cannot reach. It takes them over only if no other group can reach them either. */
  readonly unreachable?: readonly CachegroupName[];
  /** False if the group is inactive and others take over its cachegroups. `isOnDuty` decides this. */
  readonly onDuty: boolean;
}

/** A requirement that the plan could not meet. */
export type PlanProblem =
  /** There are no groups, so no cachegroup is polled. */
  | { readonly kind: 'no-groups'; readonly count: number }
  /** The cachegroup is unassigned because every group excludes it. */
  | { readonly kind: 'excluded-by-all'; readonly cachegroup: CachegroupName }
  /** The cachegroup is unassigned because the groups that may poll it are paused and get no new documents. */
  | { readonly kind: 'awaits-paused'; readonly cachegroup: CachegroupName }
  /** The cachegroup is not polled: its home is down, and every other group is down or excludes it. */
  | { readonly kind: 'no-stand-in'; readonly cachegroup: CachegroupName; readonly home: GroupName }
  /** No group is known to have a live monitor. The plan stays as if all groups were up. */
  | { readonly kind: 'all-groups-down' }
  /** The group's location is unknown and counts as 0,0. */
  | { readonly kind: 'no-coordinates'; readonly group: GroupName }
  | {
      readonly kind: 'claimed-twice';
      readonly cachegroup: CachegroupName;
      readonly winner: GroupName;
      readonly loser: GroupName;
    }
  | { readonly kind: 'claimed-and-excluded'; readonly cachegroup: CachegroupName; readonly group: GroupName }
  | {
      readonly kind: 'unknown-cachegroup';
      readonly cachegroup: CachegroupName;
      readonly group: GroupName;
      readonly list: 'cacheGroups' | 'exclude';
    }
  | {
      readonly kind: 'other-strategy';
      readonly group: GroupName;
      readonly strategy: Strategy;
      readonly decidedBy: GroupName;
      readonly used: Strategy;
    };

/** Returns true if the problem leaves some caches unpolled. */
export function leavesGap({ kind }: PlanProblem): boolean {
  return ['no-groups', 'no-stand-in', 'all-groups-down'].includes(kind);
}

/** Returns true if the problem leaves a cachegroup unassigned. Monitors then pick a group for it by hash. */
export function leavesUnassigned({ kind }: PlanProblem): boolean {
  return kind === 'excluded-by-all' || kind === 'awaits-paused';
}

/** Describes the problem, its effect and the fix. */
export function describeProblem(problem: PlanProblem): string {
  switch (problem.kind) {
    case 'no-groups':
      return `no monitor polls any of the ${problem.count} cachegroups: there is no group of monitors; create one`;
    case 'excluded-by-all':
      return `every group excludes cachegroup "${problem.cachegroup}", so the monitors choose a group, which polls it anyway; remove it from one group's exclude`;
    case 'awaits-paused':
      return `cachegroup "${problem.cachegroup}" is new, and the groups that may poll it are paused: the monitors choose a group that polls it for now; set paused of one of these groups to false`;
    case 'no-stand-in':
      return `no monitor polls cachegroup "${problem.cachegroup}": its group "${problem.home}" is down, and every other group is down or excludes it; repair "${problem.home}", or remove the cachegroup from a live group's exclude`;
    case 'all-groups-down':
      return 'no group has a live monitor: cachegroups stay assigned as before; find out why the monitors do not run';
    case 'no-coordinates':
      return `group "${problem.group}" has no coordinates: it is treated as if it were at 0,0, and may get cachegroups that are far away; set its location to a cachegroup with coordinates`;
    case 'claimed-twice':
      return `cachegroup "${problem.cachegroup}" is in cacheGroups of "${problem.winner}" and of "${problem.loser}": "${problem.winner}" polls it, because its name comes first; remove it from one of them`;
    case 'claimed-and-excluded':
      return `group "${problem.group}" has cachegroup "${problem.cachegroup}" in cacheGroups and in exclude: the group does not poll it; remove it from one of the two`;
    case 'unknown-cachegroup':
      return `group "${problem.group}" has "${problem.cachegroup}" in ${problem.list}: no cachegroup with caches of this CDN has that name, so it is ignored`;
    case 'other-strategy':
      return `group "${problem.group}" asks for strategy ${problem.strategy}, but all groups of a CDN use the same one: ${problem.used}, from "${problem.decidedBy}", the first group by name`;
  }
}
