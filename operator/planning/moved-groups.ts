import { assign } from '../../common/assignment/assign.ts';
import { distanceKm, inByteOrder, placeAt } from '../../common/assignment/closest.ts';
import type { Plan, PlanInput, Strategy } from '../../common/assignment/plan.ts';
import type { GroupName } from '../../common/ids.ts';
import type { GroupFacts } from './group-facts.ts';

/** A group's position and strategy. */
export type Placement = Pick<GroupFacts, 'coordinates' | 'strategy'>;

/** A smaller change only refines the position and is no reason to move caches. */
const MOVED_KM = 100;

/**
 * Groups whose position or strategy has changed. If Traffic Ops does not know the position of a group, the
 * last one counts. A paused group moves when the pause ends. A new strategy counts when the CDN uses it.
 */
export function movedGroups(
  groups: readonly GroupFacts[],
  before: ReadonlyMap<GroupName, Placement>,
): ReadonlySet<GroupName> {
  const used = usedStrategy(groups);
  const moved = groups.filter((group) => {
    const known = before.get(group.name);
    return known !== undefined && group.state !== 'paused' && hasMoved(known, group, used);
  });
  return new Set(moved.map(({ name }) => name));
}

/** `assign` uses one strategy for all groups of a CDN: that of the first group by name. */
function usedStrategy(groups: readonly GroupFacts[]): Strategy | undefined {
  return inByteOrder(groups.filter(({ state }) => state !== 'leaving'))[0]?.strategy;
}

function hasMoved(
  before: Placement,
  { coordinates, strategy }: Placement,
  used: Strategy | undefined,
): boolean {
  if (strategy === used && strategy !== before.strategy) return true;
  if (used !== 'closest' || coordinates === null) return false;
  if (before.coordinates === null) return true;
  return distanceKm(placeAt(before.coordinates), placeAt(coordinates)) >= MOVED_KM;
}

/**
 * The previous plan as input for the next one, as if the moved groups had been deleted and created again. So
 * they get the cachegroups that are close to them now, and no more cachegroups move than in that case.
 */
export function pastWithout(
  moved: ReadonlySet<GroupName>,
  { groups, cachegroups, previous }: PlanInput,
): PlanInput['previous'] {
  if (previous === null || moved.size === 0) return previous;
  const staying = groups.filter(({ name }) => !moved.has(name));
  const { homes }: Plan = assign({ groups: staying, cachegroups, previous });
  return { ...previous, homes };
}
