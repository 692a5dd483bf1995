/**
 * The kinds of change, apart from `up` and `down`:
 *
 * - `already-down`: it was down when this monitor first saw it.
 * - `out`: Traffic Ops took the cache out of service.
 * - `path-lost`: only another group reaches the cache.
 * - `kept`: it is overloaded, but a minimum keeps it available. The next change ends that.
 * - `disputed`, `agreed`: monitors started or stopped disagreeing.
 * - `applied`, `held`, `refused`, `withdrawn`: the fate of a snapshot. Traffic Ops withdraws a held or
 *   refused one by replacing it.
 * - `handover`, `failover`, `failback`: another group polls a cachegroup.
 * - `started`, `stopped`: a monitor's process.
 * - `no-verdicts`, `resumed`: a running monitor has no verdicts for routers, or has them again.
 */
export const CHANGE_KINDS = [
  ...['down', 'already-down', 'up', 'out', 'path-lost', 'kept', 'disputed', 'agreed'],
  ...['applied', 'held', 'refused', 'withdrawn', 'handover', 'failover', 'failback', 'started', 'stopped'],
  ...['no-verdicts', 'resumed'],
] as const;

export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** The subjects whose changes explain those of the others. */
const CAUSES = ['snapshot', 'traffic-ops', 'cachegroup', 'monitor'] as const;
export const SUBJECTS = ['cache', 'service', 'peer', 'group', ...CAUSES] as const;

export type SubjectKind = (typeof SUBJECTS)[number];

/** A change in the state published to routers, or in the reachability of another monitor. */
export interface NewChange {
  /** The time in ms since the epoch. */
  readonly timeMs: number;
  readonly subject: SubjectKind;
  readonly name: string;
  /** The cachegroup, or null unless the subject is a cache or a cachegroup. */
  readonly cachegroup: string | null;
  readonly kind: ChangeKind;
  readonly reason: string;
  /** Lines of text, such as what a snapshot changed. */
  readonly details?: readonly string[];
}

export interface Change extends NewChange {
  /** The incident id, shared by changes of the same kind that happened together. */
  readonly incident: string;
  /** The monitor that recorded it, unless that is this one. */
  readonly seenBy?: string | undefined;
}

export const isCause = (subject: SubjectKind): boolean => CAUSES.some((cause) => cause === subject);

export const isDispute = (kind: ChangeKind): boolean => kind === 'disputed' || kind === 'agreed';

/** Returns true if the change began an outage in the last `spanMs`. */
export const isOutage = ({ kind, timeMs }: NewChange, spanMs: number, nowMs: number): boolean =>
  (kind === 'down' || kind === 'already-down') && timeMs > nowMs - spanMs && timeMs <= nowMs;

export const MAX_REASON_LENGTH = 250;
export const MAX_DETAILS = 20;
