import type { AssignedGroup, AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CacheName, MonitorName } from '../../../common/ids.ts';
import { type Split, splitAmongSites } from '../../../common/sites/split.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { CachePlan } from '../../pipeline/cache-plan.ts';
import type { PollTarget } from '../../poll/poll-targets.ts';
import { developerAssignment } from '../assignment/developer.ts';
import { computeAssignment, NotInSnapshotError, siteAssignment } from '../assignment/from-snapshot.ts';
import type { Assignment } from '../assignment/offers.ts';
import { monitorUrl, type PeerPlan } from '../links/peer-targets.ts';
import type { OwnershipConfig } from '../ownership/cache-ownership.ts';
import { membersOf, Responsibility } from '../ownership/responsibility.ts';
import type { PeerPollOptions } from '../peering/peer-connection.ts';
import { planSites, type SitePlan } from '../sites/site-plan.ts';

/** The monitor cannot determine which caches it has to poll. */
export class MissingAssignmentError extends Error {
  override readonly name = 'MissingAssignmentError';
}

/** The state of the assignment file and the assignment ConfigMap. */
export interface AssignmentState {
  /** False if neither is configured. The assignment is then computed from the snapshot. */
  readonly isConfigured: boolean;
  readonly current: Assignment | null;
  /** The reason why `current` is null. */
  readonly waitingReason: string | null;
}

export interface GroupPlanInput {
  readonly snapshot: Snapshot;
  readonly assignment: AssignmentState;
  readonly self: MonitorName;
  readonly caches: CachePlan;
  readonly peerOptions: PeerPollOptions;
}

/** The part of a plan that distributed mode adds. Its peers are the other members of this monitor's group. */
export interface GroupPlan extends PeerPlan, Pick<CachePlan, 'parameters' | 'settings'> {
  /** It includes the other sites. */
  readonly assignment: Assignment;
  /** Null without the key `site`. */
  readonly sites: SitePlan | null;
  readonly ownership: OwnershipConfig;
  readonly otherGroups: readonly AssignedGroup[];
  readonly peerOptions: PeerPollOptions;
}

/** @throws MissingAssignmentError */
export function planGroups(input: GroupPlanInput): GroupPlan {
  const { snapshot, self, caches, peerOptions } = input;
  const { health, parameters, settings } = caches;
  const { site } = settings;
  const split = site && splitAmongSites(snapshot.monitoring, site.name);
  const { assignment, onlyCaches, warnings } = chooseAssignment(input, split);
  const sites = split && planSites(assignment.document, split, site.failoverMs);
  const { document } = sites ?? assignment;
  const { peerIntervalMs } = parameters;
  return {
    assignment: { ...assignment, document },
    sites,
    parameters,
    settings,
    peerOptions,
    ownership: {
      assignment: document,
      onlyCaches,
      sites: sites?.takeover ?? null,
      monitoredCaches: health.monitoredCaches,
      // A developer's monitor never takes over other caches.
      groupFailoverMs: onlyCaches === null ? settings.groupFailoverMs : 0,
      peerIntervalMs,
      handoverTimeoutMs: settings.handoverTimeoutMs,
    },
    otherGroups: document.groups.filter(({ name }) => name !== document.group),
    peers: membersOf(document).flatMap(({ name, host, port }) => {
      const url = monitorUrl(host, port);
      return name === self || url === null ? [] : [{ peer: name, url }];
    }),
    warnings: [
      ...warnings,
      ...(split?.warnings ?? []),
      ...assignmentWarnings(document, self, health.monitoredCaches),
    ],
  };
}

interface AssignmentChoice {
  readonly assignment: Assignment;
  /** The only caches that a developer's monitor polls, or null for other monitors. */
  readonly onlyCaches: ReadonlySet<CacheName> | null;
  readonly warnings: readonly string[];
}

function chooseAssignment(
  { snapshot, assignment, self, caches: { settings } }: GroupPlanInput,
  split: Split | null,
): AssignmentChoice {
  const { isConfigured, current, waitingReason } = assignment;
  const { cdn, monitoring } = snapshot;
  if (settings.developerCaches.length > 0) {
    const { document, onlyCaches, warnings } = developerAssignment(snapshot, self, settings);
    return { assignment: { document, source: 'snapshot' }, onlyCaches, warnings };
  }
  if (!isConfigured && split !== null) {
    const document = siteAssignment(cdn, monitoring, self, split);
    return { assignment: { document, source: 'snapshot' }, onlyCaches: null, warnings: [] };
  }
  if (!isConfigured) {
    try {
      const { document, warnings } = computeAssignment(cdn, monitoring, self);
      return { assignment: { document, source: 'snapshot' }, onlyCaches: null, warnings };
    } catch (error) {
      if (error instanceof NotInSnapshotError) throw new MissingAssignmentError(error.message);
      throw error;
    }
  }
  if (current === null)
    throw new MissingAssignmentError(waitingReason ?? 'no assignment document is in force');
  if (current.document.cdn !== cdn) {
    throw new MissingAssignmentError(
      `the assignment is for CDN "${current.document.cdn}", but the snapshot is for CDN "${cdn}"; correct one of them`,
    );
  }
  return { assignment: current, onlyCaches: null, warnings: [] };
}

/** Returns the problems of an assignment that is still usable. */
function assignmentWarnings(
  document: AssignmentDocument,
  self: MonitorName,
  caches: readonly MonitoredCache[],
): readonly string[] {
  const warnings: string[] = [];
  if (!membersOf(document).some(({ name }) => name === self)) {
    warnings.push(
      `this monitor, "${self}", is not among the members of its group "${document.group}": it polls for the group, but no other monitor asks it for results; add it to the members, or set short_hostname_override to its name there`,
    );
  }
  const responsibility = new Responsibility(document, self, {
    liveMembers: new Set(),
  });
  for (const cachegroup of new Set(caches.map(({ server }) => server.cachegroup))) {
    if (responsibility.isClaimed(cachegroup)) continue;
    const [group = 'nobody'] = responsibility.groupsOf(cachegroup);
    warnings.push(
      `the assignment gives cachegroup "${cachegroup}" to no group; group "${group}" polls it until a new revision assigns it`,
    );
  }
  return warnings;
}

/** Marks the caches of other groups as far, including those that this group has only taken over. */
export function markFarCaches(
  caches: readonly MonitoredCache[],
  { group, groups, failovers }: AssignmentDocument,
): readonly MonitoredCache[] {
  const own = new Set(groups.find(({ name }) => name === group)?.cachegroups);
  const far = new Set(groups.flatMap(({ cachegroups }) => cachegroups).filter((name) => !own.has(name)));
  for (const { cachegroup } of failovers) far.add(cachegroup);
  return caches.map((cache) => (far.has(cache.server.cachegroup) ? { ...cache, isFar: true } : cache));
}

export function markFarTargets(
  targets: readonly PollTarget[],
  caches: readonly MonitoredCache[],
): readonly PollTarget[] {
  const far = new Set(caches.filter(({ isFar }) => isFar).map(({ name }) => name));
  return targets.map((target) => (far.has(target.cache) ? { ...target, isFar: true } : target));
}
