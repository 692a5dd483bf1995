import type { CachegroupName, GroupName } from '../ids.ts';
import type { AssignableGroup, Strategy } from './assignable-group.ts';
import { resolveClaims } from './claims.ts';
import { inByteOrder } from './closest.ts';
import type { Plan, PlanInput } from './plan.ts';
import type { PlanProblem } from './plan-problem.ts';
import { planFailovers } from './stand-ins.ts';
import { type Owners, shareByBuckets, shareByDistance } from './strategies.ts';

/**
 * Plans which group polls which cachegroup in one CDN. A group gets the cachegroups that it claims, and the
 * strategy distributes the rest evenly. An inactive group remains the home of its cachegroups while others
 * take them over. Every cachegroup gets an owner, or a problem that explains why not.
 *
 * Given a previous plan, little moves. With `n` cachegroups that are neither claimed nor excluded, adding a
 * group moves at most ceil(n / groups); removing or deactivating a group moves only its own; removing a
 * cachegroup moves at most one; adding one moves none. To give a group a fresh share, for example after it
 * has moved, plan without it first, then plan with it and pass the homes of the first plan.
 */
export function assign(input: PlanInput): Plan {
  const groups = inByteOrder(input.groups);
  const cachegroups = inByteOrder(input.cachegroups);
  const [first] = groups;
  if (first === undefined) return withoutGroups(cachegroups.length);
  const previous = input.previous ?? { homes: new Map(), owners: new Map() };
  const { claimed, problems } = resolveClaims(groups, cachegroups);
  const share = first.strategy === 'buckets' ? shareByBuckets : shareByDistance;
  const shared = share({
    groups,
    cachegroups: cachegroups.filter(({ name }) => !claimed.has(name)),
    others: claimed,
    previous: previous.homes,
  });
  const homes = new Map<CachegroupName, GroupName>();
  for (const { name } of cachegroups) {
    const home = claimed.get(name) ?? shared.get(name);
    if (home !== undefined) homes.set(name, home);
  }
  const allDown = !groups.some(({ onDuty }) => onDuty);
  const failoverInput = {
    groups,
    cachegroups,
    strategy: first.strategy,
    homes,
    previousOwners: previous.owners,
  };
  const backups = allDown ? keptFailovers(groups, homes, previous.owners) : planFailovers(failoverInput);
  const owners = new Map([...homes].map(([name, home]) => [name, backups.get(name) ?? home]));
  return {
    homes,
    owners,
    // Listed in cachegroup order, not in the order in which the backup groups were found.
    failovers: cachegroups.flatMap(({ name }) => {
      const [home, standIn] = [homes.get(name), backups.get(name)];
      return home === undefined || standIn === undefined ? [] : [{ cachegroup: name, home, standIn }];
    }),
    problems: [
      ...otherStrategies(first, groups),
      ...withoutCoordinates(first.strategy, groups),
      ...problems,
      ...(allDown ? [{ kind: 'all-groups-down' } as const] : gaps(groups, homes, backups)),
      ...cachegroups
        .filter(({ name }) => !homes.has(name))
        .map(({ name }) => ({ kind: 'excluded-by-all', cachegroup: name }) as const),
    ],
  };
}

function withoutGroups(count: number): Plan {
  const problems: PlanProblem[] = count === 0 ? [] : [{ kind: 'no-groups', count }];
  return { homes: new Map(), owners: new Map(), failovers: [], problems };
}

function otherStrategies(first: AssignableGroup, groups: readonly AssignableGroup[]): PlanProblem[] {
  const used: Strategy = first.strategy;
  return groups
    .filter(({ strategy }) => strategy !== used)
    .map(({ name, strategy }) => ({
      kind: 'other-strategy',
      group: name,
      strategy,
      decidedBy: first.name,
      used,
    }));
}

function withoutCoordinates(used: Strategy, groups: readonly AssignableGroup[]): PlanProblem[] {
  if (used === 'buckets') return [];
  return groups
    .filter(({ coordinates }) => coordinates === null)
    .map(({ name }) => ({ kind: 'no-coordinates', group: name }));
}

/**
 * If all groups are down, none can take over. They may even be running, with only their reports missing, so
 * existing failovers stay as they are.
 */
function keptFailovers(groups: readonly AssignableGroup[], homes: Owners, previousOwners: Owners): Owners {
  const kept = new Map<CachegroupName, GroupName>();
  for (const { name, excludes } of groups) {
    const excluded = new Set(excludes);
    for (const [cachegroup, owner] of previousOwners) {
      const home = homes.get(cachegroup);
      if (owner === name && home !== undefined && home !== name && !excluded.has(cachegroup))
        kept.set(cachegroup, name);
    }
  }
  return kept;
}

function gaps(groups: readonly AssignableGroup[], homes: Owners, backups: Owners): PlanProblem[] {
  const down = new Set(groups.filter(({ onDuty }) => !onDuty).map(({ name }) => name));
  return [...homes]
    .filter(([cachegroup, home]) => down.has(home) && !backups.has(cachegroup))
    .map(([cachegroup, home]) => ({ kind: 'no-stand-in', cachegroup, home }));
}
