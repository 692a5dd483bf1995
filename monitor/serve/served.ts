import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { SnapshotHistoryEntry, TrafficOpsStatus } from '../../common/snapshot/feed/feed.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { ReachMatrix } from '../api/map-routes.ts';
import type { RemotePollResult } from '../api/monitor-routes.ts';
import type { Settings } from '../config/settings.ts';
import type { NetworkState, ShownGroups } from '../fleet/mode.ts';
import type { MonitorFacts } from '../fleet/monitor-facts.ts';
import type { Report, ReportRequest } from '../fleet/reports/report-format.ts';
import type { Sender } from '../fleet/reports/senders.ts';
import type { SnapshotSync } from '../fleet/snapshot-sync.ts';
import type { OtherMonitors } from '../fleet/statistics/statistics-format.ts';
import type { RemoteDetails } from '../fleet/values/remote-details.ts';
import type { ValuesExchange } from '../fleet/values/values-exchange.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { EventRing } from '../health/events.ts';
import type { MonitorStarts } from '../history/causes/monitor-starts.ts';
import type { CdnHistory } from '../history/cdn-history.ts';
import type { RouterActivity } from '../history/router-activity.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { Decider } from '../peers/decider.ts';
import type { ErrorOutliers } from '../peers/error-outliers.ts';
import type { MovedCaches } from '../peers/moved-caches.ts';
import type { PeerContact, PeerStates } from '../peers/peer-states.ts';
import type { DiskWatch } from '../pipeline/disk-watch.ts';
import type { NameStatus } from '../pipeline/followed-names.ts';
import type { RecentPolls } from '../stats/recent-polls.ts';
import type { Statistics } from '../stats/statistics.ts';
import type { GroupVerdicts, PeerVerdicts } from './cr-states-views.ts';
import type { Identity } from './identity.ts';
import type { GarbageCollection } from './process-stats.ts';

/** The peers, as the routes see them. */
export interface ServedPeers {
  readonly states: PeerStates<MonitorName>;
  /** Returns the reason why the combined states must not be published, or null if they may be. */
  quorumProblem(): string | null;
}

/** The other groups, as the routes see them in distributed mode. */
export interface ServedGroups extends GroupVerdicts {
  readonly states: PeerStates<GroupName>;
  /** Returns the outcome of the last requests to a member of another group, or undefined before the first. */
  memberContact(member: MonitorName): PeerContact | undefined;
  /** Assignment documents refused so far. */
  readonly refusals: number;
  /** Caches that have a new owner, but are still polled here. */
  readonly leaving: number;
  /** Groups whose caches are polled here because none of their monitors answers. */
  readonly relievedGroups: ReadonlySet<GroupName>;
  isDisputed(cache: CacheName): boolean;
  /** Returns the observations that another monitor asks for, or null until there is a plan. */
  report(request: ReportRequest, sender?: Sender): Report | null;
  /** Returns the group that has to poll a cache, or null if the cache is unknown. */
  groupOf(cache: CacheName): GroupName | null;
  reachMatrix(): ReachMatrix;
  /** Load, traffic and capacity of the caches that other monitors poll. */
  readonly values: Pick<
    ValuesExchange,
    'revision' | 'self' | 'of' | 'substituteOf' | 'pollerOf' | 'groupOf' | 'othersIntervalMs' | 'watch'
  >;
  readonly details: Pick<RemoteDetails, 'fetch'>;
}

/** Polls caches on behalf of other groups. */
export interface ServedSecondOpinions {
  /** The number of such polls so far. */
  readonly total: number;
  /**
   * Polls a cache once; resolves to null if the poll is inconclusive. Returns a message if it cannot poll.
   */
  poll(cache: CacheName, family: Family, withinMs: number): Promise<RemotePollResult | null> | string;
}

/**
 * The state that the routes read. They call its functions for each request, because a SIGHUP may change the
 * results.
 */
export interface Served {
  readonly identity: Identity;
  readonly states: CacheStates;
  readonly views: Decider['views'];
  /** The combined verdicts of this monitor and its peers. */
  readonly combined: CombinedStates;
  readonly outliers: Pick<ErrorOutliers, 'get'>;
  readonly peering: ServedPeers;
  readonly network: NetworkState;
  /** Null with groups. `askedBy` takes the `senderText` of a request. */
  readonly legacy: (PeerVerdicts & { askedBy(sender: string): void }) | null;
  /** Null in legacy mode. */
  readonly groups: ServedGroups | null;
  /** Fetches statistics from other monitors. Null in legacy mode, or if statistics are off. */
  readonly otherMonitors: OtherMonitors | null;
  readonly groupsView: (nowMs: number) => ShownGroups;
  readonly statistics: Statistics;
  readonly events: EventRing;
  readonly cdnHistory: CdnHistory;
  readonly routers: RouterActivity;
  readonly starts: Pick<MonitorStarts, 'wasStopped'>;
  /** The versions, snapshots and refusals of other monitors. */
  readonly facts: MonitorFacts;
  readonly settings: () => Settings;
  readonly snapshots: Pick<SnapshotSync, 'state' | 'differingFiles'>;
  readonly moved: Pick<MovedCaches, 'newNames' | 'movingFrom'>;
  readonly disk: Pick<DiskWatch, 'problem' | 'historyWritten'>;
  readonly names: () => NameStatus;
  readonly snapshot: () => Snapshot | null;
  readonly trafficOps: () => TrafficOpsStatus;
  readonly history: () => readonly SnapshotHistoryEntry[];
  readonly healthIntervalMs: () => number;
  readonly errors: () => number;
  readonly garbageCollection: () => GarbageCollection;
  readonly recent: RecentPolls;
  /** Polls of caches that another group cannot reach. */
  readonly secondOpinions: ServedSecondOpinions;
  readonly monitorName: () => string;
  /** Returns the reason why data routes respond 503, or null if the gate is open. */
  readonly gateClosedReason: () => string | null;
}
