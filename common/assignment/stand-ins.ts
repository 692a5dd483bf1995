import { byByteOrder } from '../byte-order.ts';
import type { CachegroupName, GroupName } from '../ids.ts';
import type { AssignableGroup, Strategy } from './assignable-group.ts';
import type { CachegroupPlace } from './closest.ts';
import { distanceKm, placeAt } from './distance.ts';
import { type Owners, shareByDistance, shareByHash } from './strategies.ts';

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
 * Returns a backup group for each cachegroup of an inactive group. With `closest`, the three closest active
 * groups share them; with `buckets`, all active groups do. If these exclude a cachegroup, any other active
 * group may get it. Cachegroups that no group may poll are left out.
 */
export function planFailovers(input: FailoverInput): Owners {
  const { groups, cachegroups, strategy, homes, previousOwners } = input;
  const active = groups.filter((group) => group.onDuty);
  const orphansByHome = Map.groupBy(cachegroups, ({ name }) => homes.get(name));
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
    const pool = { previous: previousOwners, others: new Map([...own, ...backups]) };
    const found = evenly({ ...pool, groups: candidates, cachegroups: orphans });
    const left = orphans.filter(({ name }) => !found.has(name));
    const further = evenly({ ...pool, groups: active, cachegroups: left });
    for (const [cachegroup, group] of [...found, ...further]) backups.set(cachegroup, group);
  }
  return backups;
}

function neighboursOf(down: AssignableGroup, active: readonly AssignableGroup[]): AssignableGroup[] {
  const from = placeAt(down.coordinates);
  return active
    .map((group) => ({ group, km: distanceKm(from, placeAt(group.coordinates)) }))
    .sort((a, b) => a.km - b.km || byByteOrder(a.group.name, b.group.name))
    .slice(0, NEIGHBOURS)
    .map(({ group }) => group);
}
