import { assign } from '../../common/assignment/assign.ts';
import type { CachegroupPlace, GroupPlace } from '../../common/assignment/closest.ts';
import type { AssignmentDocument, Failover, GroupMember } from '../../common/assignment/document.ts';
import { isOnDuty } from '../../common/assignment/group-activity.ts';
import { type GroupProgress, type Ownership, planHandover } from '../../common/assignment/handover.ts';
import type { CachegroupName, CdnName, GroupName } from '../../common/ids.ts';

export interface LocalGroup extends GroupPlace {
  readonly members: readonly GroupMember[];
}

/** The observed state of a group. */
export interface ObservedGroup {
  readonly live: boolean;
  /** The highest revision for which every live member polls its whole share, or null if there is none yet. */
  readonly polledRevision: number | null;
}

export interface OperatorTimes {
  /**
   * Other groups take over the cachegroups of a group that has been down this long. It gets them back once it
   * has been live for `failbackAfterMs`.
   */
  readonly failoverAfterMs: number;
  readonly failbackAfterMs: number;
  /** A new owner counts as polling after this long, even if it has not reported so. */
  readonly handoverTimeoutMs: number;
}

export interface ReconcileResult {
  /** The next revision's documents by group, or null if nothing has changed. */
  readonly documents: ReadonlyMap<GroupName, AssignmentDocument> | null;
  /** One human-readable line per event. */
  readonly messages: readonly string[];
}

interface GroupActivity {
  wasOnDuty: boolean;
  live: boolean;
  sinceMs: number;
}

/**
 * Replaces the operator for local processes without a cluster: plans who polls what, and runs two-step
 * handovers.
 */
export class LocalOperator {
  readonly #groups: readonly LocalGroup[];
  readonly #cachegroups: readonly CachegroupPlace[];
  readonly #cdn: CdnName;
  readonly #times: OperatorTimes;
  readonly #activities: Map<GroupName, GroupActivity>;
  #homes: ReadonlyMap<CachegroupName, GroupName> = new Map();
  #planned: ReadonlyMap<CachegroupName, GroupName> = new Map();
  #ownership: Ownership = { revision: 0, owners: new Map(), pending: [] };

  constructor(
    cdn: CdnName,
    groups: readonly LocalGroup[],
    cachegroups: readonly CachegroupPlace[],
    times: OperatorTimes,
  ) {
    this.#cdn = cdn;
    this.#groups = groups;
    this.#cachegroups = cachegroups;
    this.#times = times;
    this.#activities = new Map(groups.map(({ name }) => [name, { wasOnDuty: true, live: true, sinceMs: 0 }]));
  }

  /** Returns the changes that the groups' state requires. `nowMs` is monotonic. */
  reconcile(observed: ReadonlyMap<GroupName, ObservedGroup>, nowMs: number): ReconcileResult {
    const messages = this.#updateActivity(observed, nowMs);
    const { homes, owners, failovers } = assign({
      groups: this.#groups.map(({ name, coordinates }) => ({
        name,
        coordinates,
        strategy: 'closest',
        claims: [],
        excludes: [],
        onDuty: this.#activities.get(name)?.wasOnDuty ?? false,
      })),
      cachegroups: this.#cachegroups,
      previous: this.#homes.size === 0 ? null : { homes: this.#homes, owners: this.#planned },
    });
    this.#homes = homes;
    this.#planned = owners;
    const { handoverTimeoutMs } = this.#times;
    const progress = new Map<GroupName, GroupProgress>(
      [...observed].map(([name, { live, polledRevision }]) => [
        name,
        { live, polledRevision, handoverTimeoutMs },
      ]),
    );
    const { next, changed } = planHandover({ current: this.#ownership, desired: owners, progress, nowMs });
    if (!changed) return { documents: null, messages };
    messages.push(...movesBetween(this.#ownership, next));
    this.#ownership = next;
    return { documents: this.#documents(failovers), messages };
  }

  #updateActivity(observed: ReadonlyMap<GroupName, ObservedGroup>, nowMs: number): string[] {
    const messages: string[] = [];
    for (const [name, activity] of this.#activities) {
      const live = observed.get(name)?.live ?? false;
      if (live !== activity.live) Object.assign(activity, { live, sinceMs: nowMs });
      const onDuty = isOnDuty(activity, this.#times, nowMs);
      if (onDuty === activity.wasOnDuty) continue;
      activity.wasOnDuty = onDuty;
      messages.push(
        onDuty ? `group ${name} polls its caches again` : `group ${name} is down: others poll its caches`,
      );
    }
    return messages;
  }

  #documents(failovers: readonly Failover[]): ReadonlyMap<GroupName, AssignmentDocument> {
    const { revision, owners, pending } = this.#ownership;
    const groups = this.#groups.map(({ name, members }) => ({
      name,
      members,
      cachegroups: [...owners].filter(([, names]) => names.includes(name)).map(([cachegroup]) => cachegroup),
    }));
    const handovers = pending.map(({ cachegroup, from, to }) => ({ cachegroup, from, to }));
    return new Map(
      groups.map(({ name }) => [
        name,
        {
          version: 1,
          revision,
          cdn: this.#cdn,
          group: name,
          redundancy: 'All',
          groups,
          handovers,
          failovers,
        },
      ]),
    );
  }
}

/**
 * Describes which cachegroups each group gains and loses. The first revision is skipped, as everything is
 * new.
 */
function movesBetween(before: Ownership, after: Ownership): string[] {
  if (before.revision === 0) return [];
  const changes = new Map<string, CachegroupName[]>();
  const note = (what: string, cachegroup: CachegroupName): void => {
    changes.set(what, [...(changes.get(what) ?? []), cachegroup]);
  };
  for (const [cachegroup, now] of after.owners) {
    const old = before.owners.get(cachegroup) ?? [];
    for (const group of now) if (!old.includes(group)) note(`${group} starts to poll`, cachegroup);
    for (const group of old) if (!now.includes(group)) note(`${group} stops polling`, cachegroup);
  }
  return [...changes].map(
    ([what, cachegroups]) => `revision ${after.revision}: ${what} ${cachegroups.toSorted().join(', ')}`,
  );
}
