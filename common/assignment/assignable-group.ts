import type { CachegroupName } from '../ids.ts';
import type { GroupPlace } from './closest.ts';

/**
 * The way unclaimed cachegroups are distributed: to the closest group, or evenly by a hash of their names.
 */
export type Strategy = 'closest' | 'buckets';

/** A monitor group as input to the plan. */
export interface AssignableGroup extends GroupPlace {
  readonly strategy: Strategy;
  /** Cachegroups that it always polls. */
  readonly claims: readonly CachegroupName[];
  /** Cachegroups that it must not poll. */
  readonly excludes: readonly CachegroupName[];
  /** False if the group is inactive and others take over its cachegroups. `isOnDuty` decides this. */
  readonly onDuty: boolean;
}
