import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { SnapshotHistoryEntry, TrafficOpsStatus } from '../../common/traffic-ops/feed.ts';
import type { Snapshot } from '../../common/traffic-ops/monitoring.ts';
import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import type { Settings } from '../config/settings.ts';
import type { GroupsView } from '../groups/groups-view.ts';
import type { CacheState, PollerName } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { EventRing } from '../health/events.ts';
import type { RecentPolls } from '../health/recent-polls.ts';
import type { CdnHistory } from '../history/cdn-history.ts';
import type { Sighting } from '../parse/sighting.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { PeerStates } from '../peers/peer-states.ts';
import type { PeerContact } from '../peers/since.ts';
import type { OtherMonitors } from '../stats/other-monitors.ts';
import type { Statistics } from '../stats/statistics.ts';
import type { GroupWords } from './cr-states-views.ts';
import type { Identity } from './identity.ts';
import type { GarbageCollection } from './process-stats.ts';

/** What the routes need from the peers. */
export interface ServedPeers {
  readonly states: PeerStates<MonitorName>;
  /** Why the combined states must not be published; null: they may be. */
  quorumProblem(): string | null;
}

/** What the routes need from the other groups, in distributed mode. */
export interface ServedGroups extends GroupWords {
  readonly states: PeerStates<GroupName>;
  /** How the last requests to a member of another group went; undefined: it was not asked yet. */
  memberContact(member: MonitorName): PeerContact | undefined;
  /** Assignment documents refused so far. */
  readonly refusals: number;
  /** Caches that have a new owner, but are still polled here. */
  readonly leaving: number;
  /** Groups whose caches are polled here because none of their monitors answers. */
  readonly silentGroups: ReadonlySet<GroupName>;
  /** Whether this monitor publishes nothing because it is cut off from the caches. */
  readonly isCutOff: boolean;
}

/** What the routes need to poll a cache for another group. */
export interface ServedGuests {
  /** So far. */
  readonly total: number;
  /** Polls a cache once. @returns why it cannot, for people; null: the poll says nothing about the cache */
  poll(cache: CacheName, family: Family, withinMs: number): Promise<Sighting | null> | string;
}

/** Which group polls what, and the group of each cache. */
export interface ServedGroupsView {
  readonly view: GroupsView;
  readonly groupOf: (cache: CacheState) => GroupName | null;
}

/** All that the routes need. They read it again for each request, because a SIGHUP may have replaced it. */
export interface Served {
  readonly identity: Identity;
  /** The verdicts of this monitor. */
  readonly states: CacheStates;
  /** The combined verdicts of this monitor and its peers. */
  readonly combined: CombinedStates;
  readonly peering: ServedPeers;
  /** null: legacy mode. */
  readonly groups: ServedGroups | null;
  /** For statistics of caches that other monitors poll; null: legacy mode, or no statistics. */
  readonly otherMonitors: OtherMonitors | null;
  readonly groupsView: (nowMs: number) => ServedGroupsView;
  readonly statistics: Statistics;
  readonly events: EventRing;
  readonly cdnHistory: CdnHistory;
  readonly settings: () => Settings;
  readonly snapshot: () => Snapshot | null;
  readonly trafficOps: () => TrafficOpsStatus;
  readonly history: () => readonly SnapshotHistoryEntry[];
  readonly healthIntervalMs: () => number;
  readonly errors: () => number;
  readonly garbageCollection: () => GarbageCollection;
  /** How many caches are polled less often because their answers cost too much. */
  readonly throttled: (poller: PollerName) => number;
  readonly recent: RecentPolls;
  /** Polls of caches that another group cannot reach. */
  readonly guests: ServedGuests;
  readonly monitorName: () => string;
  /** Why data routes answer 503, or null. */
  readonly closedBecause: () => string | null;
}
