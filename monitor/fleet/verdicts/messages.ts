/** All that goes into the state machine, and all that comes out. Both are plain data. */

import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { Response } from '../../health/response.ts';
import type { PollEvaluation, Verdict } from '../../health/verdict.ts';
import type { LostPaths } from '../../peers/cache-view.ts';
import type { LocalState } from './address.ts';
import type { PlainObservation } from './observation.ts';
import type { CachesPlan } from './observed-caches.ts';
import type { MemberOutcome, MonitorId, MonitorNews, Path, ReportedUplink } from './roster-rows.ts';
import type { Runs } from './runs.ts';
import type { VerdictsConfig } from './verdicts-config.ts';

/** The circumstances of a step. */
export interface Moment {
  /** The monotonic clock and the wall clock. */
  readonly nowMs: number;
  readonly wallMs: number;
  /** As in `EventLoopStalls`. */
  readonly stretch: number;
  /** As in `OwnDelay`. */
  readonly delayMs: number;
}

export type Input = Readonly<
  /** There is a new plan, which `CacheStates` has applied already. */
  | ({ kind: 'config'; config: VerdictsConfig; isStarting: boolean } & CachesPlan)
  /** This follows the first plan. */
  | { kind: 'remembered'; cachegroups: KnownCachegroups }
  /** These states have changed. `isStarting` is true until each own cache has had enough polls. */
  | { kind: 'local'; states: readonly LocalState[]; isStarting: boolean }
  /** `TICK_MS` has passed. The news of other groups takes `newsDelayMs` longer than usual. */
  | { kind: 'tick'; newsDelayMs: number }
  /** A poll has had no response for half its timeout. `retried` follows once the effects have been carried out. */
  | { kind: 'retrying' | 'retried'; poll: RunningPoll }
  /** These two are calls of `Decider`. */
  | { kind: 'polled'; poll: ScheduledPoll }
  | { kind: 'measured'; cache: CacheName }
  /** These two follow the effects `send-probe` and `send-opinion`. A poll is null if it says nothing. */
  | { kind: 'probed'; probe: SentProbe; poll: ExtraPollResult | null }
  | { kind: 'opinion-polled'; opinion: number; poll: ExtraPollResult | null }
  /** This monitor is about to ask a group for a report. */
  | { kind: 'asking'; group: GroupName }
  /** A request for a member's report has ended. */
  | { kind: 'request-ended'; member: MonitorName; isUsable: boolean }
  /** The verdicts of a member without reports show its mode. */
  | { kind: 'mode'; member: MonitorName; isInLegacyMode: boolean }
  /** A poll for the verdicts of a member of this group has ended. */
  | { kind: 'member-polled'; member: MonitorName; outcome: MemberOutcome }
  /** Any client asks for a report in the name of a group. With `hasNews`, it wants to be asked too. */
  | { kind: 'asked'; group: GroupName; relay: readonly string[]; hasNews?: boolean | undefined }
  /** Such a request was really from that group. It may have gone to another monitor of this group or site. */
  | { kind: 'group-asked'; group: GroupName; timeMs: number }
  /** A group has taken this long to respond to any request. */
  | { kind: 'timed'; group: GroupName; durationMs: number }
  | ({ kind: 'responded' } & GroupResponse)
  /** Something beyond its uplink has answered a monitor of this group. */
  | { kind: 'uplink-worked'; group: GroupName; timeMs: number }
  /** A member of a group has no report, because it has no snapshot or no assignment yet. */
  | { kind: 'starting'; group: GroupName }
  /** A peer has caches up. It does not say when they have responded. */
  | { kind: 'reached'; timeMs: number; isHidden: boolean }
  /** These monitors were running at this time, and have said nothing more about themselves. */
  | { kind: 'heard'; monitors: readonly MonitorId[]; timeMs: number }
  /** What a report says about monitors, and then about caches. */
  | { kind: 'monitors'; news: readonly ObserverNews[] }
  | { kind: 'reported'; observations: readonly Observed[]; summaries: readonly Summarized[] }
  /** The verdicts of an older monitor, which others learn from this one. */
  | { kind: 'observed'; observations: readonly Observed[] }
>;

export type Effect = Readonly<
  /** These verdicts are decided. The minimums must see them together. */
  | { kind: 'publish'; verdicts: ReadonlyMap<CacheName, ReceivedVerdict> }
  /** Sets the times of all verdicts that were published with this `SharedTimes`. */
  | { kind: 'renew'; times: SharedTimes; receivedMs: number; lastPollMs: number | null }
  /** Sends the next scheduled poll of a cache early. */
  | { kind: 'poll-soon'; cache: CacheName; family: Family }
  | { kind: 'send-probe'; probe: SentProbe }
  /** Polls a cache as a deputy. One request will do for a cache that is known to be dead. */
  | { kind: 'send-opinion'; poll: Required<RunningPoll>; isKnownDead: boolean }
  /** Asks these groups, or all, for their changes: now, or as soon as the last such request allows. */
  | { kind: 'ask'; groups?: ReadonlySet<GroupName> }
  /** Tells other monitors to ask this one early. */
  | { kind: 'notify' }
  /** A member of this group has died or come back, so the shares change. */
  | { kind: 'redistribute' }
  /** Tells the person on call about a change that no verdict shows. */
  | { kind: 'log'; level: 'warning' | 'info'; text: string }
>;

/** The verdict from the polls of all monitors. Times are in ms since the epoch. */
export interface ReceivedVerdict {
  readonly verdict: Verdict;
  readonly lastPollMs: number | null;
  /** The name of the monitor or group, or null if the cache's status alone decides. */
  readonly from: string | null;
  readonly receivedMs: number;
  /** The family of the latest poll behind it. */
  readonly family?: Family;
  readonly upFrom?: LostPaths | undefined;
  readonly errorShare?: number | undefined;
  /** The families over which no monitor has a result yet. */
  readonly awaited?: readonly Family[] | undefined;
  /** Set if several caches get this verdict. Its times then apply to all that have ever got the same object. */
  readonly sharedTimes?: SharedTimes;
}

/** Only `VerdictLoop` writes it. */
export interface SharedTimes {
  readonly kind: 'received';
  from: string | null;
  receivedMs: number;
  lastPollMs: number | null;
}

/** What a monitor knew of a cachegroup before its restart. */
export interface KnownCachegroup {
  /** The families over which it had answered this monitor. */
  readonly reached: readonly Family[];
  /** Null if its distance was unclear. */
  readonly roundTripMs: number | null;
  /** Its caches that were available over each family. */
  readonly available: Readonly<Record<Family, ReadonlySet<CacheName>>>;
}

export type KnownCachegroups = ReadonlyMap<CachegroupName, KnownCachegroup>;

/** An observation that applies to each of these caches. */
export interface Observed<Cache = CacheName> {
  readonly caches: readonly Cache[];
  readonly family: Family;
  readonly observation: PlainObservation;
  /** True if it is the one behind a state that no monitor can confirm now. */
  readonly isLastState?: boolean;
}

export const byName = (observed: Observed<{ readonly name: CacheName }>): Observed => ({
  ...observed,
  caches: observed.caches.map(({ name }) => name),
});

/** A routine poll that applies to each cache in these runs of the `Layout`. */
export interface Summarized extends Pick<Observed, 'family' | 'observation'> {
  readonly runs: Runs;
}

export interface ObserverNews extends Readonly<MonitorNews> {
  readonly monitor: MonitorId;
  /** Null if a relay may have left it out. */
  readonly takesOver: boolean | null;
  readonly unreached?: readonly string[] | null | undefined;
  readonly paths: readonly (readonly [key: string, path: Path])[];
}

/** A member of a group has responded. Its first byte arrived at `arrivedMs`. */
export interface GroupResponse {
  readonly group: GroupName;
  readonly sentMs: number;
  readonly arrivedMs: number;
  /** Absent if the response does not say. */
  readonly uplink?: ReportedUplink | undefined;
}

export interface RunningPoll {
  readonly cache: CacheName;
  readonly family: Family;
  /** The number of a second opinion. Absent for a scheduled poll. */
  readonly opinion?: number;
}

export interface SentProbe extends RunningPoll {
  readonly cachegroup: CachegroupName;
  readonly sentMs: number;
  /** True if its path was failing at that time. */
  readonly wasFailing: boolean;
}

/** How a poll of any kind has ended. */
export interface PollEnd extends Pick<ParsedPoll, 'handshakeMs'> {
  readonly response: Response;
  readonly durationMs: number;
  /** As `atMs` in `Observation`. */
  readonly endMs: number;
}

/** What a poll says about its cache. */
export type Finding = Pick<PlainObservation, 'result' | 'verdict' | 'lastPollMs' | 'errorShare' | 'lacks'>;

/** A poll that `CacheStates` has recorded. */
export interface ScheduledPoll extends PollEnd, Pick<ParsedPoll, 'cache' | 'family' | 'poller'> {
  readonly isUsable: boolean;
  /** True if it shows that the path to the cache is good enough. */
  readonly showsReach: boolean;
  /** Null for a stat poll, and while `fall` or `rise` needs more polls. */
  readonly finding: Finding | null;
}

export interface ExtraPollResult extends PollEnd {
  readonly evaluation: PollEvaluation;
  /** The round trip to the cache, as in `PathTime`. */
  readonly roundTripMs?: number | undefined;
}
