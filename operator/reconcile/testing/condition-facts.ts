import type { ConditionFacts } from '../status/group-conditions.ts';

/** A live and ready member. */
export const member = (name: string, changes: Partial<ConditionFacts['members'][number]> = {}) => ({
  name,
  live: true,
  ready: changes.live !== false,
  isPodReady: changes.live !== false,
  isOutdated: false,
  blocker: null,
  notReadyReason: '',
  trafficOpsProblem: '',
  appliedRevision: 7,
  starting: false,
  ...changes,
});

/** The facts of a healthy group. */
export const well: ConditionFacts = {
  paused: false,
  leaving: false,
  foregroundDeleted: false,
  members: [member('tm-a-0'), member('tm-a-1')],
  revision: 7,
  revisionIsNew: false,
  rollingOut: false,
  wait: null,
  idleMs: 0,
  progressDeadlineMs: 600_000,
  isEvictionRefused: false,
  handovers: 0,
  inactive: false,
  failoverCount: 0,
  applyError: null,
  trafficOps: {
    url: 'https://to',
    reachable: true,
    acceptedAt: '2026-01-01T00:00:00Z',
    problem: null,
    lastingProblem: null,
    isHeldBack: false,
  },
  secret: 'cdn/traffic-ops',
  lastTrafficOpsCondition: null,
  problems: [],
  cachegroups: 30,
  withoutBackup: [],
  lastPathsCondition: null,
  site: null,
};
