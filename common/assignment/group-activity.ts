/** The liveness of a group's monitors. */
export interface GroupLiveness {
  /** The last result of `isOnDuty`; true for a new group. */
  readonly wasOnDuty: boolean;
  /** True if any of its monitors is live. */
  readonly live: boolean;
  /** The monotonic time at which `live` last changed. */
  readonly sinceMs: number;
}

export interface FailoverTimes {
  /** Other groups take over the cachegroups of a group that has been down this long. */
  readonly failoverAfterMs: number;
  /** A group gets its cachegroups back once it has been up this long. */
  readonly failbackAfterMs: number;
}

/**
 * Returns true if the group is active (`status.onDuty`). A brief outage or recovery changes nothing, so cachegroups do not
 * flap.
 */
export function isOnDuty(group: GroupLiveness, times: FailoverTimes, nowMs: number): boolean {
  const changes = nextActivityChangeMs(group, times);
  return changes !== null && nowMs >= changes ? !group.wasOnDuty : group.wasOnDuty;
}

/** Returns the time at which `isOnDuty` will flip if nothing else happens, or null if it will not. */
export function nextActivityChangeMs(
  { wasOnDuty, live, sinceMs }: GroupLiveness,
  times: FailoverTimes,
): number | null {
  if (wasOnDuty === live) return null;
  return sinceMs + (live ? times.failbackAfterMs : times.failoverAfterMs);
}
