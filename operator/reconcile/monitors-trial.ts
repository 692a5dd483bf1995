import { pollSettingsHash } from '../../common/snapshot/guards/poll-changes.ts';
import type { Trial } from '../../common/snapshot/guards/poll-trials.ts';
import { type CountAnswering, countAll, dropsMost } from '../../common/snapshot/guards/shrink-guard.ts';
import type { LeaseReport } from '../leases/lease-report.ts';

/** A monitor that follows the same Traffic Ops as the operator, with its last report. */
export interface Tester {
  readonly report: LeaseReport;
  readonly isLive: boolean;
}

/**
 * Takes the result of a snapshot's trial from the monitors, because the operator may not reach the caches. New pods
 * start from the operator's snapshot, so it must never have one that the running monitors hold back.
 */
export const monitorsTrial =
  (testers: () => readonly Tester[]): Trial =>
  async ({ fresh }) => {
    const hash = pollSettingsHash(fresh);
    const able = testers().flatMap(({ report: { reach }, isLive }) => (reach ? { ...reach, isLive } : []));
    const live = able.filter(({ isLive }) => isLive);
    const asked = live.length > 0 ? live : able;
    const results = asked.flatMap(({ triedSettings }) => (triedSettings?.hash === hash ? triedSettings : []));
    const failure = results.find((one) => one.failure !== null)?.failure;
    if (failure) return failure;
    const isAwaited = live.some(
      ({ triedSettings, trafficOpsProblem }) => triedSettings?.hash !== hash && trafficOpsProblem === null,
    );
    return isAwaited || (results.length === 0 && able.length > 0) ? 'pending' : 'passed';
  };

/**
 * The operator does not know which caches answer. If those that a snapshot drops may be most of them, it cannot tell,
 * and so waits until a monitor serves the snapshot.
 */
export const monitorsCount =
  (testers: () => readonly Tester[]): CountAnswering =>
  (removal) => {
    const all = countAll(removal);
    const counts = testers().flatMap(({ report: { reach }, isLive }) =>
      isLive && reach ? reach.caches.answering : [],
    );
    const mayDropMost = counts.length > 0 && dropsMost({ ...all, kept: Math.max(...counts) - all.missing });
    return mayDropMost ? null : all;
  };
