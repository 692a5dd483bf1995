import {
  type CachegroupName,
  type CacheName,
  type CdnName,
  cdnName,
  type GroupName,
  groupName,
  type MonitorName,
} from '../../../common/ids.ts';
import type { Family, PollingProtocol } from '../../../common/snapshot/polling-protocols.ts';
import type { ObservedCache } from './address.ts';
import { NO_SITES, type SitesConfig } from './places.ts';
import type { VerdictRules } from './timing.ts';

export interface ProbeTarget extends Pick<ObservedCache, 'name' | 'cachegroup' | 'families'> {}

interface OtherGroup {
  readonly members: readonly MonitorName[];
  readonly cachegroups: readonly CachegroupName[];
  /** True if it is known to run in this monitor's cluster, cachegroup or city. */
  readonly isHere?: boolean;
}

/** Stands for this monitor's own city in `cities`. */
export const HERE = '';

export interface ResultRules {
  readonly pollingProtocol: PollingProtocol;
  /** The IP family in which this host cannot send, if any. Its polls fail, which is no lost path. */
  readonly missingFamily: Family | null;
  readonly hasStatPolls: boolean;
}

export interface VerdictsConfig extends VerdictRules, ResultRules {
  readonly cdn: CdnName;
  readonly group: GroupName;
  /** The monitors of this group. */
  readonly members: readonly MonitorName[];
  /** The other groups that have members, and the other sites. */
  readonly groups: ReadonlyMap<GroupName, OtherGroup>;
  /** The groups that each cachegroup is assigned to. */
  readonly owners: ReadonlyMap<CachegroupName, readonly GroupName[]>;
  /** The groups that each cachegroup is presumably near. With an assignment, these are its owners. */
  readonly homes: VerdictsConfig['owners'];
  /** The city of each cachegroup, if the snapshot shows whether it is this monitor's. */
  readonly cities: ReadonlyMap<CachegroupName, string>;
  /** See "In legacy mode" in docs/internals/own-network.md. */
  readonly isLegacy: boolean;
  /** The time that a starting member gets to poll its caches for the first time. */
  readonly startTimeoutMs: number;
  /** The value of the key `uplink`. */
  readonly uplink: string | null;
  readonly sites: SitesConfig;
  /** True if any cache has the status REPORTED. */
  readonly hasCachesInService: boolean;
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
  members: [],
  groups: new Map(),
  owners: new Map(),
  homes: new Map(),
  cities: new Map(),
  isLegacy: false,
  uplink: null,
  sites: NO_SITES,
  hasCachesInService: false,
  unpollable: new Map(),
  usesNetwork: false,
  onlineCaches: [],
  protocol: 'optimistic',
  secondOpinionMs: 0,
  groupFailoverMs: 0,
  intervalMs: 0,
  peerIntervalMs: 0,
  longestTimeoutMs: 0,
  startTimeoutMs: 0,
  pollingProtocol: 'both',
  missingFamily: null,
  hasStatPolls: false,
};
