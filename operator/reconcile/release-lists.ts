/**
 * The chart lists the groups of a release in a ConfigMap. A group is retired for as long as the list lacks it, so a
 * rollback needs no Job to bring it back.
 */
import type { ConfigMap, Stored } from '../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUP_LIST_ANNOTATION, GROUP_LIST_LABEL, RELEASE_LABEL } from '../resources/names.ts';

type Group = Stored<TrafficMonitorGroup>;

/** Returns the list of the release that has created a group. It is empty if there is none. */
function listOf(
  { metadata: { labels = {} }, spec }: Group,
  lists: Iterable<ConfigMap>,
): NonNullable<ConfigMap['data']> {
  if (labels['app.kubernetes.io/managed-by'] !== 'Helm') return {};
  const own = [...lists].filter(
    ({ metadata, data }) =>
      metadata?.labels?.[GROUP_LIST_LABEL] === spec.cdn && data?.['release'] === labels[RELEASE_LABEL],
  );
  // While the release's objects are renamed, it has two lists.
  return (own.length === 1 ? own[0]?.data : undefined) ?? {};
}

/** Returns the `SETTINGS_HASH` that a group's release asks for. It is undefined without `groupsAsObjects`. */
export const wantedSettings = (group: Group, lists: Iterable<ConfigMap>): string | undefined =>
  listOf(group, lists)['settings'];

/** Returns true if the chart has created a group, and its release has replaced it with others that all exist. */
export function isDropped(
  group: Group,
  lists: Iterable<ConfigMap>,
  groups: { get(key: string): Group | undefined },
): boolean {
  const {
    metadata: { name, namespace, annotations = {} },
    spec,
  } = group;
  const { hash, names = '' } = listOf(group, lists);
  if (hash === undefined || annotations[GROUP_LIST_ANNOTATION] === hash) return false;
  // A list counts only once its groups have been applied: the API server or the Job may refuse them.
  return names.split(' ').every((listed) => {
    const other = groups.get(`${namespace}/${listed}`);
    return (
      listed !== name &&
      other?.spec.cdn === spec.cdn &&
      other.metadata.deletionTimestamp === undefined &&
      other.metadata.annotations?.[GROUP_LIST_ANNOTATION] === hash
    );
  });
}
