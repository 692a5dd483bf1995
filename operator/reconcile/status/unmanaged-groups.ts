import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { type Findings, finding } from '../conditions.ts';
import { FINALIZER } from '../finalizer.ts';

/** The operator of another CDN gets this long to take a new group. */
export const UNMANAGED_MS = 10_000;

const NO_OPERATOR = 'NoOperator';

/**
 * Returns true if no operator has taken this version of a group, and none has reported that yet. The operator
 * of its CDN sets a finalizer, and replaces these conditions when it starts.
 */
export function isUnreported({ metadata, status }: TrafficMonitorGroup): boolean {
  const { conditions = [], observedGeneration } = status ?? {};
  return (
    metadata.deletionTimestamp === undefined &&
    metadata.finalizers?.includes(FINALIZER) !== true &&
    observedGeneration !== metadata.generation &&
    conditions.every(({ reason }) => reason === NO_OPERATOR)
  );
}

/** The conditions of a group whose CDN has no operator. @param managedCdn the CDN of this operator */
export function unmanagedConditions({ spec }: TrafficMonitorGroup, managedCdn: string): Partial<Findings> {
  const message = `no operator has taken this group of CDN "${spec.cdn}", so it has no monitors; the operator that reports this manages only CDN "${managedCdn}"; if spec.cdn is mistyped, delete the group and create it again; otherwise start an operator for "${spec.cdn}" in this namespace`;
  const [no, yes] = [finding('False', NO_OPERATOR, message), finding('True', NO_OPERATOR, message)];
  return { Available: no, Degraded: yes, Ready: no, Reconciling: no, Stalled: yes };
}
