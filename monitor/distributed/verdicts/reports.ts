/** Writes what this monitor knows into a report, and reads the reports of others. */

import { type CacheName, cacheName, groupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import { forBothFamilies, isOlderVerdict, type OlderMonitors } from '../../compat/older-monitors.ts';
import { parseStatusText } from '../../compat/status-texts.ts';
import { HEALTHY } from '../../health/cause.ts';
import { described, findingsOf } from '../../health/findings.ts';
import { statusText } from '../../health/status-text.ts';
import { sharedVerdict, type Verdict } from '../../health/verdict.ts';
import { isBlindTo, NEVER, type Observation, type Observer } from './observation.ts';
import type { ObservedCache } from './observed-cache.ts';
import { isRoutine } from './observed-cache.ts';
import type { ObservedCaches } from './observed-caches.ts';
import { FORGET_MS, type Observers } from './observers.ts';
import {
  type CacheRow,
  FLAGS,
  type MonitorRow,
  type ObservationRow,
  type PathRow,
  type Report,
  type ReportRequest,
  type VerdictRow,
} from './report-format.ts';

export interface Knowledge {
  readonly self: Observer;
  readonly observers: Observers;
  readonly caches: ObservedCaches;
  readonly older: Pick<OlderMonitors, 'addVerdict'>;
}

/** Returns the rows that a monitor asks for. `timeMs` is the wall clock. */
export function writeReport(
  { self, observers, caches }: Knowledge,
  request: ReportRequest,
  nowMs: number,
  timeMs: number,
): Pick<Report, 'timeMs' | 'cursor' | 'monitors' | 'verdicts' | 'caches'> {
  const monitors = [self, ...observers.heardSince(nowMs - FORGET_MS).filter((one) => one !== self)];
  const indexes = new Map(monitors.map((monitor, index) => [monitor, index]));
  const isAsking = ({ group, name }: Observer): boolean =>
    group === request.group && name === request.monitor;
  const groups = new Set<string>(request.isWhole ? [self.group, ...request.relay] : []);
  const asked = new Set(request.checks.map(([cache]) => cache));
  const ageOf = (ms: number): number => Math.max(0, Math.round(nowMs - ms));
  const ageOrNull = (ms: number | null): number | null => (ms === null || ms === NEVER ? null : ageOf(ms));

  const verdicts: VerdictRow[] = [];
  const verdictIndexes = new Map<Verdict, number>();
  const rowOf = (one: Observation, extraFlags: number): ObservationRow => {
    const add = (): number => verdicts.push(verdictRow(one.verdict)) - 1;
    const row = [
      indexes.get(one.observer) ?? 0,
      getOrCreate(verdictIndexes, one.verdict, add),
      flagsOf(isOlderVerdict(one) && extraFlags === 0 ? forBothFamilies(one) : one) | extraFlags,
      ageOf(one.atMs),
      ageOrNull(one.sinceMs),
      one.lastPollMs === null ? null : Math.round(one.lastPollMs - timeMs),
      one.sequence - timeMs,
    ] as const;
    return one.errorShare === undefined ? row : [...row, Math.round(1000 * one.errorShare)];
  };

  const rows: CacheRow[] = [];
  const changedPaths = new Set<string>();
  for (const { name, addresses } of caches.all) {
    for (const address of addresses) {
      const isChanged = address.changedMs >= request.cursor || (asked.size > 0 && asked.has(name));
      if (!isChanged && !request.isWhole) continue;
      const sent: ObservationRow[] = [];
      const isThinned = request.site !== undefined && !isChanged;
      for (const one of isThinned ? withoutRepeats(address.observations) : address.observations) {
        if (
          isOlderVerdict(one) &&
          address !==
            addresses.find((first) => first.observations.some(({ observer }) => observer === one.observer))
        )
          continue;
        if (!indexes.has(one.observer)) continue;
        // A failure must not travel without the answers of the other monitors that poll the cache.
        const isNews =
          isChanged && (one.isScheduled || one.result !== 'failed' || one.changedMs >= request.cursor);
        if ((isNews || groups.has(one.observer.group)) && !isAsking(one.observer)) sent.push(rowOf(one, 0));
        // The asking monitor may have restarted, and forgotten what it had found.
        else if (isAsking(one.observer) && outlastsPoller(one)) sent.push(rowOf(one, FLAGS.LAST_STATE));
      }
      const { row, by } = address.decision;
      if (
        request.isWhole &&
        by !== null &&
        (row === 'unknown' || (outlastsPoller(by) && !address.observations.includes(by)))
      )
        sent.push(rowOf(by, FLAGS.LAST_STATE));
      if (sent.length > 0) rows.push([name, address.family, sent]);
      if (isChanged) changedPaths.add(address.path);
    }
  }

  const monitorRow = (monitor: Observer): MonitorRow => {
    const { group, name, isOlder, isStarting, heardMs, respondedMs } = monitor;
    // A restarted monitor learns from the others which cachegroups it used to reach.
    const hasAllPaths = groups.has(group) || (request.isWhole && isAsking(monitor));
    const paths = [...(hasAllPaths ? monitor.paths.keys() : changedPaths)].flatMap((key): PathRow[] => {
      const path = monitor.paths.get(key);
      return path
        ? [[key, ageOrNull(path.answeredMs), ageOrNull(path.failingMs), Math.round(path.probeMs)]]
        : [];
    });
    return [
      group,
      name,
      isOlder,
      isStarting,
      ageOf(heardMs),
      ageOrNull(respondedMs),
      paths,
      monitor.takesOver,
    ];
  };
  return { timeMs, cursor: Math.floor(nowMs), monitors: monitors.map(monitorRow), verdicts, caches: rows };
}

/** If the members of a group all find a cache healthy, another site needs only the latest of their polls. */
function withoutRepeats(all: readonly Observation[]): readonly Observation[] {
  if (!all.every(isRoutine)) return all;
  return all.filter(
    (one) => !all.some(({ observer, atMs }) => observer.group === one.observer.group && atMs > one.atMs),
  );
}

/** Returns true for a finding that a new poller cannot repeat with its first poll. */
function outlastsPoller({ result, verdict }: Observation): boolean {
  const { hold, needs } = findingsOf(verdict.cause);
  return result === 'unhealthy' && (hold ?? needs) !== undefined;
}

function verdictRow(verdict: Verdict): VerdictRow {
  const { isAvailable, ipv4Available, ipv6Available, cause } = verdict;
  const row = [isAvailable, ipv4Available, ipv6Available, statusText(verdict)] as const;
  return cause === HEALTHY ? row : [...row, findingsOf(cause)];
}

const LACKS = { rates: FLAGS.LACKS_RATES, statistics: FLAGS.LACKS_STATISTICS } as const;

const flagsOf = ({ result, isScheduled, isConfirmed, pollsBoth, lacks = [] }: Observation): number =>
  (result === 'failed' ? FLAGS.FAILED : result === 'unhealthy' ? FLAGS.UNHEALTHY : 0) |
  (isScheduled ? lacks.reduce((flags, one) => flags | LACKS[one] | FLAGS.CHECK, 0) : FLAGS.CHECK) |
  (isConfirmed ? FLAGS.CONFIRMED : 0) |
  (pollsBoth ? FLAGS.POLLS_BOTH : 0);

const lacksIn = (flags: number): Observation['lacks'] =>
  flags & (LACKS.rates | LACKS.statistics)
    ? (['rates', 'statistics'] as const).filter((one) => flags & LACKS[one])
    : undefined;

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
 * @param sentMs the start of the request. Ages count from it, so that passing news on never makes it younger.
 */
export function mergeReport(
  { self, observers, caches, older }: Knowledge,
  report: Report,
  sentMs: number,
  nowMs: number,
): MergedReport {
  const timeOf = (ageMs: number | null): number | null => (ageMs === null ? null : sentMs - ageMs);
  const monitors = report.monitors.map(
    ([group, name, isOlder, isStarting, heard, responded, paths, takesOver]) => {
      const monitor = observers.get(groupName(group), name, isOlder);
      const heardMs = sentMs - heard;
      if (monitor !== self && heardMs > monitor.heardMs) {
        const respondedMs = Math.max(monitor.respondedMs, timeOf(responded) ?? NEVER);
        Object.assign(monitor, { heardMs, respondedMs, isStarting });
      }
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
      cause: findings ? described(status, findings) : parseStatusText(status, report.timeMs),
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
    atMs: sentMs - age,
    sinceMs: timeOf(since),
    lastPollMs: lastPoll === null ? null : report.timeMs + lastPoll,
    errorShare: errorsPerMille === undefined ? undefined : Math.min(1, errorsPerMille / 1000),
    sequence: report.timeMs + sequence,
    changedMs: NEVER,
  });

  const polled = new Map<CacheName, GroupFinding>();
  const changed = new Set<string>();
  const merged = new Set<ObservedCache>();
  for (const [name, family, rows] of report.caches) {
    const cache = caches.get(cacheName(name));
    if (cache === undefined) continue;
    const address = caches.addressOf(cache, family, nowMs);
    const [before, lastBefore] = [address.observations, address.last];
    for (const row of rows) {
      const one = observationOf(row);
      const { observer, isScheduled, result } = one;
      if (result === 'unhealthy') caches.adoptHoldOf(cache, one);
      if (row[2] & FLAGS.LAST_STATE) address.offerLastState(one);
      else if (observer !== self) {
        if (isOlderVerdict(one)) merged.add(cache);
        if (isOlderVerdict(one) ? older.addVerdict(cache, one) : address.add(one, self.group, nowMs))
          changed.add(observer.group);
        if (!isScheduled || observer.group !== monitors[0]?.group) continue;
        const isKnown =
          result === 'failed'
            ? one.isConfirmed && observers.isWitness(observer, address.path)
            : !isBlindTo(one, address.last);
        const known = polled.get(cache.name);
        polled.set(cache.name, {
          isKnown: isKnown || known?.isKnown === true,
          best: better(one, known?.best),
        });
      }
    }
    if (address.observations !== before || address.last !== lastBefore) merged.add(cache);
  }
  caches.review(merged, nowMs);
  return { monitors, polled, changed };
}
