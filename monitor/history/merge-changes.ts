import type { Change } from '../api/web-ui-routes.ts';
import { isDispute, type NewChange } from './change.ts';
import type { WatchedTime } from './watched-time.ts';

/** The time that this monitor has watched, and that of the history it inherits. */
export interface Watchers {
  readonly own: Pick<WatchedTime, 'includes'>;
  readonly other: Pick<WatchedTime, 'includes'>;
  /** Returns true for a time at which this monitor had only just begun to watch, and may have missed a change. */
  readonly isUnsure: (timeMs: number) => boolean;
}

/** Two monitors record the same start of a process within this time. A restart takes longer. */
const SAME_START_MS = 1000;

/** They learn of a snapshot or an assignment at different times, depending on their polling interval. */
const SAME_NEWS_MS = 120_000;

/**
 * Joins two lists of changes, oldest first. The other list fills the time that this monitor has not watched.
 * Routers never got its verdicts of that time, so these give way.
 */
export function mergeChanges(own: readonly Change[], other: readonly Change[], watched: Watchers): Change[] {
  const isVerdict = ({ subject }: Change): boolean => subject === 'cache' || subject === 'service';
  const kept = own.filter(
    (change) =>
      !isVerdict(change) || watched.own.includes(change.timeMs) || !watched.other.includes(change.timeMs),
  );
  const isUnwatched = ({ timeMs }: Change): boolean =>
    !watched.own.includes(timeMs) || watched.isUnsure(timeMs);
  // What no monitor has watched may have been inherited before.
  const known = new Set(kept.filter(isUnwatched).map(idOf));
  const taken = new Set(other.filter((change) => isUnwatched(change) && !known.has(idOf(change))));
  const previous = new Map<string, Change>();
  return [...taken, ...kept]
    .sort((a, b) => a.timeMs - b.timeMs)
    .filter((change) => {
      const key = `${change.subject} ${isDispute(change.kind)} ${change.name}`;
      const before = previous.get(key);
      if (before !== undefined && taken.has(before) !== taken.has(change) && repeats(before, change))
        return false;
      previous.set(key, change);
      return true;
    });
}

const idOf = ({ incident, name }: Change): string => `${incident} ${name}`;

export const stateOf = ({ kind }: NewChange): Change['kind'] => (kind === 'already-down' ? 'down' : kind);

/** Snapshots, cachegroups and monitors can have the same event twice in a row. The others change between states. */
export function repeats(before: NewChange, change: NewChange): boolean {
  const { subject, reason } = change;
  const apartMs = Math.abs(change.timeMs - before.timeMs);
  if (stateOf(before) !== stateOf(change)) return false;
  if (subject === 'monitor') return apartMs <= SAME_START_MS;
  if (subject !== 'snapshot' && subject !== 'cachegroup') return true;
  return reason === before.reason && apartMs <= SAME_NEWS_MS;
}
