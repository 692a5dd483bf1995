import type { Stored } from '../../common/kube/objects.ts';
import type { PodObject } from '../kube/kinds.ts';

/** The parts of a StatefulSet that the operator reads. */
export interface StatefulSetFacts {
  readonly metadata?: { readonly generation?: number };
  readonly spec?: { readonly replicas?: number };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly readyReplicas?: number;
    readonly availableReplicas?: number;
    readonly updateRevision?: string;
  };
}

/**
 * Returns true if Kubernetes has seen the newest version. Until then, it is unknown which pods are outdated.
 */
export const isObserved = ({ metadata, status }: StatefulSetFacts): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);

/** Returns true if a pod was created from an earlier template. */
export const isOutdated = ({ metadata }: Stored<PodObject>, { status }: StatefulSetFacts): boolean =>
  metadata.labels?.['controller-revision-hash'] !== status?.updateRevision;

/** Returns true if pods still have to be replaced after a change. */
export function isRollingOut(set: StatefulSetFacts | undefined, pods: readonly Stored<PodObject>[]): boolean {
  return set !== undefined && (!isObserved(set) || pods.some((pod) => isOutdated(pod, set)));
}
