import type { Reach } from '../../common/assignment/reach.ts';
import { type CachegroupName, cachegroupName } from '../../common/ids.ts';
import { tryParseJson } from '../../common/json/fields.ts';
import type { Lease } from '../../common/kube/objects.ts';
import { parseReach } from './reach-report.ts';
import { parseSiteReport, type SiteReport } from './site-report.ts';

/** The state that a monitor reports in its Lease. */
export interface LeaseReport {
  /** Changes with each renewal. */
  readonly renewTime: string;
  readonly appliedRevision: number;
  readonly polledRevision: number;
  readonly ready: boolean;
  /** Empty if it is ready or gives no reason. */
  readonly notReadyReason: string;
  /** Cachegroups of its group that it has not polled yet. */
  readonly unpolled: number;
  /** The monitor's problem with Traffic Ops, or empty if it reports none. */
  readonly trafficOpsProblem: string;
  /** Cachegroups that it cannot reach while another monitor can, or null if it does not report them. */
  readonly unreachable: readonly CachegroupName[] | null;
  /** Missing if the monitor has no site, or has nothing to report on it yet. */
  readonly site?: SiteReport;
  /** Missing if its annotation is missing or invalid, like `diskProblem`. */
  readonly reach?: Reach;
  /** The file or folder that it cannot use and the cause, or empty if all is well. */
  readonly diskProblem?: string;
  /** Why it has stopped stat polls that a limit needs. Missing if it has not. */
  readonly memoryProblem?: string;
}

const APPLIED = 'trafficcontrol.cdn/applied-revision';
const POLLED = 'trafficcontrol.cdn/polled-revision';
const UNPOLLED = 'trafficcontrol.cdn/unpolled';
const READY = 'trafficcontrol.cdn/ready';
const NOT_READY_REASON = 'trafficcontrol.cdn/not-ready-because';
const TRAFFIC_OPS_PROBLEM = 'trafficcontrol.cdn/traffic-ops-problem';
const UNREACHABLE = 'trafficcontrol.cdn/unreachable';
const UNREACHABLE_HOLDER = 'trafficcontrol.cdn/unreachable-holder';
const SITE = 'trafficcontrol.cdn/site';
const REACH = 'trafficcontrol.cdn/reach';
const DISK = 'trafficcontrol.cdn/disk';
const MEMORY = 'trafficcontrol.cdn/memory';

/**
 * Reads a monitor's report from its Lease, or null if it was never renewed. Invalid values count as missing.
 */
export function decodeLeaseReport({ metadata, spec }: Lease): LeaseReport | null {
  const renewTime = spec?.renewTime;
  if (renewTime === undefined || renewTime === '') return null;
  const {
    [APPLIED]: applied,
    [POLLED]: polled,
    [UNPOLLED]: unpolled,
    [READY]: ready,
    [NOT_READY_REASON]: notReadyReason,
    [TRAFFIC_OPS_PROBLEM]: trafficOpsProblem,
    [UNREACHABLE]: unreachable,
    [UNREACHABLE_HOLDER]: unreachableHolder,
    [SITE]: siteStatus,
    [REACH]: reachText,
    [DISK]: diskText,
    [MEMORY]: memoryText,
  } = metadata?.annotations ?? {};
  // Annotations that another holder has left behind do not count.
  const isCurrent = unreachableHolder === spec?.holderIdentity;
  const site = isCurrent ? parseSiteReport(siteStatus) : null;
  const reach = parseReach(reachText, spec?.holderIdentity);
  const diskProblem = parseProblem(diskText, spec?.holderIdentity);
  const memoryProblem = parseProblem(memoryText, spec?.holderIdentity);
  return {
    renewTime,
    appliedRevision: parseRevision(applied),
    polledRevision: parseRevision(polled),
    ready: ready === 'true',
    notReadyReason: notReadyReason ?? '',
    unpolled: parseCount(unpolled),
    trafficOpsProblem: trafficOpsProblem ?? '',
    unreachable: isCurrent ? parseCachegroups(unreachable) : null,
    ...(site === null ? {} : { site }),
    ...(reach === null ? {} : { reach }),
    ...(diskProblem === null ? {} : { diskProblem }),
    ...(memoryProblem ? { memoryProblem } : {}),
  };
}

/** Returns null if the annotation is missing or invalid, or if an earlier holder left it behind. */
function parseProblem(text: string | undefined, currentHolder: string | undefined): string | null {
  const { holder, problem } = (tryParseJson(text) ?? {}) as { holder?: unknown; problem?: unknown };
  return holder === currentHolder && typeof problem === 'string' ? problem : null;
}

function parseRevision(text: string | undefined): number {
  const revision = Number(text);
  return Number.isSafeInteger(revision) && revision > 0 ? revision : 0;
}

function parseCount(text: string | undefined): number {
  const { count } = (tryParseJson(text) ?? {}) as { count?: unknown };
  return typeof count === 'number' && Number.isSafeInteger(count) && count > 0 ? count : 0;
}

function parseCachegroups(text: string | undefined): CachegroupName[] | null {
  const names = tryParseJson(text);
  return Array.isArray(names) && names.every((name) => typeof name === 'string')
    ? names.map(cachegroupName)
    : null;
}
