import { type GroupLiveness, isOnDuty } from '../../common/assignment/duty.ts';
import type { GroupFacts } from './group-facts.ts';
import type { PlanMemory } from './plan-memory.ts';

/**
 * Decides which groups are on duty, that is, poll their own cachegroups. A group that comes back stays off
 * duty for a while, and others poll for it. But if no live group is on duty, all live groups go on duty
 * immediately, and the rest as soon as they are live.
 */
export function dutiesOf(
  groups: readonly GroupFacts[],
  memory: PlanMemory,
  nowMs: number,
): Pick<PlanMemory, 'onDuty' | 'newcomers'> {
  const duties = new Map(groups.map((group) => [group.name, dutyOf(group, memory, nowMs)]));
  const isAnyone = groups.some(({ name, state, live }) => state === 'active' && live && duties.get(name));
  const isNewcomer = ({ name, live, hasLived }: GroupFacts): boolean =>
    !hasLived || (!live && (memory.newcomers.has(name) || !isAnyone));
  return {
    onDuty: isAnyone
      ? duties
      : new Map(groups.map(({ name, live }) => [name, live || duties.get(name) === true])),
    newcomers: new Set(groups.filter(isNewcomer).map(({ name }) => name)),
  };
}

function dutyOf(group: GroupFacts, { onDuty, newcomers }: PlanMemory, nowMs: number): boolean {
  // A newcomer does not have to stay live for a while first.
  if (group.live && newcomers.has(group.name)) return true;
  return isOnDuty(livenessOf(group, onDuty.get(group.name)), group.times, nowMs);
}

export const livenessOf = ({ live, sinceMs }: GroupFacts, wasOnDuty = true): GroupLiveness => ({
  wasOnDuty,
  live,
  sinceMs,
});
