/** Decides whether the caches that pass their thresholds could take the traffic of the overloaded ones. */

/** Each value is null if it is unknown. */
export interface Traffic {
  readonly kbps: number | null;
  /** The traffic at which the cache is full: that of its limit, or else the speed of its link. */
  readonly fullKbps: number | null;
}

/** A cache of unknown bandwidth may have room, so it counts as idle and as large as the largest one. */
export function hasRoom(passing: readonly Traffic[], overloaded: readonly Traffic[]): boolean {
  const neededKbps = overloaded.reduce((sum, { kbps }) => sum + (kbps ?? 0), 0);
  const largestKbps = [...passing, ...overloaded].reduce(
    (most, { kbps, fullKbps }) => Math.max(most, kbps ?? 0, fullKbps ?? 0),
    0,
  );
  const spareKbps = passing.reduce(
    (sum, { kbps, fullKbps }) => sum + (kbps === null || fullKbps === null ? largestKbps : fullKbps - kbps),
    0,
  );
  return neededKbps <= spareKbps;
}
