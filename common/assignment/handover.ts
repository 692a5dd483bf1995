import type { CachegroupName, GroupName } from '../ids.ts';
import type { AssignmentDocument, Handover } from './document.ts';

/** A handover in progress. */
export interface PendingHandover extends Handover {
  /** The first revision that lists `to`. */
  readonly revision: number;
  /** The monotonic time at which that revision was created. */
  readonly sinceMs: number;
}

/** A group's progress according to its monitors' Leases. */
export interface GroupProgress {
  /** True if any monitor is live. */
  readonly live: boolean;
  /**
   * The highest revision for which every live monitor has polled its whole share, or null if there is none.
   */
  readonly polledRevision: number | null;
  /** A live new owner counts as polling after this long, even if it has not reported so. */
  readonly handoverTimeoutMs: number;
}

/** The cachegroup owners in the current revision. */
export interface Ownership {
  readonly revision: number;
  /** The owners of each cachegroup: one, or two during a handover. */
  readonly owners: ReadonlyMap<CachegroupName, readonly GroupName[]>;
  readonly pending: readonly PendingHandover[];
}

export interface HandoverInput {
  readonly current: Ownership;
  /** `owners` of the plan. */
  readonly desired: ReadonlyMap<CachegroupName, GroupName>;
  /** Every group that has monitors. A group that is missing here has been deleted. */
  readonly progress: ReadonlyMap<GroupName, GroupProgress>;
  /** The current time, on the same clock as `sinceMs`. */
  readonly nowMs: number;
}

export interface HandoverStep {
  readonly next: Ownership;
  /** True if the owners, and therefore the revision, have changed. */
  readonly changed: boolean;
  /** The time to call `planHandover` again even without events, or null if there is no need. */
  readonly wakeAtMs: number | null;
}

/**
 * Moves one step from the current owners towards the desired ones, never leaving a cachegroup unpolled. The
 * new owner is first added alongside the old one. The old one is removed when the new one reports that it has
 * polled everything in that revision, or after its timeout.
 *
 * An old owner that is down is removed as soon as the new one is live. If the desired owner changes during a
 * handover, an owner that has polled stays. A cachegroup keeps a live owner if it has one. Cachegroups that
 * are not in `desired` are dropped.
 */
export function planHandover({ current, desired, progress, nowMs }: HandoverInput): HandoverStep {
  const known = new Map(current.pending.map((one) => [one.cachegroup, one]));
  const owners = new Map<CachegroupName, readonly GroupName[]>();
  const pending: PendingHandover[] = [];
  const timeoutsMs: number[] = [];
  let changed = [...current.owners.keys()].some((cachegroup) => !desired.has(cachegroup));
  for (const [cachegroup, to] of desired) {
    const transfer: Transfer = {
      before: current.owners.get(cachegroup) ?? [],
      to,
      known: known.get(cachegroup) ?? null,
      progress,
    };
    const from = isDone(transfer, nowMs) ? null : outgoingOwner(transfer);
    const after = from === null ? [to] : [from, to];
    owners.set(cachegroup, after);
    const inProgress =
      from === null ? null : pendingStep(cachegroup, from, transfer, current.revision, nowMs);
    if (inProgress !== null) {
      pending.push(inProgress);
      timeoutsMs.push(inProgress.sinceMs + (progress.get(to)?.handoverTimeoutMs ?? 0));
    }
    changed ||= inProgress !== transfer.known || !sameOwners(transfer.before, after);
  }
  const next = changed ? { revision: current.revision + 1, owners, pending } : current;
  // A timeout that has passed had no effect because the new owner is down, so it needs no wake-up.
  const ahead = timeoutsMs.filter((timeMs) => timeMs > nowMs);
  const wakeAtMs = ahead.length === 0 ? null : ahead.reduce((least, timeMs) => Math.min(least, timeMs));
  return { next, changed, wakeAtMs };
}

/** Returns the ownership that a document describes. Its handovers count as started now, at its revision. */
export function ownershipIn(document: AssignmentDocument, nowMs: number): Ownership {
  const { revision, groups, handovers } = document;
  const owners = new Map<CachegroupName, GroupName[]>();
  for (const { name, cachegroups } of groups) {
    for (const cachegroup of cachegroups) {
      owners.getOrInsertComputed(cachegroup, () => []).push(name);
    }
  }
  return { revision, owners, pending: handovers.map((one) => ({ ...one, revision, sinceMs: nowMs })) };
}

interface Transfer {
  readonly before: readonly GroupName[];
  readonly to: GroupName;
  readonly known: PendingHandover | null;
  readonly progress: ReadonlyMap<GroupName, GroupProgress>;
}

/**
 * Returns true if `to` can poll alone. It may be either side of the known handover, because the desired owner
 * may have changed back.
 */
function isDone({ before, to, known, progress }: Transfer, nowMs: number): boolean {
  const newOwner = progress.get(to);
  if (newOwner?.live !== true || known === null || !before.includes(to)) return false;
  if (known.from !== to && known.to !== to) return false;
  return hasPolled(newOwner, known) || nowMs - known.sinceMs >= newOwner.handoverTimeoutMs;
}

/** Returns the old owner that keeps polling until `to` can poll alone, or null if there is none. */
function outgoingOwner({ before, to, known, progress }: Transfer): GroupName | null {
  const left = before.filter((group) => group !== to && progress.has(group));
  const live = left.filter((group) => progress.get(group)?.live === true);
  // If both are down, the old owner stays: it may be back first.
  const candidates = live.length > 0 || progress.get(to)?.live === true ? live : left;
  const [old, ...others] = candidates.toSorted(
    (a, b) => Number(b === known?.from) - Number(a === known?.from),
  );
  const polling = [old, ...others].find(
    (group) => group !== undefined && hasPolled(progress.get(group), known),
  );
  return polling ?? old ?? null;
}

function hasPolled(group: GroupProgress | undefined, known: PendingHandover | null): boolean {
  return (group?.polledRevision ?? 0) >= (known?.revision ?? 0);
}

/**
 * Starts a handover, or continues one between the same two groups in either direction. `from` remains the
 * group that has polled longest.
 */
function pendingStep(
  cachegroup: CachegroupName,
  from: GroupName,
  { before, to, known }: Transfer,
  revision: number,
  nowMs: number,
): PendingHandover {
  if (known !== null && sameOwners([from, to], [known.from, known.to])) return known;
  return { cachegroup, from, to, revision: before.includes(to) ? revision : revision + 1, sinceMs: nowMs };
}

function sameOwners(before: readonly GroupName[], after: readonly GroupName[]): boolean {
  return before.length === after.length && after.every((group) => before.includes(group));
}
