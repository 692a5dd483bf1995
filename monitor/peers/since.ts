/** Since when a cache, a delivery service, a peer or a group has been in its state. */
export interface Since {
  /** ms since the epoch. */
  readonly timeMs: number;
  /** It was already in this state when this monitor first saw it. */
  readonly isLonger: boolean;
}

/** The `Since` after an observation. @param before null: this is the first one */
export function sinceAfter(before: Since | null, hasChanged: boolean, timeMs: number): Since {
  return before === null || hasChanged ? { timeMs, isLonger: before === null } : before;
}

/** How the last requests to another monitor or group went. */
export interface PeerContact {
  /** Since when it has answered, or failed; null: it was not asked yet. */
  readonly since: Since | null;
  /** Why its last answer does not count; null: it counts, or it was not asked yet. */
  readonly error: string | null;
}
