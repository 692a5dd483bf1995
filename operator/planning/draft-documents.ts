import { type AssignmentDocument, encodeAssignment, sameContent } from '../../common/assignment/document.ts';
import type { Ownership } from '../../common/assignment/handover.ts';
import type { Plan } from '../../common/assignment/plan.ts';
import type { CachegroupName, GroupName } from '../../common/ids.ts';
import { byByteOrder } from '../../common/strings.ts';
import type { PlanFacts } from './group-facts.ts';

/** The content that all documents of one revision share. */
export type SharedContent = Pick<AssignmentDocument, 'cdn' | 'groups' | 'handovers' | 'failovers'>;

/** `addresses`: only members' addresses have changed. `failover`: a group must take over immediately. */
export type ChangeKind = 'none' | 'addresses' | 'assignment' | 'failover';

export function sharedContent(facts: PlanFacts, plan: Plan, { owners, pending }: Ownership): SharedContent {
  const owned = new Map<GroupName, CachegroupName[]>(facts.groups.map(({ name }) => [name, []]));
  for (const [cachegroup, names] of owners) for (const name of names) owned.get(name)?.push(cachegroup);
  return {
    cdn: facts.cdn,
    groups: [...facts.groups]
      .sort((a, b) => byByteOrder(a.name, b.name))
      .map(({ name, members }) => ({ name, cachegroups: owned.get(name) ?? [], members })),
    handovers: pending.map(({ cachegroup, from, to }) => ({ cachegroup, from, to })),
    failovers: plan.failovers,
  };
}

/**
 * Returns the kind of change that needs a new revision, if any. A stored document that is merely older needs
 * none. A document of this revision that was edited by hand does, because monitors refuse a different
 * document with the same number.
 *
 * @param planned the documents of the current revision
 * @param current the number of that revision, and whether the owners have changed since
 */
export function classifyChange(
  draft: SharedContent,
  planned: ReadonlyMap<GroupName, AssignmentDocument>,
  { documents, groups }: PlanFacts,
  current: { readonly revision: number; readonly ownersChanged: boolean },
): ChangeKind {
  const { revision } = current;
  // Documents of paused groups are not rewritten, so no group would get a new revision.
  if (groups.every(({ state }) => state === 'paused')) return 'none';
  const [any] = planned.values();
  if (any === undefined || any.revision !== revision) return 'assignment';
  if (hasNewFailovers(draft, any)) return 'failover';
  if (current.ownersChanged) return 'assignment';
  for (const { name, redundancy, state } of groups) {
    if (state === 'paused') continue;
    // A group that was paused has no document of this revision yet. It gets the same as the others.
    const known = planned.get(name) ?? { ...any, group: name, redundancy };
    if (known.redundancy !== redundancy) return 'assignment';
    const read = documents.get(name) ?? known;
    if (read !== known && read.revision === revision && !sameContent(read, known)) return 'assignment';
  }
  if (textOf(draft) === textOf(any)) return 'none';
  return textOf(withoutAddresses(draft)) === textOf(withoutAddresses(any)) ? 'addresses' : 'assignment';
}

function hasNewFailovers({ failovers }: SharedContent, planned: SharedContent): boolean {
  const known = new Map(planned.failovers.map(({ cachegroup, standIn }) => [cachegroup, standIn]));
  return failovers.some(({ cachegroup, standIn }) => known.get(cachegroup) !== standIn);
}

const textOf = (content: SharedContent): string =>
  encodeAssignment({ ...content, version: 1, revision: 1, group: '' as GroupName, redundancy: 'All' });

const withoutAddresses = (content: SharedContent): SharedContent => ({
  ...content,
  groups: content.groups.map((group) => ({
    ...group,
    members: group.members.map((member) => ({ ...member, host: '', port: 0 })),
  })),
});
