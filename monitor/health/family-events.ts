import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { AvailabilityEvent } from './events.ts';
import type { Verdict } from './verdict.ts';

/** An IP family over which an available cache has gone down. */
export interface FamilyLoss {
  readonly family: Family;
  /** The event of the failed poll, or null once it has been published. */
  readonly pending: AvailabilityEvent | null;
}

export interface FamilyChange {
  readonly loss: FamilyLoss | null;
  /** The event to publish now, if any. */
  readonly event: AvailabilityEvent | null;
}

const NO_LOSS: FamilyChange = { loss: null, event: null };

/**
 * Decides whether a poll over `family` gets an event although the cache stays available. A loss is published
 * after the next good poll over the other family, because a cache that dies also fails over one family first.
 *
 * @param eventOf builds the event for this poll
 */
export function familyChange(
  loss: FamilyLoss | null,
  family: Family,
  before: Verdict | null,
  now: Verdict,
  eventOf: () => AvailabilityEvent,
): FamilyChange {
  if (before?.isAvailable !== true || !now.isAvailable) return NO_LOSS;
  const isUp = isUpOver(now, family);
  if (!isUp && isUpOver(before, family)) return { loss: { family, pending: eventOf() }, event: null };
  if (loss === null) return NO_LOSS;
  if (!isUp) return { loss, event: null };
  if (family !== loss.family) return { loss: { ...loss, pending: null }, event: loss.pending };
  return { loss: null, event: loss.pending === null ? eventOf() : null };
}

export const isUpOver = (verdict: Verdict, family: Family): boolean =>
  family === 'ipv4' ? verdict.ipv4Available : verdict.ipv6Available;
