import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import { siteOfGroup } from '../../../common/sites/site-names.ts';
import type { OwnershipConfig } from '../../fleet/ownership/cache-ownership.ts';
import { type Responsibility, type Takeover, takeoverText } from '../../fleet/ownership/responsibility.ts';
import { OWN_SITE } from '../../fleet/reports/other-sites.ts';
import type { Polling } from './moves.ts';
import { someNames } from './texts.ts';

export interface WhoPollsInput {
  readonly config: Pick<OwnershipConfig, 'assignment'>;
  readonly cachegroups: Iterable<CachegroupName>;
  readonly responsibility: Pick<Responsibility, 'ownersOf'>;
  readonly takeovers: ReadonlyMap<CachegroupName, Takeover>;
  readonly silenceMs: (group: GroupName) => number;
  /** The time since this process started. */
  readonly uptimeMs: number;
  /** Empty without sites. */
  readonly ownSite: string;
}

/**
 * Returns who polls each cachegroup, by the assignment or by a takeover. A cachegroup whose group has no members keeps
 * its entry in `before`.
 */
export function whoPolls(input: WhoPollsInput, before: ReadonlyMap<string, Polling>): Map<string, Polling> {
  const { config, responsibility, takeovers, silenceMs, uptimeMs, ownSite } = input;
  const { group: own, groups, handovers, failovers } = config.assignment;
  const sites = new Set(groups.flatMap(({ name, isSite }) => (isSite ? [name] : [])));
  const staffed = groups.flatMap(({ name, members }) => (name === own || members.length > 0 ? [name] : []));
  const silences = new Map(groups.map(({ name }) => [name, silenceMs(name)]));
  const silentFor = (ms: number, homes: readonly GroupName[]): boolean =>
    homes.every((home) => (silences.get(home) ?? 0) >= ms);
  const handoverOf = new Map(handovers.map((one) => [one.cachegroup, one]));
  const failoverOf = new Map(failovers.map((one) => [one.cachegroup, one]));
  const siteText = (site: GroupName): string => `site ${site === OWN_SITE ? ownSite : siteOfGroup(site)}`;
  const nameOf = (group: GroupName): string => (sites.has(group) ? siteText(group) : group);

  const pollingOf = (cachegroup: CachegroupName): Polling | undefined => {
    const owners = responsibility.ownersOf(cachegroup);
    const names = owners.map(nameOf).sort();
    // The site's own document may still name a cachegroup that belongs to another site.
    const failover = failoverOf.get(cachegroup);
    const planned = failover !== undefined && owners.includes(failover.standIn) ? failover : null;
    const takeover = takeovers.get(cachegroup);
    if (takeover !== undefined && !owners.includes(takeover.standIn)) {
      const homes = planned === null ? names : [planned.home];
      const isForSite = owners.some((owner) => sites.has(owner)) && !sites.has(takeover.standIn);
      const failover = {
        homes,
        cause: takeoverText(takeover, someNames(names)),
        isOld: silentFor(uptimeMs, owners),
      };
      return { groups: [isForSite ? siteText(OWN_SITE) : nameOf(takeover.standIn)], failover };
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
