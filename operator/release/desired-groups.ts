import { isJsonObject, tryParseJson } from '../../common/json/fields.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { RELEASE_LABEL } from '../resources/names.ts';

/** A group from the values of the chart. The API server validates its spec. */
export interface DesiredGroup {
  readonly name: string;
  readonly spec: Readonly<Record<string, unknown>>;
}

/**
 * The groups of a release, as the chart writes them.
 *
 * @throws {Error} that says where the text is not a list of names with specs
 */
export function decodeGroups(text: string): DesiredGroup[] {
  const value = tryParseJson(text);
  if (value === undefined) throw new Error('the list of groups is not valid JSON');
  if (!Array.isArray(value)) throw new Error('the list of groups is not a JSON array');
  return value.map((entry: unknown, index) => {
    const { name, spec } = (entry ?? {}) as Partial<DesiredGroup>;
    if (typeof name !== 'string' || name === '') throw new Error(`groups[${index}] has no name`);
    if (!isJsonObject(spec)) throw new Error(`group ${name} has no spec`);
    return { name, spec: withoutUnset(spec) };
  });
}

/** Parts for which empty means the same as missing. */
const PARTS = ['annotations', 'labels', 'spec', 'podTemplate', 'metadata', 'service', 'monitorConfig'];

/**
 * Removes nulls and empty parts, as `tm.removeUnset` does in the chart. With null, a group removes a value of
 * `groupDefaults`. If an empty part had content before, server-side apply would write null, which the CRD rejects.
 * A pod spec stays as it is, because there null removes a field that the operator sets.
 * The chart does this only for `groupsAsObjects`.
 */
function withoutUnset(value: DesiredGroup['spec']): DesiredGroup['spec'] {
  const entries = Object.entries(value).flatMap(([key, inner]): [string, unknown][] => {
    if (!isJsonObject(inner)) return inner === null ? [] : [[key, inner]];
    const kept = key === 'spec' ? inner : withoutUnset(inner);
    return Object.keys(kept).length === 0 && PARTS.includes(key) ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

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
export function refusalToEndCdn({ namespace, release, cdn, wanted, present }: ReleaseChange): string | null {
  const others = present.filter(({ spec }) => spec.cdn !== cdn);
  if (others.length > 0) {
    const names = others.map(({ name, spec }) => `${name} (${spec.cdn})`).join(', ');
    return `no group was changed, because these groups of the release do not belong to CDN ${cdn}: ${names}. A release has only one CDN. If they belong to another release, put its name into their label ${RELEASE_LABEL}. Otherwise they have no operator until you upgrade with the values of their CDN, or run: helm rollback ${release} -n ${namespace}`;
  }
  if (wanted.length > 0 || present.length === 0) return null;
  const names = present.map(({ name }) => name).join(', ');
  return `no group was changed, because the values have no groups: CDN ${cdn} would be left without monitors. Upgrade with all your values files. The release has these groups: ${names}`;
}
