import { isDeepStrictEqual } from 'node:util';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { type CachegroupName, type CacheName, type GroupName, monitorName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Placement } from '../../../common/sites/split.ts';
import { OWN_SITE, type SiteSplit } from '../reports/other-sites.ts';
import type { KnownToOthers } from '../verdicts/knowledge.ts';
import type { Observer } from '../verdicts/roster-rows.ts';
import { maxSilenceMs, NEVER, newsMs } from '../verdicts/timing.ts';
import type { Responsibility, Takeover } from './responsibility.ts';
import { chooseStandIn, neglectedAddresses } from './stand-in.ts';

/** Other sites have the names of the groups that stand for them, and this one is `OWN_SITE`. */
export interface SitePlacements {
  readonly others: readonly GroupName[];
  readonly placements: ReadonlyMap<CachegroupName, Placement>;
  /** The time without news after which a site's cachegroups are taken over. 0 disables this. */
  readonly failoverMs: number;
}

export interface TakeoverConfig {
  readonly assignment: AssignmentDocument;
  /** Null or absent without the key `site`. */
  readonly sites?: SitePlacements | null;
  /** The time without news after which a group's cachegroups are taken over. 0 disables this. */
  readonly groupFailoverMs: number;
  /** The interval at which monitors poll each other. */
  readonly peerIntervalMs: number;
}

/** What this monitor knows of the other groups now. */
export interface GroupNews {
  readonly known: KnownToOthers;
  /** Returns true once a request to the site has ended, and the first ones to all others. */
  hasAsked(site: GroupName): boolean;
  /** Returns null if the site does not respond to this monitor. */
  splitOf(site: GroupName): SiteSplit | null;
}

/**
 * Finds the cachegroups that their owner does not monitor, and chooses one group for each. Monitors that hear each
 * other come to the same result. Where they do not, a cachegroup is polled twice.
 */
export class Takeovers {
  /** The groups and sites that have been silent for their failover time. */
  silent: ReadonlySet<GroupName> = new Set();
  readonly #news: GroupNews;
  /** The time since which only other groups have had answers from some cache of each cachegroup. */
  #neglectedMs = new Map<CachegroupName, number>();
  /** The last time at which only second opinions kept such a cache in service. */
  readonly #unpolledMs = new Map<CachegroupName, number>();
  #current: ReadonlyMap<CachegroupName, Takeover> = new Map();

  constructor(news: GroupNews) {
    this.#news = news;
  }

  get current(): ReadonlyMap<CachegroupName, Takeover> {
    return this.#current;
  }

  /** Ends the takeovers of the cachegroups that a new plan gives to another owner. */
  keepOnly(hasSameOwner: (cachegroup: CachegroupName) => boolean): void {
    this.#current = new Map([...this.#current].filter(([cachegroup]) => hasSameOwner(cachegroup)));
    keepOnly(this.#neglectedMs, { has: hasSameOwner });
  }

  /** Returns true if `current` has changed. */
  tick(config: TakeoverConfig, responsibility: Responsibility): boolean {
    const { sites, groupFailoverMs } = config;
    const news = this.#news;
    const {
      self,
      roster,
      paths,
      caches,
      config: { groups },
    } = news.known;
    const isSite = (group: GroupName): boolean => sites?.others.includes(group) === true;
    const hasFailedOver = (group: GroupName): boolean =>
      isSite(group)
        ? news.hasAsked(group) && roster.hasFailedOver(group, sites?.failoverMs ?? 0)
        : roster.hasFailedOver(group, groupFailoverMs);
    this.silent = new Set([...groups.keys()].filter(hasFailedOver));
    // A stand-in without current news is replaced.
    const heard = roster.heard().filter(({ sharesPaths, group }) => sharesPaths && roster.has(group));
    const [before, neglectedMs] = [this.#current, this.#neglectedMs];
    const current = new Map<CachegroupName, Takeover>();
    this.#neglectedMs = new Map();
    // All other caches answer their owner.
    const notable = Map.groupBy(caches.notable, ({ cachegroup }) => cachegroup);
    const mayBeAbsent = this.silent.size > 0 || sites != null;
    for (const cachegroup of caches.byCachegroup.keys()) {
      // A takeover among the members of this group lasts while the wrong one polls, even if the cache rests.
      const suspects = before.has(cachegroup) ? caches.inCachegroup(cachegroup) : notable.get(cachegroup);
      if (!mayBeAbsent && suspects === undefined) continue;
      const owners = responsibility.ownersOf(cachegroup);
      const isOwner = ({ group, name }: Observer, cache: CacheName): boolean =>
        owners.includes(group) &&
        (group !== self.group || responsibility.isInShare(cache, monitorName(name)));
      const neglected = neglectedAddresses(suspects ?? [], isOwner);
      const sinceMs = neglectedMs.get(cachegroup) ?? self.heardMs;
      if (neglected.addresses.length > 0) this.#neglectedMs.set(cachegroup, sinceMs);
      if (neglected.lacksPoller) this.#unpolledMs.set(cachegroup, self.heardMs);
      // Another member of the stand-in may have begun a moment earlier.
      const wasUnpolled = (this.#unpolledMs.get(cachegroup) ?? NEVER) >= self.heardMs - newsMs(config);
      // A silent site has its own failover time.
      const isSiteSilent = owners.some((one) => isSite(one) && roster.isGroupSilent(one));
      const isOverdue = wasUnpolled && !isSiteSilent && self.heardMs - sinceMs >= groupFailoverMs;
      const absences = owners.map((owner) => this.#absence(owner, cachegroup));
      let cause: Takeover['cause'] | undefined = absences.includes(undefined) ? undefined : absences[0];
      const isAbsent = cause !== undefined;
      if (neglected.isPathLost) cause ??= 'unreachable';
      else if (neglected.addresses.length > 0)
        cause ??= before.get(cachegroup)?.cause ?? (isOverdue ? 'unreported' : undefined);
      if (cause === undefined) continue;
      // With `group_failover_ms` 0, only another site can be absent. It has its own key.
      const monitors = heard.filter(
        ({ group, takesOver }) =>
          (takesOver || (isAbsent && groupFailoverMs === 0)) &&
          this.#absence(group, cachegroup) === undefined &&
          (group === self.group || !owners.includes(group)),
      );
      const rankOf = (group: GroupName): number =>
        owners.includes(group) ? -1 : siteRank(sites, cachegroup, group);
      const standIn = chooseStandIn({
        cachegroup,
        monitors,
        paths,
        rankOf,
        maxSilenceMs: maxSilenceMs(news.known.config),
        addresses: neglected.addresses,
        needsAnswer: !isAbsent,
      });
      if (standIn !== undefined) current.set(cachegroup, { standIn, cause });
    }
    keepOnly(this.#unpolledMs, this.#neglectedMs);
    this.#current = current;
    return !isDeepStrictEqual(before, current);
  }

  /** Returns why a group cannot be relied on for a cachegroup, or undefined if it can. */
  #absence(group: GroupName, cachegroup: CachegroupName): 'silent' | 'split' | undefined {
    if (this.silent.has(group)) return 'silent';
    return this.#news.splitOf(group)?.share?.has(cachegroup) === false ? 'split' : undefined;
  }
}

/** Orders groups by the distance of their sites from a cachegroup. A site that is not listed comes last. */
function siteRank(sites: TakeoverConfig['sites'], cachegroup: CachegroupName, group: GroupName): number {
  const { homes = [], backups = [] } = sites?.placements.get(cachegroup) ?? {};
  const site = sites?.others.includes(group) ? group : OWN_SITE;
  return [...homes, ...backups, site].indexOf(site);
}
