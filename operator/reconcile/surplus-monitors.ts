import type { Stored } from '../../common/kube/objects.ts';
import { isReady, type PodObject } from '../kube/kinds.ts';
import { memberOf } from '../resources/names.ts';
import { isObserved, isOutdated, type StatefulSetFacts } from './roll-out.ts';
import type { RunningPods } from './running-pods.ts';

/**
 * Returns the current number of monitors of a group whose spec asks for `replicas`. Surplus monitors count
 * while the StatefulSet has them, because they still poll and answer, and their removal may be delayed or
 * refused.
 */
export function monitorsNow(replicas: number, { live, pods }: RunningPods): number {
  return live !== undefined && pods.some(isServing) ? Math.max(replicas, replicasOf(live)) : replicas;
}

/**
 * Returns a phrase for what must happen before surplus monitors are removed, or null. Kubernetes removes them
 * all together, so the remaining ones must be serving and up to date.
 */
export function surplusWaitsFor(replicas: number, { live, pods }: RunningPods): string | null {
  const isStaying = ({ metadata }: Stored<PodObject>): boolean => memberOf(metadata.name).ordinal < replicas;
  const staying = pods.filter(isStaying);
  // The surplus monitors do not serve, and may be what the others are waiting for.
  if (staying.some(isServing) && !pods.some((pod) => isServing(pod) && !isStaying(pod))) return null;
  const set = (live ?? {}) as StatefulSetFacts;
  if (!isObserved(set) || staying.some((pod) => isOutdated(pod, set)))
    return 'the remaining monitors are replaced';
  return staying.some(isServing) ? null : 'one of the remaining monitors is ready';
}

const replicasOf = (set: StatefulSetFacts): number => set.spec?.replicas ?? 0;

/** A pod that is being deleted is still ready for a while, but does not count. */
const isServing = (pod: Stored<PodObject>): boolean =>
  pod.metadata.deletionTimestamp === undefined && isReady(pod);
