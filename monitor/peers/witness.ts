import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { Verdict } from '../health/verdict.ts';

/** What the rule for the own network says of this monitor's polls. */
export interface Witness {
  readonly self: string;
  /** The family that this monitor does not poll because its host lacks it, or null. */
  readonly follows: Family | null;
  /** The monotonic time. */
  readonly nowMs: number;
  /** The time within which a monitor notices that a cache is dead. */
  readonly noticeMs: number;
  /** True while an own failure waits for proof of the uplink. */
  readonly isInDoubt: boolean;
  polled(poll: ParsedPoll, response: Response): void;
  retried(cache: CacheName, family: Family): void;
  /** Returns true if the last poll has failed and counts, false if it may be this monitor's fault, and else null. */
  failureCounts(cache: CacheName, family: Family): boolean | null;
  /** Returns true if the cache's cachegroup has ever answered, and the network has worked well after this time. */
  hasWorked(cache: CacheName, sinceMs: number): boolean;
  /** Returns true if the cache has answered this monitor after this time. */
  hasAnswered(cache: CacheName, sinceMs: number): boolean;
  /** Returns true if a peer may have lost a cachegroup with an uplink that both share, and that has not worked since. */
  mayShareFault(peer: string, cachegroup: CachegroupName, sinceMs: number): boolean;
  /** Returns the verdict from before this monitor's start, or null. */
  remembered(cache: CacheName): Verdict | null;
}
