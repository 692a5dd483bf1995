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
