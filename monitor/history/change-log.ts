import { keepOnly } from '../../common/maps.ts';
import type { Work } from '../../common/work.ts';
import type { Change, ChangeKind } from '../api/web-ui-routes.ts';
import type { Explanation } from '../health/explanation.ts';
import { isCause, isDispute, MAX_DETAILS, MAX_REASON_LENGTH, type NewChange } from './change.ts';
import { mergeChanges, repeats, type Watchers } from './merge-changes.ts';
import type { Period } from './watched-time.ts';

/** CDN-wide limits. Each list has its own, so that it cannot push out the others. */
export const MAX_CHANGES = 40_000;
export const MAX_DISPUTES = 5000;
export const MAX_CAUSES = 3000;

const LIMITS = { changes: MAX_CHANGES, disputes: MAX_DISPUTES, causes: MAX_CAUSES };
const LISTS = ['changes', 'disputes', 'causes'] as const;
type ListName = (typeof LISTS)[number];

const shortLength = (list: ListName): number => 0.9 * LIMITS[list];

/** A failover can move thousands of cachegroups, so these count as ordinary changes. */
const listOf = ({ subject, kind }: NewChange): ListName =>
  isDispute(kind) ? 'disputes' : isCause(subject) && subject !== 'cachegroup' ? 'causes' : 'changes';

/** When the list is full, an old incident keeps this many changes, and one subject keeps that many. */
const KEPT_PER_INCIDENT = 20;
const KEPT_PER_NAME = 200;

/** Each cache keeps this many of its own, however old they are and however often other caches change. */
export const MAX_CHANGES_PER_CACHE = 10;
export const MAX_DISPUTES_PER_CACHE = 2;

/**
 * Caches that fail together are detected one by one over a poll interval, so changes with the same cause may
 * be further apart and still form one incident.
 */
const INCIDENT_GAP_MS = { anyCause: 1500, sameCause: 10_000 };
const MAX_INCIDENT_MS = 60_000;

/** The longest time from the end of a poll to its verdict. */
const MAX_QUEUED_MS = 10_000;

interface OpenIncident {
  readonly id: string;
  readonly firstMs: number;
  lastMs: number;
  /** The names that cannot join it any more. */
  readonly names: Set<string>;
  readonly cause: string;
}

const NONE: readonly Change[] = [];

/** The content of a log. All lists are ordered oldest first. */
export interface LogData {
  /** The CDN-wide lists. */
  readonly changes: readonly Change[];
  /** Changes that only the lists of their caches still have. */
  readonly cacheChanges: readonly Change[];
  /** The number of changes that each incident has lost. */
  readonly omitted: ReadonlyMap<string, number>;
}

/** The changes of a week in the CDN, grouped into incidents. */
export class ChangeLog {
  readonly #lists: Record<ListName, Change[]> = { changes: [], disputes: [], causes: [] };
  readonly #byCache = new Map<string, readonly Change[]>();
  readonly #omitted = new Map<string, number>();
  /** The newest incident of each kind, for each subject. Disputes are apart from its other changes. */
  readonly #open = new Map<string, Map<ChangeKind, OpenIncident>>();
  #revision = 0;
  /** The time at which this monitor last applied a snapshot. */
  #appliedMs = 0;

  add(given: NewChange): void {
    const change = this.#afterSnapshot(given);
    const { timeMs, subject, name, cachegroup, kind, details } = change;
    const list = listOf(change);
    const own = subject === 'cache' ? this.ofCache(name) : NONE;
    if (isInherited(change, list === 'causes' ? this.causes : own)) return;
    const reason = storedReason(change.reason, own);
    const incident = this.#incidentOf(change, groupingKey({ kind, reason }, own));
    const cause =
      change.cause && (own.find((one) => one.reason === reason)?.cause ?? storedCause(change.cause));
    const plain = { timeMs, subject, name, cachegroup, kind, reason, incident, ...(cause && { cause }) };
    const stored = details === undefined ? plain : { ...plain, details: details.slice(0, MAX_DETAILS) };
    if (this.#lists[list].push(stored) > LIMITS[list]) this.#shorten(list);
    if (subject === 'cache') this.#byCache.set(name, latest([...own, stored]));
    this.#revision++;
  }

  /** All changes except disputes, and except those of snapshots, Traffic Ops and monitors. */
  get changes(): readonly Change[] {
    return this.#lists.changes;
  }

  get disputes(): readonly Change[] {
    return this.#lists.disputes;
  }

  /** The changes of snapshots, Traffic Ops and monitors. */
  get causes(): readonly Change[] {
    return this.#lists.causes;
  }

  /** Returns the latest changes and disputes of one cache. */
  ofCache(name: string): readonly Change[] {
    return this.#byCache.get(name) ?? NONE;
  }

  /** Returns the number of changes of an incident that made room for newer ones. */
  omittedOf(incident: string): number {
    return this.#omitted.get(incident) ?? 0;
  }

  /** The time before which changes may have made room for newer ones, or 0. */
  get fullFromMs(): number {
    return this.changes.length >= shortLength('changes') ? (this.changes[0]?.timeMs ?? 0) : 0;
  }

  /** The time from which `changes` certainly lacks none, or 0. Only the older half of a full list is thinned out. */
  get intactFromMs(): number {
    return this.changes.at(-MAX_CHANGES / 2)?.timeMs ?? 0;
  }

  /** Returns false if the log certainly has no snapshot that was applied in a span. */
  mayHaveSnapshotIn([fromMs, toMs]: Period): boolean {
    const { causes } = this;
    if (causes.length >= shortLength('causes') && fromMs <= (causes[0]?.timeMs ?? 0)) return true;
    return causes.some(({ kind, timeMs }) => kind === 'applied' && fromMs <= timeMs && timeMs <= toMs);
  }

  /** Drops the per-cache lists of all other caches. */
  keepOnly(caches: { has(name: string): boolean }): void {
    keepOnly(this.#byCache, caches);
  }

  /** Drops the changes outside a span. The lists of the caches keep those that are older. */
  keepWithin([fromMs, toMs]: Period): void {
    const isPast = ({ timeMs }: Change): boolean => timeMs <= toMs;
    const isKept = (change: Change): boolean => change.timeMs >= fromMs && isPast(change);
    for (const list of LISTS) {
      if (this.#lists[list].every(isKept)) continue;
      this.#lists[list] = this.#lists[list].filter(isKept);
      this.#forgetOmitted();
      this.#revision++;
    }
    for (const [name, own] of this.#byCache)
      if (!own.every(isPast)) this.#byCache.set(name, own.filter(isPast));
  }

  /** Increases with each change. */
  get revision(): number {
    return this.#revision;
  }

  *data(): Work<LogData> {
    const changes = [...this.changes, ...this.disputes, ...this.causes];
    const [lists, omitted] = [[...this.#byCache.values()], new Map(this.#omitted)];
    const listed = new Set(changes);
    const cacheChanges: Change[] = [];
    for (const list of lists) yield void cacheChanges.push(...list.filter((change) => !listed.has(change)));
    return { changes, cacheChanges, omitted };
  }

  /** Fills the time that this monitor has not watched with the changes of another log. */
  *inherit({ changes, cacheChanges, omitted }: LogData, watched: Watchers): Work {
    for (const [incident, count] of omitted)
      this.#omitted.set(incident, Math.max(count, this.omittedOf(incident)));
    const lists = Object.groupBy(changes, listOf);
    for (const list of LISTS) {
      yield;
      this.#lists[list] = mergeChanges(this.#lists[list], lists[list] ?? NONE, watched);
      if (this.#lists[list].length > LIMITS[list]) this.#shorten(list);
    }
    this.#forgetOmitted();
    const byCache = new Map([...this.#byCache.keys()].map((name): [string, Change[]] => [name, []]));
    for (const change of [...cacheChanges, ...changes])
      if (change.subject === 'cache')
        yield void byCache.getOrInsertComputed(change.name, () => []).push(change);
    for (const [name, other] of byCache)
      yield void this.#byCache.set(name, latest(mergeChanges(this.ofCache(name), other, watched)));
    this.#revision++;
  }

  /**
   * Makes room for a tenth, which keeps `add` cheap. In the older half, large incidents and subjects that flap
   * give way first, so that they cannot push out the rest of the week.
   */
  #shorten(list: ListName): void {
    const all = this.#lists[list];
    let excess = all.length - shortLength(list);
    const [ofIncident, ofName] = [new Map<string, number>(), new Map<string, number>()];
    const kept = all.filter(({ incident, name }, at) => {
      if (excess === 0 || at > all.length / 2 || list !== 'changes') return true;
      const listed = ofIncident.get(incident) ?? 0;
      if (listed < KEPT_PER_INCIDENT && increase(ofName, name) <= KEPT_PER_NAME)
        return increase(ofIncident, incident);
      increase(this.#omitted, incident);
      excess--;
      return false;
    });
    this.#lists[list] = kept.slice(excess);
    this.#forgetOmitted();
  }

  /** A poll that ended just before a snapshot may be judged by it. The change must not precede its cause. */
  #afterSnapshot(change: NewChange): NewChange {
    if (change.kind === 'applied') this.#appliedMs = change.timeMs;
    const earlyMs = this.#appliedMs - change.timeMs;
    const isEarly = change.subject === 'cache' && earlyMs > 0 && earlyMs <= MAX_QUEUED_MS;
    return isEarly ? { ...change, timeMs: this.#appliedMs } : change;
  }

  #forgetOmitted(): void {
    if (this.#omitted.size > 0)
      keepOnly(this.#omitted, new Set(this.changes.map(({ incident }) => incident)));
  }

  #incidentOf({ subject, kind, name, timeMs }: NewChange, cause: string): string {
    const opens = this.#open.getOrInsertComputed(`${subject} ${isDispute(kind)}`, () => new Map());
    let open = opens.get(kind);
    if (
      open === undefined ||
      subject === 'snapshot' ||
      open.names.has(name) ||
      Math.abs(timeMs - open.lastMs) > INCIDENT_GAP_MS[open.cause === cause ? 'sameCause' : 'anyCause'] ||
      timeMs - open.firstMs > MAX_INCIDENT_MS
    ) {
      const id = `${Math.trunc(timeMs).toString(36)}-${this.#revision.toString(36)}`;
      open = { id, firstMs: timeMs, lastMs: timeMs, names: new Set(), cause };
      opens.set(kind, open);
    }
    open.lastMs = timeMs;
    // Incidents are listed by their start, so the subject's next change must not join one that is open now.
    for (const each of opens.values()) if (timeMs - each.firstMs <= MAX_INCIDENT_MS) each.names.add(name);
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

const shortened = (text: string): string =>
  text.length <= MAX_REASON_LENGTH ? text : `${text.slice(0, MAX_REASON_LENGTH)}...`;

/** Drops the sightings of problems, which the summary names too. */
function storedCause({ summary, sightings = [], ...rest }: Explanation): Explanation {
  const healthy = sightings.filter(({ problem }) => problem === null);
  const copy = Buffer.from(shortened(summary)).toString();
  return { summary: copy, ...rest, ...(healthy.length > 0 && { sightings: healthy }) };
}

function storedReason(reason: string, earlier: readonly Change[]): string {
  const short = shortened(reason.replace(REQUEST, ''));
  // A flapping cache repeats its reasons, so they share one string.
  const known = earlier.find((change) => change.reason === short)?.reason;
  // A substring keeps the whole original in memory unless it is copied.
  return known ?? (short === reason ? reason : Buffer.from(short).toString());
}

/** The history of another monitor or of an earlier run may bring a change before this one sees it. */
function isInherited(change: NewChange, earlier: readonly Change[]): boolean {
  const last = earlier.findLast(
    ({ subject, name, kind }) =>
      subject === change.subject && name === change.name && isDispute(kind) === isDispute(change.kind),
  );
  if (last === undefined) return false;
  return (last.seenBy !== undefined || last.subject === 'monitor') && repeats(last, change);
}

/** Returns the latest changes and disputes of a cache's list. */
function latest(changes: readonly Change[]): readonly Change[] {
  const room = { changes: MAX_CHANGES_PER_CACHE, disputes: MAX_DISPUTES_PER_CACHE };
  // Unlike `filter`, `toReversed` returns an array without spare capacity.
  return changes
    .toReversed()
    .filter(({ kind }) => room[isDispute(kind) ? 'disputes' : 'changes']-- > 0)
    .toReversed();
}

function increase(counts: Map<string, number>, key: string): number {
  const count = (counts.get(key) ?? 0) + 1;
  counts.set(key, count);
  return count;
}
