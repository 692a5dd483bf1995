import { createHash } from 'node:crypto';
import { cachegroupPlaces } from '../assignment/cachegroup-places.ts';
import { distanceKm, placeAt } from '../assignment/closest.ts';
import { listedCachegroups } from '../assignment/listed-cachegroups.ts';
import { type CachegroupName, type GroupName, groupName } from '../ids.ts';
import type { MonitoringConfig } from '../snapshot/monitoring.ts';
import { CACHEGROUPS_PREFIX, SITE_PREFIX } from '../snapshot/parameters.ts';
import { byByteOrder, stableHash } from '../strings.ts';
import { nameFinder } from '../typed-names.ts';
import { listedSites, type Site } from './listed-sites.ts';

/** The sites of one cachegroup. */
export interface Placement {
  /** The sites that it is pinned to, or else the nearest one. */
  readonly homes: readonly GroupName[];
  /** The other sites, nearest first. */
  readonly backups: readonly GroupName[];
}

/** How the sites share a CDN, seen from one of them. All but `own`, `isListed` and `share` is the same for all. */
export interface Split {
  /** This site's name, spelled as Traffic Ops does. */
  readonly own: GroupName;
  readonly isListed: boolean;
  /** The listed sites, sorted by name. */
  readonly sites: readonly Site[];
  /** Has every cachegroup with caches to monitor. */
  readonly placements: ReadonlyMap<CachegroupName, Placement>;
  /** The cachegroups of this site, sorted. All of them if no site is listed, and none if only others are. */
  readonly share: readonly CachegroupName[];
  /** Sites with the same hash agree on who polls what, and on who takes over. */
  readonly hash: string;
  /** Problems that an administrator should correct. */
  readonly warnings: readonly string[];
}

/** Gives each cachegroup to its nearest site. It depends only on the snapshot, so sites need not negotiate. */
export function splitAmongSites(config: MonitoringConfig, site: string): Split {
  const { sites, warnings } = listedSites(config);
  const names = sites.map(({ name }) => name);
  const listed = nameFinder(names)(site);
  const own = listed ?? groupName(site);
  const pins = listedCachegroups(config, names, noSite);
  const placed = sites.map(({ name, coordinates }) => ({ name, place: placeAt(coordinates) }));
  const cachegroups = cachegroupPlaces(config).sort((a, b) => byByteOrder(a.name, b.name));
  const placements = new Map(
    cachegroups.map(({ name: cachegroup, coordinates }): [CachegroupName, Placement] => {
      const to = placeAt(coordinates);
      // Whole metres, because the last digits of a distance may differ between processors.
      const nearest = placed
        .map(({ name, place }) => ({
          name,
          metres: Math.round(1000 * distanceKm(place, to)),
          rank: stableHash(`${name}/${cachegroup}`),
        }))
        .sort((a, b) => a.metres - b.metres || a.rank - b.rank)
        .map(({ name }) => name);
      const pinned = nearest.filter((name) => pins.byGroup.get(name)?.has(cachegroup));
      const homes = pinned.length > 0 ? pinned : [nearest[0] ?? own];
      return [cachegroup, { homes, backups: nearest.filter((name) => !homes.includes(name)) }];
    }),
  );
  return {
    own,
    isListed: listed !== null,
    sites,
    placements,
    share: shareOf(own, placements),
    hash: createHash('sha256')
      .update(JSON.stringify([...placements]))
      .digest('hex')
      .slice(0, 12),
    warnings: [...warnings, ...pins.warnings, ...(listed === null ? [notListed(own, sites.length)] : [])],
  };
}

/** Returns the cachegroups of a site, sorted. */
export const shareOf = (site: GroupName, placements: Split['placements']): CachegroupName[] =>
  [...placements].flatMap(([cachegroup, { homes }]) => (homes.includes(site) ? [cachegroup] : []));

const noSite = (parameter: string): string =>
  `parameter "${parameter}" is ignored: its name has to be ${CACHEGROUPS_PREFIX}SITE, and a parameter ${SITE_PREFIX}SITE must list that site; the cachegroups that it lists go to their nearest sites; correct its name in Traffic Ops and take a snapshot, or in the CDN file`;

const notListed = (site: GroupName, sites: number): string =>
  `the snapshot does not list this site, "${site}": ${sites === 0 ? 'it polls the whole CDN' : 'it has no cachegroups of its own, and gets its verdicts from the listed sites'}; add the parameter ${SITE_PREFIX}${site} to the monitors' profile in Traffic Ops and take a snapshot, or to the CDN file`;
