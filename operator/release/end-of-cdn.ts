import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';

export interface ReleaseChange {
  readonly namespace: string;
  /** Name of the Helm release. */
  readonly release: string;
  /** The CDN that the values name. */
  readonly cdn: string;
  /** Names of the groups that the values have. */
  readonly wanted: readonly string[];
  /** Groups that the release has, without deleted ones. */
  readonly present: readonly {
    readonly name: string;
    readonly spec: Pick<TrafficMonitorGroup['spec'], 'cdn'>;
  }[];
}

/**
 * Guards against a change that would remove all monitors of a CDN, most likely made with a wrong or missing
 * values file.
 *
 * @returns the reason for refusing it and what to do instead, or null if the change is allowed
 */
export function endOfCdn({ namespace, release, cdn, wanted, present }: ReleaseChange): string | null {
  const others = present.filter(({ spec }) => spec.cdn !== cdn);
  if (others.length > 0) {
    const names = others.map(({ name, spec }) => `${name} (${spec.cdn})`).join(', ');
    return `no group was changed, because these groups of the release do not belong to CDN ${cdn}: ${names}. A release has only one CDN. These groups have no operator until you upgrade with the values of their CDN, or run: helm rollback ${release} -n ${namespace}`;
  }
  if (wanted.length > 0 || present.length === 0) return null;
  const names = present.map(({ name }) => name).join(' ');
  return `no group was changed, because the values have no groups: nobody would monitor CDN ${cdn} any more. Upgrade with all your values files. If you want no groups, delete them first: kubectl delete tmg -n ${namespace} ${names}`;
}
