import type { CachegroupName, CacheName, CdnName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { CombinedStates } from '../../peers/combined-states.ts';
import type { OtherSnapshots } from '../../peers/other-snapshots.ts';
import type { SecondOpinions } from '../compat/older-monitors.ts';
import type { SitesConfig } from '../reports/other-sites.ts';
import type { ResultRules } from './poll-results.ts';
import type { ProbeTarget, SendPoll } from './probes.ts';
import type { VerdictRules } from './timing.ts';

export interface CdnVerdictsOptions {
  readonly self: MonitorName;
  readonly states: CacheStates;
  readonly snapshots?: OtherSnapshots;
  readonly minimums: Pick<CombinedStates, 'stays' | 'reviewMinimums' | 'inBatch'>;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  /** The monotonic clock and the wall clock. */
  readonly now: () => number;
  readonly wallNow: () => number;
  /** Returns `EventLoopStalls.stretch`. */
  readonly stretch: () => number;
  /** Returns by how much the pause between early polls exceeds the usual one. */
  readonly newsDelayMs: () => number;
  readonly sendPoll: SendPoll;
  /** Sends the next scheduled poll of a cache early. */
  readonly pollSoon: (cache: CacheName, family: Family) => void;
  /** Asks these groups, or all, for their changes: now, or as soon as the last such request allows. */
  readonly pollMonitors: (groups?: ReadonlySet<GroupName>) => void;
  readonly opinions: SecondOpinions;
  /** Called when other monitors should poll this one early. */
  readonly notifyPeers: () => void;
  /** Called when another monitor's newer snapshot changes the status of a cache. */
  readonly onStatuses: (from: GroupName) => void;
}

export interface VerdictsConfig extends VerdictRules, ResultRules {
  readonly cdn: CdnName;
  readonly group: GroupName;
  /** The number of other groups that have members, without other sites. */
  readonly otherGroups: number;
  readonly sites?: SitesConfig | null;
  /** As in `OwnNetwork`. */
  readonly cachegroups: ReadonlyMap<CachegroupName, boolean>;
  /** The caches that cannot be polled, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** False if no cache is polled over the network, or on a developer's monitor, which sends no extra polls. */
  readonly usesNetwork: boolean;
  readonly onlineCaches: readonly ProbeTarget[];
}
