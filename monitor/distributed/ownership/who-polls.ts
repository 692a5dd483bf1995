import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import type { Polling } from '../../history/causes/moves.ts';
import { someNames } from '../../history/causes/texts.ts';
import { OWN_SITE, siteOfGroup } from '../verdicts/other-sites.ts';
import type { OwnershipConfig } from './cache-ownership.ts';
import type { Responsibility } from './responsibility.ts';

export interface WhoPollsInput {
  readonly config: Pick<OwnershipConfig, 'assignment' | 'sites'>;
  readonly cachegroups: Iterable<CachegroupName>;
  readonly responsibility: Pick<Responsibility, 'groupsOf'>;
  /** The groups whose cachegroups the others poll without a new assignment. */
  readonly silentGroups: ReadonlySet<GroupName>;
  readonly silenceMs: (group: GroupName) => number;
  /** The time since this process started. */
  readonly uptimeMs: number;
  /** Empty without sites. */
  readonly ownSite: string;
}

/**
 * Returns who polls each cachegroup, whichever mechanism has decided it: the assignment, a silent group or a
 * takeover between sites. A cachegroup whose group has no members keeps its entry in `before`.
 */
export function whoPolls(input: WhoPollsInput, before: ReadonlyMap<string, Polling>): Map<string, Polling> {
  const { config, responsibility, silentGroups, silenceMs, uptimeMs, ownSite } = input;
  const { group: own, groups, handovers, failovers } = config.assignment;
  const sites = new Set(groups.flatMap(({ name, isSite }) => (isSite ? [name] : [])));
  const staffed = groups.flatMap(({ name, members }) => (name === own || members.length > 0 ? [name] : []));
  const heard = staffed.filter((name) => !sites.has(name) && !silentGroups.has(name)).sort();
  const silences = new Map(groups.map(({ name }) => [name, silenceMs(name)]));
  const silentFor = (ms: number, homes: readonly GroupName[]): boolean =>
    homes.every((home) => (silences.get(home) ?? 0) >= ms);
  const handoverOf = new Map(handovers.map((one) => [one.cachegroup, one]));
  const failoverOf = new Map(failovers.map((one) => [one.cachegroup, one]));
  const siteText = (site: GroupName): string => `site ${site === OWN_SITE ? ownSite : siteOfGroup(site)}`;
  const nameOf = (group: GroupName): string => (sites.has(group) ? siteText(group) : group);

  const pollingOf = (cachegroup: CachegroupName): Polling | undefined => {
    const owners = responsibility.groupsOf(cachegroup);
    const names = owners.map(nameOf).sort();
    const pollingSites = owners.map((owner) => (sites.has(owner) ? owner : OWN_SITE));
    const homeSites = config.sites?.placements.get(cachegroup)?.homes ?? [];
    if (homeSites.length > 0 && !pollingSites.some((site) => homeSites.includes(site))) {
      const homes = homeSites.map(siteText);
      const isSilent = silentFor(config.sites?.failoverMs || Number.POSITIVE_INFINITY, homeSites);
      const cause = isSilent
        ? `no report from ${someNames(homes)}`
        : `${someNames(homes)} splits the CDN differently`;
      const groups = [...new Set(pollingSites.map(siteText))];
      return { groups, failover: { homes, cause, isOld: silentFor(uptimeMs, homeSites) } };
    }
    // The site's own document may still name a cachegroup that belongs to another site.
    const failover = failoverOf.get(cachegroup);
    const planned = failover !== undefined && owners.includes(failover.standIn) ? failover : null;
    if (owners.length > 0 && owners.every((owner) => silentGroups.has(owner))) {
      const homes = planned === null ? names : [planned.home];
      const cause = `no report from ${someNames(names)}`;
      return { groups: heard, failover: { homes, cause, isOld: silentFor(uptimeMs, owners) } };
    }
    if (planned !== null) {
      const { home, standIn } = planned;
      return { groups: [standIn], failover: { homes: [home], cause: `${home} is down`, isOld: false } };
    }
    const handover = handoverOf.get(cachegroup);
    if (handover !== undefined && owners.includes(handover.to))
      return { groups: [handover.from], next: handover.to };
    return owners.some((owner) => staffed.includes(owner)) ? { groups: names } : before.get(cachegroup);
  };

  const pollings = new Map<string, Polling>();
  for (const cachegroup of input.cachegroups) {
    const polling = pollingOf(cachegroup);
    if (polling !== undefined) pollings.set(cachegroup, polling);
  }
  return pollings;
}
