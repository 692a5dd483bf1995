/** Adds the reports of other monitors to what this one knows. */

import { type CacheName, cacheName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { receivedCause } from '../../health/explain.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { sharedVerdict, type Verdict } from '../../health/verdict.ts';
import type { NameHere } from '../../peers/other-snapshots.ts';
import { isOlderVerdict, type OlderMonitors } from '../compat/older-monitors.ts';
import { cannotMeasure, NEVER, type Observation, type Observer } from '../verdicts/observation.ts';
import type { ObservedCache } from '../verdicts/observed-cache.ts';
import type { ObservedCaches } from '../verdicts/observed-caches.ts';
import type { Observers } from '../verdicts/observers.ts';
import { FLAGS, lacksIn, type ObservationRow, type Report } from './report-format.ts';

export interface Knowledge {
  readonly self: Observer;
  readonly observers: Observers;
  readonly caches: ObservedCaches;
  readonly older: Pick<OlderMonitors, 'addVerdict'>;
}

/** What the members of one group say of a cache. */
export interface GroupFinding {
  /** False while they have only unconfirmed failures, or cannot measure the last finding yet. */
  readonly isKnown: boolean;
  /** The latest poll of the member that sees the cache best. */
  readonly best: Observation;
}

function better(one: Observation, other = one): Observation {
  const lead =
    one.observer === other.observer ? 0 : Number(one.verdict.isAvailable) - Number(other.verdict.isAvailable);
  return (lead || one.atMs - other.atMs) > 0 ? one : other;
}

export interface MergedReport {
  /** The monitors of the report. */
  readonly monitors: readonly Observer[];
  /** The caches that the sender's group polls. */
  readonly polled: ReadonlyMap<CacheName, GroupFinding>;
  /** The groups whose observations have changed. */
  readonly changed: ReadonlySet<string>;
}

/**
 * Adds a report to what is known, and reviews its caches.
 *
 * @param writtenMs the earliest possible time of the report. Ages count from it, so that passing news on never makes it younger.
 */
export function mergeReport(
  { self, observers, caches, older }: Knowledge,
  report: Report,
  writtenMs: number,
  nowMs: number,
  nameHere: NameHere | null,
): MergedReport {
  const timeOf = (ageMs: number | null): number | null => (ageMs === null ? null : writtenMs - ageMs);
  const monitors = report.monitors.map(
    ([group, name, isOlder, isStarting, heard, responded, paths, takesOver, busy = null]) => {
      const monitor = observers.get(groupName(group), name, isOlder);
      const heardMs = writtenMs - heard;
      if (monitor !== self && heardMs > monitor.heardMs) {
        const respondedMs = Math.max(monitor.respondedMs, timeOf(responded) ?? NEVER);
        Object.assign(monitor, { heardMs, respondedMs, isStarting, busyMs: timeOf(busy) ?? NEVER });
      }
      if (isStarting) observers.noteStarting(monitor.group, heardMs);
      if (monitor !== self && (takesOver === true || heard === 0)) monitor.takesOver = takesOver === true;
      for (const [key, answered, failing, probeMs] of paths)
        observers.mergePath(monitor, key, {
          answeredMs: timeOf(answered) ?? NEVER,
          failingMs: timeOf(failing),
          probeMs,
        });
      return monitor;
    },
  );
  const verdicts = report.verdicts.map(([isAvailable, ipv4Available, ipv6Available, status, findings]) =>
    sharedVerdict({
      isAvailable,
      ipv4Available,
      ipv6Available,
      cause: findings ? receivedCause(status, findings) : parseStatusText(status, report.timeMs),
    }),
  );
  const observationOf = ([
    monitor,
    verdict,
    flags,
    age,
    since,
    lastPoll,
    sequence,
    errorsPerMille,
  ]: ObservationRow): Observation => ({
    observer: monitors[monitor] as Observer,
    result: flags & FLAGS.FAILED ? 'failed' : flags & FLAGS.UNHEALTHY ? 'unhealthy' : 'healthy',
    verdict: verdicts[verdict] as Verdict,
    isScheduled: !(flags & FLAGS.CHECK) || lacksIn(flags) !== undefined,
    lacks: lacksIn(flags),
    pollsBoth: (flags & FLAGS.POLLS_BOTH) !== 0,
    isConfirmed: (flags & FLAGS.CONFIRMED) !== 0,
    atMs: writtenMs - age,
    sinceMs: timeOf(since),
    lastPollMs: lastPoll === null ? null : report.timeMs + lastPoll,
    errorShare: errorsPerMille === undefined ? undefined : Math.min(1, errorsPerMille / 1000),
    sequence: report.timeMs + sequence,
    changedMs: NEVER,
  });

  const polled = new Map<CacheName, GroupFinding>();
  const changed = new Set<string>();
  const merged = new Set<ObservedCache>();
  const merge = (cache: ObservedCache, family: Family, one: Observation, isLastState: boolean): void => {
    const address = caches.addressOf(cache, family, nowMs);
    const { observations, last } = address;
    const { observer, isScheduled, result } = one;
    if (result === 'unhealthy') caches.adoptHoldOf(cache, one);
    if (isLastState) address.offerLastState(one);
    else if (observer === self) return;
    else if (isOlderVerdict(one) ? older.addVerdict(cache, one) : address.add(one, self.group, nowMs))
      changed.add(observer.group);
    if (isOlderVerdict(one) || address.observations !== observations || address.last !== last)
      merged.add(cache);
    if (isLastState || !isScheduled || observer.group !== monitors[0]?.group) return;
    const isKnown =
      result === 'failed'
        ? one.isConfirmed && observers.isWitness(observer, address.path)
        : !cannotMeasure(one, address.last);
    const known = polled.get(cache.name);
    polled.set(cache.name, { isKnown: isKnown || known?.isKnown === true, best: better(one, known?.best) });
  };
  for (const [name, family, rows] of report.caches) {
    const ownName = nameHere === null ? cacheName(name) : nameHere(cacheName(name));
    const cache = ownName === null ? undefined : caches.get(ownName);
    if (cache === undefined) continue;
    for (const row of rows) merge(cache, family, observationOf(row), (row[2] & FLAGS.LAST_STATE) !== 0);
  }
  // A new snapshot may have arrived since the request.
  for (const [family, row, runs] of report.layout === caches.layout.hash ? (report.summaries ?? []) : []) {
    const one = observationOf(row);
    for (const cache of caches.layout.cachesIn(runs))
      if (nameHere?.(cache.name) !== null) merge(cache, family, one, false);
  }
  caches.review(merged, nowMs);
  return { monitors, polled, changed };
}
