import type { CachegroupName, GroupName } from '../ids.ts';
import type { MonitoringConfig } from '../snapshot/monitoring.ts';
import { CACHEGROUPS_PREFIX, SITE_PREFIX } from '../snapshot/parameters.ts';
import { nameFinder, typedNames } from '../typed-names.ts';

/** The prefix of all parameters about distributed mode. */
const PREFIX = 'distributed_polling.';

/** The cachegroups that the parameters of the monitors' profile assign explicitly. */
export interface ListedCachegroups {
  /** Groups without a list have no entry. */
  readonly byGroup: ReadonlyMap<GroupName, ReadonlySet<CachegroupName>>;
  /** Warnings about names that do not exist. */
  readonly warnings: readonly string[];
}

type Config = Pick<MonitoringConfig, 'parameters' | 'cachegroups' | 'caches'>;

/** Returns a function that looks up a user's spelling of a cachegroup. */
export const cachegroupFinder = ({
  cachegroups,
  caches,
}: Config): ((typed: string) => CachegroupName | null) =>
  nameFinder([...cachegroups.keys(), ...[...caches.values()].map(({ cachegroup }) => cachegroup)]);

/**
 * Reads the parameters `distributed_polling.cachegroups.GROUP`.
 *
 * @param groups the groups that have monitors, or the sites
 * @param noGroup returns the warning for a parameter that names none of them
 */
export function listedCachegroups(
  config: Config,
  groups: Iterable<GroupName>,
  noGroup: (parameter: string) => string,
): ListedCachegroups {
  const findGroup = nameFinder(groups);
  const findCachegroup = cachegroupFinder(config);
  const byGroup = new Map<GroupName, Set<CachegroupName>>();
  const warnings: string[] = [];
  for (const [parameter, value] of config.parameters) {
    const lowerCase = parameter.toLowerCase();
    if (!lowerCase.startsWith(PREFIX) || lowerCase.startsWith(SITE_PREFIX)) continue;
    const isList = lowerCase.startsWith(CACHEGROUPS_PREFIX);
    const group = isList ? findGroup(parameter.slice(CACHEGROUPS_PREFIX.length).trim()) : null;
    if (group === null) {
      warnings.push(noGroup(parameter));
      continue;
    }
    const listed = byGroup.get(group) ?? new Set();
    const unknown: string[] = [];
    // Traffic Ops sends a value that has only digits as a number.
    for (const typed of typedNames(String(value))) {
      const cachegroup = findCachegroup(typed);
      if (cachegroup === null) unknown.push(typed);
      else listed.add(cachegroup);
    }
    if (listed.size > 0) byGroup.set(group, listed);
    if (unknown.length > 0) warnings.push(noCachegroups(parameter, unknown));
  }
  return { byGroup, warnings };
}

const noCachegroups = (parameter: string, names: readonly string[]): string =>
  `parameter "${parameter}" lists cachegroups that this CDN does not have: ${names.map((name) => `"${name}"`).join(', ')}; they are ignored, the others in the list are used; correct it in Traffic Ops and take a snapshot, or in the CDN file`;
