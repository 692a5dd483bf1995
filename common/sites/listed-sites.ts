import { isUnplaced, unplacedWarning } from '../assignment/closest.ts';
import { cachegroupFinder } from '../assignment/listed-cachegroups.ts';
import { type GroupName, groupName } from '../ids.ts';
import type { Coordinates, MonitoringConfig } from '../snapshot/monitoring.ts';
import { SITE_PREFIX } from '../snapshot/parameters.ts';
import { byByteOrder } from '../strings.ts';
import { nameFinder, typedNames } from '../typed-names.ts';
import { withoutCredentials, withoutCredentialsInText } from '../url-credentials.ts';

/** A site, as Traffic Ops lists it. Other sites treat it as one group of this name. */
export interface Site {
  readonly name: GroupName;
  /** Those of its cachegroup. Null if unknown, which counts as 0,0. */
  readonly coordinates: Coordinates | null;
  /** At least one, each like `https://host:port`. */
  readonly urls: readonly string[];
}

export interface ListedSites {
  /** Sorted by name. */
  readonly sites: readonly Site[];
  /** Parameters that cannot be used as they are written. */
  readonly warnings: readonly string[];
}

/** Reads the parameters `distributed_polling.site.NAME`. A site without a usable URL is left out. */
export function listedSites(
  config: Pick<MonitoringConfig, 'parameters' | 'cachegroups' | 'caches'>,
): ListedSites {
  const findCachegroup = cachegroupFinder(config);
  const found = new Map<GroupName, Site & { readonly urls: string[] }>();
  const warnings: string[] = [];
  for (const [parameter, value] of config.parameters) {
    if (!parameter.toLowerCase().startsWith(SITE_PREFIX)) continue;
    const typedName = parameter.slice(SITE_PREFIX.length).trim();
    const typed = typedNames(String(value));
    const urls = typedName === '' ? [] : typed.flatMap((text) => originOf(text) ?? []);
    const invalid = typed.filter((text) => originOf(text) === null);
    if (urls.length === 0 || invalid.length > 0) warnings.push(badUrls(parameter, invalid, urls.length > 0));
    if (urls.length === 0) continue;
    const cachegroup = findCachegroup(typedName);
    const coordinates = (cachegroup && config.cachegroups.get(cachegroup)) || null;
    if (coordinates === null) warnings.push(noPlace(parameter, typedName));
    const name = groupName(cachegroup ?? typedName);
    if (isUnplaced(coordinates)) warnings.push(unplacedWarning(`site "${name}"`, name));
    const site = found.getOrInsertComputed(name, () => ({ name, coordinates, urls: [] }));
    for (const url of urls) if (!site.urls.includes(url)) site.urls.push(url);
  }
  return { sites: [...found.values()].sort((a, b) => byByteOrder(a.name, b.name)), warnings };
}

/** Returns the hosts at which other sites reach a site. Its certificate must name them. */
export function hostsOfSite(sites: readonly Site[], name: string): string[] {
  const listed = nameFinder(sites.map((site) => site.name))(name);
  const urls = sites.find((site) => site.name === listed)?.urls ?? [];
  return [...new Set(urls.map((url) => new URL(url).hostname.replace(/^\[|\]$/g, '')))];
}

/** Returns null unless the text is an https URL with nothing but a host and a port. */
function originOf(text: string): string | null {
  const url = URL.parse(text);
  const isPlain = url?.protocol === 'https:' && url.port !== '0' && url.href === `${url.origin}/`;
  return isPlain ? url.origin : null;
}

function badUrls(parameter: string, invalid: readonly string[], hasOthers: boolean): string {
  // The list was also split at the commas and spaces in a password.
  const shown = typedNames(withoutCredentialsInText(invalid.join()))
    .map((text) => JSON.stringify(withoutCredentials(text)))
    .join(', ');
  const problem =
    invalid.length > 0 ? `has URLs that are not https://HOST:PORT: ${shown}` : 'lacks a name or a URL';
  const effect = hasOthers
    ? 'its other URLs are used'
    : 'the site is ignored, and the others poll its cachegroups';
  return `parameter "${parameter}" ${problem}; ${effect}; correct it in Traffic Ops and take a snapshot, or in the CDN file`;
}

const noPlace = (parameter: string, name: string): string =>
  `parameter "${parameter}": the snapshot has no cachegroup "${name}" with coordinates; the site counts as being at 0,0, and may get cachegroups that are far away; name the site after a cachegroup that has a server in this CDN`;
