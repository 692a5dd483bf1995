/** Another site appears as one group, whose only members are its URLs. */

import { type GroupName, groupName } from '../ids.ts';

const SUFFIX = ' (site)';

/** Returns the name of the group that stands for another site. A group of this site may have the site's name. */
export const groupOfSite = (site: string, localGroups: readonly string[]): GroupName =>
  groupName(localGroups.includes(site) ? site + SUFFIX : site);

export const siteOfGroup = (group: string): GroupName =>
  groupName(group.endsWith(SUFFIX) ? group.slice(0, -SUFFIX.length) : group);

/** Returns true for a site's URL, which is also its name as a member. Monitors of this site have http URLs. */
export const isSiteUrl = (url: string): boolean => url.startsWith('https://');
