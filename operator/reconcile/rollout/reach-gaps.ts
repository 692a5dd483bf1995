/** Finds out whether new monitors reach what the monitors that they replace reach. */

import { type CacheReach, reachKey } from '../../../common/assignment/reach.ts';
import type { GroupName } from '../../../common/ids.ts';
import { plural } from '../../../common/message-text.ts';
import type { Stall } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import type { LeaseReport } from '../../leases/lease-report.ts';
import { parseMemberName } from '../../resources/names.ts';

/** A monitor that is to be replaced. */
export interface OldMonitor {
  readonly group: GroupName;
  readonly name: string;
  readonly report: LeaseReport;
}

/** A monitor that replaces others. */
export interface NewMonitor {
  readonly name: string;
  /** That of its pod. */
  readonly uid: string;
  readonly isServing: boolean;
  /** It reads a CDN file instead of Traffic Ops. */
  readonly usesFile?: boolean;
  /** Null unless it renews its Lease. */
  readonly report: LeaseReport | null;
}

/** Something that an old monitor reaches, and a new one does not. */
export interface Gap extends Pick<Stall, 'monitor' | 'subject' | 'size'> {
  readonly text: string;
  /** The monitor serves, although it reaches no cache. */
  readonly isBlind: boolean;
  /** False while it may only mean that the monitors have looked at different moments. */
  readonly isLasting: boolean;
}

/** Something that a new monitor fails at, whether or not the old ones do too. */
interface Failure {
  readonly subject: string;
  /** It gets smaller when the new monitor reaches more. */
  readonly size: number;
  /** Follows the monitor's name. */
  readonly text: string;
  readonly isReachedBy: (old: OldMonitor) => boolean;
}

/** Longer than a poll interval, its timeout and a peer interval, after which all monitors agree on a cache that has died. */
export const LASTING_MS = 20_000;

interface KnownGap extends Gap {
  readonly uid: string;
  readonly sinceMs: number;
}

/**
 * Follows the gaps of one replacement. A lasting gap ends only when the new monitor reaches more, or else an outage
 * that briefly hits the old monitors too would let the replacement through.
 */
export class ReachGaps {
  #gaps = new Map<string, KnownGap>();
  #wasLasting: boolean;

  /** @param wasLasting true if an earlier operator has found a lasting gap */
  constructor(wasLasting = false) {
    this.#wasLasting = wasLasting;
  }

  /** The first gap, a lasting one if there is any, or null. */
  get first(): Gap | null {
    const all = [...this.#gaps.values()];
    return all.find(({ isLasting }) => isLasting) ?? all[0] ?? null;
  }

  /** Call it regularly. */
  update(monitors: readonly NewMonitor[], old: readonly OldMonitor[], nowMs: number): void {
    const before = this.#gaps;
    const gaps = new Map<string, KnownGap>();
    for (const monitor of monitors) {
      const { name, uid, isServing, report } = monitor;
      // A monitor that starts or restarts has not tried everything yet.
      if (!isServing || report?.ready !== true) {
        for (const [key, gap] of before) if (gap.uid === uid && gap.isLasting) gaps.set(key, gap);
        if (!isServing) continue;
      }
      for (const { subject, size, text, isReachedBy } of failuresOf(monitor)) {
        const key = `${uid} ${subject}`;
        const known = before.get(key);
        if (old.some(isReachedBy)) {
          const sinceMs = known?.sinceMs ?? (this.#wasLasting ? Number.NEGATIVE_INFINITY : nowMs);
          gaps.set(key, {
            uid,
            monitor: name,
            subject,
            isBlind: servesBlind(monitor, subject),
            size,
            sinceMs,
            text: `${name} ${text}`,
            isLasting: nowMs - sinceMs >= LASTING_MS,
          });
        } else if (known?.isLasting === true && size >= known.size) gaps.set(key, known);
      }
    }
    this.#gaps = gaps;
    this.#wasLasting = false;
  }
}

const servesBlind = ({ isServing, report }: NewMonitor, subject: string): boolean =>
  subject === 'caches' && isServing && report?.reach?.caches.answering === 0;

/** Returns the gap of a recorded stall, or null once all new monitors of that group serve and reach more. */
export function remainingGap(stall: Stall, monitors: readonly NewMonitor[]): Gap | null {
  const { monitor, subject, size, message: text } = stall;
  const own = monitors.filter(({ name }) => parseMemberName(name).group === parseMemberName(monitor).group);
  const ready = own.filter(({ isServing, report }) => isServing && report?.ready);
  const gap = { monitor, subject, size, text, isLasting: true, isBlind: false };
  for (const one of ready) {
    const failure = failuresOf(one).find((found) => found.subject === subject && found.size >= size);
    if (failure !== undefined)
      return {
        ...gap,
        monitor: one.name,
        text: `${one.name} ${failure.text}`,
        isBlind: servesBlind(one, subject),
      };
  }
  return ready.length > 0 && ready.length === own.length ? null : gap;
}

function failuresOf({ report, usesFile }: NewMonitor): Failure[] {
  if (report?.ready !== true) {
    const text = 'does not report through its Lease that it is ready; see its log';
    return [{ subject: 'Lease', size: 1, text, isReachedBy: () => true }];
  }
  const { caches } = report.reach ?? {};
  return [
    ...(caches === undefined ? [] : cacheFailures(caches)),
    ...sourceFailures(report, usesFile ? 'the CDN file' : 'Traffic Ops'),
    ...siteFailures(report),
  ];
}

function cacheFailures(caches: CacheReach): Failure[] {
  const { unanswered, missed, missedBy, missedCachegroups, example, isBlind } = caches;
  if (unanswered === 0) return [];
  const isReachedBy = ({ group, name, report: { reach, unreachable } }: OldMonitor): boolean => {
    if ([name, ''].some((one) => missedBy.includes(reachKey(group, one)))) return true;
    if (isBlind) return (reach?.caches.answering ?? 0) > 0;
    // The old monitor may have stopped, or poll other caches, so that only a third one shows that these are alive.
    if (unreachable === null && reach === undefined) return false;
    const lost: readonly string[] = [...(unreachable ?? []), ...(reach?.caches.missedCachegroups ?? [])];
    return missedCachegroups.some((cachegroup) => !lost.includes(cachegroup));
  };
  const text = `cannot poll ${plural(missed || unanswered, 'cache')}${example === '' ? '' : ` (${example})`}`;
  return [{ subject: 'caches', size: unanswered, text, isReachedBy }];
}

function sourceFailures({ reach }: LeaseReport, source: string): Failure[] {
  if (reach?.trafficOpsProblem == null) return [];
  const { trafficOpsProblem: problem, isSnapshotRejected: isRejected } = reach;
  const isReachedBy = ({ report: { reach: old } }: OldMonitor): boolean =>
    old?.trafficOpsProblem === null || (!isRejected && old?.isSnapshotRejected === true);
  // A monitor that gets a snapshot and rejects it reaches more than one that gets none.
  const size = isRejected ? 1 : 2;
  return [{ subject: 'source', size, text: `cannot use ${source} (${problem})`, isReachedBy }];
}

function siteFailures({ site }: LeaseReport): Failure[] {
  if (site === undefined) return [];
  const others = site.others
    .filter(({ state }) => state !== 'reachable')
    .map(
      ({ name, error }): Failure => ({
        subject: `site ${name}`,
        size: 1,
        text: `cannot reach site ${name} (${error ?? 'no answer yet'})`,
        isReachedBy: ({ report }) =>
          report.site?.others.some((other) => other.name === name && other.state === 'reachable') === true,
      }),
    );
  if (site.certificateProblem === null) return others;
  const text = `has a certificate that other sites refuse (${site.certificateProblem})`;
  const isReachedBy = ({ report }: OldMonitor): boolean => report.site?.certificateProblem === null;
  return [{ subject: 'certificate', size: 1, text, isReachedBy }, ...others];
}

/** Returns the monitor as if its Traffic Ops or CDN file worked. */
export function withWorkingSource({ report, ...monitor }: OldMonitor): OldMonitor {
  const reach = report.reach && { reach: { ...report.reach, trafficOpsProblem: null } };
  return { ...monitor, report: { ...report, ...reach } };
}

/** Replaces a monitor whose report is lost. The result reaches everything that this one tries to reach. */
export function flawless({ report, ...monitor }: OldMonitor): OldMonitor {
  const { reach, site } = report;
  return withWorkingSource({
    ...monitor,
    report: {
      ...report,
      unreachable: [],
      ...(reach && { reach: { ...reach, caches: { ...reach.caches, answering: 1, missedCachegroups: [] } } }),
      ...(site && {
        site: {
          ...site,
          certificateProblem: null,
          others: site.others.map((one) => ({ ...one, state: 'reachable' })),
        },
      }),
    },
  });
}
