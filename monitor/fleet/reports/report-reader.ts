/** Turns the reports of other monitors into inputs of the state machine. */

import { type CacheName, cacheName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { FLAGS, findings as findingsShape } from '../../api/observations-route.ts';
import { readCopy } from '../../api/reader.ts';
import { HEALTHY } from '../../health/cause.ts';
import { receivedCause } from '../../health/explain.ts';
import { sharedVerdict, type Verdict } from '../../health/verdict.ts';
import type { MovedCaches } from '../../peers/moved-caches.ts';
import type { ObservedCache } from '../verdicts/address.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import type { Layout } from '../verdicts/layout.ts';
import type { Observed, ObserverNews, Summarized } from '../verdicts/messages.ts';
import { cannotMeasure, isAnswer, isRoutine, type PlainObservation } from '../verdicts/observation.ts';
import { pathKey } from '../verdicts/paths.ts';
import { isSameMonitor, type MonitorId } from '../verdicts/roster-rows.ts';
import { NEVER } from '../verdicts/timing.ts';
import {
  lacksIn,
  type MonitorRow,
  type ObservationRow,
  type Report,
  type VerdictRow,
} from './report-format.ts';

/** What the members of one group say of a cache. */
export interface GroupFinding {
  /** False while they have only unconfirmed failures, or cannot measure the last finding yet. */
  readonly isKnown: boolean;
  /** The latest poll of the member that sees the cache best. */
  readonly best: PlainObservation;
}

/** @param shiftMs moves the times of a hold to this monitor's clock */
function readVerdict(row: VerdictRow, shiftMs = 0): Verdict {
  const [isAvailable, ipv4Available, ipv6Available, text, sent] = row;
  const findings = sent?.hold && shiftMs !== 0 ? readCopy(findingsShape, sent, shiftMs) : sent;
  return sharedVerdict({
    isAvailable,
    ipv4Available,
    ipv6Available,
    cause: findings ? receivedCause(text, findings) : HEALTHY,
  });
}

function better(one: PlainObservation, other = one): PlainObservation {
  const lead =
    one.observer === other.observer ? 0 : Number(one.verdict.isAvailable) - Number(other.verdict.isAvailable);
  return (lead || one.atMs - other.atMs) > 0 ? one : other;
}

function allFindings(
  ofRows: readonly (readonly [CacheName, GroupFinding])[],
  summaries: readonly Summarized[],
  layout: Layout,
): ReadonlyMap<CacheName, GroupFinding> {
  const polled = new Map<CacheName, GroupFinding>();
  const add = (name: CacheName, { isKnown, best }: GroupFinding): void => {
    const other = polled.get(name);
    polled.set(name, { isKnown: isKnown || other?.isKnown === true, best: better(best, other?.best) });
  };
  for (const [name, finding] of ofRows) add(name, finding);
  for (const { runs, observation } of summaries)
    for (const { name } of layout.cachesIn(runs)) add(name, { isKnown: true, best: observation });
  return polled;
}

interface Reported {
  readonly rows: readonly Observed<ObservedCache>[];
  readonly summaries: readonly Summarized[];
}

/** Reads one report. */
export class ReceivedReport {
  readonly news: readonly ObserverNews[];
  readonly #known: Verdicts['known'];
  readonly #report: Report;
  readonly #writtenMs: number;
  readonly #verdicts: readonly Verdict[];

  /** @param writtenMs the earliest possible time of the report. Ages count from it, so that passing news on never makes it younger. */
  constructor(known: Verdicts['known'], report: Report, writtenMs: number, shiftMs: number) {
    this.#known = known;
    this.#report = report;
    this.#writtenMs = writtenMs;
    this.news = report.monitors.map((row, at) => ({
      ...this.#readMonitor(row),
      unreached: report.unreached?.[at],
    }));
    this.#verdicts = report.verdicts.map((row) => readVerdict(row, shiftMs));
  }

  /** Returns the rows and the summaries that are about the caches, addresses and ports of this monitor. */
  read(moved: MovedCaches): Reported {
    const { caches, self } = this.#known;
    const { endpoints, layout } = this.#report;
    const rows: Observed<ObservedCache>[] = [];
    const summaries: Summarized[] = [];
    // A new snapshot may have arrived since the request.
    const isSame = endpoints === caches.layout.endpoints;
    const counts = ({ name }: ObservedCache, family: Family, endpoint?: string): boolean =>
      isSame || ((endpoint !== undefined || endpoints === undefined) && moved.counts(name, endpoint, family));
    for (const [name, family, some, endpoint] of this.#report.caches) {
      const cache = caches.get(moved.nameHere(cacheName(name)));
      if (cache === undefined || !counts(cache, family, endpoint)) continue;
      for (const row of some) rows.push(this.#observed([cache], family, row));
    }
    const allCount = isSame || (endpoints === undefined && moved.recent.size === 0);
    for (const [family, row, runs] of layout === caches.layout.hash ? (this.#report.summaries ?? []) : []) {
      const observed = this.#observed([], family, row);
      const { observation, isLastState } = observed;
      if (allCount && isRoutine(observation) && observation.observer.sharesPaths && !isLastState)
        summaries.push({ runs, family, observation });
      else
        rows.push({ ...observed, caches: caches.layout.cachesIn(runs).filter((one) => counts(one, family)) });
    }
    return {
      rows: rows.filter(
        ({ observation, isLastState }) => isLastState || !isSameMonitor(observation.observer, self),
      ),
      summaries: summaries.filter(({ observation }) => !isSameMonitor(observation.observer, self)),
    };
  }

  /**
   * Returns a function that lists the caches that the sender's group polls, or the sender itself if it is in this
   * group. That visits each of them, and is rarely needed. Call this before the rows change the last states.
   */
  polledIn({ rows, summaries }: Reported): () => ReadonlyMap<CacheName, GroupFinding> {
    const { self, roster, paths, caches } = this.#known;
    const { layout } = caches;
    const sender = this.news[0]?.monitor;
    const isTheirs = ({ isScheduled, observer }: PlainObservation): boolean =>
      isScheduled && (observer.group === self.group ? observer === sender : observer.group === sender?.group);
    const findings: (readonly [CacheName, GroupFinding])[] = [];
    for (const { caches: some, family, observation: one, isLastState } of rows) {
      const monitor = !isLastState && isTheirs(one) ? roster.find(one.observer) : undefined;
      if (monitor === undefined) continue;
      for (const { name, cachegroup } of some) {
        const isKnown = isAnswer(one)
          ? one.lacks === undefined || !cannotMeasure(one, caches.find(name, family)?.last ?? null)
          : one.isConfirmed && paths.normallyReaches(monitor, pathKey(family, cachegroup));
        findings.push([name, { isKnown, best: one }]);
      }
    }
    return () =>
      allFindings(
        findings,
        summaries.filter(({ observation }) => isTheirs(observation)),
        layout,
      );
  }

  #readMonitor(row: MonitorRow): ObserverNews {
    const [group, name, lacksPaths, isStarting, heard, responded, paths, takesOver, busy = null] = row;
    return {
      monitor: { group: groupName(group), name, sharesPaths: !lacksPaths },
      heardMs: this.#writtenMs - heard,
      respondedMs: this.#timeOf(responded) ?? NEVER,
      isStarting,
      busyMs: this.#timeOf(busy) ?? NEVER,
      takesOver: takesOver === true || heard === 0 ? takesOver === true : null,
      paths: paths.map(([key, answered, failing, probeMs]) => [
        key,
        { answeredMs: this.#timeOf(answered) ?? NEVER, failingMs: this.#timeOf(failing), probeMs },
      ]),
    };
  }

  #observed(caches: readonly ObservedCache[], family: Family, row: ObservationRow): Observed<ObservedCache> {
    const [monitor, verdict, flags, age, since, lastPoll, sequence, errorsPerMille] = row;
    const { timeMs } = this.#report;
    const observation: PlainObservation = {
      observer: this.news[monitor]?.monitor as MonitorId,
      result: flags & FLAGS.FAILED ? 'failed' : flags & FLAGS.UNHEALTHY ? 'unhealthy' : 'healthy',
      verdict: this.#verdicts[verdict] as Verdict,
      isScheduled: !(flags & FLAGS.CHECK) || lacksIn(flags) !== undefined,
      lacks: lacksIn(flags),
      pollsBoth: (flags & FLAGS.POLLS_BOTH) !== 0,
      isConfirmed: (flags & FLAGS.CONFIRMED) !== 0,
      atMs: this.#writtenMs - age,
      sinceMs: this.#timeOf(since),
      lastPollMs: lastPoll === null ? null : timeMs + lastPoll,
      errorShare: errorsPerMille === undefined ? undefined : Math.min(1, errorsPerMille / 1000),
      sequence: timeMs + sequence,
    };
    return { caches, family, observation, isLastState: (flags & FLAGS.LAST_STATE) !== 0 };
  }

  #timeOf(ageMs: number | null): number | null {
    return ageMs === null ? null : this.#writtenMs - ageMs;
  }
}
