import {
  type CachegroupName,
  type CacheName,
  type CdnName,
  cdnName,
  type GroupName,
  groupName,
} from '../../../common/ids.ts';
import type { ObservedCache } from './address.ts';
import { NO_SITES, type SitesConfig } from './places.ts';
import type { ResultRules } from './poll-results.ts';
import type { VerdictRules } from './timing.ts';

export interface ProbeTarget extends Pick<ObservedCache, 'name' | 'cachegroup' | 'families'> {}

export interface VerdictsConfig extends VerdictRules, ResultRules {
  readonly cdn: CdnName;
  readonly group: GroupName;
  /** The number of other groups that have members, without other sites. */
  readonly otherGroups: number;
  readonly sites: SitesConfig;
  /** The cachegroups that have caches in service, each with true if only the uplink leads to it. */
  readonly cachegroups: ReadonlyMap<CachegroupName, boolean>;
  /** The caches that cannot be polled, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** False if no cache is polled over the network, or on a developer's monitor, which sends no extra polls. */
  readonly usesNetwork: boolean;
  /** Caches with the status ONLINE, which show that the network works if all others are dead. */
  readonly onlineCaches: readonly ProbeTarget[];
}

/** In force until the first plan. */
export const NO_CONFIG: VerdictsConfig = {
  cdn: cdnName(''),
  group: groupName(''),
  otherGroups: 0,
  sites: NO_SITES,
  cachegroups: new Map(),
  unpollable: new Map(),
  usesNetwork: false,
  onlineCaches: [],
  protocol: 'optimistic',
  secondOpinionMs: 0,
  groupFailoverMs: 0,
  intervalMs: 0,
  peerIntervalMs: 0,
  pollingProtocol: 'both',
  missingFamily: null,
  hasStatPolls: false,
};
