import { assignClosestInSteps } from '../../common/assignment/closest.ts';
import type { AssignedGroup, AssignmentDocument, GroupMember } from '../../common/assignment/document.ts';
import { byByteOrder } from '../../common/byte-order.ts';
import {
  type CachegroupName,
  type CdnName,
  cachegroupName,
  type GroupName,
  groupName,
  type MonitorName,
} from '../../common/ids.ts';
import { cachegroupPlaces } from '../../common/traffic-ops/cachegroup-places.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { finish, type Work } from '../../common/work.ts';
import { listedCachegroups } from './listed-cachegroups.ts';

/** The snapshot does not say what this monitor has to poll. */
export class NotInSnapshotError extends Error {
  override readonly name = 'NotInSnapshotError';
}

/** Revision of a computed assignment: it needs none, because snapshots have an order of their own. */
export const COMPUTED_REVISION = 0;

/** What `computeAssignment` finds out. */
export interface ComputedAssignment {
  readonly document: AssignmentDocument;
  /** For people: what in Traffic Ops cannot be used as it is written. */
  readonly warnings: readonly string[];
}

/** The document of `computeAssignment`, without its warnings. */
export function assignmentOfSnapshot(
  cdn: CdnName,
  config: MonitoringConfig,
  self: MonitorName,
): AssignmentDocument {
  return computeAssignment(cdn, config, self).document;
}

/**
 * Computes who polls what from the Traffic Monitors of the monitoring config, as the Go monitor does:
 * reference 7.1 and 7.6. Monitors of the same cachegroup that have this monitor's status form a group, which
 * has the name of the cachegroup. A group polls the cachegroups that its parameter lists. For those that no
 * parameter lists, the groups take turns, and each takes the closest one.
 *
 * @throws NotInSnapshotError if the config does not have this monitor; the text is Go's
 */
export function computeAssignment(
  cdn: CdnName,
  config: MonitoringConfig,
  self: MonitorName,
): ComputedAssignment {
  return finish(computeAssignmentInSteps(cdn, config, self));
}

export function* computeAssignmentInSteps(
  cdn: CdnName,
  config: MonitoringConfig,
  self: MonitorName,
): Work<ComputedAssignment> {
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
    const others = members.get(group);
    if (others === undefined) members.set(group, [member]);
    else others.push(member);
  }
  const names = [...members.keys()].sort(byByteOrder);
  const { polled, warnings } = yield* cachegroupsOf(names, config);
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

/** Group → what it polls: the cachegroups that its parameter lists, and its share of those that none lists. */
function* cachegroupsOf(
  groups: readonly GroupName[],
  config: MonitoringConfig,
): Work<{
  readonly polled: ReadonlyMap<GroupName, readonly CachegroupName[]>;
  readonly warnings: readonly string[];
}> {
  const { byGroup, warnings } = listedCachegroups(config, groups);
  yield;
  const places = cachegroupPlaces(config);
  const placed = new Set(places.map(({ name }) => name));
  const takers = groups.map((group) => ({
    name: group,
    coordinates: config.cachegroups.get(cachegroupName(group)) ?? null,
    load: [...(byGroup.get(group) ?? [])].filter((name) => placed.has(name)).length,
  }));
  const listed = new Set([...byGroup.values()].flatMap((names) => [...names]));
  const free = places.filter(({ name }) => !listed.has(name));
  yield;
  const polled = new Map(
    [...(yield* assignClosestInSteps(takers, free))].map(([group, taken]) => [
      group,
      [...(byGroup.get(group) ?? []), ...taken].sort(byByteOrder),
    ]),
  );
  return { polled, warnings };
}
