import type { CachegroupName, GroupName } from '../ids.ts';
import { byByteOrder } from '../strings.ts';
import { type CachegroupPlace, distanceKm, inByteOrder, placeAt } from './closest.ts';
import type { AssignableGroup, Plan, PlanInput, PlanProblem, Strategy } from './plan.ts';
import { type Owners, shareByBuckets, shareByDistance, shareByHash, shareByNearest } from './strategies.ts';

const STRATEGIES = { nearest: shareByNearest, closest: shareByDistance, buckets: shareByBuckets };

/**
 * Plans which group polls which cachegroup in one CDN. A group gets the cachegroups that it claims, and the
 * strategy distributes the rest. An inactive group remains the home of its cachegroups while others
 * take them over. Every cachegroup gets an owner, or a problem that explains why not.
 *
 * `nearest` ignores the previous plan. With the other strategies, little moves. With `n` cachegroups that are
 * neither claimed nor excluded, adding a group moves at most ceil(n / groups); removing or deactivating a
 * group moves only its own; removing a cachegroup moves at most one; adding one moves none. To give a group a
 * fresh share, for example after it has moved, plan without it first, then plan with it and pass the homes of
 * the first plan.
 */
export function assign(input: PlanInput): Plan {
  const groups = inByteOrder(input.groups);
  const cachegroups = inByteOrder(input.cachegroups);
  const [first] = groups;
  if (first === undefined) return withoutGroups(cachegroups.length);
  const previous = input.previous ?? { homes: new Map(), owners: new Map() };
  const { claimed, problems } = resolveClaims(groups, cachegroups);
  const shared = STRATEGIES[first.strategy]({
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

/** The owners of the cachegroups that groups claim by name. */
export interface Claims {
  readonly claimed: ReadonlyMap<CachegroupName, GroupName>;
  readonly problems: readonly PlanProblem[];
}

/**
 * Resolves claims. An exclusion overrides the group's own claim; if two groups claim a cachegroup, the first
 * wins.
 */
function resolveClaims(groups: readonly AssignableGroup[], cachegroups: readonly CachegroupPlace[]): Claims {
  const known = new Set(cachegroups.map(({ name }) => name));
  const claimed = new Map<CachegroupName, GroupName>();
  const problems: PlanProblem[] = [];
  for (const { name: group, claims, excludes } of groups) {
    for (const cachegroup of new Set(excludes)) {
      if (!known.has(cachegroup))
        problems.push({ kind: 'unknown-cachegroup', cachegroup, group, list: 'exclude' });
    }
    for (const cachegroup of new Set(claims)) {
      const winner = claimed.get(cachegroup);
      if (!known.has(cachegroup))
        problems.push({ kind: 'unknown-cachegroup', cachegroup, group, list: 'cacheGroups' });
      else if (excludes.includes(cachegroup))
        problems.push({ kind: 'claimed-and-excluded', cachegroup, group });
      else if (winner !== undefined)
        problems.push({ kind: 'claimed-twice', cachegroup, winner, loser: group });
      else claimed.set(cachegroup, group);
    }
  }
  return { claimed, problems };
}

/**
 * This many of the closest groups share the cachegroups of a group that is down, so that each gets a third of
 * them at most.
 */
const NEIGHBOURS = 3;

export interface FailoverInput {
  /** Sorted in byte order. */
  readonly groups: readonly AssignableGroup[];
  /** Sorted in byte order. */
  readonly cachegroups: readonly CachegroupPlace[];
  readonly strategy: Strategy;
  readonly homes: Owners;
  /** The previous owners. A group that has already taken over a cachegroup keeps it. */
  readonly previousOwners: Owners;
}

/**
 * Returns a backup group for each cachegroup of an inactive group. With `nearest`, each goes to its nearest
 * active group. With `closest`, the three closest active groups share them; with `buckets`, all active groups
 * do. If these exclude or cannot reach a cachegroup, any other active group may get it. Cachegroups that no
 * group may poll are left out.
 */
function planFailovers(input: FailoverInput): Owners {
  const { groups, cachegroups, strategy, homes, previousOwners } = input;
  const active = excludingUnreachable(groups.filter((group) => group.onDuty));
  const orphansByHome = Map.groupBy(cachegroups, ({ name }) => homes.get(name));
  if (strategy === 'nearest') {
    const orphans = groups.flatMap(({ name, onDuty }) => (onDuty ? [] : (orphansByHome.get(name) ?? [])));
    return shareByNearest({ groups: active, cachegroups: orphans });
  }
  // Failovers are rebalanced only when a group joins or returns, so that a changed path moves nothing else.
  const busy = new Set(previousOwners.values());
  const withHomes = new Set(homes.values());
  const hasJoined = active.some(({ name }) => withHomes.has(name) && !busy.has(name));
  const backups = new Map<CachegroupName, GroupName>();
  const evenly = strategy === 'buckets' ? shareByHash : shareByDistance;
  // With `closest`, only failover load counts, because the groups' own cachegroups are already balanced.
  const own =
    strategy === 'buckets' ? [...homes].filter(([, home]) => active.some(({ name }) => name === home)) : [];
  for (const down of groups) {
    const orphans = orphansByHome.get(down.name) ?? [];
    if (down.onDuty || orphans.length === 0) continue;
    const before = new Set(orphans.map(({ name }) => previousOwners.get(name)));
    const close = strategy === 'buckets' ? active : neighboursOf(down, active);
    const candidates = active.filter((group) => close.includes(group) || before.has(group.name));
    for (const { name } of hasJoined ? [] : orphans) {
      const owner = candidates.find((group) => group.name === previousOwners.get(name));
      if (owner !== undefined && !owner.excludes.includes(name)) backups.set(name, owner.name);
    }
    const open = orphans.filter(({ name }) => !backups.has(name));
    const pool = { previous: previousOwners, others: new Map([...own, ...backups]) };
    const found = evenly({ ...pool, groups: candidates, cachegroups: open });
    const left = open.filter(({ name }) => !found.has(name));
    const further = evenly({ ...pool, groups: active, cachegroups: left });
    for (const [cachegroup, group] of [...found, ...further]) backups.set(cachegroup, group);
  }
  return backups;
}

/** Makes each group exclude the cachegroups that it cannot reach, if another group may poll and reach them. */
function excludingUnreachable(active: readonly AssignableGroup[]): AssignableGroup[] {
  const blocked = active.map(({ excludes, unreachable = [] }) => new Set([...excludes, ...unreachable]));
  const listed = new Set(active.flatMap(({ unreachable = [] }) => unreachable));
  const reached = new Set([...listed].filter((name) => blocked.some((names) => !names.has(name))));
  return active.map((group) => ({
    ...group,
    excludes: [...group.excludes, ...(group.unreachable ?? []).filter((name) => reached.has(name))],
  }));
}

function neighboursOf(down: AssignableGroup, active: readonly AssignableGroup[]): AssignableGroup[] {
  const from = placeAt(down.coordinates);
  return active
    .map((group) => ({ group, km: distanceKm(from, placeAt(group.coordinates)) }))
    .sort((a, b) => a.km - b.km || byByteOrder(a.group.name, b.group.name))
    .slice(0, NEIGHBOURS)
    .map(({ group }) => group);
}
