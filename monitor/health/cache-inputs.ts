/** What changes the state of a cache, apart from its polls. */
import type { CacheName } from '../../common/ids.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { CacheState } from './cache-state.ts';
import type { AvailabilityEvent } from './events.ts';
import type { PollerName } from './parsed-poll.ts';
import type { Verdict } from './verdict.ts';

/** The rules that are the same for all caches. */
export interface PollingRules {
  readonly protocol: PollingProtocol;
  /** The poller that the readiness gate waits for: `stat` if stat polling is on. */
  readonly gatedBy: PollerName;
  /** True if the polls of all monitors decide together. A poll of a REPORTED cache then sets only `firstHand`. */
  readonly isShared: boolean;
  /** Returns false until all other monitors have had the chance to pass on their holds. */
  readonly hasAskedPeers: () => boolean;
  /** Returns true if a peer reports that a cache is over a limit on its bandwidth. */
  readonly isFullOnPeer: (cache: CacheName) => boolean;
}

/** The verdict from the polls of all monitors. Times are in ms since the epoch. */
export interface ReceivedVerdict {
  readonly verdict: Verdict;
  readonly lastPollMs: number | null;
  /** The name of the monitor or group, or null if the cache's status alone decides. */
  readonly from: string | null;
  readonly receivedMs: number;
  readonly errorShare?: number | undefined;
  /** The families over which no monitor has a result yet. */
  readonly awaited?: readonly Family[] | undefined;
  /** Set if several caches get this verdict. Its times then apply to all that have ever got the same object. */
  readonly sharedTimes?: SharedTimes;
  /** Set if it also becomes the local verdict, because a path is lost, or the own polls fail or measure too little. */
  readonly replacesOwn?: { readonly family: Family; readonly upFrom: CacheState['upFrom'] } | undefined;
}

/** Only `CacheStates` writes it. */
export interface SharedTimes {
  readonly kind: 'received';
  from: string | null;
  receivedMs: number;
  lastPollMs: number | null;
}

/** Whose job it is to poll a cache. */
export interface Ownership {
  readonly isPolledHere: boolean;
  /** The reason why the cache cannot be polled, or null if it can. */
  readonly problem: string | null;
}

/** What an input has changed. */
export interface PollEffect {
  /** True if the cache went up or down, was overloaded and died or vice versa, or its path was lost or restored. */
  readonly hasChanged: boolean;
  readonly event: AvailabilityEvent | null;
}
