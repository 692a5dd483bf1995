import type { AssignedGroup, AssignmentDocument, GroupMember } from '../../../common/assignment/document.ts';
import { type GroupName, monitorName } from '../../../common/ids.ts';
import { groupOfSite } from '../../../common/sites/site-names.ts';
import { type Split, shareOf } from '../../../common/sites/split.ts';
import type { SitePlacements } from '../ownership/takeovers.ts';
import { OWN_SITE } from '../reports/other-sites.ts';
import type { SitesConfig } from '../verdicts/places.ts';

/** The part of a plan that sites add. */
export interface SitePlan {
  /** The site's own assignment, limited to its share, and one group for each other site. */
  readonly document: AssignmentDocument;
  readonly split: Split;
  readonly verdicts: SitesConfig;
  readonly takeover: SitePlacements;
}

/** The split decides which site polls a cachegroup. The document only decides which of this site's groups does. */
export function planSites(local: AssignmentDocument, split: Split, failoverMs: number): SitePlan {
  const { own, hash, share } = split;
  const localGroups = local.groups.map(({ name }) => name);
  const groupOf = (site: GroupName): GroupName => (site === own ? OWN_SITE : groupOfSite(site, localGroups));
  const unassigned = new Set(share);
  const isInShare = new Set(share);
  const groups = local.groups.map((group): AssignedGroup => {
    for (const cachegroup of group.cachegroups) unassigned.delete(cachegroup);
    return { ...group, cachegroups: group.cachegroups.filter((one) => isInShare.has(one)) };
  });
  const others = split.sites
    .filter(({ name }) => name !== own)
    .map(
      ({ name, urls }): AssignedGroup => ({
        name: groupOf(name),
        isSite: true,
        // A cachegroup that is pinned to both sites must stay unassigned, so that one of this site's groups takes it.
        cachegroups: shareOf(name, split.placements).filter((one) => !unassigned.has(one)),
        members: urls.map(memberAt),
      }),
    );
  const placements = new Map(
    [...split.placements].map(([cachegroup, { homes, backups }]) => [
      cachegroup,
      { homes: homes.map(groupOf), backups: backups.map(groupOf) },
    ]),
  );
  return {
    document: { ...local, groups: [...groups, ...others] },
    split,
    verdicts: {
      own,
      hash,
      share,
      localGroups,
      others: new Map(others.map((one) => [one.name, one.cachegroups])),
    },
    takeover: { others: others.map(({ name }) => name), placements, failoverMs },
  };
}

function memberAt(url: string): GroupMember {
  const { hostname, port } = new URL(url);
  return { name: monitorName(url), host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 443) };
}
