import { plural } from '../../../common/message-text.ts';
import { dateMsOf, withHttpsPorts } from '../../../common/snapshot/cr-config.ts';
import type { FeedEvent, RejectedSnapshot } from '../../../common/snapshot/feed/feed-setbacks.ts';
import type { MonitoringConfig, Snapshot } from '../../../common/snapshot/monitoring.ts';
import { type SnapshotEntry, snapshotEntry } from '../../api/observations-route.ts';
import { fits } from '../../api/reader.ts';
import type { ChangeKind } from '../../api/web-ui-routes.ts';
import type { NewChange } from '../change.ts';
import { describeChanges } from './snapshot-diff.ts';
import { dateText, durationText, MAX_LINE_LENGTH, MAX_LINES, oneLine, summaryOf } from './texts.ts';

/** What a monitor is about to apply. */
export interface Application {
  /** As Traffic Ops or the backup files have it. */
  readonly snapshot: Snapshot;
  /** Its monitoring config, with the statuses of another monitor's newer snapshot. */
  readonly inForce: MonitoringConfig;
  /** The origin of those statuses, or null if there are none. */
  readonly newer: { readonly dateMs: number; readonly group: string } | null;
  /** True if no other monitor has watched the CDN while this one was stopped. */
  readonly isAlone: boolean;
}

type Documents = Pick<Snapshot, 'crConfig' | 'monitoring'>;
type Text = Pick<NewChange, 'reason' | 'details'>;

/** News of one snapshot within this time counts as one moment. */
const SAME_MOMENT_MS = 15_000;

/** More than `describeChanges` returns. */
const MAX_REPORTED_CHANGES = 100;

const dateOf = ({ crConfig }: Documents): number | null => dateMsOf(crConfig.stats);

/** Names what has changed the caches of a snapshot that is still the same. */
function originOf(before: MonitoringConfig, now: MonitoringConfig): string {
  if (!now.isFromFile) return "from another monitor's snapshot";
  const isDrain = [...now.caches].some(([name, { status }]) => before.caches.get(name)?.status !== status);
  return isDrain ? "from another monitor's CDN file" : 'from DNS';
}

/** Returns a CDN file with the drains that other monitors' copies add, or the same snapshot if there are none. */
function withDrains({ snapshot, inForce }: Application): Snapshot {
  const { monitoring } = snapshot;
  if (!monitoring.isFromFile) return snapshot;
  const drained = [...monitoring.caches].flatMap(([name, server]) => {
    const status = inForce.caches.get(name)?.status ?? server.status;
    return status === server.status ? [] : [[name, { ...server, status }] as const];
  });
  if (drained.length === 0) return snapshot;
  return { ...snapshot, monitoring: { ...monitoring, caches: new Map([...monitoring.caches, ...drained]) } };
}

/** Writes the timeline's entries about snapshots and Traffic Ops. */
export class SnapshotCauses {
  readonly #add: (change: NewChange) => void;
  #last: Application | null = null;
  /** The snapshot in force before this process started. It is kept only until the first one is applied. */
  #found: Documents | null = null;
  /** The newest snapshot that this or another monitor has applied. */
  #newest: { readonly dateMs: number; readonly timeMs: number; readonly entry: SnapshotEntry } | null = null;
  #heldBack: RejectedSnapshot | null = null;
  #released: RejectedSnapshot | null = null;
  #unusable: string | null = null;

  constructor(add: (change: NewChange) => void) {
    this.#add = add;
  }

  feedEvent(event: FeedEvent): void {
    const { kind, timeMs } = event;
    if (kind === 'found') this.#found = event.snapshot;
    else if (kind === 'down' || kind === 'up') {
      const text =
        kind === 'down' ? causeFirst(event.reason) : `down for ${durationText(timeMs - event.sinceMs)}`;
      this.#add({
        timeMs,
        subject: 'traffic-ops',
        name: 'Traffic Ops',
        cachegroup: null,
        kind,
        ...textOf(text),
      });
    } else {
      const { snapshot } = event;
      this.#heldBack = kind === 'rejected' && snapshot.kind === 'held' ? snapshot : null;
      this.#released = kind === 'released' ? snapshot : null;
      if (kind === 'rejected')
        this.#log(snapshot.kind, snapshot.dateMs, timeMs, textOf(rejectionText(snapshot)));
      if (kind === 'withdrawn') {
        const reason = `another snapshot has replaced it; ${waitText(snapshot, timeMs)}`;
        this.#log(kind, snapshot.dateMs, timeMs, { reason });
      }
    }
  }

  /** Call before every application, so that the entry precedes its effects. Repeats log nothing. */
  applying(next: Application, timeMs: number): void {
    const [last, found, { snapshot, inForce, newer }] = [this.#last, this.#found, next];
    this.#last = next;
    this.#found = null;
    this.#unusable = null;
    if (last === null) {
      if (next.isAlone && found !== null && dateOf(found) !== dateOf(snapshot))
        this.#logOwn(found, snapshot, timeMs, ['taken while this monitor was stopped']);
    } else if (last.snapshot !== snapshot) {
      const { source, cdn } = last.snapshot;
      const [before, after] = [withDrains(last), withDrains(next)];
      // Another monitor has read the same edit first, and its drain is already logged.
      if (
        before !== last.snapshot &&
        describeChanges(withHttpsPorts(before), withHttpsPorts(after)).length === 0
      )
        return;
      this.#logOwn(before, after, timeMs, [
        ...(cdn === snapshot.cdn ? [] : [`replaces a snapshot of CDN ${cdn}`]),
        ...(source === 'backup' ? [`replaces the backup of ${dateText(dateOf(last.snapshot))}`] : []),
      ]);
    } else if (newer !== null) {
      const note = `only its statuses, from group ${newer.group}, until this monitor has it too`;
      // The entry that came with these statuses already covers them.
      if (!this.entryOf(newer.dateMs)?.changes.length)
        this.#logPart(describeChanges(last.inForce, inForce), newer.dateMs, note, timeMs);
    } else if (last.inForce !== inForce) {
      // A new secret changes the profiles, but is no news of the CDN.
      const changes = describeChanges({ ...last.inForce, profiles: inForce.profiles }, inForce);
      this.#logPart(changes, null, originOf(last.inForce, inForce), timeMs);
    }
  }

  /** Call when a valid snapshot cannot be applied. Waiting for the first assignment is no refusal. */
  notApplied(snapshot: Snapshot, reason: string, timeMs: number): void {
    const key = `${dateOf(snapshot)} ${reason}`;
    if (this.#last === null || this.#last.snapshot === snapshot || this.#unusable === key) return;
    this.#unusable = key;
    this.#log('refused', dateOf(snapshot), timeMs, textOf(reason));
  }

  /** Returns what the snapshot of this date has changed, if it is the newest one and that is known. */
  entryOf(dateMs: number): SnapshotEntry | null {
    return this.#newest?.dateMs === dateMs ? this.#newest.entry : null;
  }

  /**
   * Takes another monitor's `entryOf` a snapshot that this one does not have yet. That monitor's caches are
   * affected from now on, so the entry cannot wait for Traffic Ops.
   */
  reported(entry: unknown, dateMs: number, group: string, timeMs: number): void {
    if (!fits(snapshotEntry, entry)) return;
    const changes = entry.changes.slice(0, MAX_REPORTED_CHANGES).map((line) => oneLine(line));
    const checked = { changes, user: oneLine(entry.user) };
    this.#logApplied(checked, dateMs, timeMs, [`group ${group} had it before this monitor`]);
  }

  #logOwn(before: Documents, after: Snapshot, timeMs: number, notes: readonly string[]): void {
    const changes = describeChanges(withHttpsPorts(before), withHttpsPorts(after));
    const [dateMs, heldBack, released] = [dateOf(after) ?? 0, this.#heldBack, this.#released];
    this.#released = null;
    const isSameDate = dateOf(before) === dateMs;
    if (isSameDate && heldBack !== null) {
      this.#logPart(changes, heldBack.dateMs, 'only its statuses; the rest is held back', timeMs);
      return;
    }
    // A poll can pair a new date with the old monitoring config, so the changes may come one poll later.
    const known = this.#newest?.dateMs === dateMs && released === null ? this.#newest : null;
    const recent = known !== null && timeMs - known.timeMs < SAME_MOMENT_MS ? known : null;
    if (recent === null ? isSameDate && changes.length === 0 : this.#unlogged(changes, dateMs).length === 0)
      return;
    const isUndated = isSameDate && recent === null;
    const entry = { changes, user: isUndated ? '' : (after.crConfig.stats.tm_user ?? '') };
    this.#logApplied(entry, dateMs, recent?.timeMs ?? timeMs, [
      ...(isUndated ? ['changed without a new date'] : []),
      ...(released === null ? [] : [waitText(released, timeMs)]),
      ...notes,
    ]);
  }

  #unlogged(changes: readonly string[], dateMs: number): readonly string[] {
    return changes.filter((line) => !this.entryOf(dateMs)?.changes.includes(line));
  }

  #logApplied(entry: SnapshotEntry, dateMs: number, timeMs: number, notes: readonly string[]): void {
    const { changes, user } = entry;
    this.#newest = { dateMs, timeMs, entry };
    this.#log('applied', dateMs, timeMs, {
      reason: summaryOf(changes) || 'no change that affects monitoring',
      details: detailsOf(changes, [...(user === '' ? [] : [`taken by ${user}`]), ...notes]),
    });
  }

  #logPart(changes: readonly string[], dateMs: number | null, note: string, timeMs: number): void {
    if (changes.length === 0) return;
    const text = { reason: summaryOf([...changes, note]), details: detailsOf(changes, [note]) };
    this.#log('applied', dateMs, timeMs, text);
  }

  #log(kind: ChangeKind, dateMs: number | null, timeMs: number, text: Text): void {
    this.#add({ timeMs, subject: 'snapshot', name: dateText(dateMs), cachegroup: null, kind, ...text });
  }
}

function detailsOf(changes: readonly string[], notes: readonly string[] = []): string[] {
  const room = MAX_LINES - notes.length;
  const shown =
    changes.length <= room
      ? changes
      : [...changes.slice(0, room - 1), `and ${plural(changes.length - room + 1, 'more change')}`];
  return [...shown, ...notes].map((line) => oneLine(line));
}

/** A text that is too long for the reason goes into the details too. */
const textOf = (text: string): Text => ({
  reason: oneLine(text),
  ...(text.length > MAX_LINE_LENGTH && { details: detailsOf(text.split('; ')) }),
});

/** Moves the request behind its error, because tables show only the start of a reason. */
const causeFirst = (error: string): string =>
  error.replace(/^(?:with API \S+ )?([A-Z]+ \S+): (.*?)(?=; with API |$)/s, '$2 ($1)');

function rejectionText({ kind, reason, untilMs }: RejectedSnapshot): string {
  if (kind === 'refused') return causeFirst(reason);
  return `${reason}; it waits until ${untilMs === null ? 'it is corrected' : dateText(untilMs)}`;
}

const waitText = ({ kind, sinceMs }: RejectedSnapshot, nowMs: number): string =>
  `${kind === 'held' ? 'held back' : 'refused'} for ${durationText(nowMs - sinceMs)}`;
