/** Writes what this monitor knows into a report. */

import { endpointOf } from '../../../common/snapshot/cache-identity.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { FLAGS } from '../../api/observations-route.ts';
import { HEALTHY } from '../../health/cause.ts';
import { sentFindings } from '../../health/explain.ts';
import { findingsOf } from '../../health/findings.ts';
import { statusText } from '../../health/status-text.ts';
import type { Verdict } from '../../health/verdict.ts';
import { forReport } from '../compat/older-verdicts.ts';
import type { Address, ObservedCache } from '../verdicts/address.ts';
import type { KnownToOthers } from '../verdicts/knowledge.ts';
import { isAlike, isAnswer, isRoutine, type Observation, perMille } from '../verdicts/observation.ts';
import { hasAnswerSince } from '../verdicts/paths.ts';
import type { Observer } from '../verdicts/roster-rows.ts';
import { type Runs, toRuns, union } from '../verdicts/runs.ts';
import { FORGET_MS, lateMs, NEVER } from '../verdicts/timing.ts';
import { summaryRow } from './known-runs.ts';
import {
  type CacheRow,
  flagsOf,
  type MonitorRow,
  type ObservationRow,
  type PathRow,
  type Report,
  type ReportRequest,
  type VerdictRow,
} from './report-format.ts';

/** Routine polls that differ only in their times. */
interface Summary {
  readonly family: Family;
  /** How many rounds of polls its monitor has begun since. */
  readonly round: number;
  oldest: Observation;
  sequence: number;
  /** Its resting caches, and the others. */
  resting: Runs;
  readonly indexes: number[];
}

/** Collects the rows that one monitor asks for. */
export class ReportWriter {
  readonly #known: KnownToOthers;
  readonly #request: ReportRequest;
  /** The groups that the reader wants to hear of. */
  readonly #groups: ReadonlySet<string>;
  readonly #wanted: ReadonlySet<Observer>;
  readonly #monitors: Map<Observer, number>;
  readonly #hasSummaries: boolean;
  readonly #namesEndpoints: boolean;
  /** Monitors that fail alike share a row. Keyed by its JSON. */
  readonly #verdicts = new Map<string, { readonly row: VerdictRow; readonly index: number }>();
  readonly #verdictIndexes = new Map<Verdict, number>();
  readonly #rows: CacheRow[] = [];
  readonly #summaries = new Map<Observer, Summary[]>();
  /** The paths of the caches that have news or are in doubt. */
  readonly #paths = new Set<string>();
  /** The paths on which a new answer shows that only single caches fail. */
  readonly #awaitedPaths = new Set<string>();

  constructor(known: KnownToOthers, request: ReportRequest) {
    const { self, roster, caches } = known;
    this.#known = known;
    this.#request = request;
    this.#groups = new Set([self.group, ...request.relay]);
    const isSent = (one: Observer): boolean => this.#groups.has(one.group) || this.#isAsking(one);
    const others = roster.observers.filter(
      (one) => one !== self && known.nowMs - one.heardMs <= FORGET_MS && isSent(one),
    );
    this.#wanted = new Set([self, ...others]);
    this.#monitors = new Map([self, ...others].map((monitor, index) => [monitor, index]));
    this.#namesEndpoints = (request.endpoints ?? caches.layout.endpoints) !== caches.layout.endpoints;
    this.#hasSummaries = request.layout === caches.layout.hash && !this.#namesEndpoints;
  }

  write(): Pick<Report, 'timeMs' | 'cursor' | 'monitors' | 'verdicts' | 'caches' | 'layout' | 'summaries'> {
    const { self, caches } = this.#known;
    const { isWhole, layout, knownRuns } = this.#request;
    const isRelaying = [...this.#wanted].some((one) => one.group !== self.group && !this.#isAsking(one));
    for (const cache of isWhole && isRelaying ? caches.awake : caches.notable) this.#addCache(cache);
    this.#addResting();
    const summaries = [...this.#summaries.values()]
      .flat()
      .map(({ family, oldest, sequence, resting, indexes }) =>
        summaryRow(
          [family, this.#rowOf({ ...oldest, sequence }, 0), union(resting, toRuns(indexes))],
          knownRuns,
        ),
      );
    return {
      timeMs: this.#known.wallMs,
      cursor: Math.floor(this.#known.nowMs),
      monitors: this.#monitorRows(),
      verdicts: [...this.#verdicts.values()].map(({ row }) => row),
      caches: this.#rows,
      ...(layout !== undefined && summaries.length > 0 ? { layout, summaries } : {}),
    };
  }

  /** The monitors of the report, in the order of their rows. */
  get monitors(): readonly Observer[] {
    return [...this.#monitors.keys()];
  }

  #isAsking({ group, name }: Observer): boolean {
    return group === this.#request.group && name === this.#request.monitor;
  }

  /** Resting caches get rows only if the reader cannot read summaries. */
  #addResting(): void {
    const { caches, resting } = this.#known;
    const inRows = new Set<ObservedCache>();
    for (const summary of this.#request.isWhole ? resting.summaries : []) {
      const { family, oldest } = summary;
      const { observer } = oldest;
      if (!this.#wanted.has(observer) || !this.#groups.has(observer.group) || this.#isAsking(observer))
        continue;
      const { runs } = summary.caches;
      if (this.#hasSummaries) {
        const written = this.#summaryFor(family, oldest, 0);
        written.resting = union(written.resting, runs);
      } else for (const cache of caches.layout.cachesIn(runs)) inRows.add(cache);
    }
    for (const cache of inRows) if (cache.isResting) this.#addCache(cache);
  }

  #addCache({ addresses }: ObservedCache): void {
    for (const address of addresses) this.#add(address);
  }

  #add(address: Address): void {
    const { isWhole, cursor, site } = this.#request;
    const { cache, observations, decision } = address;
    const isChanged = address.changedMs >= cursor && this.#hasNews(observations);
    if (isChanged || (isWhole && address.needsDeputies)) this.#paths.add(address.path);
    else if (this.#known.nowMs < address.deadlineMs) this.#awaitedPaths.add(address.path);
    if (!isChanged && !isWhole) return;
    const isEvent = isChanged && address.eventMs >= cursor;
    const isQuiet = !isEvent && observations.every(hasNoBadNews);
    const sent: ObservationRow[] = [];
    // A site with another snapshot cannot read summaries, so it gets one routine row per group.
    const isThinned =
      !isChanged && site !== undefined && !this.#hasSummaries && observations.every(isRoutine);
    for (const one of isThinned ? latestOfEachGroup(observations) : observations) {
      const form = this.#formOf(one, isChanged, isQuiet);
      const shown = form === null ? null : forReport(one, address);
      if (form === 'summary') this.#summarize(address, one);
      else if (shown !== null) sent.push(this.#rowOf(shown, form === 'last-state' ? FLAGS.LAST_STATE : 0));
    }
    const { row, by } = decision;
    if (isWhole && by !== null && (row === 'unknown' || (outlastsPoller(by) && !observations.includes(by))))
      sent.push(this.#rowOf(by, FLAGS.LAST_STATE));
    if (sent.length === 0) return;
    const cacheRow = [cache.name, address.family, sent] as const;
    this.#rows.push(
      this.#namesEndpoints ? [...cacheRow, endpointOf(cache.state.monitored.server)] : cacheRow,
    );
  }

  /** Bad news of a third monitor may overtake the reader's copy of an answer, so the latest answer is news then too. */
  #hasNews(observations: readonly Observation[]): boolean {
    const isWanted = ({ observer }: Observation): boolean => this.#wanted.has(observer);
    const hasAnswer = observations.some((one) => isWanted(one) && isAnswer(one));
    return observations.some(
      (one) =>
        one.changedMs >= this.#request.cursor && (isWanted(one) || (hasAnswer && one.sinceMs !== null)),
    );
  }

  /** Returns how an observation goes into the report, or null if it stays out. */
  #formOf(one: Observation, isChanged: boolean, isQuiet: boolean): 'row' | 'summary' | 'last-state' | null {
    const { isWhole, cursor } = this.#request;
    const { observer } = one;
    if (!this.#wanted.has(observer)) return null;
    // It may have restarted, and forgotten what it had found.
    if (this.#isAsking(observer)) return outlastsPoller(one) ? 'last-state' : null;
    // A failure must not travel without the answers of the other monitors that poll the cache.
    const isNews = isChanged && (isAnswer(one) || one.changedMs >= cursor);
    if (!isNews && !(isWhole && this.#groups.has(observer.group))) return null;
    const fitsSummary = isQuiet && isRoutine(one) && !one.isVerdict;
    return fitsSummary && this.#hasSummaries ? 'summary' : 'row';
  }

  #summarize({ cache, family }: Address, one: Observation): void {
    const { addresses, timeoutMs, index } = cache;
    // A late poll gets a summary of its own, so that it cannot make all others look old.
    const rounds =
      (one.observer.heardMs - one.atMs) / lateMs(this.#known.config, addresses.length, timeoutMs);
    this.#summaryFor(family, one, Math.max(0, Math.floor(rounds))).indexes.push(index);
  }

  /** Returns the summary that a poll belongs to, and makes it no newer than that poll. */
  #summaryFor(family: Family, one: Observation, round: number): Summary {
    const summaries = this.#summaries.getOrInsertComputed(one.observer, noSummaries);
    for (const summary of summaries) {
      if (summary.family !== family || summary.round !== round || !isAlike(summary.oldest, one)) continue;
      summary.sequence = Math.min(summary.sequence, one.sequence);
      if (one.atMs < summary.oldest.atMs) summary.oldest = one;
      return summary;
    }
    const summary = { family, round, oldest: one, sequence: one.sequence, resting: [], indexes: [] };
    summaries.push(summary);
    return summary;
  }

  #rowOf(one: Observation, extraFlags: number): ObservationRow {
    const { wallMs } = this.#known;
    const row = [
      this.#indexOf(one.observer),
      this.#verdictIndexOf(one),
      flagsOf(one) | extraFlags,
      this.#ageOf(one.atMs),
      this.#ageOrNull(one.sinceMs),
      one.lastPollMs === null ? null : Math.round(one.lastPollMs - wallMs),
      one.sequence - wallMs,
    ] as const;
    const errors = perMille(one);
    return errors === undefined ? row : [...row, errors];
  }

  #verdictIndexOf({ verdict }: Observation): number {
    return this.#verdictIndexes.get(verdict) ?? this.#addVerdict(verdict);
  }

  #addVerdict(verdict: Verdict): number {
    const row = verdictRow(verdict);
    const { index } = this.#verdicts.getOrInsertComputed(JSON.stringify(row), () => ({
      row,
      index: this.#verdicts.size,
    }));
    this.#verdictIndexes.set(verdict, index);
    return index;
  }

  /** A last state may be from a monitor that the reader has not asked about. */
  #indexOf(monitor: Observer): number {
    if (monitor.heardMs < this.#known.nowMs - FORGET_MS) return 0;
    return this.#monitors.getOrInsertComputed(monitor, () => this.#monitors.size);
  }

  #monitorRows(): MonitorRow[] {
    const { isWhole, cursor, wantsAnswers, wantsPaths = true } = this.#request;
    const { self, paths: known } = this.#known;
    for (const path of [...known.changedPaths(cursor), ...(isWhole ? known.failingPaths() : [])])
      this.#paths.add(path);
    for (const path of wantsAnswers ? self.paths.keys() : this.#awaitedPaths)
      if (hasAnswerSince(self, path, cursor)) this.#paths.add(path);
    return this.monitors.map((monitor) => {
      const { group, name, sharesPaths, isStarting, heardMs, respondedMs, takesOver, busyMs } = monitor;
      const isAsking = this.#isAsking(monitor);
      // A restarted monitor learns from the others which cachegroups it used to reach.
      const hasAll = isWhole && wantsPaths && (this.#groups.has(group) || isAsking);
      const paths = [...(hasAll ? monitor.paths.keys() : isAsking ? [] : this.#paths)].flatMap((key) =>
        this.#pathRow(monitor, key),
      );
      const [heard, responded] = [this.#ageOf(heardMs), this.#ageOrNull(respondedMs)];
      return [
        group,
        name,
        !sharesPaths,
        isStarting,
        heard,
        responded,
        paths,
        takesOver,
        this.#ageOrNull(busyMs),
      ];
    });
  }

  #pathRow({ paths }: Observer, key: string): PathRow[] {
    const path = paths.get(key);
    if (path === undefined) return [];
    return [
      [key, this.#ageOrNull(path.answeredMs), this.#ageOrNull(path.failingMs), Math.round(path.probeMs)],
    ];
  }

  #ageOf(ms: number): number {
    return Math.max(0, Math.round(this.#known.nowMs - ms));
  }

  #ageOrNull(ms: number | null): number | null {
    return ms === null || ms === NEVER ? null : this.#ageOf(ms);
  }
}

const noSummaries = (): Summary[] => [];

const hasNoBadNews = ({ result, sinceMs }: Observation): boolean => result === 'healthy' && sinceMs === null;

const latestOfEachGroup = (all: readonly Observation[]): readonly Observation[] =>
  all.filter(
    (one) => !all.some(({ observer, atMs }) => observer.group === one.observer.group && atMs > one.atMs),
  );

/** Returns true for a finding that a new poller cannot repeat with its first poll. */
function outlastsPoller({ result, verdict }: Observation): boolean {
  if (result !== 'unhealthy') return false;
  const { hold, needs } = findingsOf(verdict.cause);
  return (hold ?? needs) !== undefined;
}

function verdictRow(verdict: Verdict): VerdictRow {
  const { isAvailable, ipv4Available, ipv6Available, cause } = verdict;
  const row = [isAvailable, ipv4Available, ipv6Available, statusText(verdict)] as const;
  return cause === HEALTHY ? row : [...row, sentFindings(cause)];
}
