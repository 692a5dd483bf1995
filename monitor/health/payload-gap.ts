/** Lets a cache outlast a restart of its exporter. */
import { type CacheState, hasOwnVerdict } from './cache-state.ts';
import { isUpOver } from './family-events.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { DOWN } from './verdict.ts';

/** A cache that was up stays up for this long without a payload, while its service URL passes. */
export const PAYLOAD_GAP_MS = 15_000;

/** Returns true if a recorded poll has failed, but counts as a good one. */
export function isInPayloadGap(state: CacheState, { family, outcome, endMs }: ParsedPoll): boolean {
  if (outcome.kind !== 'error' || !outcome.isServing) return false;
  const { own: verdict, polls } = state;
  const [own, other] = [polls.failing[family], polls.failing[family === 'ipv4' ? 'ipv6' : 'ipv4']];
  // Retries over one family delay the first poll over the other, which must not get a gap of its own.
  const otherMs = other === null ? endMs : Math.max(other.timeMs, polls.health.vitals?.timeMs ?? 0);
  // A clock that is set back must not prolong the gap.
  const gapMs = Math.abs(endMs - Math.min(own?.timeMs ?? endMs, otherMs));
  return gapMs < PAYLOAD_GAP_MS && hasOwnVerdict(state) && isUpOver(verdict ?? DOWN, family);
}
