import type { Observation } from '../observation.ts';
import type { Observer } from '../roster-rows.ts';
import type { Facts } from '../rule.ts';
import { NEVER } from '../timing.ts';

/** The facts of a cache of group `a`, with default settings. All monitors reach it, and `last` was its last answer. */
export const usualFacts = (
  observations: readonly Observation[],
  last: Observation,
  monitors: readonly Observer[],
): Facts => ({
  status: 'REPORTED',
  observations,
  last,
  answeredMs: last.atMs,
  overloadsSinceMs: NEVER,
  protocol: 'optimistic',
  usesSecondOpinions: true,
  isOverdue: false,
  cachegroupFailure: null,
  awaitsOwner: () => false,
  hasAnswered: () => true,
  isOwner: ({ group }) => group === 'a',
  normallyReaches: () => true,
  awaited: () => monitors,
  otherFamily: () => null,
});
