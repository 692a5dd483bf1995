/** All that goes into the state machine, and all that comes out. */

import type { CacheName, GroupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { OpinionRequest } from '../../api/observations-route.ts';
import type { ReceivedVerdict } from '../../health/cache-inputs.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { PollEvaluation } from '../../health/verdict.ts';
import type { Response } from '../../pipeline/poll-review.ts';
import type { Address, CachePolling, ObservedCache } from './address.ts';
import type { Observation, Observer, Path } from './observation.ts';
import type { ProbeTarget, VerdictsConfig } from './verdicts-config.ts';

export type Input = Readonly<
  /** There is a new plan, which `CacheStates` has applied already. */
  | { kind: 'config'; config: VerdictsConfig; polling: ReadonlyMap<CacheName, CachePolling> }
  /** `TICK_MS` has passed. */
  | { kind: 'tick' }
  /** These three are the calls of `PollReview`. */
  | { kind: 'retried'; cache: CacheName; family: Family }
  | { kind: 'polled'; poll: ParsedPoll; response: Response }
  | { kind: 'measured'; cache: CacheName }
  /** These three follow the effects `send-probe` and `send-opinion`. A poll is null if it says nothing. */
  | { kind: 'probed'; probe: SentProbe; poll: ExtraPollResult | null }
  | { kind: 'opinion-retried'; address: Address }
  | { kind: 'opinion-polled'; address: Address; poll: ExtraPollResult | null }
  /** This monitor is about to ask for a report. */
  | { kind: 'asking' }
  /** Any client asks for a report in the name of a group. */
  | { kind: 'asked'; group: GroupName; relay: readonly string[]; requests: readonly OpinionRequest[] }
  /** Such a request was really from that group. It may have gone to another monitor of this group or site. */
  | { kind: 'group-asked'; group: GroupName; timeMs: number }
  /** The least round trip to a group so far, and what it says of its uplink. It precedes `responded`. */
  | { kind: 'located'; group: GroupName; distanceMs: number; uplink: ReportedUplink | null }
  /** A member of a group has responded. Its first byte arrived at `arrivedMs`. */
  | { kind: 'responded'; group: GroupName; sentMs: number; arrivedMs: number }
  /** Something beyond its uplink has answered a monitor of this group. */
  | { kind: 'uplink-worked'; group: GroupName; timeMs: number }
  /** A member of a group has no report, because it has no snapshot or no assignment yet. */
  | { kind: 'starting'; group: GroupName }
  /** These monitors were running at this time, and have said nothing more about themselves. */
  | { kind: 'heard'; monitors: readonly Observer[]; timeMs: number }
  /** What a report says about monitors, and then about caches. */
  | { kind: 'monitors'; news: readonly ObserverNews[] }
  | { kind: 'reported'; observations: readonly Observed[]; summaries?: readonly Summarized[] }
  /** Observations that other monitors learn from this one. The rule runs on `caches` even without any. */
  | { kind: 'observed'; observations: readonly Observed[]; caches: readonly ObservedCache[] }
  /** The second half of a retry, and that of a tick. */
  | { kind: 'overdue'; address: Address }
  | { kind: 'review' }
>;

export type Effect = Readonly<
  /** Gives these verdicts to `CacheStates`, so that minimums see them together. */
  | { kind: 'publish'; verdicts: ReadonlyMap<CacheName, ReceivedVerdict> }
  /** Sends the next scheduled poll of a cache early. */
  | { kind: 'poll-soon'; address: Address }
  | { kind: 'send-probe'; probe: SentProbe }
  /** Polls a cache as a deputy. One request will do for a cache that is known to be dead. */
  | { kind: 'send-opinion'; address: Address; isKnownDead: boolean }
  /** Asks these groups, or all, for their changes: now, or as soon as the last such request allows. */
  | { kind: 'ask'; groups?: ReadonlySet<GroupName> }
  /** Tells other monitors to ask this one early. */
  | { kind: 'notify' }
  /** Tells the person on call about a change that no verdict shows. */
  | { kind: 'log'; level: 'warning' | 'info'; text: string }
  /** A message to the state machine itself. It arrives once the earlier effects have been carried out. */
  | { kind: 'step'; input: Input }
>;

/** An observation that applies to each of these caches. */
export interface Observed {
  readonly caches: readonly ObservedCache[];
  readonly family: Family;
  readonly observation: Observation;
  /** True if it is the one behind a state that no monitor can confirm now. */
  readonly isLastState?: boolean;
}

/** A routine poll that applies to each cache in these runs of the `Layout`. */
export interface Summarized extends Pick<Observed, 'family' | 'observation'> {
  readonly runs: readonly number[];
}

export interface ObserverNews
  extends Readonly<Pick<Observer, 'heardMs' | 'respondedMs' | 'isStarting' | 'busyMs'>> {
  readonly monitor: Observer;
  /** Null if a relay may have left it out. */
  readonly takesOver: boolean | null;
  readonly paths: readonly (readonly [key: string, path: Path])[];
}

/** What a group reports of its uplink. */
export interface ReportedUplink {
  /** The value of its key `uplink`. */
  readonly name?: string | undefined;
  /** The groups that share it. */
  readonly sharedWith?: readonly string[] | undefined;
}

export interface SentProbe {
  readonly cache: ProbeTarget;
  readonly family: Family;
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

export interface ExtraPollResult extends PollEnd {
  readonly evaluation: PollEvaluation;
}
