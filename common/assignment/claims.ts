import type { CachegroupName, GroupName } from '../ids.ts';
import type { AssignableGroup } from './assignable-group.ts';
import type { CachegroupPlace } from './closest.ts';
import type { PlanProblem } from './plan-problem.ts';

/** The owners of the cachegroups that groups claim by name. */
export interface Claims {
  readonly claimed: ReadonlyMap<CachegroupName, GroupName>;
  readonly problems: readonly PlanProblem[];
}

/**
 * Resolves claims. An exclusion overrides the group's own claim; if two groups claim a cachegroup, the first
 * wins.
 */
export function resolveClaims(
  groups: readonly AssignableGroup[],
  cachegroups: readonly CachegroupPlace[],
): Claims {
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
