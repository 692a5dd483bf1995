import { cachegroupPlaces } from '../../../common/assignment/cachegroup-places.ts';
import { assignClosest, isUnplaced, unplacedWarning } from '../../../common/assignment/closest.ts';
import type { AssignedGroup, AssignmentDocument, GroupMember } from '../../../common/assignment/document.ts';
import { listedCachegroups } from '../../../common/assignment/listed-cachegroups.ts';
import {
  type CachegroupName,
  type CdnName,
  cachegroupName,
  type GroupName,
  groupName,
  type MonitorName,
} from '../../../common/ids.ts';
import type { Split } from '../../../common/sites/split.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { CACHEGROUPS_PREFIX } from '../../../common/snapshot/parameters.ts';
import { byByteOrder } from '../../../common/strings.ts';

/** The snapshot does not list this monitor, so its group is unknown. */
export class NotInSnapshotError extends Error {
  override readonly name = 'NotInSnapshotError';
}

/** Revision of a computed assignment: it needs none, because snapshots have an order of their own. */
export const COMPUTED_REVISION = 0;

export interface ComputedAssignment {
  readonly document: AssignmentDocument;
  /** Parameters in Traffic Ops that cannot be used as they are written. */
  readonly warnings: readonly string[];
}

/**
 * Computes the assignment from the Traffic Monitors in the monitoring config, as the Go monitor does.
 * Monitors that share a cachegroup and have this monitor's status form a group, named after that cachegroup.
 * A group polls the cachegroups that its parameter lists. The groups then take turns picking the closest of
 * the rest.
 *
 * @throws NotInSnapshotError with the Go monitor's text, if the config does not have this monitor
 */
export function computeAssignment(
  cdn: CdnName,
  config: MonitoringConfig,
  self: MonitorName,
): ComputedAssignment {
  const own = config.monitors.get(self);
  if (own === undefined || own.status === '' || own.cachegroup === '') {
    throw new NotInSnapshotError(
      `getting cachegroups to poll: unable to find status for this Traffic Monitor (${self}) in monitoring config snapshot`,
    );
  }
  const members = new Map<GroupName, GroupMember[]>();
  for (const { name, fqdn, port, cachegroup, status } of config.monitors.values()) {
    if (status !== own.status || cachegroup === '') continue;
    const group = groupName(cachegroup);
    const member = { name, host: fqdn, port };
    members.getOrInsertComputed(group, () => []).push(member);
  }
  const names = [...members.keys()].sort(byByteOrder);
  const { polled, warnings } = cachegroupsOf(names, config);
  const groups = names.map(
    (name): AssignedGroup => ({
      name,
      cachegroups: polled.get(name) ?? [],
      members: members.get(name) ?? [],
    }),
  );
  const document: AssignmentDocument = {
    version: 1,
    revision: COMPUTED_REVISION,
    cdn,
    group: groupName(own.cachegroup),
    redundancy: 'All',
    groups,
    handovers: [],
    failovers: [],
  };
  return { document, warnings };
}

/** Returns the assignment of a site of plain servers: one group, of the monitors with this one's cachegroup and status. */
export function siteAssignment(
  cdn: CdnName,
  { monitors }: MonitoringConfig,
  self: MonitorName,
  { own: group, share }: Split,
): AssignmentDocument {
  const own = monitors.get(self);
  const members = [...monitors.values()]
    .filter(({ cachegroup, status }) => cachegroup === own?.cachegroup && status === own.status)
    .map(({ name, fqdn, port }) => ({ name, host: fqdn, port }));
  return {
    version: 1,
    revision: COMPUTED_REVISION,
    cdn,
    group,
    redundancy: 'All',
    groups: [{ name: group, cachegroups: share, members }],
    handovers: [],
    failovers: [],
  };
}

/** Returns the cachegroups of each group: those that its parameter lists, and its share of the rest. */
function cachegroupsOf(
  groups: readonly GroupName[],
  config: MonitoringConfig,
): {
  readonly polled: ReadonlyMap<GroupName, readonly CachegroupName[]>;
  readonly warnings: readonly string[];
} {
  const { byGroup, warnings } = listedCachegroups(config, groups, noGroup);
  const places = cachegroupPlaces(config);
  const placed = new Set(places.map(({ name }) => name));
  const takers = groups.map((group) => ({
    name: group,
    coordinates: config.cachegroups.get(cachegroupName(group)) ?? null,
    load: [...(byGroup.get(group) ?? [])].filter((name) => placed.has(name)).length,
  }));
  const listed = new Set([...byGroup.values()].flatMap((names) => [...names]));
  const free = places.filter(({ name }) => !listed.has(name));
  const polled = new Map(
    [...assignClosest(takers, free)].map(([group, taken]) => [
      group,
      [...(byGroup.get(group) ?? []), ...taken].sort(byByteOrder),
    ]),
  );
  const unplaced = takers
    .filter(({ coordinates }) => groups.length > 1 && free.length > 0 && isUnplaced(coordinates))
    .map(({ name }) => unplacedWarning(`group "${name}"`, name));
  return { polled, warnings: [...warnings, ...unplaced] };
}

const noGroup = (parameter: string): string =>
  `parameter "${parameter}" is ignored: its name has to be ${CACHEGROUPS_PREFIX}GROUP, and GROUP must be a cachegroup that has monitors with the same status as this monitor; the cachegroups that it lists are assigned as if it did not exist; correct its name or the status of the monitors, in Traffic Ops and take a snapshot, or in the CDN file`;
