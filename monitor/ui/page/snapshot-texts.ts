/** Describes the snapshot in force, and why a newer one is not. */

import { ago, dateAndTime, duration, moment } from './format.ts';
import { withPeriod } from './reasons.ts';
import type { Overview } from './types.ts';

/** The threshold of TrafficMonitorSnapshotStale. */
const STALE_MS = 600_000;

export function snapshotTile(overview: Overview) {
  const { snapshot, nowMs } = overview;
  if (snapshot === null) return { level: 'bad', age: '–', text: 'none yet', title: '' } as const;
  const { dateMs, acceptedMs, source } = snapshot;
  const confirmed = `confirmed ${ago(acceptedMs, nowMs)}`;
  const problems = [
    (overview.usingDummyTO || source === 'backup') && 'from backup files',
    !overview.isTrafficOpsReachable && !overview.cdnFile && 'Traffic Ops failing',
    overview.heldSnapshot != null && 'new one held back',
    (overview.refusedSnapshot != null || overview.trafficOpsError !== null) && 'new one refused',
  ];
  const problem = problems.find((each) => each !== false);
  return {
    level: problem !== undefined ? 'bad' : nowMs - (acceptedMs ?? 0) > STALE_MS ? 'warn' : 'good',
    age: dateMs === null ? 'unknown' : duration(Math.max(1000, nowMs - dateMs)),
    text: problem ?? confirmed,
    title: `snapshot of ${dateMs === null ? 'unknown date' : dateAndTime(dateMs)}, ${confirmed}`,
  } as const;
}

/** Returns the notice about a snapshot that is held back or refused, or an empty string. */
export function snapshotNotice(overview: Overview) {
  const { snapshot, heldSnapshot, refusedSnapshot, trafficOpsError, nowMs } = overview;
  if (snapshot === null) return '';
  const time = (ms: number) => `${moment(ms, nowMs)} UTC`;
  if (heldSnapshot != null) {
    const { dateMs, untilMs, reason } = heldSnapshot;
    const which = dateMs === null ? 'A new snapshot' : `The snapshot of ${time(dateMs)}`;
    const awaited = overview.isTrafficOpsReachable ? 'it is corrected' : 'Traffic Ops answers again';
    const until =
      untilMs === null
        ? awaited
        : `${time(untilMs)} (${duration(Math.max(1000, untilMs - nowMs))} left), and then applied`;
    return withPeriod(`${which} is held back until ${until}: ${reason}`);
  }
  // Otherwise another notice has the error.
  const isAnswered = overview.isTrafficOpsReachable && !overview.usingDummyTO;
  const reason = isAnswered ? (refusedSnapshot?.reason ?? trafficOpsError) : null;
  return reason === null
    ? ''
    : `This monitor refused ${overview.cdnFile ? 'the edited CDN file' : 'the new data from Traffic Ops'}, and the last good snapshot stays in force: ${withPeriod(reason)}`;
}
