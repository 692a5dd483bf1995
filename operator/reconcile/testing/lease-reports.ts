import type { CacheReach, Reach } from '../../../common/assignment/reach.ts';
import type { LeaseReport } from '../../leases/lease-report.ts';

type ReachChanges = Partial<Omit<Reach, 'caches'>> & { readonly caches?: Partial<CacheReach> };

/** The report of a ready monitor whose annotation `reach` is unreadable. */
export const WITHOUT_REACH: LeaseReport = {
  ...{ renewTime: '1', appliedRevision: 1, polledRevision: 1, ready: true, notReadyReason: '' },
  ...{ unpolled: 0, trafficOpsProblem: '', unreachable: [] },
};

/** The report of a ready monitor that reaches everything, except as changed. */
export const reportWith = (
  { caches, ...reach }: ReachChanges = {},
  more: Partial<LeaseReport> = {},
): LeaseReport => ({
  ...WITHOUT_REACH,
  reach: {
    ...{ trafficOpsProblem: null, isSnapshotRejected: false, triedSettings: null, lostFamily: null },
    ...reach,
    caches: {
      ...{
        answering: 6,
        unanswered: 0,
        missed: 0,
        missedBy: [],
        missedCachegroups: [],
        example: '',
        isBlind: false,
      },
      ...caches,
    },
  },
  ...more,
});

/** The report of a monitor that two caches refuse, while these monitors reach them. */
export const refusedReport = (...missedBy: readonly string[]): LeaseReport =>
  reportWith({ caches: { unanswered: 2, missed: 2, missedBy, example: 'edge-1 over IPv4: 403' } });
