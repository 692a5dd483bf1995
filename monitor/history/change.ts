import { CAUSES, type Change, type ChangeKind, type SubjectKind } from '../api/web-ui-routes.ts';

export type { Change, ChangeKind, SubjectKind };

/** A change in the state published to routers, or in the reachability of another monitor. */
export type NewChange = Omit<Change, 'incident' | 'seenBy'>;

export const isCause = (subject: SubjectKind): boolean => CAUSES.some((cause) => cause === subject);

export const isDispute = (kind: ChangeKind): boolean => kind === 'disputed' || kind === 'agreed';

/** Returns true if the change began an outage in the last `spanMs`. */
export const isOutage = ({ kind, timeMs }: NewChange, spanMs: number, nowMs: number): boolean =>
  (kind === 'down' || kind === 'already-down') && timeMs > nowMs - spanMs && timeMs <= nowMs;

export const MAX_REASON_LENGTH = 250;
export const MAX_DETAILS = 20;
