import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/traffic-ops/monitoring.ts';
import { finish, type Work } from '../../common/work.ts';
import type { MonitorSettings } from '../config/settings.ts';
import type { Assignment } from '../groups/assignment-in-force.ts';
import { developerAssignment } from '../groups/developer-assignment.ts';
import type { Responsibility } from '../groups/responsibility.ts';
import { computeAssignmentInSteps, NotInSnapshotError } from '../groups/snapshot-assignment.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { AssignmentSources } from './assignment-sources.ts';

/** It is not known what this monitor has to poll. */
export class AssignmentMissing extends Error {
  override readonly name = 'AssignmentMissing';
}

/** The assignment to use, and how it was chosen. */
export interface AssignmentChoice {
  readonly assignment: Assignment;
  /** The only caches that a developer's monitor polls; null: all in its share. */
  readonly onlyCaches: ReadonlySet<CacheName> | null;
  /** For people: what in Traffic Ops or the settings cannot be used as it is written. */
  readonly warnings: readonly string[];
}

/**
 * The assignment to use with a snapshot: the document in force, or if none are used the snapshot's own.
 *
 * @throws AssignmentMissing
 */
export const assignmentFor = (...args: Parameters<typeof assignmentInSteps>): AssignmentChoice =>
  finish(assignmentInSteps(...args));

export function* assignmentInSteps(
  snapshot: Snapshot,
  { areUsed, inForce, waitsFor }: Pick<AssignmentSources, 'areUsed' | 'inForce' | 'waitsFor'>,
  self: MonitorName,
  settings: Pick<MonitorSettings, 'developerCaches' | 'developerMonitor'>,
): Work<AssignmentChoice> {
  const { cdn, monitoring } = snapshot;
  if (settings.developerCaches.length > 0) {
    const { document, onlyCaches, warnings } = developerAssignment(snapshot, self, settings);
    return { assignment: { document, source: 'snapshot' }, onlyCaches, warnings };
  }
  if (!areUsed) {
    try {
      const { document, warnings } = yield* computeAssignmentInSteps(cdn, monitoring, self);
      return { assignment: { document, source: 'snapshot' }, onlyCaches: null, warnings };
    } catch (error) {
      if (error instanceof NotInSnapshotError) throw new AssignmentMissing(error.message);
      throw error;
    }
  }
  if (inForce === null) throw new AssignmentMissing(waitsFor ?? 'no assignment document is in force');
  if (inForce.document.cdn !== cdn) {
    throw new AssignmentMissing(
      `the assignment is for CDN "${inForce.document.cdn}", the snapshot is of CDN "${cdn}"; correct one of them`,
    );
  }
  return { assignment: inForce, onlyCaches: null, warnings: [] };
}

/** What looks wrong in an assignment that is used all the same, for people. */
export function assignmentWarnings(
  document: AssignmentDocument,
  self: MonitorName,
  subjects: readonly MonitoredCache[],
  responsibility: Responsibility,
): readonly string[] {
  const warnings: string[] = [];
  const members = document.groups.find(({ name }) => name === document.group)?.members ?? [];
  if (!members.some(({ name }) => name === self)) {
    warnings.push(
      `this monitor, "${self}", is not among the members of its group "${document.group}": it polls for the group, but no other monitor asks it for results; add it to the members, or set short_hostname_override to its name there`,
    );
  }
  const cachegroups = new Set(subjects.map(({ server }) => server.cachegroup));
  for (const cachegroup of cachegroups) {
    if (responsibility.isClaimed(cachegroup)) continue;
    const [group = 'nobody'] = responsibility.groupsOf(cachegroup);
    warnings.push(
      `the assignment gives cachegroup "${cachegroup}" to no group; group "${group}" polls it until a new revision assigns it`,
    );
  }
  return warnings;
}
