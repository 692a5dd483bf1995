import { keepOnly } from '../../common/maps.ts';
import { type Change, isDispute, type NewChange } from './change.ts';

/** Limits for the whole CDN. Disputes have their own, so that they do not push out other changes. */
export const KEPT_CHANGES = 30_000;
export const KEPT_DISPUTES = 5000;

/** Limits for each cache. It keeps these changes, whatever other caches do. */
export const KEPT_CHANGES_OF_CACHE = 10;
export const KEPT_DISPUTES_OF_CACHE = 2;

const LONGEST_REASON = 250;

/**
 * Caches that fail together are noticed one after the other, within a poll interval. So a change joins an incident
 * after a longer gap if it has the same cause.
 */
const INCIDENT_GAP_MS = { anyCause: 1500, sameCause: 10_000 };
const LONGEST_INCIDENT_MS = 60_000;

interface OpenIncident {
  readonly id: string;
  readonly firstMs: number;
  lastMs: number;
  readonly names: Set<string>;
  readonly cause: string;
}

const NONE: readonly Change[] = [];

/** The latest changes of the whole CDN, grouped into incidents. All lists have the oldest change first. */
export class ChangeLog {
  readonly #all = { changes: [] as Change[], disputes: [] as Change[] };
  readonly #ofCaches = new Map<string, readonly Change[]>();
  /** The newest incident of each kind of subject and change. */
  readonly #open = new Map<string, OpenIncident>();
  #revision = 0;

  add(change: NewChange): void {
    const { timeMs, subject, name, cachegroup, kind } = change;
    const own = subject === 'cache' ? this.ofCache(name) : NONE;
    const reason = storedReason(change.reason, own);
    const incident = this.#incidentOf(change, causeOf({ kind, reason }, own));
    const stored = { timeMs, subject, name, cachegroup, kind, reason, incident };
    const [list, limit] = isDispute(kind)
      ? [this.#all.disputes, KEPT_DISPUTES]
      : [this.#all.changes, KEPT_CHANGES];
    // Removing a tenth at a time keeps `add` cheap.
    if (list.push(stored) > limit) list.splice(0, limit / 10);
    if (subject === 'cache') this.#ofCaches.set(name, withChange(own, stored));
    this.#revision++;
  }

  /** All changes except disputes. */
  get changes(): readonly Change[] {
    return this.#all.changes;
  }

  get disputes(): readonly Change[] {
    return this.#all.disputes;
  }

  /** The latest changes and disputes of one cache. */
  ofCache(name: string): readonly Change[] {
    return this.#ofCaches.get(name) ?? NONE;
  }

  /** Forgets the own lists of all other caches. */
  keepOnly(caches: { has(name: string): boolean }): void {
    keepOnly(this.#ofCaches, caches);
  }

  /** Grows with each change. */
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
      timeMs - open.firstMs > LONGEST_INCIDENT_MS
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

/** The reason without what differs between caches. For a recovery, it is the incident that took the cache down. */
function causeOf({ kind, reason }: Pick<Change, 'kind' | 'reason'>, earlier: readonly Change[]): string {
  if (kind === 'up') return earlier.findLast((change) => !isDispute(change.kind))?.incident ?? '';
  return reason.replace(/"[^"]*"|[\d.]+/g, '');
}

/** The part of a failed poll's text that comes before the cause. It is most of the text, and says nothing new. */
const REQUEST = /id \S+ url \S+ (?:fetch error: (?:Get "[^"]*": )?(?:dial tcp \S+: )?(?:connect: )?)?/;

function storedReason(reason: string, earlier: readonly Change[]): string {
  const cause = reason.replace(REQUEST, '');
  const short = cause.length <= LONGEST_REASON ? cause : `${cause.slice(0, LONGEST_REASON)}...`;
  // A cache that flaps repeats its reasons, so they share one string.
  const known = earlier.find((change) => change.reason === short)?.reason;
  // A part of a string keeps the whole string in memory, unless it is copied.
  return known ?? (short === reason ? reason : Buffer.from(short).toString());
}

function withChange(own: readonly Change[], change: Change): readonly Change[] {
  const alike = own.filter(({ kind }) => isDispute(kind) === isDispute(change.kind));
  const isFull = alike.length === (isDispute(change.kind) ? KEPT_DISPUTES_OF_CACHE : KEPT_CHANGES_OF_CACHE);
  return own.filter((each) => !isFull || each !== alike[0]).concat(change);
}
