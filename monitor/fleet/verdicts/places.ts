import { type CachegroupName, type GroupName, groupName } from '../../../common/ids.ts';
import { siteOfGroup } from '../../../common/sites/site-names.ts';
import type { Observer } from './roster-rows.ts';

/** What verdicts need to know of the sites. */
export interface SitesConfig {
  readonly own: GroupName;
  /** The hash of the split, and this site's cachegroups in it. */
  readonly hash: string;
  readonly share: readonly CachegroupName[];
  readonly localGroups: readonly GroupName[];
  /** The cachegroups of each other site, keyed by `groupOfSite`. */
  readonly others: ReadonlyMap<GroupName, readonly CachegroupName[]>;
}

export const NO_SITES: SitesConfig = {
  own: groupName(''),
  hash: '',
  share: [],
  localGroups: [],
  others: new Map(),
};

/** A monitor's name and place, the same at every site. */
interface Place {
  /** Its site, or its group if there are no sites. */
  readonly area: string;
  readonly group: string;
  readonly name: string;
}

export function placeOf({ group, name }: Observer, { own, others }: SitesConfig): Place {
  if (others.size === 0) return { area: group, group, name };
  const [area, fullName] = name.includes('/')
    ? [siteOfGroup(group), name]
    : [own, nameOutside({ group, name })];
  return { area, group: `${area}/${fullName.slice(0, fullName.lastIndexOf('/'))}`, name: fullName };
}

/** Returns the name of a monitor outside its site. */
export const nameOutside = ({ group, name }: { readonly group: string; readonly name: string }): string =>
  `${group}/${name}`;
