/** What a monitor knows of the sites. `/api/monitor-groups` serves it as `site`, and its Lease passes it to the operator. */
import type { CachegroupName, GroupName } from '../ids.ts';

export interface SiteStatus {
  readonly name: GroupName;
  /** False if the snapshot has no parameter for this site. */
  readonly listed: boolean;
  /** The hash of this monitor's split. */
  readonly split: string;
  readonly certificate: CertificateStatus;
  /** The cachegroups of other sites that this site polls in their place. Sorted. */
  readonly takenOver: readonly CachegroupName[];
  /** The other listed sites, sorted by name. */
  readonly others: readonly OtherSite[];
}

export interface CertificateStatus {
  /** The first expiry in this site's chain, including its CA, in RFC 3339. */
  readonly expires: string;
  /** Why other sites will refuse it, such as "it expired on …", or null. */
  readonly problem: string | null;
}

/**
 * `certificate`: the network works, but one side does not accept the other's certificate. `unknown`: the site has
 * not been asked yet.
 */
export type SiteState = 'reachable' | 'unreachable' | 'certificate' | 'unknown';

export interface OtherSite {
  readonly name: GroupName;
  readonly urls: readonly string[];
  readonly state: SiteState;
  /** The reason for `unreachable` or `certificate`, and otherwise null. */
  readonly error: string | null;
  /** The hash of its split, or null unless it is reachable. */
  readonly split: string | null;
  /** True if there is no news of it, even through a third site, so that other sites poll its cachegroups. */
  readonly silent: boolean;
}

/** Returns the names of the reachable sites that split the CDN differently. */
export const disagreeingSites = ({ split, others }: Pick<SiteStatus, 'split' | 'others'>): GroupName[] =>
  others.filter((other) => other.split !== null && other.split !== split).map(({ name }) => name);
