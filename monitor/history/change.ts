import { CAUSES, type Change, type ChangeKind, type SubjectKind } from '../api/web-ui-routes.ts';
import { explain } from '../health/explain.ts';
import { withNote } from '../health/explanation.ts';
import { explained } from '../health/parse-status-text.ts';
import { AVAILABLE, statusText } from '../health/status-text.ts';
import type { CombinedCache } from '../peers/combined-states.ts';

/** A change in the state published to routers, or in the reachability of another monitor. */
export type NewChange = Omit<Change, 'incident' | 'seenBy'>;

export const isCause = (subject: SubjectKind): boolean => CAUSES.some((cause) => cause === subject);

export const isDispute = (kind: ChangeKind): boolean => kind === 'disputed' || kind === 'agreed';

/** Returns true if the change began an outage in the last `spanMs`. */
export const isOutage = ({ kind, timeMs }: NewChange, spanMs: number, nowMs: number): boolean =>
  (kind === 'down' || kind === 'already-down') && timeMs > nowMs - spanMs && timeMs <= nowMs;

export const MAX_REASON_LENGTH = 250;
export const MAX_DETAILS = 20;

export type Reason = Pick<Change, 'reason' | 'cause'>;

/** A verdict that peers have overridden still carries the local reason, so that text is replaced. */
export function reasonOf({ served: verdict, isAvailable, state, kept }: CombinedCache): Reason {
  const isPeersVerdict = isAvailable && kept === null && state.verdict?.isAvailable !== true;
  if (isPeersVerdict) return { reason: 'a peer sees it available' };
  return { reason: statusText(verdict), cause: explain(verdict?.cause) };
}

/** Returns the reason for the change that ends `kept`. */
export function noLongerKept({ reason, cause = { summary: reason } }: Reason): Reason {
  if (reason === AVAILABLE) return noLongerKept({ reason: 'it passes its thresholds' });
  const note = 'no longer kept available';
  return {
    reason: `REPORTED - ${note}; ${reason.replace(/^REPORTED - /, '')}`,
    cause: withNote(cause, note),
  };
}

/** Only verdicts are stored with a cause. Files from before 0.4.0 have none. */
export const withCause = (change: Change): Change => (isCause(change.subject) ? change : explained(change));
