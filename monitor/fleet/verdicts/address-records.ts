/** The two records of an `Address`. Resting caches share them, so only a cache with news pays for its own. */

import type { Observation } from './observation.ts';
import type { Observer } from './roster-rows.ts';
import type { Decision } from './rule.ts';
import { NEVER } from './timing.ts';

/** The part that every poll renews. */
export interface Evidence {
  observations: readonly Observation[];
  answeredMs: number;
  /** The last answer that had all measurements. */
  measuredMs: number;
  decision: Decision;
  last: Observation | null;
  reviewMs: number;
}

/** The part that only changes and failures need. `Address` explains the fields. */
export interface News {
  doubtMs: number | null;
  deadlineMs: number;
  needsDeputies: boolean;
  deputiesSinceMs: number;
  opinionMs: number;
  changedMs: number;
  eventMs: number;
  lostPaths: readonly Observation[];
  /** The first answer to another monitor during each poller's failures. */
  refutedMs: Map<Observer, number> | null;
}

export const NONE: readonly Observation[] = [];

export const NO_STATE: Decision = { row: 'no-state', by: null };

export const noEvidence = (): Evidence => ({
  observations: NONE,
  answeredMs: NEVER,
  measuredMs: NEVER,
  decision: NO_STATE,
  last: null,
  reviewMs: NEVER,
});

export const noNews = (): News => ({
  doubtMs: null,
  deadlineMs: NEVER,
  needsDeputies: false,
  deputiesSinceMs: NEVER,
  opinionMs: NEVER,
  changedMs: NEVER,
  eventMs: NEVER,
  lostPaths: NONE,
  refutedMs: null,
});
