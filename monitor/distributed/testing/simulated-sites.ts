/** Turns each group of a simulated CDN into a site. */
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { type GroupName, groupName } from '../../../common/ids.ts';
import { shareOf } from '../../../common/sites/split.ts';
import { planSites, type SitePlan } from '../sites/site-plan.ts';
import type { World } from './world.ts';

/** Returns the plan of a monitor. All sites give their groups the same names. */
export function sitePlanOf(
  cdn: World,
  { groups, ...rest }: AssignmentDocument,
  site: GroupName,
  monitor: string,
): SitePlan {
  const names = groups.map(({ name }) => name);
  const placements = new Map(
    groups.flatMap(({ name: home, cachegroups }) => {
      const backups = names
        .filter((name) => name !== home)
        .sort((a, b) => cdn.roundTripMs(home, a) - cdn.roundTripMs(home, b));
      return cachegroups.map((cachegroup) => [cachegroup, { homes: [home], backups }] as const);
    }),
  );
  const share = shareOf(site, placements);
  const members = groups.find(({ name }) => name === site)?.members ?? [];
  const count = Math.min(cdn.groupsPerSite, members.length);
  const local = Array.from({ length: count }, (_, index) => ({
    name: groupName(`group-${index}`),
    cachegroups: share.filter((_, at) => at % count === index),
    members: members.filter((_, at) => at % count === index),
  }));
  const group = local.find((one) => one.members.some(({ name }) => name === monitor))?.name ?? site;
  const sites = names.map((name) => ({ name, coordinates: null, urls: [`https://${name}`] }));
  const split = { own: site, isListed: true, sites, placements, share, hash: 'same', warnings: [] };
  return planSites({ ...rest, group, groups: local }, split, cdn.rules.groupFailoverMs);
}
