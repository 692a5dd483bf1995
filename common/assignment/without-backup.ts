import type { CachegroupName, GroupName } from '../ids.ts';
import { byByteOrder } from '../strings.ts';

/** What a group polls, and what it is known not to reach. */
export interface GroupPaths {
  readonly name: GroupName;
  readonly members: readonly unknown[];
  readonly cachegroups: readonly CachegroupName[];
  readonly unreachableCachegroups: readonly CachegroupName[];
}

/**
 * Returns the sorted cachegroups of each group that no other group could take over: there are other groups
 * with members, and the cachegroup is unreachable from all of them. Groups without any are left out.
 */
export function cachegroupsWithoutBackup(
  groups: readonly GroupPaths[],
): ReadonlyMap<GroupName, readonly CachegroupName[]> {
  const backups = groups
    .filter(({ members }) => members.length > 0)
    .map(({ name, unreachableCachegroups }) => ({ name, unreachable: new Set(unreachableCachegroups) }));
  const found = new Map<GroupName, readonly CachegroupName[]>();
  for (const { name, cachegroups } of groups) {
    const others = backups.filter((other) => other.name !== name);
    const blocked = cachegroups.filter((one) => others.every(({ unreachable }) => unreachable.has(one)));
    if (others.length > 0 && blocked.length > 0) found.set(name, blocked.sort(byByteOrder));
  }
  return found;
}
