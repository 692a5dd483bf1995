import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import type { Placement } from '../../../common/sites/split.ts';
import { OWN_SITE, type SiteSplit } from '../verdicts/other-sites.ts';
import { UnreachableGroups } from './failover.ts';

/** Other sites have the names of the groups that stand for them, and this one is `OWN_SITE`. */
export interface TakeoverConfig {
  readonly others: readonly GroupName[];
  readonly placements: ReadonlyMap<CachegroupName, Placement>;
  /** The time without news after which a site's cachegroups are taken over. 0 disables this. */
  readonly failoverMs: number;
}

/** What this monitor knows of the sites now. */
export interface SiteNews {
  /** Returns true once a request to the site has ended, and the first ones to all others. */
  hasAsked(site: GroupName): boolean;
  /** Returns null if the site does not respond to this monitor. */
  splitOf(site: GroupName): SiteSplit | null;
  /** Returns the cachegroups that a site fails to reach while another reaches them. */
  unreachableFrom(site: GroupName): readonly CachegroupName[];
}

/**
 * Finds the cachegroups that their own site does not poll, because it is silent or has another snapshot, and
 * chooses the site that polls them instead. Sites that hear each other come to the same result. Where they do
 * not, a cachegroup is polled twice.
 */
export class SiteTakeover {
  readonly #news: SiteNews;
  // A site that is not running yet must take nothing away, so the wait does not restart with this process.
  readonly #silent = new UnreachableGroups({ countsEarlierSilence: true });
  #config: TakeoverConfig | null = null;
  #standIns: ReadonlyMap<CachegroupName, GroupName> = new Map();

  constructor(news: SiteNews) {
    this.#news = news;
  }

  configure(config: TakeoverConfig): void {
    this.#config = config;
    this.#update(config);
  }

  /** Returns true if `standIns` has changed. */
  tick(nowMs: number, silenceMs: (site: GroupName) => number): boolean {
    if (this.#config === null) return false;
    this.#silent.track(this.#config.others.filter((site) => this.#news.hasAsked(site)));
    this.#silent.tick(nowMs, this.#config.failoverMs, silenceMs);
    const before = this.#standIns;
    this.#update(this.#config);
    return (
      before.size !== this.#standIns.size || [...before].some(([one, was]) => this.#standIns.get(one) !== was)
    );
  }

  /** The site that polls each cachegroup in place of its own. */
  get standIns(): ReadonlyMap<CachegroupName, GroupName> {
    return this.#standIns;
  }

  get silentSites(): ReadonlySet<GroupName> {
    return this.#silent.groups;
  }

  #update({ others, placements }: TakeoverConfig): void {
    const silent = this.#silent.groups;
    const shares = new Map(others.map((site) => [site, this.#news.splitOf(site)?.share ?? null]));
    const standIns = new Map<CachegroupName, GroupName>();
    this.#standIns = standIns;
    if (silent.size === 0 && [...shares.values()].every((share) => share === null)) return;
    const lost = new Map(
      [OWN_SITE, ...others].map((site) => [site, new Set(this.#news.unreachableFrom(site))]),
    );
    for (const [cachegroup, { homes, backups }] of placements) {
      // A site with another split can be relied on only for the cachegroups that it names.
      const isWilling = (site: GroupName): boolean =>
        !silent.has(site) && (shares.get(site)?.has(cachegroup) ?? true);
      if (homes.some(isWilling)) continue;
      const standIn = backups.find((site) => isWilling(site) && !lost.get(site)?.has(cachegroup));
      standIns.set(cachegroup, standIn ?? OWN_SITE);
    }
  }
}
