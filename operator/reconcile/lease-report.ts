import type { Lease } from '../../common/kube/objects.ts';
import type { LeaseReport } from './liveness.ts';

const APPLIED = 'trafficcontrol.cdn/applied-revision';
const POLLED = 'trafficcontrol.cdn/polled-revision';
const UNPOLLED = 'trafficcontrol.cdn/unpolled';
const READY = 'trafficcontrol.cdn/ready';
const NOT_READY_BECAUSE = 'trafficcontrol.cdn/not-ready-because';
const TRAFFIC_OPS_PROBLEM = 'trafficcontrol.cdn/traffic-ops-problem';

/**
 * Reads a monitor's report from its Lease, or null if it was never renewed. Invalid values count as missing.
 */
export function leaseReport({ metadata, spec }: Lease): LeaseReport | null {
  const renewTime = spec?.renewTime;
  if (renewTime === undefined || renewTime === '') return null;
  const {
    [APPLIED]: applied,
    [POLLED]: polled,
    [UNPOLLED]: unpolled,
    [READY]: ready,
    [NOT_READY_BECAUSE]: notReadyBecause,
    [TRAFFIC_OPS_PROBLEM]: trafficOpsProblem,
  } = metadata?.annotations ?? {};
  return {
    renewTime,
    appliedRevision: revisionOf(applied),
    polledRevision: revisionOf(polled),
    ready: ready === 'true',
    notReadyBecause: notReadyBecause ?? '',
    unpolled: countOf(unpolled),
    trafficOpsProblem: trafficOpsProblem ?? '',
  };
}

function revisionOf(text: string | undefined): number {
  const revision = Number(text);
  return Number.isSafeInteger(revision) && revision > 0 ? revision : 0;
}

function countOf(text: string | undefined): number {
  try {
    const { count } = JSON.parse(text ?? '{}') as { count?: unknown };
    return typeof count === 'number' && Number.isSafeInteger(count) && count > 0 ? count : 0;
  } catch {
    return 0;
  }
}
