import { keepOnly } from '../../common/maps.ts';

/**
 * The kinds of change, apart from `up` and `down`:
 *
 * - `already-down`: it was down when this monitor first saw it.
 * - `out`: Traffic Ops took the cache out of service.
 * - `path-lost`: only another group reaches the cache.
 * - `kept`: it is overloaded, but a minimum keeps it available. The next change ends that.
 * - `disputed`, `agreed`: monitors started or stopped disagreeing.
 * - `applied`, `held`, `refused`, `withdrawn`: the fate of a snapshot. Only a held one can be withdrawn.
 * - `handover`, `failover`, `failback`: another group polls a cachegroup.
 * - `started`, `stopped`: a monitor's process.
 */
export const CHANGE_KINDS = [
  ...['down', 'already-down', 'up', 'out', 'path-lost', 'kept', 'disputed', 'agreed'],
  ...['applied', 'held', 'refused', 'withdrawn', 'handover', 'failover', 'failback', 'started', 'stopped'],
] as const;

export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** The subjects whose changes explain those of the others. */
export const CAUSES = ['snapshot', 'traffic-ops', 'cachegroup', 'monitor'] as const;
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
  readonly seenBy?: string;
}

export const isDispute = (kind: ChangeKind): boolean => kind === 'disputed' || kind === 'agreed';

/** CDN-wide limits. Disputes have a separate one, so that they cannot push out other changes. */
export const MAX_CHANGES = 30_000;
export const MAX_DISPUTES = 5000;

/** Each cache keeps this many of its own, however often other caches change. */
export const MAX_CHANGES_PER_CACHE = 10;
export const MAX_DISPUTES_PER_CACHE = 2;

const MAX_REASON_LENGTH = 250;

/**
 * Caches that fail together are detected one by one over a poll interval, so changes with the same cause may
 * be further apart and still form one incident.
 */
const INCIDENT_GAP_MS = { anyCause: 1500, sameCause: 10_000 };
const MAX_INCIDENT_MS = 60_000;

interface OpenIncident {
  readonly id: string;
  readonly firstMs: number;
  lastMs: number;
  readonly names: Set<string>;
  readonly cause: string;
}

const NONE: readonly Change[] = [];

/** The latest changes in the CDN, grouped into incidents. All lists are ordered oldest first. */
export class ChangeLog {
  readonly #all = { changes: [] as Change[], disputes: [] as Change[] };
  readonly #byCache = new Map<string, readonly Change[]>();
  /** The newest incident for each combination of subject and kind. */
  readonly #open = new Map<string, OpenIncident>();
  #revision = 0;

  add(change: NewChange): void {
    const { timeMs, subject, name, cachegroup, kind } = change;
    const own = subject === 'cache' ? this.ofCache(name) : NONE;
    const reason = storedReason(change.reason, own);
    const incident = this.#incidentOf(change, groupingKey({ kind, reason }, own));
    const stored = {
      timeMs,
      subject,
      name,
      cachegroup,
      kind,
      reason,
      incident,
      ...(change.details && { details: change.details }),
    };
    const [list, limit] = isDispute(kind)
      ? [this.#all.disputes, MAX_DISPUTES]
      : [this.#all.changes, MAX_CHANGES];
    // Removing a tenth at a time keeps `add` cheap.
    if (list.push(stored) > limit) list.splice(0, limit / 10);
    if (subject === 'cache') this.#byCache.set(name, withChange(own, stored));
    this.#revision++;
  }

  /** All changes except disputes. */
  get changes(): readonly Change[] {
    return this.#all.changes;
  }

  get disputes(): readonly Change[] {
    return this.#all.disputes;
  }

  /** Returns the latest changes and disputes of one cache. */
  ofCache(name: string): readonly Change[] {
    return this.#byCache.get(name) ?? NONE;
  }

  /** Drops the per-cache lists of all other caches. */
  keepOnly(caches: { has(name: string): boolean }): void {
    keepOnly(this.#byCache, caches);
  }

  /** Increases with each change. */
  get revision(): number {
    return this.#revision;
  }

  #incidentOf({ subject, kind, name, timeMs }: NewChange, cause: string): string {
    const key = `${subject} ${kind}`;
    let open = this.#open.get(key);
    if (
      open === undefined ||
      open.names.has(name) ||
      Math.abs(timeMs - open.lastMs) > INCIDENT_GAP_MS[open.cause === cause ? 'sameCause' : 'anyCause'] ||
      timeMs - open.firstMs > MAX_INCIDENT_MS
    ) {
      const id = `${Math.trunc(timeMs).toString(36)}-${this.#revision.toString(36)}`;
      open = { id, firstMs: timeMs, lastMs: timeMs, names: new Set(), cause };
      this.#open.set(key, open);
    }
    open.lastMs = timeMs;
    open.names.add(name);
    return open.id;
  }
}

/**
 * Returns the reason without cache-specific details. The cause of a recovery is the incident that it ends.
 */
function groupingKey({ kind, reason }: Pick<Change, 'kind' | 'reason'>, earlier: readonly Change[]): string {
  if (kind === 'up') return earlier.findLast((change) => !isDispute(change.kind))?.incident ?? '';
  return reason.replace(/"[^"]*"|[\d.]+/g, '');
}

/** Matches the boilerplate that precedes the cause in the text of a failed poll. */
const REQUEST = /id \S+ url \S+ (?:fetch error: (?:Get "[^"]*": )?(?:dial tcp \S+: )?(?:connect: )?)?/;

function storedReason(reason: string, earlier: readonly Change[]): string {
  const cause = reason.replace(REQUEST, '');
  const short = cause.length <= MAX_REASON_LENGTH ? cause : `${cause.slice(0, MAX_REASON_LENGTH)}...`;
  // A flapping cache repeats its reasons, so they share one string.
  const known = earlier.find((change) => change.reason === short)?.reason;
  // A substring keeps the whole original in memory unless it is copied.
  return known ?? (short === reason ? reason : Buffer.from(short).toString());
}

function withChange(own: readonly Change[], change: Change): readonly Change[] {
  const alike = own.filter(({ kind }) => isDispute(kind) === isDispute(change.kind));
  const isFull = alike.length === (isDispute(change.kind) ? MAX_DISPUTES_PER_CACHE : MAX_CHANGES_PER_CACHE);
  return own.filter((each) => !isFull || each !== alike[0]).concat(change);
}
